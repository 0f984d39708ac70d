"""Deprecating and retiring show the consequences and the remaining users, and are restricted to architects."""

from datetime import UTC, datetime

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.errors import Conflict, NotAllowed
from registry.models import Event, Integration, Notice, Person
from registry.services.authoring import lifecycle
from registry.services.live import instances

WHERE = "/integrations/orders-to-payments/retire/"


@pytest.fixture
def critical(approved: Integration, without_triggers) -> Integration:
    """The approved integration, with a criticality of "critical"."""
    without_triggers(
        """UPDATE registry_revision SET document = jsonb_set(document, '{overview,criticality}', '"critical"')"""
    )
    return Integration.objects.get()


@pytest.mark.parametrize(("act", "state"), [("deprecate", "deprecated"), ("retire", "retired")])
def test_an_architect_ends_an_integration(client: Client, ann, approved, act: str, state: str) -> None:
    client.force_login(ann)
    url = reverse(act, args=[approved.slug])
    assert client.get(url).status_code == 200
    assert client.post(url, {"reason": "Replaced."})["Location"] == reverse("integration", args=[approved.slug])
    approved.refresh_from_db()
    assert approved.state == state


@pytest.mark.parametrize("act", ["deprecate", "retire"])
def test_others_do_not(client: Client, mallory: Person, approved: Integration, act: str) -> None:
    client.force_login(mallory)
    url = reverse(act, args=[approved.slug])
    assert client.get(url).status_code == client.post(url).status_code == 403


@pytest.mark.parametrize("reason", ["", "  ", "a\x00b"])
def test_retiring_needs_a_reason_that_can_be_kept(client: Client, ann, approved, reason: str) -> None:
    client.force_login(ann)
    assert client.post(WHERE, {"reason": reason}).status_code == 400
    approved.refresh_from_db()
    assert approved.state == "active"


def test_what_is_retired_is_not_ended_again(client: Client, ann: Person, approved: Integration) -> None:
    client.force_login(ann)
    client.post(WHERE, {"reason": "Replaced."})
    assert client.post(reverse("deprecate", args=[approved.slug])).status_code == 409
    assert client.post(WHERE, {"reason": "Again."}).status_code == 409


def test_the_page_says_which_instances_still_follow_it(client: Client, ann, approved, catalog) -> None:
    client.force_login(ann)
    assert "No instance reported" in client.get(WHERE).content.decode()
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
    assert "<strong>2 instances</strong>" in client.get(WHERE).content.decode()
    assert lifecycle.list_uses(approved, now=timezone.now() + 2 * lifecycle.RECENT_USE_WINDOW) == []


def told(kind: str) -> set[str]:
    return set(Notice.objects.filter(kind=kind).values_list("person__username", flat=True))


@pytest.mark.parametrize("act", ["deprecate", "retire"])
def test_those_concerned_are_told(ann: Person, approved: Integration, act: str) -> None:
    getattr(lifecycle, act)(approved, by=ann, reason="Replaced by another.")
    assert told(f"integration.{act}d") == {"cora", "paul", "ivy", "zoe"}


def test_a_critical_integration_is_retired_by_two_people(client: Client, ann, zoe, cora, critical) -> None:
    client.force_login(ann)
    client.post(WHERE, {"reason": "Replaced."})
    critical.refresh_from_db()
    assert (critical.state, critical.retirement_requested_by) == ("active", ann)
    assert {"zoe", "cora", "paul"} <= told("integration.retirement_requested")
    with pytest.raises(Conflict):
        lifecycle.retire(critical, by=ann, reason="At once.")
    for person in (ann, cora):
        with pytest.raises(NotAllowed):
            lifecycle.agree_to_retire(critical, by=person)
    client.force_login(zoe)
    assert 'value="agree"' in client.get(WHERE).content.decode()
    client.post(WHERE, {"act": "agree"})
    critical.refresh_from_db()
    assert (critical.state, critical.retirement_requested_at) == ("retired", None)
    assert Event.objects.get(kind="integration.retired").details["requested_by"] == "ann"


@pytest.mark.parametrize("who", ["ann", "zoe"])
def test_a_critical_integration_stays_where_the_request_is_ended(ann, zoe, cora, critical, who: str) -> None:
    lifecycle.retire(critical, by=ann, reason="Replaced.")
    with pytest.raises(NotAllowed):
        lifecycle.decline_retirement(critical, by=cora)
    lifecycle.decline_retirement(critical, by={"ann": ann, "zoe": zoe}[who])
    critical.refresh_from_db()
    assert (critical.state, critical.retirement_requested_at, critical.retirement_reason) == ("active", None, "")
    with pytest.raises(Conflict):
        lifecycle.agree_to_retire(critical, by=zoe)
