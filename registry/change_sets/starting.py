"""Starts a change set as a preview. No record changes until it is submitted."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from django.db import transaction
from django.db.models import QuerySet, Value
from django.utils import timezone

from registry.access import permissions
from registry.change_sets import drafts, runs
from registry.design import secret_text
from registry.design.change_sets import copying
from registry.design.change_sets.stored import Recipe
from registry.design.change_sets.summaries import SEPARATOR, summarize
from registry.design.diff import Verdict
from registry.design.phrases import join_first
from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.field_names import rename_labels
from registry.design.record.findings import Problem
from registry.design.record.protocols import list_protocols
from registry.models import (
    ChangeSet,
    ChangeSetEntry,
    Environment,
    IndexedContract,
    IndexedEvent,
    IndexedSystem,
    Integration,
    Person,
    Revision,
    System,
)
from registry.models.contacts import find_address
from registry.models.sql import build_condition
from registry.support import streaming
from registry.support.errors import Conflict, Invalid
from registry.support.validation import MAX_LINE_LENGTH, Validator, clean_line, truncate

MAX_RECORDS = 1_000
MAX_VALUES = 100
Selection = QuerySet[Integration]


@dataclass(frozen=True, slots=True, kw_only=True)
class Source:
    """What a set starts from, by slugs and codes. One of `draft`, `environment`, `system`, `rule` and `values` is set.

    `successor` replaces `system`, and `provider` limits `values` to the contracts of that system.
    """

    draft: str = ""
    environment: str = ""
    system: str = ""
    successor: str = ""
    rule: str = ""
    values: Mapping[str, Any] = field(default_factory=dict)
    provider: str = ""


def start_from(source: Source, selection: Selection | None = None, *, by: Person) -> ChangeSet:
    """Without a selection, the set has all records that the source concerns."""
    permissions.require_change_set_author(by)
    if sum(map(bool, (source.draft, source.environment, source.system, source.rule, source.values))) != 1:
        raise Invalid(
            [Problem("change", "needs one source", "Name values, a draft, an environment, a system or a rule.")]
        )
    if source.draft:
        return _start_from_draft(source, selection, by=by)
    if selection is None:
        selection = Integration.objects.exclude(state=Integration.State.RETIRED)
    if source.environment:
        return _start_from_environment(find_by_slug(Environment, "environment", source.environment), selection, by=by)
    if source.system:
        return _start_from_replacement(source, selection, by=by)
    if source.rule:
        return _start_from_finding(clean_line("rule", source.rule), selection, by=by)
    return _start_from_values(source.values, selection, provider=source.provider, by=by)


def start_from_drafts(selection: Selection, *, by: Person) -> ChangeSet:
    """Prepare submitting the drafts of these records as they are."""
    permissions.require_change_set_author(by)
    keys = _list_keys(selection)
    if not keys:
        raise Conflict("No draft is selected.", "Tick drafts in the list, or tick “All results”.")
    return start(drafts.DEFAULT_TITLE, {"kind": "drafts"}, keys, by=by)


def find_by_slug[Named: (Environment, Integration, System)](model: type[Named], path: str, slug: str) -> Named:
    row = model._default_manager.filter(slug=clean_line(path, slug)).first()
    if row is None:
        raise Invalid([Problem(path, "is not known", "Write its slug.")])
    return row


def _find_system(path: str, text: str) -> System:
    """Find a system by its slug, or else by its name."""
    name = clean_line(path, text)
    systems = list(System.objects.filter(slug=name)) or list(System.objects.filter(name__iexact=name)[:10])
    if not systems:
        raise Invalid([Problem(path, "is not in the catalog", "Write the name or the slug of a system.")])
    if len(systems) > 1:
        slugs = ", ".join(system.slug for system in systems)
        raise Invalid([Problem(path, "is the name of several systems", f"Write its slug: {slugs}.")])
    return systems[0]


def _start_from_draft(source: Source, selection: Selection | None, *, by: Person) -> ChangeSet:
    """Copy the changes of the user's own draft to the selection, or else to the records that use the same API."""
    integration = find_by_slug(Integration, "draft", source.draft)
    permissions.require_writer(by, integration)
    draft, base = integration.current, integration.in_force
    if base is None or draft is None or not draft.may_change or draft.content_hash == base.content_hash:
        raise Conflict("There is no change to apply.", "Change a value in an approved record first.")
    if colleague := draft.contributions.exclude(person=by).first():
        raise Conflict(f"{colleague.person.name} has edited this draft too.", "Make the change in another record.")
    if selection is None:
        keys = _find_neighbors(base.record, draft.record)
    else:
        keys = _list_keys(selection)
    recipe: Recipe = {
        "kind": "copy",
        "draft": draft.pk,
        "etag": draft.etag,
        "before": documents.dump(base.record),
        "after": documents.dump(draft.record),
    }
    return start(_suggest_title(base.record, draft.record), recipe, [integration.pk, *keys], by=by)


def _suggest_title(before: DesignRecord, after: DesignRecord) -> str:
    first, *others = summarize(before, after, Verdict()).lines
    title = "Change " + ", ".join(first.label.split(SEPARATOR)[-2:])
    if (name := rename_labels(first.label)) != first.label:
        title = f"Change “{name.rpartition(SEPARATOR)[2]}”"
    if first.provider:
        title += f" of {first.provider}"
    return join_first([title], 1, total=1 + len(others))


def _find_neighbors(before: DesignRecord, after: DesignRecord) -> list[int]:
    apis = copying.list_changed_apis(before, after)
    contracts = IndexedContract.objects.in_force().filter(provider_slug__in=[api.provider for api in apis])
    keys = []
    for revision in streaming.iterate(Revision.objects.filter(pk__in=contracts.values("revision")), 200):
        if any(api.find_contracts(revision.record) for api in apis):
            keys.append(revision.integration_id)
        if len(keys) > MAX_RECORDS:
            break
    if before.events != after.events or not apis:
        events = IndexedEvent.objects.in_force().filter(type__in=[event.type for event in before.events])
        keys += _list_keys(Integration.objects.filter(in_force__in=events.values("revision")))
    return keys


def _start_from_values(values: Mapping[str, Any], selection: Selection, *, provider: str = "", by: Person) -> ChangeSet:
    """Set values by pointer. `contracts[*]` is each contract, or with a `provider` each of that system."""
    if provider:
        contracts = IndexedContract.objects.filter(provider_slug=clean_line("provider", provider))
        selection = selection.filter(in_force__in=contracts.values("revision"))
    recipe: Recipe = {"kind": "values", "values": validate_values(values), "provider": provider}
    return start("Change values", recipe, _list_keys(selection), by=by)


def validate_values(values: Mapping[str, Any]) -> list[tuple[str, Any]]:
    validator = Validator()
    if not 0 < len(values) <= MAX_VALUES:
        validator.add_error("values", f"has {len(values):,} entries", f"Send 1 to {MAX_VALUES}.")
    for path, value in values.items():
        validator.clean_line("values", path, max_length=1_000)
        _validate_plain(value, validator)
        try:
            pointers.split(path)
        except ValueError:
            validator.add_error("values", "has a key that is no path", "Write one such as overview.criticality.")
    validator.raise_if_invalid()
    return list(values.items())


def _validate_plain(value: Any, validator: Validator) -> None:
    if isinstance(value, dict):
        _validate_plain([*value, *value.values()], validator)
    elif isinstance(value, list):
        for element in value:
            _validate_plain(element, validator)
    elif isinstance(value, str):
        validator.clean_text("values", value, max_length=200_000, required=False, verbatim=True)
    elif isinstance(value, float):
        validator.add_error("values", "has a fraction", 'Write it as text, such as "1.5".')


def _start_from_environment(environment: Environment, selection: Selection, *, by: Person) -> ChangeSet:
    is_http = " || ".join(f'@.protocol == "{protocol}"' for protocol in list_protocols(lambda traits: traits.is_http))
    has_url = f'exists(@.base_urls[*] ? (@.environment == "{environment.slug}").url)'
    query = f"$.contracts[*] ? ((exists(@.base_urls) || {is_http}) && !{has_url})"
    lacks_url = build_condition("jsonb_path_exists({}, {}::jsonpath)", "in_force__document", Value(query))
    keys = _list_keys(selection.filter(lacks_url).exclude(state=Integration.State.RETIRED))
    recipe: Recipe = {"kind": "environment", "environment": environment.slug}
    return start(f"Add the URLs of {environment.name}", recipe, keys, by=by)


def _start_from_replacement(source: Source, selection: Selection, *, by: Person) -> ChangeSet:
    old, new = _find_system("system", source.system), _find_system("successor", source.successor)
    party = {"system": new.slug, "team": "", "contact": find_address(new)}
    if new.team:
        party["team"] = new.team.slug
    involvements = IndexedSystem.objects.in_force().filter(system=old.slug)
    keys = _list_keys(selection.filter(in_force__in=involvements.values("revision")))
    recipe: Recipe = {"kind": "replacement", "system": old.slug, "party": party}
    return start(f"Replace {old.name} by {new.name}", recipe, keys, by=by)


def _start_from_finding(code: str, selection: Selection, *, by: Person) -> ChangeSet:
    violators = Integration.objects.listing(finding=code).values("pk")
    keys = _list_keys(selection.filter(pk__in=violators))
    return start(f"Follow the rule {code}", {"kind": "finding", "code": code}, keys, by=by)


def start(
    title: str,
    recipe: Recipe,
    integration_ids: Iterable[int],
    *,
    reason: str = "",
    earlier_entries: Iterable[ChangeSetEntry] = (),
    by: Person,
) -> ChangeSet:
    """The records of `earlier_entries` begin with the values that they had there."""
    keys = set(integration_ids)
    if not keys:
        raise Conflict("No record needs this change.", "Choose other records.")
    if len(keys) > MAX_RECORDS:
        problem = Problem("integrations", f"are more than {MAX_RECORDS:,}", "Make several sets, such as one per team.")
        raise Invalid([problem], f"A change set can have at most {MAX_RECORDS:,} records.")
    with transaction.atomic():
        change_set = ChangeSet.objects.create(
            title=truncate(secret_text.mask(title), MAX_LINE_LENGTH),
            reason=reason,
            recipe=recipe,
            created_by=by,
            author=by,
            created_at=timezone.now(),
        )
        sorted_keys = Integration.objects.filter(pk__in=keys).order_by("name", "pk").values_list("pk", flat=True)
        entries = [ChangeSetEntry(change_set=change_set, integration_id=key) for key in sorted_keys]
        earlier_by_key = {entry.integration_id: entry for entry in earlier_entries if "edited_hash" in entry.preview}
        for entry in entries:
            if earlier := earlier_by_key.get(entry.integration_id):
                entry.edits, entry.preview = earlier.edits, earlier.notes_on_edits
        ChangeSetEntry.objects.bulk_create(entries)
        run = runs.queue(change_set, runs.Action.PREVIEW, {entry.pk: {} for entry in entries}, by=by)
    runs.begin(run)
    return change_set


def _list_keys(selection: Selection) -> list[int]:
    return list(selection.order_by().values_list("pk", flat=True)[: MAX_RECORDS + 1])
