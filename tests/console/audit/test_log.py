"""The audit log in the console."""

from datetime import timedelta

import pytest
from django.urls import reverse

from registry.dead_letters import actions as decided
from registry.models import Environment, Event, Integration, Person
from registry.services.notifications import webhooks
from tests import letters
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.quick


def test_event_shows_a_description_beside_its_kind(approved: Integration, ops: Person, oncall: Person) -> None:
    broker = letters.create_broker(Environment.objects.get(slug="production"))
    source = letters.create_source(approved, broker, by=ops)
    decided.archive(source, [letters.create_letter(source).pk], reason="Until Monday", by=oncall)
    page = sign_in(ops).get(reverse("audit-log"), {"kind": "letter."})
    assert '<span title="letter.archived">Dead letters archived</span>' in page.text
    assert '<option value="letter.archived">Dead letters archived</option>' in page.content.decode()


def test_webhook_can_subscribe_to_dead_letter_events(ada: Person) -> None:
    kinds = ["letter.assigned", "source.mode_changed"]
    webhook, _ = webhooks.save(name="Pager", url="https://93.184.216.34/", kinds=kinds, is_active=True, by=ada)
    page = sign_in(ada).get(reverse("webhook", args=[webhook.pk]))
    assert "Dead-letter source: reading mode changed" in text(page)
    assert "Dead letters assigned" in text(page)


@pytest.mark.parametrize(
    "params",
    [
        {"actor": "Zoe Zimmer"},
        {"actor": "zimmer"},
        {"actor": "ZOE"},
        {"chain": "Orders to payments", "kind": "revision.approved"},
        {"chain": "orders TO", "kind": "approved"},
        {"kind": "Version approved"},
    ],
)
def test_log_is_searched_by_displayed_names(approved: Integration, ann: Person, params: dict[str, str]) -> None:
    page = text(sign_in(ann).get(reverse("audit-log"), params))
    assert "revision.approved" in page
    assert "review.signed" not in page


def test_log_is_filtered_by_date(approved: Integration, ann: Person) -> None:
    def is_listed(**days: str) -> bool:
        return "revision.approved" in text(sign_in(ann).get(reverse("audit-log"), days | {"kind": "revision.approved"}))

    approved_at = Event.objects.get(kind="revision.approved").at
    today, tomorrow = (f"{approved_at + timedelta(days=days):%Y-%m-%d}" for days in (0, 1))
    assert [is_listed(**{"from": day}) for day in (today, tomorrow)] == [True, False]
    assert [is_listed(to=day) for day in ("2020-01-01", today, "9999-12-31")] == [False, True, True]
    assert is_listed(**{"from": "soon"})


def test_each_event_shows_its_time_with_its_zone(approved: Integration, ann: Person) -> None:
    event = Event.objects.filter(kind="revision.approved").get()
    page = text(sign_in(ann).get(reverse("audit-log"), {"kind": "revision.approved"}))
    assert f"{event.at:%d %b %Y, %H:%M:%S} UTC" in page
