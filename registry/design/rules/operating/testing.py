"""Tests: happy paths and the failures every integration meets."""

import re
from typing import NamedTuple

from ...record import DesignRecord
from ...record.findings import Severity
from ...record.testing import Testing
from ..base import RuleResults, Scope, rule
from ..integration_types import fit_to_type


class Failure(NamedTuple):
    """A failure every integration of some types meets, and the words that show it is tried."""

    title: str
    types: str
    """The letters of the integration types, such as "SB" for synchronous and bidirectional."""
    words: str
    """A pattern that finds a scenario about it."""
    expected: str


FAILURES = (
    Failure("Provider returns 500", "SB", r"\b50\d\b|\b5xx\b|breaker|provider (is )?down", "the circuit breaker opens"),
    Failure("Provider times out", "SB", r"time[ds]? ?out|timeout|slow", "the retry policy kicks in"),
    Failure(
        "Auth token expired",
        "SB",
        r"token|credential|\b401\b|expired",
        "the token is refreshed and the call goes through",
    ),
    Failure("Rate limit exceeded", "SB", r"rate limit|\b429\b|too many", "429 is handled and the consumer backs off"),
    Failure("Duplicate event consumed", "AB", r"duplicate|twice|again|idempot", "the second one has no effect"),
)


@rule("error-scenario-missing", Severity.WARNING, "Untested failure", on=Testing, is_checklist=True)
def check_error_scenario_missing(scope: Scope[Testing]) -> RuleResults:
    """These failures happen in every integration: a provider error, a timeout, an expired token, a rate limit, a
    duplicate message. If they were never tested, the consumer may not handle them.

    Bad: only success scenarios. Good: “Provider returns 500: the breaker opens after 20 calls”.

    Add the scenario with its expected result. For critical and high integrations this is a warning, for others a
    suggestion.
    """
    kind = scope.record.overview.type
    criticality = scope.record.overview.criticality
    if kind is None or not scope.part.scenarios:
        return
    severity = Severity.WARNING if criticality in ("critical", "high") else Severity.HINT
    scenario_text = " ".join(
        f"{scenario.title} {scenario.expected}" for scenario in scope.part.scenarios if scenario.kind != "happy"
    )
    for failure in FAILURES:
        own_severity = fit_to_type(severity, failure.types, scope.record)
        if own_severity and not re.search(failure.words, scenario_text, re.IGNORECASE):
            yield (
                "scenarios",
                f"No scenario for “{failure.title}”.",
                f"Add it; expected: {failure.expected}.",
                own_severity,
            )


@rule("happy-scenario-missing", Severity.WARNING, "No success scenario", on=Testing, is_checklist=True)
def check_happy_scenario_missing(scope: Scope[Testing]) -> RuleResults:
    """Failure scenarios only mean something if the normal case works, so it needs a test too.

    Bad: five error scenarios only. Good: “An order is paid: the payment is captured once”.

    Add a success scenario.
    """
    if scope.part.scenarios and all(scenario.kind == "error" for scenario in scope.part.scenarios):
        yield "scenarios", "All scenarios are failures.", "Add one for the happy path."


@rule("production-untested", Severity.HINT, "No tests in production", on=DesignRecord, is_checklist=True)
def check_production_untested(scope: Scope[DesignRecord]) -> RuleResults:
    """Staging always differs from production. A synthetic call every few minutes detects an expired certificate or a
    broken route before users do.

    Example: local and staging only. Better: production, synthetic monitoring, every 5 minutes.

    Add production to the test environments.
    """
    environments = scope.record.testing.environments
    if environments and not any("prod" in (environment.name or "") for environment in environments):
        yield "testing.environments", "Production is not among them.", "Add synthetic monitoring in production."
