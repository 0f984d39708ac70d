"""Deprecating and retiring show the consequences and the remaining users, and are restricted to architects."""

from datetime import UTC, datetime

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.authoring import lifecycle
from registry.models import Event, Integration, Notice, Person
from registry.releases import instances
from registry.support.errors import Conflict, NotAllowed
from tests.change_sets import steps
from tests.console.browsing import edit, form, text

pytestmark = pytest.mark.quick

RETIRE_URL = "/integrations/orders-to-payments/retire/"


@pytest.fixture
def critical(approved: Integration, without_triggers) -> Integration:
    """The approved integration, with a criticality of "critical"."""
    without_triggers(
        """UPDATE registry_revision SET document = jsonb_set(document, '{overview,criticality}', '"critical"')"""
    )
    return Integration.objects.get()


@pytest.mark.slow
@pytest.mark.parametrize(("action", "state"), [("deprecate", "deprecated"), ("retire", "retired")])
def test_architect_deprecates_or_retires_an_integration(client: Client, ann, approved, action: str, state: str) -> None:
    client.force_login(ann)
    url = reverse(action, args=[approved.slug])
    assert client.get(url).status_code == 200
    assert client.post(url, form(client.get(url)) | {"reason": "Replaced."})["Location"] == reverse(
        "integration", args=[approved.slug]
    )
    approved.refresh_from_db()
    assert approved.state == state


@pytest.mark.parametrize("action", ["deprecate", "retire"])
def test_non_architect_cannot_deprecate_or_retire(
    client: Client, mallory: Person, approved: Integration, action: str
) -> None:
    client.force_login(mallory)
    url = reverse(action, args=[approved.slug])
    assert client.get(url).status_code == client.post(url).status_code == 403


@pytest.mark.parametrize("reason", ["", "  ", "a\x00b"])
def test_retiring_requires_a_valid_reason(client: Client, ann, approved, reason: str) -> None:
    client.force_login(ann)
    assert client.post(RETIRE_URL, {"reason": reason}).status_code == 400
    approved.refresh_from_db()
    assert approved.state == "active"


@pytest.mark.slow
def test_retired_integration_cannot_be_deprecated_or_retired_again(
    client: Client, ann: Person, approved: Integration
) -> None:
    client.force_login(ann)
    client.post(RETIRE_URL, {"reason": "Replaced."})
    assert "it cannot be deprecated" in text(edit(client, reverse("deprecate", args=[approved.slug]), {}))
    assert client.post(RETIRE_URL, {"reason": "Again."}).status_code == 409


@pytest.mark.slow
def test_retire_page_lists_instances_still_in_use(client: Client, ann, approved, catalog) -> None:
    client.force_login(ann)
    assert "No instance reported" in client.get(RETIRE_URL).content.decode()
    for name in ("a-1", "a-2"):
        instances.report(
            system=catalog.systems["order-service"],
            environment=catalog.environments["production"],
            instance=name,
            sdk="test",
            started_at=datetime(2026, 1, 1, tzinfo=UTC),
            integrations={approved.slug: instances.IntegrationReport(release=1)},
        )
    [use] = lifecycle.list_uses(approved)
    assert (use.system, use.environment, use.instances) == ("Order Service", "Production", 2)
    assert "<strong>2 instances</strong>" in client.get(RETIRE_URL).content.decode()
    assert lifecycle.list_uses(approved, now=timezone.now() + 2 * lifecycle.RECENT_USE_WINDOW) == []


def list_notified(kind: str) -> set[str]:
    return set(Notice.objects.filter(kind=kind).values_list("person__username", flat=True))


@pytest.mark.parametrize("action", ["deprecate", "retire"])
def test_deprecation_and_retirement_notify_stakeholders(ann: Person, approved: Integration, action: str) -> None:
    getattr(lifecycle, action)(approved, by=ann, reason="Replaced by another.")
    assert list_notified(f"integration.{action}d") == {"cora", "paul", "ivy", "zoe"}


@pytest.mark.slow
def test_a_critical_integration_is_retired_by_two_people(client: Client, ann, zoe, cora, critical) -> None:
    client.force_login(ann)
    client.post(RETIRE_URL, {"reason": "Replaced."})
    critical.refresh_from_db()
    assert (critical.state, critical.retirement_requested_by) == ("active", ann)
    assert list_notified("integration.retirement_requested") == {"zoe"}
    assert {"cora", "paul"} <= list_notified("integration.retirement_announced")
    with pytest.raises(Conflict):
        lifecycle.retire(critical, by=ann, reason="At once.")
    for person in (ann, cora):
        with pytest.raises(NotAllowed):
            lifecycle.agree_to_retire(critical, by=person)
    client.force_login(zoe)
    assert "/retire/agree/" in client.get(RETIRE_URL).content.decode()
    client.post(f"{RETIRE_URL}agree/")
    critical.refresh_from_db()
    assert (critical.state, critical.retirement_requested_at) == ("retired", None)
    assert Event.objects.get(kind="integration.retired").details["requested_by"] == "ann"


@pytest.mark.parametrize("username", ["ann", "zoe"])
def test_cancelled_retirement_request_keeps_the_integration_active(ann, zoe, cora, critical, username: str) -> None:
    lifecycle.retire(critical, by=ann, reason="Replaced.")
    with pytest.raises(NotAllowed):
        lifecycle.decline_retirement(critical, by=cora)
    lifecycle.decline_retirement(critical, by={"ann": ann, "zoe": zoe}[username])
    critical.refresh_from_db()
    assert (critical.state, critical.retirement_requested_at, critical.retirement_reason) == ("active", None, "")
    with pytest.raises(Conflict):
        lifecycle.agree_to_retire(critical, by=zoe)


@pytest.mark.slow
def test_a_review_that_began_after_the_request_stops_the_retirement(ann, zoe, critical):
    def lower(document):
        document["overview"].update(criticality="low", purpose="Take the money.")

    lifecycle.retire(critical, by=ann, reason="Replaced.")
    steps.submit_alone(steps.edit(critical.slug, lower, ann), ann)
    with pytest.raises(Conflict, match="has an open review"):
        lifecycle.agree_to_retire(critical, by=zoe)
