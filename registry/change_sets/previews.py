"""What an author does with a preview: correct its values, hand it over, discard it, or submit it."""

from collections.abc import Collection, Iterable, Mapping
from datetime import timedelta
from typing import Any

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.accounts import machines
from registry.accounts.identities import Identity
from registry.audit import events
from registry.authoring import starting
from registry.catalog import entries as catalog_entries
from registry.change_sets import drafts, reading, runs
from registry.design.change_sets.edits import ASKED, Edit
from registry.design.record import documents
from registry.design.record.findings import Problem
from registry.models import ChangeSet, ChangeSetEntry, ChangeSetRun, Person, Role, filter_by_permission
from registry.notifications import change_set_notices
from registry.review import due_dates, reviews
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.support.validation import Validator, clean_line

RETENTION = timedelta(days=30)
MAX_REASON_LENGTH = 1_400
"""With the title and the proposer, it has to fit into the note of a review."""
Cell = tuple[int, int]
"""The key of an entry, and the position of one of its edits."""


def compute_state(entries: Iterable[ChangeSetEntry]) -> str:
    """Identify what a preview shows."""
    return documents.hash_plain([[entry.pk, entry.obstacle, entry.preview] for entry in entries])


def correct(change_set: ChangeSet, texts: Mapping[Cell, str], *, by: Person) -> None:
    """Store typed values, and check the records again. A value also fills the empty cells of the same API."""
    with transaction.atomic():
        _lock(change_set, by)
        entries = list(change_set.entries.order_by("pk"))
        answers = {}
        for entry in entries:
            for position, edit in enumerate(entry.edits):
                if (entry.pk, position) not in texts:
                    continue
                text = clean_line("value", texts[entry.pk, position], max_length=20_000, required=False, verbatim=True)
                edit["value"] = Edit(**edit).parse(text.replace("{provider}", edit["provider"] or "{provider}"))
                if edit["api"] and text:
                    answers[edit["api"]] = edit["value"]
        for entry in entries:
            for edit in entry.edits:
                if edit["value"] == ASKED:
                    edit["value"] = answers.get(edit["api"], ASKED)
        ChangeSetEntry.objects.bulk_update(entries, ["edits"], batch_size=100)
        run = runs.queue(change_set, runs.Action.PREVIEW, {entry.pk: {} for entry in entries}, by=by)
    runs.begin(run)


def fill_blanks(change_set: ChangeSet, answers: Mapping[int, Mapping[str, Any]], *, by: Person) -> None:
    """Save answers in the drafts, by the keys of their entries, and check all again. Teams are given by name."""
    with transaction.atomic():
        _lock(change_set, by)
        names = {name for own in answers.values() for name in own.get("teams", {}).values()}
        teams = {name: starting.find_or_add_team(name, path=f"the team “{name[:200]}”", by=by) for name in names}
        arguments: dict[int, Any] = {key: {} for key in change_set.entries.order_by("pk").values_list("pk", flat=True)}
        for key in arguments.keys() & answers.keys():
            slugs = {}
            for system, name in answers[key].get("teams", {}).items():
                catalog_entries.adopt_team(system, teams[name], by=by)
                slugs[system] = teams[name].slug
            topic = clean_line("topic", answers[key].get("topic", ""), required=False, verbatim=True)
            arguments[key] = {"answers": {**answers[key], "teams": slugs, "topic": topic}}
        run = runs.queue(change_set, runs.Action.PREVIEW, arguments, by=by)
    runs.begin(run)


@transaction.atomic
def describe(
    change_set: ChangeSet,
    *,
    title: str,
    reason: str,
    justifications: Mapping[str, str],
    unticked: list[int],
    decided: list[str],
    due_on: str = "",
    by: Person,
) -> None:
    """Save the preview's title, reason, justifications and selection. `decided` names ticked records with doubts."""
    _lock(change_set, by)
    validator = Validator()
    change_set.title = validator.clean_line("title", title)
    change_set.reason = validator.clean_text("reason", reason, max_length=MAX_REASON_LENGTH, required=False)
    change_set.recipe |= {"justifications": _clean_justifications(justifications, validator)}
    change_set.recipe |= {"unticked": unticked, "decided": decided}
    change_set.recipe["due_on"] = validator.clean_line("due_on", due_on, required=False)
    validator.raise_if_invalid()
    change_set.save(update_fields=("title", "reason", "recipe"))


def _clean_justifications(justifications: Mapping[str, str], validator: Validator) -> dict[str, str]:
    return {
        validator.clean_line("rule", code): validator.clean_text(
            "justification", text, max_length=2_000, required=False
        )
        for code, text in justifications.items()
    }


def select_architects() -> QuerySet[Person]:
    """Select who can take a preview over. External people can't, because it was made from what its creator sees."""
    architects = Person.objects.filter(filter_by_permission("write_record")).values("pk")
    return Person.objects.filter(pk__in=architects, is_active=True, is_machine=False, is_external=False)


def hand_over(change_set: ChangeSet, username: str, *, by: Person) -> None:
    """Ask an architect to submit the preview as its author."""
    architect = select_architects().filter(username=clean_line("architect", username)).exclude(pk=by.pk).first()
    if architect is None:
        raise Invalid([Problem("architect", "is not the username of another architect", "Choose one of the list.")])
    with transaction.atomic():
        _lock(change_set, by)
        if change_set.created_by_id != by.pk:
            raise NotAllowed("A change set is handed over only once.", "Submit it, or discard it.")
        change_set.author = architect
        change_set.save(update_fields=("author",))
        keys = change_set.entries.order_by("pk").values_list("pk", flat=True)
        run = runs.queue(change_set, runs.Action.PREVIEW, {key: {} for key in keys}, by=architect)
        details = {"title": change_set.title, "to": architect.username}
        events.record("change_set.handed_over", by=by, subject=f"change-set/{change_set.pk}", data=details)
        change_set_notices.notify_change_set_proposed(change_set)
    runs.begin(run)


@transaction.atomic
def discard(change_set: ChangeSet, *, by: Person) -> None:
    _lock(change_set, by)
    change_set.delete()


def prune() -> None:
    ChangeSet.objects.filter(submitted_at=None, created_at__lt=timezone.now() - RETENTION).delete()


def submit(
    change_set: ChangeSet,
    *,
    title: str,
    reason: str,
    state: str,
    justifications: Mapping[str, str],
    left_out: Collection[int] = (),
    due_on: str = "",
    password: str | None = None,
    identity: Identity | None = None,
    by: Person,
) -> ChangeSetRun:
    """Submit each record that fits. `justifications` are by rule. With a password or an identity, the author signs."""
    all_entries = reading.list_entries(change_set)
    if state != compute_state(all_entries):
        raise Conflict("The preview has changed since you read it.", "Read it again.")
    entries = [entry for entry in all_entries if entry.preview and not entry.obstacle and entry.pk not in left_out]
    if not entries:
        raise Conflict("No record is ready to be submitted.", "Select at least one that isn't left out.")
    permissions.require_writer(by, entries[0].integration)
    validator = Validator()
    change_set.title = validator.clean_line("title", title)
    change_set.reason = validator.clean_text("reason", reason, max_length=MAX_REASON_LENGTH)
    shared_reasons = _clean_justifications(justifications, validator)
    for code, messages in collect_new_warnings(entries).items():
        if not shared_reasons.get(code):
            validator.add_error(code, "needs a justification", messages[0])
    validator.raise_if_invalid()
    due_dates.choose(due_on, timezone.now())
    proof = None
    if password is not None or identity:
        version = entries[0].integration.in_force or entries[0].integration.current
        assert version is not None
        proof = reviews.confirm_signer(by, password or "", identity, signed=version, role=Role.AUTHOR)
    note = f"{change_set.title}\n\n{change_set.reason}"
    if change_set.submits_drafts and change_set.title == drafts.DEFAULT_TITLE and change_set.reason:
        note = change_set.reason
    if change_set.created_by_id != by.pk:
        note += f"\n\nProposed by {change_set.created_by.name}."
    arguments: dict[int, dict[str, Any]] = {}
    for entry in entries:
        reasons = {}
        for warning in entry.preview["warnings"]:
            reasons[warning["key"]] = warning["reason"] or shared_reasons.get(warning["code"], "")
        arguments[entry.pk] = {"seen": entry.preview, "note": note, "justifications": reasons, "proof": proof}
        if due_on:
            arguments[entry.pk]["due_on"] = due_on
    with transaction.atomic():
        _lock(change_set, by)
        change_set.author = machines.choose_author(None, by=by)
        change_set.submitted_at = timezone.now()
        change_set.save(update_fields=("title", "reason", "author", "submitted_at"))
        others = change_set.entries.exclude(pk__in=arguments)
        # A refused value can be a secret. Accepted ones stay, for a set that continues this one.
        others.exclude(obstacle="").exclude(preview__has_key="is_done").update(edits=[], summary={}, preview={})
        others.filter(obstacle="").update(obstacle="Its author left it out.", summary={})
        run = runs.queue(change_set, runs.Action.SUBMIT, arguments, by=by)
    return runs.begin(run)


def collect_new_warnings(entries: Iterable[ChangeSetEntry]) -> dict[str, list[str]]:
    """Return the messages of the warnings that still need a justification, by rule."""
    messages: dict[str, list[str]] = {}
    for entry in entries:
        for warning in entry.preview.get("warnings", ()):
            if entry.preview["needs_justifications"] and not warning["reason"]:
                messages.setdefault(warning["code"], []).append(warning["message"])
    return messages


def _lock(change_set: ChangeSet, by: Person) -> None:
    locked = ChangeSet.objects.select_for_update(no_key=True).filter(pk=change_set.pk).first()
    if locked is None or locked.submitted_at:
        raise Conflict("This change set is no longer a preview.", "Open it again.")
    if locked.author_id != by.pk:
        raise NotAllowed("Only its author can change a preview.", f"Ask {locked.author.name}.")
    if locked.runs.filter(finished_at=None).exists():
        raise Conflict("Its records are still being checked.", "Wait until the preview is complete.")
