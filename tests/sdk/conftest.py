"""A real registry, with front and web processes on the test database, the SDK, and a provider that fails."""

import copy
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx
import pytest
from django.conf import settings
from django.db import connection
from integration_registry import Integration as SdkIntegration
from integration_registry import Registry
from sdk_contract.provider import Provider

from registry.accounts import tokens
from registry.authoring import integrations, revisions
from registry.models import Environment, Integration, Person, Release, Revision, System
from registry.review import submitting
from server.launching.ports import find_free_port
from server.launching.processes import stop_all, wrap_to_exit_with_parent
from tests import sample_data
from tests.database import database_url, empty

SLUG = "orders-to-payments"
ENVIRONMENT = "local"
"""The environment in which the design record's URL is that of the failing provider."""
APPLIED_WITHIN_S = 1.0


@dataclass
class Change:
    """Changes settings as users do: with a draft, its submission and five signatures."""

    integration: Integration
    document: dict[str, Any]
    ann: Person
    sign: Callable[..., None]
    is_changed: bool = False

    def __call__(self, **changes: Any) -> float:
        """Approve changes of the policy, the contract or whole sections. Return the time of the last signature."""
        document = copy.deepcopy(self.newest().revision.document)
        [contract] = document["contracts"]
        for part, values in changes.items():
            if part in contract["policy"]:
                contract["policy"][part] |= values
            elif part in contract:
                contract[part] = values
            else:
                document[part] = values
        self.is_changed = True
        return self.approve(document)

    def revert(self) -> None:
        """Approve the original document again, so that the next test starts with it."""
        if self.is_changed:
            self.approve(self.document)
            self.is_changed = False

    def approve(self, document: dict[str, Any]) -> float:
        self.integration.refresh_from_db()
        draft = revisions.start_draft(self.integration, by=self.ann)
        draft = revisions.save(draft, document, by=self.ann, if_match=draft.etag)
        return self.submit(draft)

    def submit(self, draft: Revision) -> float:
        reasons = {finding.key: "As agreed." for finding in revisions.list_findings(draft)}
        self.sign(
            submitting.submit(draft, by=self.ann, if_match=draft.etag, change_note="As tried", justifications=reasons)
        )
        return time.monotonic()

    def newest(self) -> Release:
        """Return the current release in this environment."""
        release = (
            Release.objects.filter(integration=self.integration, environment__slug=ENVIRONMENT)
            .order_by("-number")
            .first()
        )
        assert release
        return release


@pytest.fixture(scope="module")
def database(django_db_setup: None, django_db_blocker: Any) -> Iterator[None]:
    """Keep the database for the whole module. Otherwise, each test would have to start its own registry."""
    with django_db_blocker.unblock():
        yield
        empty()
        connection.close()


@pytest.fixture(scope="module")
def failing() -> Iterator[Provider]:
    with Provider() as provider:
        yield provider


@pytest.fixture(scope="module")
def module_change(database: None, failing: Provider) -> Change:
    """An integration with 1.0 in force, which uses the URL of the failing provider."""
    ada = sample_data.create_person("ada", "Ada Adams", group="administrators")
    ann = sample_data.create_person("ann", "Ann Archer", group="lead-architects")
    zoe = sample_data.create_person("zoe", "Zoe Zimmer", group="approvers")
    cora, paul, ivy = (sample_data.create_person(username, username.title()) for username in ("cora", "paul", "ivy"))
    sample_data.create_catalog(by=ada, cora=cora, paul=paul, ivy=ivy)
    document = sample_data.build_document()
    [contract] = document["contracts"]
    contract["base_urls"][0]["url"] = f"{failing.url}/v1"
    contract["policy"]["retry"] |= {"base_delay_ms": 20, "jitter": "none", "retry_on_statuses": [500, 502, 503, 429]}
    contract["policy"]["circuit_breaker"] |= {"minimum_calls": 10}
    integration = integrations.create(name="Orders to payments", slug=SLUG, document=document, by=ann)
    signers = {"author": ann, "consumer_lead": cora, "provider_lead": paul, "platform": ivy, "approver": zoe}
    changer = Change(integration, document, ann, sample_data.make_signer(signers))
    assert integration.current
    changer.submit(integration.current)
    return changer


@pytest.fixture(scope="module")
def registry_url(module_change: Change, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The URL of a registry with two processes, as in a deployment. None of its code runs in the test process."""
    folder = tmp_path_factory.mktemp("registry")
    port = find_free_port()
    environment = os.environ | {
        "DATABASE_URL": database_url(),
        "REDIS_URL": settings.REDIS_URL,
        "STATE_DIR": str(folder),
        "WEB_SOCKET": str(folder / "web.sock"),
        "HOST": "127.0.0.1",
        "PORT": str(port),
    }
    with (folder / "registry.log").open("wb") as log:
        processes = [
            subprocess.Popen(
                wrap_to_exit_with_parent([sys.executable, "-m", module], signal.SIGTERM),
                env=environment,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
            for module in ("server.web", "server.front")
        ]
        url = f"http://127.0.0.1:{port}"
        try:
            wait_until(lambda: is_ready(url), 30)
            yield url
        finally:
            stop_all([(process, signal.SIGTERM) for process in processes])


@pytest.fixture
def provider(failing: Provider) -> Provider:
    failing.forget()
    return failing


@pytest.fixture
def change(module_change: Change) -> Iterator[Change]:
    """`change(retry={...})` approves these settings. After the test, the original ones are approved again."""
    yield module_change
    module_change.revert()


def is_ready(url: str) -> bool:
    try:
        return httpx.get(f"{url}/healthz/live").status_code == 200
    except httpx.HTTPError:
        return False


def is_listening(registry: Registry) -> bool:
    """Return whether the SDK is connected to the event stream, and has requested the settings it may have missed."""
    next_in_s = registry._followers[SLUG]._cadence.due_at - registry._clock()
    return registry._reconnection.is_connected and 10 < next_in_s < 100


def is_served(url: str, token: str, number: int) -> bool:
    headers = {"Authorization": f"Bearer {token}"}
    etag: str = httpx.get(f"{url}/api/v1/settings/{SLUG}", headers=headers).headers.get("ETag", "")
    return etag.startswith(f'"{number}-')


@pytest.fixture
def sdk_integration(
    registry_url: str, change: Change, tmp_path: Path, request: pytest.FixtureRequest
) -> Iterator[SdkIntegration]:
    """The integration in the SDK, with the approved settings and a connected event stream."""
    system, place = System.objects.get(slug="order-service"), Environment.objects.get(slug=ENVIRONMENT)
    ada = Person.objects.get(username="ada")
    _, token = tokens.issue_service(name="orders", system=system, environment=place, by=ada)
    wait_until(lambda: is_served(registry_url, token, change.newest().number))
    with Registry(registry_url, token, cache_dir=tmp_path / "kept", instance=request.node.name) as registry:
        integration = registry.integration(SLUG, wait_s=5)
        assert integration.settings.environment == ENVIRONMENT
        wait_until(lambda: is_listening(registry))
        yield integration


@pytest.fixture
def assert_applied(change: Change, sdk_integration: SdkIntegration) -> Callable[[float], float]:
    """`assert_applied(change(...))` checks that the SDK uses the release within a second of the last signature."""

    def check(signed_at: float) -> float:
        number = change.newest().number
        wait_until(lambda: sdk_integration.settings.release == number, 5)
        took = time.monotonic() - signed_at
        assert took < APPLIED_WITHIN_S, f"applied after {took:.2f} s"
        return took

    return check


def wait_until(condition: Callable[[], object], seconds: float = 5.0) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "it did not become true in time"
        time.sleep(0.005)
