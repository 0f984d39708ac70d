"""Makes the registry match configuration files: all of them, or none.

A plan makes the same calls to the services and rolls them back, so it finds everything that they would refuse.
"""

import hashlib
import json
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from django.db import transaction

from registry.configuration import bases, files
from registry.configuration.base import Fields, FindDraft, Resource, lock_configuration
from registry.configuration.files import EntryLocation, FileEntry, FileProblem
from registry.configuration.resources import RESOURCES
from registry.configuration.validation import parse_entry
from registry.design.record.findings import Problem
from registry.models import Person
from registry.support.errors import DomainError, Invalid

MAX_CHANGES = 2_000
MAX_ROUNDS = 10
"""How often refused changes are tried."""


@dataclass(slots=True)
class Change:
    """What happens to one entry. `fields` is None for a deletion, and `row` for a new entry."""

    resource: Resource[Any]
    key: tuple[str, ...]
    place: EntryLocation
    row: Any
    fields: Fields | None = field(repr=False)
    before: Fields = field(default_factory=dict)
    after: Fields = field(default_factory=dict)
    delay: str = ""
    """What a new entry has to wait for. It isn't created yet."""
    note: str = ""
    secret: str = field(default="", repr=False)

    @property
    def action(self) -> str:
        if self.fields is None:
            return self.resource.deletion
        if self.row is None:
            return "wait" if self.delay else "create"
        return "change"

    @property
    def subject(self) -> str:
        return _format_subject(self.resource, self.key)


@dataclass(frozen=True, slots=True)
class KeptFields:
    """The fields that a file leaves out of an entry, and whose values aren't the default."""

    resource: Resource[Any]
    key: tuple[str, ...]
    fields: list[str]

    @property
    def subject(self) -> str:
        return _format_subject(self.resource, self.key)


@dataclass(slots=True)
class Plan:
    changes: list[Change] = field(default_factory=list)
    kept: list[KeptFields] = field(default_factory=list)
    problems: list[FileProblem] = field(default_factory=list)
    unchanged: int = 0

    @property
    def state(self) -> str:
        """Identifies the changes, and what they replace."""
        summary = [(change.subject, change.action, change.before) for change in self.changes]
        return hashlib.sha256(json.dumps(summary, sort_keys=True).encode()).hexdigest()


def carry_out(texts: Mapping[str, str], *, prune: bool, find_draft: FindDraft, by: Person) -> Plan:
    """Make the changes. The caller must roll its transaction back if the plan has problems, or is only to be shown.

    With `prune`, a list in the files is complete, and other entries of its kind are deleted.
    """
    contents = files.read_files(texts)
    plan = Plan(problems=contents.problems)
    if plan.problems or not contents.lists:
        return plan
    if by.is_restricted:
        # After its first write a transaction is no longer scoped, so the rest of the plan would show foreign records.
        problem = Problem("", "External users can't plan or apply configuration", "Name only the design records.")
        return Plan(problems=[next(iter(contents.lists.values())).locate(problem)])
    lock_configuration()
    for name in filter(contents.lists.__contains__, RESOURCES):
        _compare_list(plan, RESOURCES[name], contents.lists[name], contents.entries[name], prune=prune, by=by)
    if len(plan.changes) > MAX_CHANGES:
        problem = Problem("", f"The files have more than {MAX_CHANGES:,} changes", "Apply them in parts.")
        return Plan(problems=[plan.changes[MAX_CHANGES].place.locate(problem)])
    saves = [change for change in plan.changes if change.fields is not None]
    deletions = [change for change in reversed(plan.changes) if change.fields is None]
    plan.changes = [*saves, *deletions]
    pulled_files = bases.load_pulled_files(texts, {name: RESOURCES[name] for name in contents.lists}, by=by)
    for pulled_file in pulled_files:
        plan.problems.extend(_find_undone_changes(saves, pulled_file))
    plan.problems += _make_changes(plan.changes, find_draft, by=by)
    for pulled_file in pulled_files:
        pulled_file.remember(contents.entries[pulled_file.resource.name])
    plan.problems.sort(key=lambda problem: (problem.file, problem.line))
    return plan


def _compare_list(
    plan: Plan, resource: Resource[Any], list_place: EntryLocation, entries: list[FileEntry], *, prune: bool, by: Person
) -> None:
    try:
        resource.require_reader(by)
    except DomainError as error:
        plan.problems.extend(_locate(error, list_place, resource.name))
        return
    unmatched_rows: dict[tuple[str, ...], list[Any]] = defaultdict(list)
    for row in resource.select():
        # A deactivated person keeps their name, but a rotated token gives it to the new one.
        if resource.is_key_unique or not resource.is_deleted(row):
            unmatched_rows[resource.get_key(resource.read(row))].append(row)
    first_places: dict[tuple[str, ...], EntryLocation] = {}
    for entry in entries:
        masked_key = resource.get_key(resource.mask(dict(zip(resource.key, entry.key, strict=True))))
        rows = unmatched_rows[entry.key] or unmatched_rows[masked_key]
        first_place = first_places.setdefault(entry.key, entry.place)
        try:
            if not rows and first_place is not entry.place:
                message = f"is also in {first_place.file}, line {first_place.line}"
                raise Invalid([Problem("", message, "Keep one of the two.")])
            row = rows.pop(0) if rows else None
            change = _compare_entry(resource, entry, row)
        except Invalid as error:
            plan.problems.extend(_locate(error, entry.place, _format_subject(resource, entry.key)))
            continue
        if change:
            plan.changes.append(change)
        else:
            plan.unchanged += 1
        if kept_names := _list_kept_names(resource, entry, row):
            plan.kept.append(KeptFields(resource, entry.key, kept_names))
    for key, rows in unmatched_rows.items() if prune else ():
        plan.changes.extend(
            Change(resource, key, list_place, row, None) for row in rows if not resource.is_deleted(row)
        )


def _compare_entry(resource: Resource[Any], entry: FileEntry, row: Any) -> Change | None:
    if entry.deletes:
        return Change(resource, entry.key, entry.place, row, None) if row and not resource.is_deleted(row) else None
    if row is None:
        return Change(resource, entry.key, entry.place, None, parse_entry(resource.entry, entry.raw_fields))
    fields = parse_entry(resource.entry, resource.read_kept(row) | entry.raw_fields)
    stored_fields = resource.read(row)
    before = {name: stored_fields[name] for name in resource.list_differences(row, fields)}
    return Change(resource, entry.key, entry.place, row, fields, before) if before else None


def _find_undone_changes(saves: list[Change], pulled_file: bases.PulledFile) -> Iterator[FileProblem]:
    for change in saves:
        if change.place.file == pulled_file.file and change.resource is pulled_file.resource:
            for problem in pulled_file.find_undone_changes(change.key, change.row, change.before):
                yield change.place.locate(problem, change.subject)


def _list_kept_names(resource: Resource[Any], entry: FileEntry, row: Any) -> list[str]:
    if row is None or entry.deletes:
        return []
    return [name for name in resource.drop_defaults(resource.read_kept(row)) if name not in entry.raw_fields]


def _make_changes(changes: list[Change], find_draft: FindDraft, *, by: Person) -> list[FileProblem]:
    """Try refused changes again as long as others succeed, because an entry may refer to a later one."""
    problems: list[FileProblem] = []
    for _ in range(MAX_ROUNDS):
        refused_changes = []
        problems = []
        for change in changes:
            try:
                with transaction.atomic():
                    _make_change(change, find_draft, by=by)
            except DomainError as error:
                refused_changes.append(change)
                problems.extend(_locate(error, change.place, change.subject))
        if len(refused_changes) in (0, len(changes)):
            break
        changes = refused_changes
    return problems


def _make_change(change: Change, find_draft: FindDraft, *, by: Person) -> None:
    resource = change.resource
    if change.fields is None:
        resource.delete(change.row, by=by)
        return
    if change.row is None and (delay := resource.find_delay(change.fields, find_draft)):
        change.delay = delay
        return
    old_fields = resource.read_kept(change.row) if change.row else {}
    saved = resource.write(change.fields, change.row, by=by)
    # The fields are read again, because those in the file may contain a secret.
    stored_fields = resource.read(saved.row)
    # A service may change further fields, as when a new lead is no longer among the members.
    new_fields = resource.read_kept(saved.row)
    change.before |= {name: old_fields[name] for name in old_fields if old_fields[name] != new_fields[name]}
    names = change.before or resource.drop_defaults(stored_fields).keys() - resource.key
    change.after = {name: stored_fields[name] for name in stored_fields if name in names}
    change.secret = saved.secret
    change.note = saved.note


def _locate(error: DomainError, place: EntryLocation, subject: str) -> Iterator[FileProblem]:
    for problem in error.problems if isinstance(error, Invalid) else [Problem("", error.message, error.fix)]:
        yield place.locate(problem, subject)


def _format_subject(resource: Resource[Any], key: tuple[str, ...]) -> str:
    return f"{resource.name}[{'/'.join(key)[:300]}]"
