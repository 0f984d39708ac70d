"""Section 6 of the document: how both sides know that it works."""

from typing import ClassVar, Literal

from .base import Line, Part, Prose, Slug, Url, list_field, optional_field, plain_field
from .meanings import HARMLESS

ScenarioKind = Literal["happy", "error"]


class Pact(Part):
    """Consumer-driven contract tests."""

    TITLE: ClassVar[str] = "Contract testing (Pact)"
    ON_CHANGE = HARMLESS

    broker_url: Url | None = optional_field("https://pact.example.com")
    """The URL of the Pact broker."""
    consumer: Line | None = plain_field("order-service", names_system="pact")
    """The consumer's name in the broker, if it differs from that of the system."""
    provider: Line | None = plain_field("payment-service", names_system="pact")
    """The provider's name in the broker, if it differs from that of the system."""


class TestEnvironment(Part):
    """An environment for tests, and when they run."""

    __test__: ClassVar[bool] = False
    TITLE: ClassVar[str] = "Test environment"
    KEY: ClassVar[str | None] = "name"
    ON_CHANGE = HARMLESS

    name: Slug | None = optional_field("staging", refers_to="environments")
    """The environment."""
    purpose: Line | None = optional_field("Full integration with the staging provider", is_wording=True)
    """What is tested there."""
    trigger: Line | None = optional_field("Every merge to main")
    """What starts the tests."""


class Scenario(Part):
    """A situation, and the expected result."""

    TITLE: ClassVar[str] = "Scenario"
    KEY: ClassVar[str | None] = "title"
    ON_CHANGE = HARMLESS

    title: Line | None = optional_field("Provider returns 500")
    """The situation."""
    kind: ScenarioKind | None = optional_field("error")
    """A normal case or an error."""
    expected: Prose | None = optional_field("The breaker opens after the threshold.", describes="text")
    """The expected result."""
    how_verified: Line | None = optional_field("Automated, in staging, every night", is_wording=True)
    """How the result is checked."""


class Testing(Part):
    """Contract tests, environments and scenarios."""

    TITLE: ClassVar[str] = "Testing"
    ON_CHANGE = HARMLESS

    pact: Pact = Pact()
    """Contract tests with Pact."""
    environments: tuple[TestEnvironment, ...] = list_field()
    """The environments for tests, and what starts them."""
    scenarios: tuple[Scenario, ...] = list_field()
    """Situations and their expected results."""
