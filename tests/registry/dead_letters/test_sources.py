"""Sources are taken from the approved design, and only counted until their owner agrees to more."""

import json
from collections.abc import Callable
from importlib import import_module
from typing import Any

import pytest
from django.apps import apps

from registry.dead_letters import designs, guarantees, sources
from registry.dead_letters.collection import parsing, reading_modes
from registry.dead_letters.content import payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.redrives.route import Route, load_route
from registry.dead_letters.second_person import explain_for_redrive
from registry.dead_letters.sources import Mode
from registry.models import Broker, DeadLetterGroup, DeadLetterSource, Environment, Event, Integration, Person
from registry.support.errors import Invalid, NotAllowed
from tests import letters, sample_data
from tests.registry.releases.live_steps import approve_next


@pytest.fixture
def design_document() -> dict[str, Any]:
    return letters.build_document()


@pytest.fixture
def production(catalog: sample_data.Catalog) -> Environment:
    return catalog.environments["production"]


@pytest.fixture
def kafka(production: Environment) -> Broker:
    return letters.create_broker(production, kind="kafka", slug="kafka-main", url="kafka://127.0.0.1:1")


Define = Callable[..., DeadLetterSource]


@pytest.fixture
def define(approved: Integration, kafka: Broker, cora: Person) -> Define:
    def define_source(**overrides: Any) -> DeadLetterSource:
        arguments: dict[str, Any] = {
            "topic": "orders.events",
            "place": "orders.dlq",
            "by": cora,
            "broker": kafka,
        } | overrides
        return sources.define(approved, **arguments)

    return define_source


def get_problem(action: Callable[..., Any], **kwargs: Any) -> tuple[str, str]:
    with pytest.raises(Invalid) as refusal:
        action(**kwargs)
    [problem] = refusal.value.problems
    return problem.path, problem.message


@pytest.mark.long("dead_letters")
def test_team_lead_defines_a_source_in_counting_mode(define: Define, cora: Person) -> None:
    source = define(masked=["customer.email", " "], searchable=["order"])
    assert (source.mode, source.masked, source.searchable, source.harvested) == (
        "counts",
        ["customer.email"],
        ["order"],
        0,
    )
    event = Event.objects.get(kind="source.defined")
    assert (event.subject, event.actor) == (f"integration/orders-to-payments/production/source/{source.pk}", cora)


def test_others_cannot_define_or_change_a_source(define: Define, ops: Person, ivy: Person, ada: Person) -> None:
    for person in (ops, ivy):
        with pytest.raises(NotAllowed):
            define(by=person)
    source = define(by=ada)
    with pytest.raises(NotAllowed):
        sources.change_mode(source, Mode.CURSOR, agreed=True, by=ops)


def test_source_must_match_a_topic_of_the_approved_design(
    define: Define, approved: Integration, production: Environment
) -> None:
    assert get_problem(define, topic="orders.other") == ("topic", "is not a topic of the approved design")
    other = letters.create_broker(production, kind="kafka", slug="kafka-other")
    assert get_problem(define, broker=other) == ("broker", "is not Kafka main, where the design has this topic")
    assert get_problem(define, place="orders.events") == ("place", "is the source topic itself")
    define()
    assert get_problem(define) == ("place", "is read for Orders to payments already")


def test_invalid_masks_and_source_options_are_refused(define: Define) -> None:
    assert get_problem(define, masked=["Email"], searchable=["email"]) == (
        "searchable",
        "names email, which is masked",
    )
    assert get_problem(define, masked=["email"], searchable=["customer.email"])[0] == "searchable"
    assert get_problem(define, masked=["customer"], searchable=["order", "customer.email"])[0] == "searchable"
    assert get_problem(define, masked=["ce_id"]) == ("masked", "names ce_id, which is the ID")
    assert get_problem(define, retention_days=0) == ("retention_days", "is out of range")
    assert get_problem(define, unknown_policy="guess") == ("unknown_policy", "is not known")


def test_place_kind_is_required_where_the_broker_has_several(
    define: Define, approved: Integration, kafka: Broker
) -> None:
    assert get_problem(define, place_kind="quorum") == ("place_kind", "is not supported by Kafka")
    Broker.objects.filter(pk=kafka.pk).update(kind="rabbitmq")
    kafka.refresh_from_db()
    assert get_problem(define, topic_kind="exchange") == ("place_kind", "is missing")
    assert define(topic_kind="exchange", place_kind="quorum").place_kind == "quorum"


def test_reading_messages_needs_recorded_consent(define: Define, cora: Person) -> None:
    source = define()
    path, message = get_problem(lambda: sources.change_mode(source, Mode.CURSOR, by=cora))
    assert (path, message) == ("agreed", "is missing")
    assert get_problem(lambda: sources.change_mode(source, Mode.CONSUME, agreed=True, by=cora))[0] == "mode"
    changed = sources.change_mode(source, Mode.CURSOR, agreed=True, by=cora)
    assert (changed.mode, changed.consented_by, changed.fence) == ("cursor", cora, 1)
    assert sources.change_mode(changed, Mode.COUNTS, by=cora).mode == "counts"
    assert Event.objects.filter(kind="source.mode_changed").count() == 2


def test_mask_and_mode_change_together_or_not_at_all(define: Define, cora: Person) -> None:
    source = define()
    options: Any = {"masked": ["card.number"], "searchable": [], "retention_days": 7, "max_redrives": 3}
    options |= {"unknown_policy": "", "returns_within_seconds": 60}
    assert get_problem(lambda: sources.change_with_mode(source, Mode.CURSOR, by=cora, **options))[0] == "agreed"
    source.refresh_from_db()
    assert (source.mode, source.masked) == ("counts", [])
    changed = sources.change_with_mode(source, Mode.CURSOR, agreed=True, by=cora, **options)
    assert (changed.mode, changed.masked) == ("cursor", ["card.number"])
    assert [event.kind for event in Event.objects.order_by("-pk")[:2]] == ["source.mode_changed", "source.changed"]


@pytest.mark.parametrize(
    ("kind", "place_kind", "modes", "taken_in"),
    [
        ("kafka", "", ("counts", "cursor"), "exact"),
        ("rabbitmq", "stream", ("counts", "cursor"), "exact"),
        ("rabbitmq", "quorum", ("counts", "consume"), "exact"),
        ("rabbitmq", "classic", ("counts", "consume"), "at least once"),
        ("sqs", "", ("counts", "consume"), "exact"),
    ],
)
def test_broker_kind_determines_modes_and_guarantee(
    approved: Integration, production: Environment, kind: str, place_kind: str, modes: tuple[str, ...], taken_in: str
) -> None:
    source = letters.create_source(approved, letters.create_broker(production, kind=kind), place_kind=place_kind)
    assert reading_modes.list_modes(source) == modes
    source.mode = modes[-1]
    assert ("since classic queues" in guarantees.describe_collection(source)) == (taken_in == "at least once")
    assert reading_modes.describe_risk(source, source.mode)


def test_repeated_change_is_saved_with_one_event(define: Define, cora: Person) -> None:
    source = define()
    options: dict[str, Any] = {
        "masked": ["email"],
        "searchable": [],
        "retention_days": 7,
        "max_redrives": 1,
        "unknown_policy": "resend",
        "returns_within_seconds": 60,
    }
    for _ in range(2):
        changed = sources.change(source, by=cora, **options)
    assert (changed.masked, changed.retention_days, changed.is_active) == (["email"], 7, True)
    assert Event.objects.filter(kind="source.changed").count() == 1


@pytest.mark.long("dead_letters")
def test_new_mask_is_applied_to_stored_letters(define: Define, cora: Person) -> None:
    source = define(searchable=["tenant", "email"])
    quoted = "$.email: 'ann@example.com' is not of type 'integer'"
    facts = {"tenant": "nl", "email": "ann@example.com"}
    with_email = letters.create_letter(source, body=json.dumps(facts).encode(), facts=facts, schema_problem=quoted)
    without_email = letters.create_letter(source, headers=[("tenant", "nl")], facts={"tenant": "nl"}, schema_problem="")
    text = '{"email": "ann@example.com"}'
    unchecked = letters.create_letter(source, schema_problem=None, message=text, error_class=text)
    payloads.delete([unchecked.pk])
    elsewhere = letters.create_letter(define(place="other"), message=text)
    options: Any = {"retention_days": 7, "max_redrives": 3, "unknown_policy": "", "returns_within_seconds": 60}
    sources.change(source, masked=["email"], searchable=["tenant"], by=cora, **options)
    for letter in (with_email, without_email, unchecked, elsewhere):
        letter.refresh_from_db()
    assert (with_email.facts, with_email.schema_problem, with_email.message) == (
        {"tenant": "nl"},
        parsing.REDACTED_SCHEMA_PROBLEM,
        "",
    )
    assert (without_email.facts, without_email.schema_problem) == ({"tenant": "nl"}, "")
    # Without the payload, the masked values are unknown, so the whole text is hidden. Messages that weren't checked
    # have no schema problem.
    assert (unchecked.message, unchecked.error_class, unchecked.schema_problem) == (HIDDEN, HIDDEN, None)
    assert DeadLetterGroup.objects.get(pk=unchecked.group_id).error_class == HIDDEN
    assert elsewhere.message == text


def test_migration_hides_error_texts_of_masked_sources(define: Define) -> None:
    text, schema_problem = (
        '[{"email": "ann@example.com"}]',
        "$.customers['ann@example.com']: does not match “type” of the schema",
    )
    masked, unmasked = (
        letters.create_letter(
            define(place=place, masked=names), message=text, error_class=text, schema_problem=schema_problem
        )
        for place, names in (("masked", ["email"]), ("plain", []))
    )
    unchecked = letters.create_letter(masked.source, schema_problem=None)
    migration = import_module("registry.migrations.0035_hidden_in_text")
    migration.hide(apps, None)
    for letter in (masked, unmasked, unchecked):
        letter.refresh_from_db()
    assert (masked.message, masked.error_class, masked.schema_problem) == (HIDDEN, HIDDEN, migration.UNQUOTED)
    assert DeadLetterGroup.objects.get(pk=masked.group_id).error_class == HIDDEN
    assert (unmasked.message, unmasked.error_class, unmasked.schema_problem) == (text, text, schema_problem)
    assert (unchecked.message, unchecked.error_class, unchecked.schema_problem) == ("", "TimeoutError", None)


DESIGNS: dict[str, tuple[dict[str, Any], dict[str, Any], bool, bool]] = {
    "known longer than kept": ({}, {}, True, True),
    "known for ever": ({"strategy": "natural_key", "window": None}, {}, True, True),
    "window too short": ({"window": "P1D"}, {}, True, False),
    "nothing known": ({"strategy": "none"}, {}, True, False),
    "known for nobody knows how long": ({"window": None}, {}, True, False),
    "kept for nobody knows how long": ({}, {"retention": None}, True, False),
    "not idempotent": ({}, {}, False, False),
}


@pytest.mark.parametrize("case", DESIGNS)
def test_uncertain_letters_are_resent_only_if_the_design_tolerates_duplicates(
    approved: Integration, production: Environment, case: str
) -> None:
    deduplication, topic, idempotent, harmless = DESIGNS[case]
    assert approved.in_force is not None
    record = approved.in_force.record
    designed = record.model_copy(
        update={
            "deduplication": record.deduplication.model_copy(update=deduplication),
            "topics": (record.topics[0].model_copy(update=topic),),
            "contracts": (record.contracts[0].model_copy(update={"idempotent": idempotent}),),
        }
    )
    source = letters.create_source(approved, letters.create_broker(production))
    assert guarantees.tolerates_duplicates(Route(source, None, designed)) == harmless


def test_owner_can_override_the_designs_delivery_guarantee(define: Define) -> None:
    source = define()
    assert get_policy_and_grade(source) == ("resend", "once within window")
    source.unknown_policy = "hold"
    assert get_policy_and_grade(source) == ("hold", "hold and ask")


def test_resending_beyond_the_design_is_graded_at_least_once(approved: Integration, production: Environment) -> None:
    source = letters.create_source(
        approved, letters.create_broker(production), topic="orders.other", unknown_policy="resend"
    )
    assert get_policy_and_grade(source) == ("resend", "at least once")
    source.unknown_policy = ""
    assert get_policy_and_grade(source) == ("hold", "hold and ask")


@pytest.mark.long("dead_letters")
def test_guarantee_follows_the_design_served_in_the_sources_environment(
    approved: Integration, production: Environment, ann: Person, sign: Any, without_triggers: Callable[[str], None]
) -> None:
    """A later version is approved, but only staging serves it."""
    in_production, in_staging = (
        letters.create_source(approved, letters.create_broker(environment))
        for environment in (production, Environment.objects.get(slug="staging"))
    )
    approve_next(approved, ann, sign, lambda policy: policy["retry"].update(max_retries=0), idempotent=False)
    Environment.objects.filter(pk=production.pk).update(
        release_policy="promote", promoted_from=in_staging.broker.environment
    )
    approve_next(Integration.objects.get(pk=approved.pk), ann, sign, None, idempotent=True)
    in_production, in_staging = (
        DeadLetterSource.objects.with_related().get(pk=source.pk) for source in (in_production, in_staging)
    )
    assert (get_policy_and_grade(in_production), get_policy_and_grade(in_staging)) == (
        ("hold", "hold and ask"),
        ("resend", "once within window"),
    )
    second = "the design does not state that processing a message twice is safe"
    assert [explain_for_redrive([load_route(source)], 1, 0, by=ann) for source in (in_production, in_staging)] == [
        second,
        "",
    ]
    served = [designs.get_served_design(source) for source in (in_production, in_staging)]
    assert [design and design.contracts[0].idempotent for design in served] == [False, True]
    without_triggers(f"DELETE FROM registry_release WHERE environment_id = {production.pk}")
    assert get_policy_and_grade(in_production) == ("hold", "hold and ask")
    assert designs.get_served_design(in_production) == designs.get_served_design(in_staging)


def get_policy_and_grade(source: DeadLetterSource) -> tuple[str, str]:
    """Return the policy for messages with an unknown result, and the delivery guarantee."""
    route = load_route(source)
    return guarantees.get_unknown_policy(route), guarantees.get_redrive_guarantee(route).name


def test_design_proposes_sources_that_are_not_yet_defined(
    define: Define, approved: Integration, production: Environment, kafka: Broker
) -> None:
    [proposal] = designs.propose_sources(approved, production)
    assert proposal == designs.SourceProposal("orders.events", "orders.dlq", "Kafka main", kafka)
    define()
    assert designs.propose_sources(approved, production) == []
