"""The search finds all content of design records, catalog, users, versions, releases and audit log, and
nothing else.
"""

import uuid
from collections.abc import Callable
from typing import Any

import pytest
from django.db import connection

from registry.authoring import integrations, lifecycle, revisions
from registry.models import Event, Integration, Person, Release, Revision, SearchEntry
from registry.search import finder, question
from registry.support import origin
from tests import sample_data
from tests.drafts import save_section
from tests.queries import QueryLimit
from tests.states import shared_fixture

LEDGER = sample_data.build_document(
    overview={
        "type": "asynchronous",
        "criticality": "critical",
        "purpose": "Reconcile the général ledger every night.",
    },
    parties=[{"role": "consumer", "system": "ledger", "team": "finance"}],
    contracts=[],
    events=[
        {
            "name": "payment.CAPTURED",
            "type": "com.example.payment.captured.v1",
            "data_schema": '{"properties": {"amountCents": {"description": "What was taken."}}}',
        }
    ],
    topics=[{"name": "payments.events", "dead_letter": "payments.events.dlq"}],
    testing={"scenarios": [{"title": "Provider returns 500", "expected": "The breaker opens."}]},
    monitoring={"alert_routes": [{"condition": "Consumer lag", "channel": "slack", "target": "#ledger"}]},
    consistency={"notes": "The books lag behind by a minute."},
)


@shared_fixture
def ledger(integration: Integration, ann: Person) -> Integration:
    """A second integration, which uses events."""
    return integrations.create(name="Payments to ledger", slug="payments-to-ledger", document=LEDGER, by=ann)


def search(text: str, by: Person, **options: Any) -> finder.SearchResults:
    return finder.find(question.parse(text), by=by, **options)


def list_hits(text: str, by: Person) -> list[str]:
    return [f"{hit.kind} {''.join(part for part, _ in hit.title)}" for hit in search(text, by).hits]


@pytest.mark.parametrize(
    ("text", "first"),
    [
        ("orders to payments", "integration Orders to payments"),
        ("orders-to-payments", "integration Orders to payments"),
        ("reconcile", "integration Payments to ledger"),
        ("GENERAL", "integration Payments to ledger"),
        ("renewal", "integration Orders to payments"),
        ("payments-api", "contract payments-api"),
        ("POST /payments", "operation POST /payments"),
        ("createPayment", "operation POST /payments"),
        ("createpayment", "operation POST /payments"),
        ("VALIDATION_ERROR", "error 400 VALIDATION_ERROR"),
        ("429", "error 429 RATE_LIMITED"),
        ("com.example.payment.captured.v1", "event payment.CAPTURED"),
        ("amountCents", "event payment.CAPTURED"),
        ("payments.events.dlq", "topic payments.events"),
        ("provider returns", "scenario Provider returns 500"),
        ("breaker opens", "scenario Provider returns 500"),
        ("consumer lag", "alert Consumer lag"),
        ("books", "section Consistency"),
        ("Order Service", "system Order Service"),
        ("platform", "team Platform"),
        ("staging in:environments", "environment Staging"),
        ("zimmer", "person Zoe Zimmer"),
        ("zoe", "person Zoe Zimmer"),
        ("oauth2", "contract payments-api"),
        ("auth.example.com/token", "contract payments-api"),
    ],
)
def test_everything_is_found(ledger: Integration, ann: Person, zoe: Person, text: str, first: str) -> None:
    assert list_hits(text, ann)[0] == first


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("captured ledger", ["event payment.CAPTURED"]),
        ("captured orders", []),
        ("orders RATE_LIMITED", ["error 429 RATE_LIMITED"]),
        ('"lag behind"', ["section Consistency"]),
        ('"behind lag"', []),
        ("payments -orders in:integrations", ["integration Payments to ledger"]),
        ("payments in:contracts", ["contract payments-api"]),
        ("payment in:topics in:events", ["event payment.CAPTURED", "topic payments.events"]),
        ("type:asynchronous payments in:integrations", ["integration Payments to ledger"]),
        ("criticality:critical", ["integration Payments to ledger"]),
        ("team:checkout in:integrations", ["integration Orders to payments"]),
        ("team:checkout payment in:contracts", ["contract payments-api"]),
        ("-type:asynchronous payments in:integrations", ["integration Orders to payments"]),
        ("system:nowhere payments", []),
        ("team:checkout in:systems", ["system Order Service"]),
        ("aptured", ["event payment.CAPTURED"]),
        ("pay zebra", []),
        ("archer ann in:people", ["person Ann Archer"]),
        ("ann -archer in:people", []),
    ],
)
def test_query_syntax_selects_the_expected_hits(
    ledger: Integration, ann: Person, text: str, expected: list[str]
) -> None:
    assert list_hits(text, ann) == expected


def test_typos_are_corrected_to_indexed_words(ledger: Integration, ann: Person) -> None:
    mistyped = search("pyaments ledger in:integrations", ann)
    assert mistyped.instead == {"pyaments": ("payments",)}
    assert ["".join(part for part, _ in hit.title) for hit in mistyped.hits] == ["Payments to ledger"]
    assert search("zzqqxx", ann) == finder.SearchResults(question.parse("zzqqxx"))


def test_hit_has_a_location_and_a_fragment(ledger: Integration, ann: Person) -> None:
    [hit] = search("token in:contracts", ann).hits
    assert hit == finder.Hit(
        "contract",
        [("payments-api", False)],
        slug="orders-to-payments",
        where=("Orders to payments",),
        pointer="contracts[payments-api]",
        anchor="contract-1-authentication",
        label="Token endpoint",
        fragment=[("https://auth.example.com/", False), ("token", True)],
    )
    [error] = search("429", ann).hits
    assert error.where == ("Orders to payments", "Contracts", "payments-api")


def test_exact_titles_rank_first_then_titles_then_texts(ledger: Integration, ann: Person) -> None:
    for name in ("Payments", "Payments to bank"):
        slug = name.lower().replace(" ", "-")
        integrations.create(name=name, slug=slug, document={"overview": {"purpose": "Money."}}, by=ann)
    integrations.create(name="Refunds", slug="refunds", document={"overview": {"purpose": "No payments."}}, by=ann)
    names = ["".join(part for part, _ in hit.title) for hit in search("payments in:integrations", ann).hits]
    assert (names[0], names[-1]) == ("Payments", "Refunds")


def test_retired_integrations_rank_last(ledger: Integration, ann: Person) -> None:
    integrations.create(name="Payments", slug="payments", document={"overview": {"purpose": "Money."}}, by=ann)
    lifecycle.retire(Integration.objects.get(slug="payments"), by=ann, reason="Replaced")
    names = ["".join(part for part, _ in hit.title) for hit in search("payments in:integrations", ann).hits]
    assert names == ["Payments to ledger", "Orders to payments", "Payments"]


@pytest.mark.long("authoring")
def test_only_the_newest_record_is_found(ledger: Integration, draft: Revision, ann: Person) -> None:
    revisions.save(draft, sample_data.build_document(contracts=[]), by=ann, if_match=draft.etag)
    assert list_hits("payments-api", ann) == []
    assert list_hits("POST", ann) == []


def test_a_revision_is_found_by_version_and_by_hash(approved: Integration, ann: Person) -> None:
    revision = approved.in_force
    assert revision is not None
    for text in ("orders-to-payments 1.0", "payments v1.0 in:revisions", f"{revision.content_hash[:8]} in:revisions"):
        assert list_hits(text, ann) == ["revision Orders to payments 1.0"], text
    by_hash = list_hits(revision.content_hash, ann)
    assert by_hash[0] == "revision Orders to payments 1.0"
    assert by_hash[1:] == [f"release Orders to payments 1 in {name}" for name in ("Production", "Staging", "Local")]
    assert list_hits(f"{revision.etag} in:revisions", ann) == ["revision Orders to payments 1.0"]
    assert list_hits("1.0", ann) == list_hits("orders 9.9", ann) == list_hits(revision.content_hash[:7], ann) == []


def test_a_release_is_found_by_its_etag(approved: Integration, ann: Person) -> None:
    release = Release.objects.get(environment__slug="production")
    assert list_hits(release.etag, ann) == ["release Orders to payments 1 in Production"]
    assert list_hits(release.sha256[:12], ann) == ["release Orders to payments 1 in Production"]


def test_audit_events_are_found_by_request_id(draft: Revision, ann: Person) -> None:
    request_id = str(uuid.uuid4())
    token = origin.current.set(origin.Origin(ip="192.0.2.1", request_id=request_id))
    save_section(draft, "sla", {"rto": "PT4H"}, by=ann, if_match=draft.etag)
    origin.current.reset(token)
    [hit] = search(request_id, ann).hits
    assert (hit.kind, hit.row) == ("act", Event.objects.first())


def test_deactivated_person_finds_nothing(approved: Integration, ann: Person, mallory: Person) -> None:
    assert list_hits("payments", mallory)
    mallory.is_active = False
    revision = approved.in_force
    assert revision is not None
    for text in ("payments", "ann", revision.content_hash, "criticality:low"):
        assert list_hits(text, mallory) == []


def test_deactivated_person_is_not_found(ann: Person, mallory: Person) -> None:
    assert list_hits("mallory", ann) == ["person Mallory Moss"]
    mallory.is_active = False
    mallory.save()
    assert list_hits("mallory", ann) == []


@pytest.mark.slow
def test_hits_and_counts_are_limited(integration: Integration, ann: Person) -> None:
    topics = [{"name": f"payments.{number:03}"} for number in range(120)]
    integrations.create(name="Many", slug="many", document={"topics": topics}, by=ann)
    [group] = search("payments in:topics", ann).groups
    assert (len(group.hits), group.count, group.is_bounded) == (50, 100, True)
    group = next(candidate for candidate in search("payments", ann).groups if candidate.kind == "topic")
    assert (len(group.hits), group.count, group.is_bounded) == (5, 100, True)
    [group] = search("payments.007", ann).groups
    assert (len(group.hits), group.count, group.is_bounded) == (1, 1, False)


def test_slow_search_times_out(integration: Integration, ann: Person, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(finder, "MAX_MS", 1)
    monkeypatch.setattr(finder, "ENTRIES", f"SELECT pg_sleep(5), %(kinds)s; {finder.ENTRIES}".partition(";")[0])
    assert search("payments", ann) == finder.SearchResults(question.parse("payments"), took_too_long=True)
    assert Integration.objects.count() == 1


@pytest.mark.parametrize("damage", [{"pointer": "contracts[payments-api]#2"}, {"lines": [["Text"]]}, {"lines": 7}])
def test_a_bad_entry_is_logged_and_left_out(ledger: Integration, ann: Person, damage: Any, caplog: Any) -> None:
    others = [hit for hit in list_hits("payments", ann) if hit != "contract payments-api"]
    SearchEntry.objects.filter(kind="contract").update(**damage)
    assert list_hits("payments", ann) == others
    assert "A search entry of orders-to-payments can't be read" in caplog.text


def test_a_bad_entry_fails_no_search_for_a_file_name(ledger: Integration, ann: Person, caplog: Any) -> None:
    SearchEntry.objects.filter(kind="contract").update(lines=[["Text"]], vector="'file':1")
    assert list_hits("payments.events.dlq", ann) == ["topic payments.events"]
    assert "can't be read, and was left out" in caplog.text


HOSTILE = [
    "\x00",
    "a\x00b",
    "x" * 10_000,
    "word " * 3_000,
    "&", "|", "!", "( ) & | ! <-> :*", "a:*", "foo:B & bar", "'", "'' or 1=1 --", '"', "\\", "'\"\\",
    '"unclosed', "in:", "in:in:in:", "type:'", "-", "- - -", "--", "-a -b",
    "\u202e\u202dabc", "שלום עולם", "💥🦀", "\ud800", "ﷺ" * 500, "%", "_", "%s %(kinds)s", "{0}", "<script>",
    "1.0",     "999999.999999 x", "99999999999999999999.1 x", "deadbeef", "f" * 64, f'"1-{"0" * 64}"', "0" * 5_000,
    "a", "é", "一", "...", "/", "//", "@in=contract", "^payment", "~payment", "+payment", "=payment",
]  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("text", HOSTILE, ids=range(len(HOSTILE)))
def test_any_text_is_answered(ledger: Integration, ann: Person, text: str) -> None:
    search(text, ann)
    search(f"{text} payments", ann)
    assert not search(f"payments in:contracts -{text}", ann).took_too_long


def test_a_search_reads_the_index_of_words(ledger: Integration, ann: Person) -> None:
    plans: list[str] = []

    def explain(execute: Callable[..., Any], sql: str, params: Any, many: bool, context: Any) -> Any:
        if "registry_searchentry" in sql:
            with connection.cursor() as cursor:
                cursor.cursor.execute(f"EXPLAIN {sql}", params)
                plans.append("\n".join(row[0] for row in cursor.fetchall()))
        return execute(sql, params, many, context)

    with connection.execute_wrapper(explain):
        search("payments", ann)
    assert [kind for kind in finder.ENTRY_KINDS if f"Index Scan on search_{kind}_by_words" not in plans[0]] == []
    assert "Seq Scan on registry_searchentry" not in plans[0]


def test_query_count_is_independent_of_the_number_of_hits(ledger: Integration, ann: Person) -> None:
    with QueryLimit(10):
        search("payments", ann)
    with QueryLimit(15):
        search("pyaments", ann)
    with QueryLimit(10):
        search("payments in:contracts", ann)


def test_an_integration_is_found_with_its_state(approved: Integration, ann: Person) -> None:
    [hit] = search("orders in:integrations", ann).hits
    assert hit.state == "active"
    lifecycle.retire(approved, by=ann, reason="Replaced")
    [hit] = search("orders in:integrations", ann).hits
    assert hit.state == "retired"
