"""People read what services are served."""

import pytest

from registry.releases import overrides
from tests.api.conftest import make_token_client, submit_copy
from tests.queries import QueryLimit

SERVED = "/api/v1/served-settings"
PATCH = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}


@pytest.fixture
def begin_override(catalog, oncall):
    production = catalog.environments["production"]
    return lambda integration: overrides.begin(
        integration, production, patch=PATCH, reason="Slow", minutes=5, by=oncall
    )


@pytest.mark.slow
def test_people_read_what_services_get(approved, begin_override, issue_service_token, client_for, mallory, oncall):
    override, client = begin_override(approved), client_for(mallory)
    [integration] = client.get(f"{SERVED}?team=payments&team=platform").json()["items"]
    assert [served["environment"] for served in integration["environments"]] == ["local", "staging", "production"]
    for served in integration["environments"]:
        service = make_token_client(issue_service_token("order-service", served["environment"])[1])
        assert served["settings"] == service.get(f"/api/v1/settings/{approved.slug}").json()

    [integration] = client.get(f"{SERVED}?overridden=true").json()["items"]
    assert [served["override"]["id"] for served in integration["environments"]] == [override.pk]
    assert client.get(f"{SERVED}?overridden=true&environment=staging").json()["items"] == []
    assert client.get(f"{SERVED}?team=platform").json()["items"] == []
    overrides.end(override, by=oncall)
    assert client.get(f"{SERVED}?overridden=true").json()["items"] == []


@pytest.mark.parametrize("name", ["team", "system", "integration", "environment"])
def test_a_misspelt_name_is_refused(client_for, ann, name):
    [error] = client_for(ann).get(SERVED, {name: "paymnets"}).json()["errors"]
    assert (error["pointer"], error["detail"]) == (name, "'paymnets' is unknown")


@pytest.mark.long("releases")
def test_queries_do_not_grow_with_the_integrations(begin_override, sign, client_for, ann):
    limit = QueryLimit(8)
    for count in range(1, 4):
        review = submit_copy(f"copy-{count}", by=ann)
        sign(review)
        begin_override(review.integration)
        client = client_for(ann)
        with limit:
            assert len(client.get(f"{SERVED}?team=payments").json()["items"]) == count
