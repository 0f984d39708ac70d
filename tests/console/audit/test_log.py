"""The audit log in the console."""

from datetime import timedelta

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters import actions as decided
from registry.models import Environment, Event, Integration, Person
from registry.services.notifications import webhooks
from tests import letters
from tests.console.browsing import browse, text


def test_an_act_is_said_in_words_beside_its_kind(approved: Integration, ops: Person, oncall: Person) -> None:
    at = letters.broker(Environment.objects.get(slug="production"))
    source = letters.source(approved, at, by=ops)
    decided.park(source, [letters.letter(source).pk], reason="Until Monday", by=oncall)
    page = browse(ops).get(reverse("audit-log"), {"kind": "letter."})
    assert "Dead letters parked letter.parked" in text(page)
    assert '<option value="letter.parked">Dead letters parked</option>' in page.content.decode()


def test_a_webhook_may_ask_for_what_becomes_of_dead_letters(ada: Person) -> None:
    kinds = ["letter.assigned", "source.mode_changed"]
    made, _ = webhooks.save(name="Pager", url="https://93.184.216.34/", kinds=kinds, is_active=True, by=ada)
    page = browse(ada).get(reverse("webhook", args=[made.pk]))
    assert "Dead-letter source: reading mode changed" in text(page)
    assert "Dead letters assigned" in text(page)


@pytest.mark.parametrize(
    "asked",
    [
        {"actor": "Zoe Zimmer"},
        {"actor": "zimmer"},
        {"actor": "ZOE"},
        {"chain": "Orders to payments", "kind": "revision.approved"},
        {"chain": "orders TO", "kind": "approved"},
        {"kind": "Version approved"},
    ],
)
def test_it_is_searched_by_what_it_shows(approved: Integration, ann: Person, asked: dict[str, str]) -> None:
    page = text(browse(ann).get(reverse("audit-log"), asked))
    assert "revision.approved" in page
    assert "review.signed" not in page


def test_it_is_searched_by_day(approved: Integration, ann: Person) -> None:
    def found(**days: str) -> bool:
        return "revision.approved" in text(browse(ann).get(reverse("audit-log"), days | {"kind": "revision.approved"}))

    today, tomorrow = (f"{timezone.now() + timedelta(days=days):%Y-%m-%d}" for days in (0, 1))
    assert [found(**{"from": day}) for day in (today, tomorrow)] == [True, False]
    assert [found(to=day) for day in ("2020-01-01", today, "9999-12-31")] == [False, True, True]
    assert found(**{"from": "soon"})


def test_each_event_shows_its_time_with_its_zone(approved: Integration, ann: Person) -> None:
    event = Event.objects.filter(kind="revision.approved").get()
    page = text(browse(ann).get(reverse("audit-log"), {"kind": "revision.approved"}))
    assert f"{event.at:%d %b %Y, %H:%M:%S} UTC" in page
