"""A released SDK accepts settings in which a topic has retries."""

import subprocess

import pytest

from registry.models import Person, System
from registry.services.accounts import tokens
from tests.consumed_topic import build_consumer_document
from tests.sdk.conftest import is_served, wait_until


@pytest.mark.parametrize("language", ["python", "node", "java"])
def test_a_released_sdk_still_gets_its_endpoint(registry_url, module_change, build_command, language):
    if not module_change.is_changed:
        module_change(topics=build_consumer_document({"max_retries": 50, "base_delay_ms": 1_000})["topics"])
    served = module_change.newest()
    system, ada = System.objects.get(slug="order-service"), Person.objects.get(username="ada")
    _, token = tokens.issue_service(name=language, system=system, environment=served.environment, by=ada)
    wait_until(lambda: is_served(registry_url, token, served.number), 30)
    for release in ("0.3.0", "0.8.0"):
        command = [*build_command("instance", language, release), registry_url, token]
        assert subprocess.check_output(command, input="\n", text=True, timeout=90).split() == ["ready", "200"]
