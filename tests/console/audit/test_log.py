"""The audit log in the console."""

from collections.abc import Callable
from datetime import timedelta

import pytest
from bs4 import BeautifulSoup
from django.urls import reverse
from model_bakery import baker

from console.audit import log
from registry.audit import events
from registry.catalog import entries
from registry.dead_letters import actions as decided
from registry.models import Environment, Event, Integration, Person
from registry.notifications import webhooks
from registry.releases import overrides
from tests import letters
from tests.console.browsing import sign_in, text
from tests.queries import QueryLimit
from tests.sample_data import Catalog

pytestmark = pytest.mark.quick


def test_event_shows_a_description_beside_its_kind(approved: Integration, ops: Person, oncall: Person) -> None:
    broker = letters.create_broker(Environment.objects.get(slug="production"))
    source = letters.create_source(approved, broker, by=ops)
    decided.archive(source, [letters.create_letter(source).pk], reason="Until Monday", by=oncall)
    page = sign_in(ops).get(reverse("audit-log"), {"kind": "letter."})
    assert '<span title="letter.archived">Dead letters set aside</span>' in page.text
    assert '<option value="letter.archived">Dead letters set aside</option>' in page.content.decode()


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


def read_newest_row(person: Person, **filters: str) -> str:
    """Return what the first row shows while its folds are closed."""
    row = BeautifulSoup(sign_in(person).get(reverse("audit-log"), filters).content, "lxml").select("tbody tr")[0]
    for fold in row.select("details"):
        fold.decompose()
    return " ".join(row.get_text().split())


def test_a_move_shows_only_what_changed_with_names(catalog: Catalog, ada: Person) -> None:
    entries.save_system(slug="order-service", name="Kassa", team=catalog.teams["payments"], by=ada)
    expected = f"System changed Kassa Name: Order Service → Kassa Team: Checkout → Payments {ada.name}"
    assert read_newest_row(ada, kind="system.changed").startswith(expected)


def test_the_people_of_a_team_are_named(catalog: Catalog, ada: Person, cora: Person, paul: Person) -> None:
    entries.save_team(slug="checkout", name="Checkout", leads=[paul], members=[cora], by=ada)
    assert f"People: {cora.name} (lead) → {cora.name}, {paul.name} (lead)" in read_newest_row(ada, kind="team.changed")


def test_a_deleted_team_is_not_given_a_name(catalog: Catalog, ada: Person) -> None:
    team = entries.save_team(slug="wallet", name="Wallet", by=ada)
    entries.save_system(slug="bank", name="Bank", team=team, by=ada)
    expected = f"Team: number {team.pk}, now deleted → none"
    entries.save_system(slug="bank", name="Bank", by=ada)
    team.delete()
    assert expected in read_newest_row(ada, kind="system.changed")


def test_an_event_is_not_ascribed_to_a_later_holder_of_the_username(ada: Person) -> None:
    event = events.record("person.changed", by=ada, subject="person/sam")
    event.refresh_from_db()
    baker.make(Person, username="sam", first_name="Samira", date_joined=event.at + timedelta(days=1))
    assert "person/sam" in read_newest_row(ada, subject="person/sam")


@pytest.mark.parametrize("odd", [None, 0, 2**70, "", "a b/c", [], [{}], [[1]], {"team": {"x": [None]}}, True])
def test_data_of_any_shape_is_shown(ada: Person, odd: object) -> None:
    fields = dict.fromkeys(("team", "owner", "role", "changes", "name"), odd)
    for data in (fields, {"before": odd, "after": fields}, {"before": fields, "after": odd}, {"after": odd}):
        events.record("team.changed", by=ada, subject="team/a b", data=data)
    assert sign_in(ada).get(reverse("audit-log")).status_code == 200


@pytest.mark.slow
def test_names_cost_no_query_for_each_event(catalog: Catalog, ada: Person) -> None:
    client, limit = sign_in(ada), QueryLimit(25)
    for numbers in (range(1), range(1, 15)):
        for number in numbers:
            entries.save_system(slug=f"s{number}", name=f"S {number}", team=catalog.teams["payments"], by=ada)
        with limit:
            client.get(reverse("audit-log"))


@pytest.mark.parametrize("chain", ["registry", "orders-to-payments"])
def test_one_button_verifies_every_chain(
    approved: Integration, ann: Person, without_triggers: Callable[[str], None], chain: str
) -> None:
    client = sign_in(ann)
    button = BeautifulSoup(client.get(reverse("audit-log")).content, "lxml").select(".page-head .is-main")[0]
    url = str(button["href"])
    assert f"The hashes show no change and no gap {Event.objects.count()} events" in text(client.get(url))
    without_triggers(f"UPDATE registry_event SET subject = 'forged' WHERE chain = '{chain}' AND sequence = 2")
    page = text(client.get(url))
    assert "The log was changed" in page
    assert f"Event 2 of {chain} was changed after it was written." in page


def test_a_long_log_is_left_to_the_command(approved: Integration, ann: Person, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(log, "MAX_VERIFIED", Event.objects.filter(chain=approved.slug).count())
    client, url = sign_in(ann), reverse("audit-log-verify")
    assert "Too many events" in text(client.get(url))
    assert "The hashes show no change" in text(client.get(url, {"chain": approved.slug}))
    assert "No events to verify" in text(client.get(url, {"chain": "unknown"}))


def test_an_override_shows_its_values(approved, catalog, oncall):
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Drill", by=oncall)
    assert "payments-api › retry › max retries: 0" in text(sign_in(oncall).get(reverse("audit-log")))
