"""Each released SDK accepts a release with the addresses and values of every protocol."""

import subprocess

import pytest

from registry.models import Organisation, Person, System
from registry.services.accounts import tokens
from tests.sdk.conftest import is_served, wait_until
from tests.sdk.released.checkouts import COMMITS
from tests.streams import CONTRACTS, QUEUE, build_contract


@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_a_released_sdk_still_calls_beside_other_protocols(registry_url, module_change, build_command, language):
    if not module_change.is_changed:
        Organisation.objects.update_or_create(
            pk=1, defaults={"requires_completeness": False, "requires_details": False}
        )
        document = module_change.document
        environment, contracts = module_change.newest().environment.slug, list(document["contracts"])
        for protocol, (url, _) in CONTRACTS.items():
            contracts.append(build_contract(protocol, base_urls=[{"environment": environment, "url": url}]))
        module_change(
            contracts=contracts,
            topics=[*document.get("topics", ()), QUEUE],
            overview=document["overview"] | {"type": "bidirectional"},
        )
    served = module_change.newest()
    assert served.settings["contracts"]["amqp"]["connection"]["url"].startswith("amqps://")
    system, ada = System.objects.get(slug="order-service"), Person.objects.get(username="ada")
    _, token = tokens.issue_service(name=language, system=system, environment=served.environment, by=ada)
    wait_until(lambda: is_served(registry_url, token, served.number), 30)
    for release in COMMITS:
        command = [*build_command("instance", language, release), registry_url, token]
        assert subprocess.check_output(command, input="\n", text=True, timeout=90).split() == ["ready", "200"]
