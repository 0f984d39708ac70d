"""Finds a text in all tables. It reads them in full, so only an administrator's or auditor's search calls it."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from itertools import islice
from typing import Any

from django.apps import apps
from django.db import transaction
from django.db.models import Field, Func, Model, Q, QuerySet, TextField, Value
from django.db.models.functions import Cast
from django.db.models.lookups import IContains, StartsWith

from registry import models
from registry.access.withholding import columns
from registry.access.withholding.tables import EDITABLE
from registry.design.withheld_text import WithheldText
from registry.models.authoring.index import NEWEST_STATES
from registry.support import streaming

MAX_ROWS = 1_000
MAX_EXAMPLES = 5
UNSEARCHED = (models.Withholding, models.Payload, models.LetterWords, models.SearchWord)
LABELS: dict[type[Model], str] = {
    models.Event: "Audit log",
    models.Revision: "Versions",
    models.SignOff: "Signatures",
    models.DraftEdit: "History of drafts",
    models.Description: "API descriptions",
    models.DescriptionAside: "API descriptions of drafts that are put aside",
    models.Notice: "Notifications",
    models.OutboxMessage: "E-mails",
    models.Delivery: "Webhook deliveries",
    models.SearchEntry: "Search index",
    models.ReferenceEntry: "API references",
    models.ChangeSetEntry: "Records in change sets",
}
_TEXT_TYPES = ("CharField", "TextField", "JSONField", "ArrayField")
_CREDENTIAL = re.compile("password|digest|session_key|sealed|replaced_secret")
_STRUCTURAL = re.compile("hash|sha256|signature|^kind$|^chain$")


@dataclass(slots=True)
class TableMatches:
    label: str
    count: int
    examples: list[str]

    @property
    def is_capped(self) -> bool:
        return self.count == MAX_ROWS


@dataclass(slots=True)
class Occurrences:
    places: list[TableMatches] = field(default_factory=list)
    obstacles: list[str] = field(default_factory=list)
    """What has to happen before the text can be withheld."""
    live_versions: list[str] = field(default_factory=list)


@transaction.atomic
def search(withheld: WithheldText) -> Occurrences:
    occurrences = Occurrences()
    for model in apps.get_app_config("registry").get_models():
        if model in UNSEARCHED:
            continue
        keys = []
        for key, fields in islice(_iter_matches(model._default_manager.all(), withheld), MAX_ROWS):
            keys.append(key)
            if any(column.choices or _STRUCTURAL.search(column.name) for column in fields):
                occurrences.obstacles.append("The registry itself uses this text. Search for a longer one.")
            elif model is models.Integration and any(column.name in ("name", "slug") for column in fields):
                occurrences.obstacles.append("It is in the name of an integration. Rename that first.")
        if keys:
            _add_place(occurrences, model, keys)
    if any(withheld.is_in(" ".join(names)) for names in models.Person.objects.values_list("first_name", "last_name")):
        occurrences.obstacles.append("It is the name of an account. Have a superuser change that first.")
    newest_matches = _iter_matches(_select_newest_versions(), withheld, only="document")
    _add_versions(
        occurrences, _select_newest_versions().filter(pk__in=list(dict(islice(newest_matches, MAX_EXAMPLES))))
    )
    occurrences.obstacles = list(dict.fromkeys(occurrences.obstacles))
    return occurrences


def list_editable_places(withheld_texts: Iterable[WithheldText]) -> list[TableMatches]:
    """Return the editable rows that hold withheld text or a marker, from an earlier release or another server."""
    occurrences = Occurrences()
    for model in EDITABLE:
        keys: dict[Any, object] = {}
        for withheld in (*withheld_texts, WithheldText("withheld-text-")):
            keys.update(islice(_iter_matches(model._default_manager.all(), withheld), MAX_ROWS))
        if keys:
            _add_place(occurrences, model, list(keys)[:MAX_ROWS], max_examples=MAX_ROWS)
    return occurrences.places


def is_in_files(withheld: WithheldText, revision: models.Revision) -> bool:
    attached = models.AttachedFile.objects.filter(pk__in=[row.sha256 for row in revision.record.attachments])
    described = models.Description.objects.filter(revision=revision, is_removed=False)
    return any(next(_iter_matches(rows, withheld, only="content"), None) for rows in (attached, described))


def list_indexed_integrations(withheld: WithheldText) -> list[int]:
    """Return the retired integrations whose search entries have the text. All others are corrected instead."""
    entries = models.SearchEntry.objects.filter(integration__state=models.Integration.State.RETIRED)
    keys = [key for key, _ in _iter_matches(entries, withheld)]
    return sorted(set(entries.filter(pk__in=keys).values_list("integration", flat=True)))


def _add_place(occurrences: Occurrences, model: type[Model], keys: list[Any], max_examples: int = MAX_EXAMPLES) -> None:
    label = LABELS.get(model, str(model._meta.verbose_name_plural).capitalize())
    examples = [_name_row(row) for row in model._default_manager.filter(pk__in=keys[:max_examples])]
    occurrences.places.append(TableMatches(label, len(keys), sorted(set(examples) - {""})))
    if model in EDITABLE:
        occurrences.obstacles.append(f"It can still be edited under {label}. Remove it there first.")
    elif model is models.Description:
        for revision in _select_newest_versions().filter(integration__descriptions__in=keys).distinct():
            if models.Description.objects.for_revision(revision).filter(pk__in=keys).exists():
                _add_versions(occurrences, [revision])
    elif model is models.AttachedFile:
        for key in keys:
            _add_versions(
                occurrences, _select_newest_versions().filter(document__attachments__contains=[{"sha256": key}])
            )
    elif model is models.Release:
        for release in models.Release.objects.filter(pk__in=keys).filter(
            pk__in=models.Release.objects.in_force().values("pk")
        )[:MAX_EXAMPLES]:
            occurrences.live_versions.append(f"{_name_row(release)} in {release.environment.name}")


def _select_newest_versions() -> QuerySet[models.Revision]:
    """Select what can still be corrected, or replaced by a corrected version."""
    revisions = models.Revision.objects.filter(state__in=NEWEST_STATES)
    return revisions.exclude(integration__state=models.Integration.State.RETIRED)


def _add_versions(occurrences: Occurrences, revisions: Iterable[models.Revision]) -> None:
    for revision in revisions:
        if revision.approved_at:
            fix = "Have a corrected one approved first."
            occurrences.obstacles.append(f"{_name_row(revision)} is the approved version. {fix}")
        else:
            fix = "Withdraw its review if it has one, and remove the text there first."
            occurrences.obstacles.append(f"{_name_row(revision)} is still open. {fix}")


def _name_row(row: Model) -> str:
    if isinstance(row, models.Revision):
        return f"{row.integration.name} {row.version}"
    if isinstance(row, models.Event):
        return f"event {row.sequence} of {row.chain}"
    for parent_name in ("revision", "review", "thread", "comment", "integration"):
        if isinstance(parent := getattr(row, parent_name, None), Model):
            return _name_row(parent)
    if isinstance(row, (*EDITABLE, models.Integration)):
        return str(getattr(row, "name", None) or getattr(row, "slug", None) or getattr(row, "place", ""))
    return ""


def _iter_matches(
    rows: QuerySet[Any], withheld: WithheldText, only: str = ""
) -> Iterator[tuple[Any, list[Field[Any, Any]]]]:
    """Yield the key of each row that would be masked, with the columns that have the text."""
    fields = []
    has_clue = Q(pk__in=[])
    for column in rows.model._meta.concrete_fields:
        if only in ("", column.name) and (condition := _build_condition(column, withheld)):
            fields.append(column)
            has_clue |= condition
    candidates = rows.filter(has_clue).order_by().values_list("pk", *(column.name for column in fields))
    for key, *cells in streaming.iterate(candidates, 20):
        matching_fields = []
        for column, cell in zip(fields, cells, strict=True):
            if columns.mask_column(column.name, cell, withheld) != cell:
                matching_fields.append(column)
        if matching_fields:
            yield key, matching_fields


def _build_condition(column: Field[Any, Any], withheld: WithheldText) -> Q:
    condition, clues = Q(), withheld.clues
    text: Func = Cast(column.name, TextField())
    if column.get_internal_type() == "BinaryField" and column.name in columns.FILE_COLUMNS:
        text = Func(column.name, Value("escape"), function="encode", output_field=TextField())
        # A ZIP file begins like this. It is compressed, so it is always a candidate.
        condition = Q(StartsWith(text, "PK"))
        if not all(map(str.isascii, clues)):
            clues = clues | {"\\"}  # That is how `encode` begins any other character.
    elif column.get_internal_type() not in _TEXT_TYPES or _CREDENTIAL.search(column.name):
        return condition
    if column.name in columns.LOG_COLUMNS:
        clues = clues | withheld.beginning_clues
    for clue in clues:
        condition |= Q(IContains(text, clue))
    return condition
