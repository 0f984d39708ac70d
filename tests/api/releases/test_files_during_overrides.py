"""Nothing temporary enters what doesn't follow releases. The judge is what the same address served before."""

import json
from typing import Any

import pytest
from django.db import transaction

from registry.delivery.overrides import FIELDS, FORCED
from registry.models import Environment, Release
from registry.releases import overrides
from registry.releases.dialects import DIALECTS
from registry.releases.plans import applying
from tests.console import browsing

API = "/api/v1/settings/orders-to-payments"
CONSOLE = "/integrations/orders-to-payments/libraries"
PATCHES: dict[str, dict[str, Any]] = {
    "timeouts": {"timeouts": {"connect_ms": 444}},
    "retry": {"retry": {"max_retries": 0}},
    "retry_budget": {"retry_budget": {"share_percent": 7}},
    "circuit_breaker": {"circuit_breaker": {"failure_percent": 77}},
    "rate_limit": {"rate_limit": {"requests_per_minute": 77, "burst_per_second": 7}},
    **{state: {"circuit_breaker": {"forced": state}} for state in FORCED},
}
RELEASE_FACTS = (".release", ".published_at")


@pytest.fixture
def begin(approved, oncall):
    def begin_override(parts: dict[str, Any]) -> None:
        production = Environment.objects.get(slug="production")
        overrides.begin(approved, production, patch={"contracts": {"payments-api": parts}}, reason="Down", by=oncall)

    return begin_override


def read_spring(service) -> dict[str, Any]:
    [source] = service.get("/spring/order-service/default").json()["propertySources"]
    return {name: value for name, value in source["source"].items() if not name.endswith(RELEASE_FACTS)}


def read_files(service, browser) -> dict[str, Any]:
    files: dict[str, Any] = {"spring": read_spring(service)}
    lines = service.get("/spring/order-service-default.properties").text.splitlines()
    files["spring file"] = [line for line in lines if not line.partition(":")[0].endswith(RELEASE_FACTS)]
    for dialect in DIALECTS:
        responses = {
            "api": service.get(f"{API}/as/{dialect.name}?names=unique"),
            "console": browser.get(f"{CONSOLE}/{dialect.name}/file/?environment=production"),
        }
        for way, response in responses.items():
            assert response.status_code == 200
            files[f"{dialect.name} {way}"] = response.text
        files[f"{dialect.name} losses"] = service.get(f"{API}/as/{dialect.name}/losses").json()["losses"]
    return files


@pytest.mark.long("releases")
def test_no_override_changes_any_file(service, ann, begin):
    assert set(FIELDS) <= set(PATCHES)
    browser = browsing.sign_in(ann)
    signed_files, signed_contracts = read_files(service, browser), service.get(API).json()["contracts"]
    changed = {}
    for kind, parts in PATCHES.items():
        with transaction.atomic():
            begin(parts)
            assert service.get(API).json()["contracts"] != signed_contracts
            files = read_files(service, browser)
            transaction.set_rollback(True)
        if names := [name for name in files if files[name] != signed_files[name]]:
            changed[kind] = names
    assert not changed, json.dumps(changed)


def test_a_release_without_room_for_the_signed_values_gives_them_too(service, release, begin, monkeypatch):
    signed = service.get(f"{API}/as/nginx").text, read_spring(service)
    monkeypatch.setattr(applying, "MAX_BODY_SIZE", len(release.body))
    begin(PATCHES["open"] | PATCHES["timeouts"])
    assert "afterwards" not in Release.objects.get(override__isnull=False).settings["override"]
    assert (service.get(f"{API}/as/nginx").text, read_spring(service)) == signed


def test_those_who_follow_releases_get_the_override(service, begin):
    begin(PATCHES["open"])
    flag = "orders-to-payments.payments-api.circuit_breaker.forced"
    assert service.post(f"/ofrep/v1/evaluate/flags/{flag}", {}, "application/json").json()["value"] == "open"
    [cluster] = service.post("/v3/discovery:clusters", {"node": {"id": "a"}}, "application/json").json()["resources"]
    assert cluster["circuit_breakers"]["thresholds"][0]["max_requests"] == 0


@pytest.mark.slow
def test_the_plan_names_the_readers_that_an_override_does_not_reach(approved, oncall, client_for, begin):
    sentence = "An override doesn't reach generated files or Spring Cloud Config."
    client = client_for(oncall)
    plan = "/api/v1/integrations/orders-to-payments/release-plan"
    query = {"environment": "production", "patch": json.dumps({"contracts": {"payments-api": PATCHES["open"]}})}
    assert sentence in client.get(plan, query | {"action": "begin_override"}).text
    page = browsing.sign_in(oncall).get("/integrations/orders-to-payments/live/override/?environment=production")
    assert sentence in browsing.text(page)
    begin(PATCHES["open"])
    assert sentence in client.get(plan, {"environment": "production", "action": "extend_override", "minutes": 90}).text
    assert sentence not in client.get(plan, {"environment": "production", "action": "end_override"}).text
