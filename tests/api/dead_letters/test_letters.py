"""Dead letters and redrives in the API: lists, actions, refusals, and reports of consumers."""

from datetime import timedelta
from typing import Any, get_args

import pytest
from django.utils import timezone

from api.dead_letters.letters import FILTERS
from api.dead_letters.shapes import Age
from registry.dead_letters import destinations, ledger
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import refreshing
from registry.dead_letters.redrives import jobs, results, returns
from registry.dead_letters.redrives.route import Route
from registry.dead_letters.redrives.selector import AGES, Selector
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Environment,
    IndexedParty,
    Integration,
    Person,
    RedriveAttempt,
    RedriveItem,
    RedriveJob,
)
from tests import letters
from tests.api.conftest import ClientFactory, TokenFactory, make_token_client
from tests.queries import QueryLimit
from tests.registry.dead_letters.redrives import redriving
from tests.states import shared_fixture

pytestmark = [pytest.mark.usefixtures("ann_in_team"), pytest.mark.quick]

SOURCES = "/api/v1/dead-letters"
State = DeadLetter.State


@shared_fixture
def source(approved: Integration, ops: Person) -> DeadLetterSource:
    production = Environment.objects.get(slug="production")
    broker = letters.create_broker(production, slug="streams")
    return letters.create_source(approved, broker, by=ops, place="orders.events.dead", masked=["email"])


@pytest.fixture(autouse=True)
def _broker_names_no_readers(monkeypatch: pytest.MonkeyPatch) -> None:
    """The broker doesn't exist, and no redrive is drafted while it doesn't answer."""
    monkeypatch.setattr("registry.dead_letters.connecting.readers._fetch_readers", lambda route, letters: [])


def post(client: Any, address: str, **body: Any) -> Any:
    return client.post(address, body, content_type="application/json")


def test_sources_are_listed_with_last_known_depth(
    source: DeadLetterSource, client_for: ClientFactory, mia: Person
) -> None:
    DeadLetterSource.objects.update(depth=3)
    [row] = client_for(mia).get(SOURCES).json()["items"]
    assert row == {
        "id": source.pk,
        "integration": "orders-to-payments",
        "team": "",
        "environment": "production",
        "broker": "streams",
        "topic": "orders.events",
        "place": "orders.events.dead",
        "mode": "cursor",
        "depth": 3,
        "oldest_at": None,
        "looked_at": None,
        "trouble": "",
    }


def test_a_new_destination_shows_before_the_worker_has_reread_the_messages(
    source: DeadLetterSource, client_for: ClientFactory, ann: Person, cora: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(refreshing, "FEW", 1)
    headers = (("kafka_dlt-original-topic", "refunds"),)
    letters.collect(source, *(BrokerMessage(str(number), b"{}", headers) for number in range(3)))
    client, address = client_for(ann), f"{SOURCES}/{source.pk}/letters"
    rows = client.get(address).json()["items"]
    assert [row["origin_conflict"] for row in rows] == ["refunds"] * 3
    destinations.add(source, topic="refunds", by=cora)
    assert client.get(f"{SOURCES}/letters/{rows[0]['id']}").json()["origin_conflict"] == ""
    assert [row["origin_conflict"] for row in client.get(address).json()["items"]] == [""] * 3


def test_letters_are_paged_and_filtered(source: DeadLetterSource, client_for: ClientFactory, ann: Person) -> None:
    dead_letters = [letters.create_letter(source, error_class=name) for name in ("A", "B", "B")]
    ledger.move(dead_letters[2], State.PARKED)
    client, address = client_for(ann), f"{SOURCES}/{source.pk}/letters"
    first = client.get(f"{address}?size=2").json()
    rest = client.get(first["next"]).json()
    assert [row["id"] for row in first["items"] + rest["items"]] == [letter.pk for letter in reversed(dead_letters)]
    rows = client.get(f"{address}?error_class=B&state=open").json()["items"]
    assert [(row["id"], row["state"], row["parent"]) for row in rows] == [(dead_letters[1].pk, "open", None)]
    response = client.get(f"{address}?state=lost")
    assert (response.status_code, response.json()["errors"][0]["pointer"]) == (422, "state")


@pytest.mark.slow
def test_letters_are_filtered_by_each_attribute(
    approved: Integration, source: DeadLetterSource, client_for: ClientFactory, ann: Person
) -> None:
    DeadLetterSource.objects.update(searchable=["tenant", "a=b"])
    letters.create_letter(source, died_at=timezone.now().replace(year=2020))
    facts = {"tenant": "nl", "a=b": "c=d"}
    target = letters.create_letter(
        source, error_class="E", event_type="order.placed", message="Bank closed", key=b"k", assignee=ann, facts=facts
    )
    client, address = client_for(ann), f"{SOURCES}/{source.pk}/letters"
    queries = [
        *(f"group={target.group_id}", "error_class=E", "event_type=order.placed", "ordering_key=k", "q=bank%20clo"),
        *("assignee=ann", "assignee=~me", "age=under-1h", "since=2021-01-01T00:00Z", f"wire_id={target.wire_id}"),
        *("fact=tenant=nl", "fact=tenant=nl&fact=a=b=c%3Dd"),
    ]
    for query in queries:
        [row] = client.get(f"{address}?{query}").json()["items"]
        assert (row["id"], row["assignee"]) == (target.pk, "ann"), query
    assert client.get(f"{address}?fact=tenant=nl&fact=a=b=e").json()["items"] == []
    letters.create_letter(source, facts=facts)
    next_url = client.get(f"{address}?fact=tenant=nl&fact=a=b=c%3Dd&size=1").json()["next"]
    assert [row["id"] for row in client.get(next_url).json()["items"]] == [target.pk]


@pytest.mark.slow
def test_invalid_letter_filters_are_refused_by_name(
    source: DeadLetterSource, client_for: ClientFactory, ann: Person
) -> None:
    client = client_for(ann)
    pointers_by_query = {
        "age=old": "age",
        "since=yesterday": "since",
        "group=x": "group",
        "q=ab": "q",
        "fact=order=1": "facts.order",
        "fact=email=cora@example.com": "facts.email",
        "cursor=x": "cursor",
    }
    for query, pointer in pointers_by_query.items():
        response = client.get(f"{SOURCES}/{source.pk}/letters?{query}")
        assert (response.status_code, [error["pointer"] for error in response.json()["errors"]]) == (422, [pointer]), (
            query
        )


def test_letter_detail_hides_masked_fields(source: DeadLetterSource, client_for: ClientFactory, ann: Person) -> None:
    letter = letters.create_letter(
        source, body=b'{"order": 1, "email": "cora@example.com"}', headers=[("traceparent", "00-1")]
    )
    body = client_for(ann).get(f"{SOURCES}/letters/{letter.pk}").json()
    assert (body["id"], body["wire_id"], body["payload"]["form"]) == (letter.pk, letter.wire_id, "json")
    assert body["payload"]["headers"] == [{"name": "traceparent", "value": "00-1", "hidden": False}]
    assert '"order": 1' in body["payload"]["body"]
    assert "cora@example.com" not in str(body)


def test_only_on_call_users_draft_a_redrive(source: DeadLetterSource, client_for: ClientFactory, ann: Person) -> None:
    letter = letters.create_letter(source)
    payload = {"letters": [letter.pk], "reason": "Mended", "idempotency_key": "1"}
    assert post(client_for(ann), f"{SOURCES}/{source.pk}/redrives", **payload).status_code == 403
    assert not RedriveJob.objects.exists()


def test_redrive_selects_only_by_searchable_facts(
    source: DeadLetterSource, client_for: ClientFactory, oncall: Person
) -> None:
    payload: dict[str, Any] = {"facts": {"email": "cora@example.com"}, "reason": "Mended", "idempotency_key": "1"}
    response = post(client_for(oncall), f"{SOURCES}/{source.pk}/redrives", **payload)
    assert [error["pointer"] for error in response.json()["errors"]] == ["facts.email"]
    payload |= {"facts": {}, "q": "bank", "event_type": "order.placed", "ordering_key": "k", "assignee": "~me"}
    allowed = post(client_for(oncall), f"{SOURCES}/{source.pk}/redrives", **payload)
    # The selection is accepted. The redrive only fails because the design doesn't contain the topic.
    assert (allowed.status_code, "orders.events" in allowed.json()["detail"]) == (409, True)


@pytest.fixture
def served(source: DeadLetterSource, monkeypatch: pytest.MonkeyPatch) -> DeadLetterSource:
    """A source whose redrives are accepted, as if the design contained its topic."""
    monkeypatch.setattr(Route, "refusal", "")
    return source


@pytest.mark.long("dead_letters")
def test_redrive_accepts_every_letter_list_filter(
    served: DeadLetterSource, client_for: ClientFactory, oncall: Person
) -> None:
    DeadLetterSource.objects.update(searchable=["tenant"])
    now = timezone.now()
    letters.create_letter(served, died_at=now - timedelta(days=8), wire_id="old")
    attributes: dict[str, Any] = {"error_class": "E", "event_type": "order.placed", "facts": {"tenant": "nl"}}
    attributes |= {"origin": "orders.events", "consumer": "billing"}
    target = letters.create_letter(
        served, message="Bank closed", wire_id="evt-x", key=b"k", assignee=oncall, **attributes
    )
    filters = {
        **attributes,
        "group": target.group_id,
        "ordering_key": "k",
        "wire_id": "evt-x",
        "assignee": "~me",
        "q": "bank clo",
        "body": "bank clo",
        "age": "under-1d",
        "since": "2021-01-01T00:00:00Z",
        "until": (now + timedelta(hours=1)).isoformat(),
    }
    assert {"fact" if key == "facts" else key for key in filters} == {*FILTERS} - {"state", "cursor", "size"}
    assert {*get_args(Age)} == {"", *AGES}
    client, address = client_for(oncall), f"{SOURCES}/{served.pk}/redrives"
    for number, (name, value) in enumerate(filters.items()):
        drafted = post(client, address, **{name: value}, reason="Mended", idempotency_key=str(number))
        assert (drafted.status_code, drafted.json()["plan"]["total"]) == (201, 2 if name in ("since", "until") else 1)
    again = post(client, address, age="under-1d", reason="Mended", idempotency_key="11")
    assert (again.status_code, again.json()["id"]) == (201, RedriveJob.objects.get(idempotency_key="11").pk)
    other = post(client, address, age="under-7d", reason="Mended", idempotency_key="11")
    assert (other.status_code, "another redrive" in other.json()["detail"]) == (409, True)


def test_age_filter_is_fixed_to_a_time_when_drafting(served: DeadLetterSource, oncall: Person) -> None:
    selector = Selector.read({"age": "under-1h"}, by=oncall)
    assert selector.since is not None
    assert Selector.read(selector.to_json()) == selector


@pytest.mark.slow
def test_redrive_list_query_count_is_constant(
    source: DeadLetterSource, client_for: ClientFactory, oncall: Person
) -> None:
    client, address = client_for(oncall), f"{SOURCES}/{source.pk}/redrives"
    assert client.get(address).json() == {"items": [], "next": None, "previous": None}
    limit = QueryLimit(10)
    for size in (1, 5):
        while RedriveJob.objects.count() < size:
            letters.create_redrive_attempt(letters.create_letter(source), by=oncall)
        with limit:
            rows = client.get(address).json()["items"]
        assert [row["progress"]["sent"] for row in rows] == [1] * size
    first = client.get(f"{address}?size=3").json()
    rest = client.get(first["next"]).json()
    assert (first["items"] + rest["items"], rest["next"]) == (rows, None)


def test_redrive_is_refused_if_design_lacks_the_topic(
    source: DeadLetterSource, client_for: ClientFactory, oncall: Person
) -> None:
    letter = letters.create_letter(source)
    payload = {"letters": [letter.pk], "reason": "Mended", "idempotency_key": "1"}
    response = post(client_for(oncall), f"{SOURCES}/{source.pk}/redrives", **payload)
    assert (response.status_code, "orders.events" in response.json()["detail"]) == (409, True)


def test_a_redrive_is_paused_resumed_and_cancelled(
    source: DeadLetterSource, client_for: ClientFactory, oncall: Person
) -> None:
    attempt = letters.create_redrive_attempt(letters.create_letter(source), by=oncall)
    job, client = attempt.item.job, client_for(oncall)
    RedriveJob.objects.update(state=RedriveJob.State.RUNNING, total=1)
    address = f"/api/v1/redrives/{job.pk}"
    body = post(client, address, act="pause", reason="Too many integrations").json()
    assert (body["state"], body["paused_because"], body["progress"]["sent"]) == ("paused", "Too many integrations", 1)
    assert (body["progress"]["resolved"], body["progress"]["presumed_resolved"]) == (0, 0)
    assert post(client, address, act="pause", reason="Again").status_code == 409
    assert post(client, address, act="cancel", reason="Enough").json()["state"] == "cancelled"
    [row] = client.get(f"{SOURCES}/{source.pk}/redrives").json()["items"]
    assert row == client.get(address).json()
    response = post(client, address, act="explode")
    assert (response.status_code, response.json()["errors"][0]["pointer"]) == (422, "act")


def test_consumer_reports_resolved_attempts(source: DeadLetterSource, token: str, oncall: Person) -> None:
    attempt, other = (letters.create_redrive_attempt(letters.create_letter(source), by=oncall) for _ in range(2))
    client = make_token_client(token)
    payload = {"integration": "orders-to-payments", "attempts": [attempt.pk]}
    assert post(client, f"{SOURCES}/resolved", **payload).json() == {"resolved": 1}
    assert post(client, f"{SOURCES}/resolved", **payload).json() == {"resolved": 0}
    states = {letter.pk: letter.state for letter in DeadLetter.objects.all()}
    assert states == {attempt.letter_id: "resolved", other.letter_id: "published"}
    redriving.mark_read()
    results.decide_results(at=timezone.now() + timedelta(days=1))
    progresses = [jobs.get_progress(redrive_attempt.item.job) for redrive_attempt in (attempt, other)]
    assert [(progress.resolved, progress.presumed_resolved) for progress in progresses] == [(1, 0), (0, 1)]


def test_consumer_of_another_environment_or_design_resolves_nothing(
    source: DeadLetterSource, issue_service_token: TokenFactory, oncall: Person
) -> None:
    attempt = letters.create_redrive_attempt(letters.create_letter(source), by=oncall)
    payload = {"integration": "orders-to-payments", "attempts": [attempt.pk]}
    staging = make_token_client(issue_service_token("order-service", "staging")[1])
    assert post(staging, f"{SOURCES}/resolved", **payload).json() == {"resolved": 0}
    IndexedParty.objects.all().delete()
    stranger = make_token_client(issue_service_token("order-service", "production")[1])
    assert post(stranger, f"{SOURCES}/resolved", **payload).status_code == 404
    assert DeadLetter.objects.get().state == "published"


def test_consumer_report_resolves_an_uncertain_letter(source: DeadLetterSource, oncall: Person) -> None:
    letter = letters.create_letter(source)
    attempt = letters.create_redrive_attempt(letter, by=oncall)
    RedriveItem.objects.update(state=RedriveItem.State.UNCERTAIN)
    RedriveAttempt.objects.update(state=RedriveAttempt.State.UNKNOWN)
    other = letters.create_letter(source)
    for state in (State.QUEUED, State.PUBLISHING, State.UNCERTAIN):
        ledger.move(other, state)
    RedriveAttempt.objects.filter(pk=attempt.pk).update(letter=other)
    RedriveItem.objects.update(letter=other)
    assert returns.resolve(letters.get_integration(source), [attempt.pk]) == 1
    other.refresh_from_db()
    item = RedriveItem.objects.get()
    assert (other.state, item.state, item.note) == ("resolved", "sent", "Its consumer reported that it was processed.")
