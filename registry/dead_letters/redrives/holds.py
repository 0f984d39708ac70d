"""The kinds of messages that a redrive leaves out until someone includes them. Plan and worker both ask here."""

from collections.abc import Collection
from enum import StrEnum
from typing import Any

from django.db.models import Case, CharField, Exists, F, OuterRef, Q, QuerySet, Subquery, Value, When

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.hazards import Answer
from registry.dead_letters.redrives import skipped_envelopes
from registry.dead_letters.redrives.route import Clause, Route
from registry.design.attached_files import compute_digest
from registry.models import DeadLetter, Payload, PayloadEdit, RedriveJob

Envelope = DeadLetter.Envelope


class Hold(StrEnum):
    INVALID = "invalid"
    TOMBSTONES = "tombstones"
    SUSPECTED_ENVELOPES = "suspected_envelopes"
    ENVELOPES = "envelopes"
    UNREADABLE_ENVELOPES = "unreadable_envelopes"
    KEYED = "keyed"
    ALREADY_DONE = "already_done"
    DO_NOT_RETRY = "do_not_retry"


INCLUDABLE = tuple(hold for hold in Hold if hold != Hold.UNREADABLE_ENVELOPES)
BY_DESIGN = frozenset({Hold.ALREADY_DONE, Hold.DO_NOT_RETRY})
"""Including these needs a reason."""
ALL_ENVELOPES = frozenset({Hold.SUSPECTED_ENVELOPES, Hold.ENVELOPES, Hold.UNREADABLE_ENVELOPES})
LABELS = {
    Hold.INVALID: ("doesn't match its schema", "don't match their schema"),
    Hold.TOMBSTONES: ("has no body", "have no body"),
    Hold.SUSPECTED_ENVELOPES: ("looks like an envelope", "look like envelopes"),
    Hold.ENVELOPES: ("is an unopened envelope", "are unopened envelopes"),
    Hold.UNREADABLE_ENVELOPES: ("is an unreadable envelope", "are unreadable envelopes"),
    Hold.KEYED: ("may replace a newer value of its key", "may replace newer values of their keys"),
    Hold.ALREADY_DONE: ("is already done, says the design", "are already done, says the design"),
    Hold.DO_NOT_RETRY: ("must not be retried, says the design", "must not be retried, says the design"),
}
"""What follows the number 1, and what follows other numbers."""
NOTES = {
    Hold.INVALID: "It doesn't match its schema. Edit it, or include such messages in a redrive.",
    Hold.TOMBSTONES: "It has no body, and a tombstone deletes its key. Include such messages in a redrive to send it.",
    Hold.KEYED: "It may replace a newer value of its key. Include such messages in a redrive to send it.",
    **dict.fromkeys(ALL_ENVELOPES, skipped_envelopes.NOTE),
}
COLUMNS = ("content_hold", "may_replace", "failed_status", "failed_code")


def annotate(letters: QuerySet[DeadLetter], route: Route, *, holds_keyed: bool) -> QuerySet[Any]:
    """Add the COLUMNS, `is_edited` and `problem`. A message is judged with its newest edit.

    `holds_keyed` is for a destination that doesn't say whether it keeps only one value of each key.
    """
    edits = PayloadEdit.objects.filter(letter=OuterRef("pk")).order_by("-pk")
    problem = Case(When(Exists(edits), then=Subquery(edits.values("schema_problem")[:1])), default=F("schema_problem"))
    annotated: Any = letters.annotate(is_edited=Exists(edits), problem=problem)
    # An edit may have removed the envelope, so an edited one is judged when it is sent.
    cases = [
        When(is_edited=False, envelope=Envelope.UNREADABLE, then=Value(Hold.UNREADABLE_ENVELOPES.value)),
        When(is_edited=False, envelope=Envelope.CLOSED, then=Value(Hold.ENVELOPES.value)),
        When(is_edited=False, envelope=Envelope.SUSPECTED, then=Value(Hold.SUSPECTED_ENVELOPES.value)),
    ]
    if BROKERS[route.source.broker.kind].has_tombstones:
        annotated = annotated.alias(edited_hash=Subquery(edits.values("sha256")[:1]))
        is_empty = Q(size=0) & (Q(is_edited=False) | Q(edited_hash=compute_digest(b"")))
        cases.append(When(is_empty, then=Value(Hold.TOMBSTONES.value)))
    cases.append(When(problem__gt="", then=Value(Hold.INVALID.value)))
    errors = dict.fromkeys(("failed_status", "failed_code"), Value(None, output_field=CharField()))
    if route.forbids:
        errors = route.build_failure_annotations()
    judged: QuerySet[Any] = annotated.annotate(
        content_hold=Case(*cases, default=Value("")),
        may_replace=_build_key_condition(route) if holds_keyed else Value(False),
        **errors,
    )
    return judged


def _build_key_condition(route: Route) -> Exists | Value:
    """The key of a NATS message is its subject. One that is inside an envelope has no column."""
    description = BROKERS[route.source.broker.kind]
    if description.has_partitions and not route.source.original_key_field:
        return Exists(Payload.objects.filter(letter=OuterRef("pk"), key__isnull=False))
    return Value(description.has_partitions or description.has_subjects)


def list_holds(content_hold: str, may_replace: bool, clause: Clause | None) -> list[Hold]:
    """Return what speaks against sending a message. `clause` is the one that forbids to retry its error."""
    holds = [Hold(content_hold)] if content_hold else []
    if may_replace:
        holds.append(Hold.KEYED)
    if clause:
        holds.append(Hold.ALREADY_DONE if clause.action == "skip_as_duplicate" else Hold.DO_NOT_RETRY)
    return holds


def find_obstacle(holds: list[Hold], included: Collection[str]) -> Hold | None:
    """Return the first hold that isn't included, or None if the message is sent."""
    return next((hold for hold in holds if hold not in included), None)


def explain_left_out(letters: QuerySet[DeadLetter], route: Route, job: RedriveJob) -> dict[int, str]:
    """Return why messages stay open, by their keys."""
    notes = {}
    judged = annotate(letters, route, holds_keyed=job.get_planned(route.name, "replaces_newer") == Answer.UNKNOWN)
    for key, content_hold, may_replace, status, code in judged.values_list("pk", *COLUMNS):
        clause = route.find_forbidding_clause(status, code)
        if obstacle := find_obstacle(list_holds(content_hold, may_replace, clause), job.included):
            notes[key] = str(clause) if obstacle in BY_DESIGN else NOTES[obstacle]
    return notes
