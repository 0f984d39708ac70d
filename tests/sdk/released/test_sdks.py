"""The SDKs of the last release get their settings from today's registry, call the provider, and report."""

import subprocess
import sys

import pytest

from registry.accounts import tokens
from registry.models import InstanceReport, Organisation, Person, System
from registry.support.sdk_packages import RELEASED_FOLDER
from tests.consumed_topic import build_consumer_document
from tests.released.running import LAST_RELEASE
from tests.sdk.conftest import is_served, wait_until
from tests.sdk.released.checkouts import PROGRAMS
from tests.streams import CONTRACTS, QUEUE, build_contract

OLD_PACKAGE = RELEASED_FOLDER / "integration_registry_sdk-0.6.0-py3-none-any.whl"


@pytest.fixture(scope="module")
def served(module_change):
    """A release with the addresses and values of every protocol, and a topic with retries."""
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})
    document = module_change.document
    environment, contracts = module_change.newest().environment.slug, list(document["contracts"])
    for protocol, (url, _) in CONTRACTS.items():
        contracts.append(build_contract(protocol, base_urls=[{"environment": environment, "url": url}]))
    module_change(
        contracts=contracts,
        topics=[*build_consumer_document({"max_retries": 50, "base_delay_ms": 1_000})["topics"], QUEUE],
        overview=document["overview"] | {"type": "bidirectional"},
    )
    release = module_change.newest()
    assert release.settings["contracts"]["amqp"]["connection"]["url"].startswith("amqps://")
    assert release.settings["topics"]["payments.events"]["retry"]["max_retries"] == 50
    return release


@pytest.fixture
def call_once(registry_url, served):
    """`call_once(command)` runs a program, and returns the counters that the registry has stored for it."""
    system, ada = System.objects.get(slug="order-service"), Person.objects.get(username="ada")
    _, token = tokens.issue_service(name="orders", system=system, environment=served.environment, by=ada)
    wait_until(lambda: is_served(registry_url, token, served.number), 30)

    def call(command):
        earlier_instances = list(InstanceReport.objects.values_list("instance", flat=True))
        output = subprocess.check_output([*command, registry_url, token], input="\n", text=True, timeout=90)
        assert output.split() == ["ready", "200"]
        reports = InstanceReport.objects.exclude(instance__in=earlier_instances)
        wait_until(reports.filter(**{"counters__payments-api__calls": 1}).exists, 30)
        assert reports.get().release_number == served.number
        return reports.get().counters["payments-api"]

    return call


@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_an_sdk_of_the_last_release_is_told_that_it_may_report_everything(call_once, build_command, language):
    command = build_command(language, LAST_RELEASE)
    counters = call_once(command)
    assert (counters["attempts"], counters["refused"], counters["not_found"]) == (1, 0, 0)


def test_an_older_sdk_is_served_and_heard_like_any_rest_client(call_once):
    command = ["env", f"PYTHONPATH={OLD_PACKAGE}", sys.executable, str(PROGRAMS / "instance.py")]
    assert call_once(command)["failures"] == 0
