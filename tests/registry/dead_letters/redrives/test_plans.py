"""The plan shows what a redrive would do before it is started."""

import re
from datetime import timedelta
from typing import Any

import psycopg
import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext
from django.utils import timezone

from registry.dead_letters.brokers.base import ELSEWHERE
from registry.dead_letters.content import payloads
from registry.dead_letters.redrives import checks, jobs
from registry.dead_letters.redrives.destination_plans import Forbidden, Overtaken, plan_destination
from registry.dead_letters.redrives.holds import INCLUDABLE, Hold
from registry.dead_letters.redrives.plan import make_plan
from registry.dead_letters.redrives.round_trip import RoundTrip
from registry.dead_letters.redrives.route import load_route
from registry.dead_letters.redrives.selector import Selector
from registry.dead_letters.second_person import explain_for_redrive
from registry.models import DeadLetter, DeadLetterSource, Integration, PayloadEdit, Person, Release
from registry.releases import overrides
from registry.support.errors import Invalid, NotAllowed
from tests import letters as factories
from tests.registry.dead_letters.redrives.redriving import create_breaker_report, execute_without_triggers


@pytest.mark.slow
def test_plan_reports_counts_warnings_and_rate(
    source: DeadLetterSource, ops_on_call: Person, approved: Integration
) -> None:
    now = timezone.now()
    factories.create_letter(source, died_at=now - timedelta(days=20), schema_problem="total is missing")
    factories.create_letter(source, schema_problem="")
    factories.create_letter(source, message="status code: 400")
    first = factories.create_letter(source, key=b"order-1", died_at=now - timedelta(hours=2))
    later = factories.create_letter(source, key=b"order-1", died_at=now - timedelta(hours=1))
    execute_without_triggers(f"UPDATE registry_deadletter SET state = 'resolved' WHERE id = {later.pk}")
    whole = make_plan(source, Selector(), by=ops_on_call, included=[Hold.INVALID])
    [plan] = whole.parts
    assert (plan.broker, plan.topic, plan.version, plan.refusals) == (source.broker.slug, source.topic, "1.0", ())
    assert (plan.total, plan.others, plan.sending) == (4, 1, 3)
    assert (plan.window, plan.older_than_window, plan.edited) == ("P14D", 1, 0)
    assert (plan.failing_schema, plan.sending - plan.unchecked_schema, plan.unchecked_schema) == (1, 2, 1)
    assert plan.forbidden == (
        Forbidden(
            "payments-api: 400 VALIDATION_ERROR, fix the request",
            *("payments-api", "400", "VALIDATION_ERROR", "fix_request"),
            letters=1,
        ),
    )
    assert plan.overtaken == Overtaken(1, 1, ("order-1",))
    assert (whole.rate_per_minute, plan.rate_limit) == (300, 600)
    assert plan.rate_because == "50 % of the 600 requests per minute payments-api allows."
    assert whole.expected_seconds == 60 + 1
    assert (whole.needs_second, plan.grade) == (False, "once within window")
    assert whole.to_json()["oldest_at"] == (now - timedelta(days=20)).isoformat()
    assert first.state == "open"


@pytest.mark.slow
def test_plan_checks_the_latest_edit_against_the_schema(source: DeadLetterSource, ops_on_call: Person) -> None:
    """The latest edit of each message is checked. Messages that weren't checked don't count as valid."""
    broken, sound, unknown, as_it_came = (
        factories.create_letter(source, schema_problem=problem)
        for problem in ("total is missing", "", None, "total is missing")
    )
    edits_of = {broken: ["still broken", ""], sound: ["", "now broken"], unknown: [""]}
    for letter, problems in edits_of.items():
        for problem in problems:
            create_edit(letter, problem, by=ops_on_call)
    assert plan_destination(source, Selector(), by=ops_on_call).sending == 2
    plan = plan_destination(source, Selector(), by=ops_on_call, included=[Hold.INVALID])
    assert (plan.total, plan.edited, plan.failing_schema, plan.unchecked_schema) == (4, 3, 2, 0)
    create_edit(sound, None, by=ops_on_call)
    plan = plan_destination(source, Selector(), by=ops_on_call, included=[Hold.INVALID])
    assert (plan.failing_schema, plan.sending - plan.unchecked_schema, plan.unchecked_schema) == (1, 3, 1)
    assert plan_destination(source, Selector(letters=(as_it_came.pk,)), by=ops_on_call).sending == 0


@pytest.mark.slow
def test_skipped_letters_are_excluded_from_other_plan_counts(source: DeadLetterSource, ops_on_call: Person) -> None:
    now = timezone.now()
    sendable = factories.create_letter(source, died_at=now - timedelta(hours=2))
    old: dict[str, Any] = {"key": b"k", "died_at": now - timedelta(days=20)}
    for message in ("HTTP 400 VALIDATION_ERROR", "VALIDATION_ERROR", "status code: 400"):
        create_edit(
            factories.create_letter(source, message=message, schema_problem="total is missing", **old),
            "wrong",
            by=ops_on_call,
        )
    later = factories.create_letter(source, key=b"k", died_at=now - timedelta(hours=1))
    execute_without_triggers(f"UPDATE registry_deadletter SET state = 'resolved' WHERE id = {later.pk}")
    plan = plan_destination(source, Selector(), by=ops_on_call)
    assert (plan.total, plan.sending) == (4, 1)
    assert (
        plan.older_than_window,
        plan.failing_schema,
        plan.sending - plan.unchecked_schema,
        plan.edited,
        plan.keyed,
    ) == (
        0,
        0,
        0,
        0,
        0,
    )
    assert (plan.oldest_at, plan.newest_at, plan.overtaken) == (sendable.died_at, sendable.died_at, Overtaken())
    keyed = factories.create_letter(source, key=b"k", died_at=now - timedelta(hours=3), message="Timed out")
    assert plan_destination(source, Selector(), by=ops_on_call).overtaken == Overtaken(1, 1, ("k",))
    plan = plan_destination(source, Selector(), by=ops_on_call, included=INCLUDABLE)
    assert (plan.sending, plan.failing_schema, plan.edited, plan.overtaken) == (5, 3, 3, Overtaken(1, 4, ("k",)))
    assert (plan.oldest_at, plan.newest_at, keyed.state) == (old["died_at"], sendable.died_at, "open")


def create_edit(letter: DeadLetter, problem: str | None, *, by: Person) -> None:
    sealed = payloads.encrypt_edit(letter, b"{}", ())
    fields = {"by": by, "at": timezone.now(), "reason": "Mended", "wire_id": letter.wire_id}
    PayloadEdit.objects.create(letter=letter, schema_problem=problem, **fields, **sealed)


@pytest.mark.slow
def test_oversized_selection_is_refused_before_further_queries(
    source: DeadLetterSource, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    for _ in range(3):
        factories.create_letter(source, message="HTTP 400", key=b"k", schema_problem="total is missing")
        factories.create_letter(source, state="parked")
    monkeypatch.setattr("registry.dead_letters.redrives.destination_plans.MAX_LETTERS", 2)
    with CaptureQueriesContext(connection) as captured:
        plan = plan_destination(source, Selector(), by=ops_on_call)
    assert plan.refusals == ("One redrive sends at most 2 messages; choose fewer.",)
    assert (plan.total, plan.others, plan.sending) == (3, 3, 0)
    assert (plan.forbidden, plan.failing_schema, plan.keyed, plan.overtaken) == ((), 0, 0, Overtaken())
    statements = [query["sql"] for query in captured if 'FROM "registry_deadletter"' in query["sql"]]
    assert len(statements) == 2
    assert all("LIMIT 3" in sql and "substring" not in sql for sql in statements)


@pytest.mark.slow
@pytest.mark.django_db(transaction=True)
def test_slow_plan_times_out_with_a_hint(
    source: DeadLetterSource, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    factories.create_letter(source)
    monkeypatch.setattr("registry.dead_letters.redrives.destination_plans.MAX_PLAN_MS", 50)
    params: dict[str, Any] = {**connection.get_connection_params(), "cursor_factory": None}
    with psycopg.connect(**params) as another:
        another.execute("LOCK TABLE registry_deadletter")
        with pytest.raises(Invalid, match="are too many to check"):
            plan_destination(source, Selector(), by=ops_on_call)
        another.rollback()
    assert plan_destination(source, Selector(), by=ops_on_call).total == 1


def test_size_edits_or_criticality_require_a_second_approver(source: DeadLetterSource, ops_on_call: Person) -> None:
    route = load_route(source)
    assert explain_for_redrive([route], 100, 0, by=ops_on_call) == ""
    many = explain_for_redrive([route], 101, 2, by=ops_on_call)
    assert many == "101 messages are more than 100; 2 of them are edited"
    factories.get_integration(source).criticality = "critical"
    assert explain_for_redrive([route], 1, 0, by=ops_on_call) == "Orders to payments is critical"


def test_rate_limit_override_lowers_the_redrive_rate(source: DeadLetterSource, ops_on_call: Person) -> None:
    patch = {"contracts": {"payments-api": {"rate_limit": {"requests_per_minute": 120}}}}
    place = source.broker.environment
    overrides.begin(factories.get_integration(source), place, patch=patch, reason="Overload", by=ops_on_call)
    assert load_route(source).choose_rate(1) == 60


@pytest.mark.slow
def test_plan_reports_an_open_breaker(source: DeadLetterSource, ops_on_call: Person) -> None:
    factories.create_letter(source)
    create_breaker_report(source, "forced_open")
    plan = plan_destination(source, Selector(), by=ops_on_call)
    assert plan.waits_for_breaker == "The breaker of payments-api is open in 1 of 1 instance."
    assert plan.to_json()["breakers"]["payments-api"][0]["state"] == "forced_open"
    assert "breaker" in [check.code for check in make_plan(source, Selector(), by=ops_on_call).warnings]


@pytest.mark.slow
@pytest.mark.parametrize(("headers", "is_gone"), [((), False), (((ELSEWHERE, "deleted"),), True)])
def test_plan_says_if_nats_only_has_the_advisories(approved, catalog, ops_on_call, headers, is_gone):
    broker = factories.create_broker(catalog.environments["production"], kind="nats", url="nats://127.0.0.1:1")
    source = factories.create_source(approved, broker, by=ops_on_call)
    factories.create_letter(source, headers=headers)
    warnings = make_plan(source, Selector(), by=ops_on_call).warnings
    assert ("content_gone" in [check.code for check in warnings]) == is_gone


def test_a_broker_that_forbids_sending_is_the_worst_check(source, ops_on_call):
    factories.create_letter(source)
    part = plan_destination(source, Selector(), by=ops_on_call)
    worst = checks.sort(list(checks.check_destination(part, RoundTrip(refusal="It may not write."))))[0]
    assert (worst.code, worst.mark, worst.detail) == ("refused", "broken", "It may not write.")


@pytest.mark.slow
def test_someone_else_cannot_start_a_plan(source, ops_on_call, mallory):
    factories.create_letter(source)
    plan = make_plan(source, Selector(), by=ops_on_call)
    with pytest.raises(NotAllowed):
        jobs.create_from_plan(plan, reason="Fixed", idempotency_key="key", by=mallory)


def test_nothing_is_planned_where_no_design_is_served(source: DeadLetterSource, ops_on_call: Person) -> None:
    execute_without_triggers("DELETE FROM registry_release")
    assert not Release.objects.exists()
    [refusal, *_] = plan_destination(source, Selector(), by=ops_on_call).refusals
    assert refusal.startswith("Orders to payments has no release in Production")


def test_planning_requires_redrive_permission(source: DeadLetterSource, mallory: Person) -> None:
    with pytest.raises(NotAllowed):
        plan_destination(source, Selector(), by=mallory)


FAILURES = {
    ("HTTPError", "HTTP 400 Bad Request"): True,
    ("Error", "status code: 400"): True,
    ("Error", "HTTP/1.1 400"): True,
    ("Error", "400 Client Error: Bad Request for url"): True,
    ("Error", "the provider answered 400"): True,
    ("Error", "failed (400)"): True,
    ("Error", "code=400, try later"): True,
    ("Error", "VALIDATION_ERROR: total"): True,
    ("ValidationError", ""): True,
    ("Error", "order 400 took 400 ms"): False,
    ("Error", "HTTP 400ms"): False,
    ("Error", "HTTP 429 Too Many Requests"): False,
    ("Error", "HTTP 500 after VALIDATION_ERRORS"): False,
    ("TimeoutError", "timed out after 400 s"): False,
    ("Error", "http://x/orders/4001"): False,
}


@pytest.mark.slow
def test_error_text_is_matched_to_design_clauses(source: DeadLetterSource, ops_on_call: Person) -> None:
    letters = {
        factories.create_letter(source, error_class=name, message=words).pk: (name, words) for name, words in FAILURES
    }
    route = load_route(source)
    read: Any = source.letters.annotate(**route.build_failure_annotations())
    clauses = {
        letters[letter.pk]: route.find_forbidding_clause(letter.failed_status, letter.failed_code) for letter in read
    }
    assert {case: clause is not None for case, clause in clauses.items()} == FAILURES


def test_selector_round_trips_and_filters_letters(source: DeadLetterSource) -> None:
    now = timezone.now()
    selector = Selector(letters=(1, 2), group=3, q="holiday", since=now)
    assert Selector.read(selector.to_json()) == selector
    target = factories.create_letter(source, message="Bank holiday", event_type="order.placed", key=b"k")
    factories.create_letter(source)
    choices: list[dict[str, Any]] = [
        {"q": "HOLIDAY"},
        {"q": target.wire_id},
        {"event_type": "order.placed"},
        {"ordering_key": "k"},
        {"letters": (target.pk,)},
    ]
    for criteria in choices:
        assert list(Selector(**criteria).select(source)) == [target]
    assert Selector(since=now).select(source).count() == 2
    assert Selector(until=now).select(source).count() == 0


@pytest.mark.slow
def test_plan_query_count_is_constant(source: DeadLetterSource, ops_on_call: Person) -> None:
    letter = factories.create_letter(source, message="HTTP 400 for order 1", key=b"order-1")
    plan_destination(source, Selector(), by=ops_on_call)
    with CaptureQueriesContext(connection) as few:
        plan_destination(source, Selector(), by=ops_on_call)
    unique_columns = ("id", "identity", "ordering_key")
    columns = ", ".join(
        field.column or "" for field in letter._meta.concrete_fields if field.column not in unique_columns
    )
    execute_without_triggers(
        f"INSERT INTO registry_deadletter ({columns}, identity, ordering_key)"
        f" SELECT {columns}, 'n' || n, 'key-' || n % 500 FROM registry_deadletter, generate_series(1, 3000) n"
    )
    DeadLetterSource.objects.filter(pk=source.pk).update(harvested=3_001)
    with CaptureQueriesContext(connection) as many:
        plan = plan_destination(source, Selector(), by=ops_on_call)
    assert (plan.total, plan.forbidden[0].letters) == (3_001, 3_001)
    assert len(many) == len(few) <= 20


@pytest.mark.long("dead_letters")
def test_plan_never_compares_each_message_with_each_key(source: DeadLetterSource, ops_on_call: Person) -> None:
    """PostgreSQL can't estimate how many messages have a destination, so it would choose a nested loop for a join."""
    now, keys = timezone.now(), [f"order-{number:02}" for number in range(20)]
    for key in keys:
        for hours_ago, state in ((4, "open"), (3, "open"), (2, "resolved"), (1, "open")):
            letter = factories.create_letter(source, key=key.encode(), died_at=now - timedelta(hours=hours_ago))
            execute_without_triggers(f"UPDATE registry_deadletter SET state = '{state}' WHERE id = {letter.pk}")

    with CaptureQueriesContext(connection) as captured:
        plan = plan_destination(source, Selector(), by=ops_on_call)

    assert plan.overtaken == Overtaken(20, 40, tuple(keys[:5]))
    with connection.cursor() as cursor:
        for statement in [query["sql"] for query in captured if "registry_deadletter" in query["sql"]]:
            cursor.execute(f"EXPLAIN ANALYZE {statement}")
            discarded = re.findall(r"Rows Removed by Join Filter: (\d+)", str(cursor.fetchall()))
            assert sum(map(int, discarded)) <= plan.total, statement
