"""The verdict on a change to a record and its API descriptions. Every page, the API and the version number use it."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from registry import importers
from registry.authoring import comparisons
from registry.design import diff
from registry.design.change_sets.apis import identify_route
from registry.design.compatibility import Effect, to_key
from registry.design.compatibility.effects import merge
from registry.design.definitions import graphql
from registry.design.definitions.graphql_operations import complete_operation
from registry.design.diff import Verdict
from registry.design.diff.breaking import apply_modes, format_operation
from registry.design.record import DesignRecord, documents
from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.field_names import spell_path
from registry.design.record.findings import InvalidRecord
from registry.importers import updates
from registry.importers.descriptions.graphql import list_ticks
from registry.models import Description, Organisation, Review, Revision, Version, to_version

__all__ = [
    "Verdict",
    "apply_own_rules",
    "describe_difference",
    "judge",
    "judge_draft",
    "judge_import",
    "list_changed_schemas",
]

_DescriptionChange = tuple[str, Description | None, Description | None]
"""The name, and the old and the new description."""
_SCHEMA_FIELDS = ("_schema", ".proto", ".graphql")


def judge_draft(
    base: Revision | None,
    draft: Revision,
    record: DesignRecord | None = None,
    incoming: Sequence[importers.Description] = (),
) -> Verdict:
    """Judge a version against `base`, the one in force. `record` and `incoming` stand for what isn't saved yet."""
    return judge(to_version(base) if base else None, to_version(draft), record, incoming)


def judge(
    old: Version | None,
    new: Version,
    record: DesignRecord | None = None,
    incoming: Sequence[importers.Description] = (),
) -> Verdict:
    """Judge the changes from one version to another."""
    if old is None:
        return Verdict()
    review = new.review
    changes = _list_changed_descriptions(old.revision, new.revision)
    replaced_names = {description.name for description in incoming}
    changes = [change for change in changes if change[0] not in replaced_names]
    changes += _compare_incoming(old.revision, incoming)
    has_ended_unapproved = review is not None and review.state not in (Review.State.OPEN, Review.State.APPROVED)
    ended_round = review if has_ended_unapproved else None
    verdict = _judge(old.record, record or new.record, changes, ended_round)
    verdict.dispute = review.dispute if review and old.revision.pk == new.revision.based_on_id else ""
    if record is not None and new.revision.approved_at:
        # The text will start a draft, which gets today's rules and not those of the last review.
        return apply_own_rules(verdict)
    return apply_own_rules(verdict, new)


def apply_own_rules(verdict: Verdict, version: Version | None = None) -> Verdict:
    """Apply the organisation's rules on verdicts. A submitted version keeps those of its review."""
    if not verdict.has_new_values and not verdict.unknown_keywords and not verdict.has_extended_examples:
        return verdict
    review = version.review if version else None
    if version and not review and version.revision.state != Revision.State.DRAFT:
        reviews = version.revision.reviews.only(
            "revision", "has_open_enums", "documentation_keywords", "accepts_extended_examples"
        )
        review = reviews.order_by("round").last()
    if verdict.has_extended_examples and review and review.accepts_extended_examples:
        verdict = verdict.accept_extended_examples()
    rules = review or Organisation.objects.first() or Organisation()
    if verdict.has_new_values and rules.has_open_enums:
        verdict = verdict.open_enums()
    return verdict.accept_documentation(rules.documentation_keywords)


def judge_import(draft: Revision, record: DesignRecord, incoming: Iterable[importers.Description]) -> Verdict:
    """Judge what an import would change in a draft, before it is saved."""
    changes = _compare_incoming(draft, incoming)
    return apply_own_rules(_judge(draft.record, record, changes))


def _compare_incoming(revision: Revision, incoming: Iterable[importers.Description]) -> list[_DescriptionChange]:
    changes: list[_DescriptionChange] = []
    for description in incoming:
        previous = Description.objects.for_revision(revision).filter(name=description.name).defer(None).first()
        comparison = comparisons.compare(previous, description) if previous else None
        unsaved = Description(name=description.name, document=description.document, comparison=comparison)
        unsaved.options = {"only": description.options.only}
        changes.append((description.name, previous, unsaved))
    return changes


def _judge(
    before: DesignRecord, after: DesignRecord, changes: list[_DescriptionChange], ended_round: Review | None = None
) -> Verdict:
    """API descriptions are compared with each other. The records are only compared in what these didn't change."""
    described: dict[str, list[Effect]] = {}
    own_effects: list[Effect] = []
    unused_effects: list[Effect] = []
    # `expected` becomes the record as the new descriptions alone would leave it. What differs from it is an edit.
    expected = before
    for name, previous, current in changes:
        described[name] = []
        if current and ended_round and current.saved_at > ended_round.submitted_at:
            reason = "The description of this round was replaced afterwards"
            own_effects.append(Effect("not_compared", name, "the API description may have changed", reason))
        elif previous and current and (comparison := comparisons.load(previous, current)):
            described[name] = comparison.effects
            unused = _list_unused_keys(before, previous, comparison.unselected)
            if list_ticks(current.options.get("only", ())) and _list_graphql_keys(before):
                unused |= _list_graphql_keys(documents.parse_stored(previous.document))
                unused -= _list_graphql_keys(before) | _list_queried_keys(before)
            used, others = _split_by_use(apply_modes(comparison.effects, after), unused)
            own_effects += used
            unused_effects += others
            if comparison.is_complete:
                expected, edited_schemas = _apply_description(expected, previous, current)
                own_effects += _judge_edited_schemas(name, edited_schemas, before, expected, after)
        elif current and not previous:
            own_effects += _judge_first_description(current, after)
    edits = None if expected is before else _list_edits(before, expected, after)
    verdict = diff.judge_records(expected, after, changes=edits)
    verdict.effects = merge([*_name_kept(own_effects, expected, after), *verdict.effects])
    if verdict.effects and (used_keys := _list_graphql_keys(before) & _list_graphql_keys(after)):
        verdict.effects = _put_used_first(verdict.effects, used_keys)
    verdict.described_effects = described
    verdict.unused_effects = unused_effects
    return verdict


def _name_kept(effects: list[Effect], expected: DesignRecord, record: DesignRecord) -> Iterator[Effect]:
    """Say where the record keeps what its description has dropped, or the effect would read as a change of it."""
    kept_keys = _list_item_keys(record) - _list_item_keys(expected)
    for effect in effects:
        if effect.verdict == "breaking" and to_key(effect.subject) in kept_keys:
            yield replace(effect, what=f"the record keeps it, although the API description says that {effect.what}")
        else:
            yield effect


def _list_item_keys(record: DesignRecord) -> set[str]:
    names = [*(event.name for event in record.events), *(topic.name for topic in record.topics)]
    return _list_keys(record) | {to_key(name) for name in names if name}


def _judge_first_description(description: Description, record: DesignRecord) -> list[Effect]:
    """Without an earlier description, only the record says which operations the provider had."""
    if description.options.get("only"):
        return []
    described = {contract.name: contract for contract in documents.parse_stored(description.document).contracts}
    effects = []
    for contract in record.contracts:
        if contract.protocol != "rest" or contract.name not in described:
            continue
        routes = set(map(identify_route, described[contract.name].operations))
        for operation in contract.operations if len(routes) < MAX_LIST_LENGTH else ():
            if operation.path and identify_route(operation) not in routes:
                reason = "The provider may have removed it"
                effects.append(
                    Effect("not_compared", format_operation(operation), "the API description lacks it", reason)
                )
    return effects


def _list_changed_descriptions(old: Revision, new: Revision) -> list[_DescriptionChange]:
    first, last = sorted((old.number, new.number))
    if first == last:
        return []
    saved = Description.objects.filter(integration=new.integration_id, revision__number__range=(first + 1, last))
    names = sorted(set(saved.values_list("name", flat=True)))
    if not names:
        return []
    before, after = (
        {
            row.name: row
            for row in Description.objects.for_revision(revision).filter(name__in=names).defer(None).defer("content")
        }
        for revision in (old, new)
    )
    return [(name, before.get(name), after.get(name)) for name in names]


def _split_by_use(effects: list[Effect], unused_keys: set[str]) -> tuple[list[Effect], list[Effect]]:
    """Return the effects on an integration, each reaching only what that uses, and the other effects."""
    used_names = {
        reaches: tuple(name for name in reaches if to_key(name) not in unused_keys)
        for reaches in {effect.reaches for effect in effects}
    }
    used, others = [], []
    for effect in effects:
        if used_names[effect.reaches] or not effect.reaches:
            used.append(replace(effect, reaches=used_names[effect.reaches]))
        else:
            others.append(effect)
    return used, others


def _list_unused_keys(record: DesignRecord, description: Description, unselected: list[str]) -> set[str]:
    """Return the operations and events that weren't selected, or that someone removed from the record."""
    imported = documents.parse_stored(description.document)
    return {*map(to_key, unselected), *_list_keys(imported)} - _list_keys(record)


def _list_keys(record: DesignRecord) -> set[str]:
    operations = [operation for contract in record.contracts for operation in contract.operations]
    return {to_key(format_operation(operation)) for operation in operations if operation.path or operation.webhook}


def _list_graphql_keys(record: DesignRecord) -> set[str]:
    keys = set()
    for contract in record.contracts:
        for operation in contract.operations if contract.protocol == "graphql" else ():
            keys.add(to_key(complete_operation(contract, operation).operation_id or operation.name or ""))
    return keys


def _list_queried_keys(record: DesignRecord) -> set[str]:
    keys: set[str] = set()
    for contract in record.contracts:
        if contract.definition.graphql and (document := graphql.read(contract.definition.graphql).document):
            keys.update(map(to_key, graphql.list_queried_words(document)))
    return keys


def _put_used_first(effects: list[Effect], used_keys: set[str]) -> list[Effect]:
    distinct_reaches = {effect.reaches for effect in effects}
    unused = {reaches for reaches in distinct_reaches if reaches and used_keys.isdisjoint(map(to_key, reaches))}
    return sorted(effects, key=lambda effect: effect.reaches in unused)


def _apply_description(record: DesignRecord, old: Description, new: Description) -> tuple[DesignRecord, list[str]]:
    """Return the record as the new description alone would leave it, and the edited schemas that it would replace."""
    try:
        described = updates.select_sections([new.document])
        update = updates.apply_description(documents.dump(record), old.document, described, updates.PREFER_FILE)
        edited_schemas = [pointer for pointer in update.overwritten if pointer.endswith(_SCHEMA_FIELDS)]
        return documents.parse_stored(update.document), edited_schemas
    except InvalidRecord:
        return record, []


def _judge_edited_schemas(
    name: str, pointers: list[str], before: DesignRecord, expected: DesignRecord, after: DesignRecord
) -> list[Effect]:
    """An update replaces these edits, but the author of an import may keep them, or merge them by hand."""
    if not pointers:
        return []
    changed = list_changed_schemas(before, after)
    differing = list_changed_schemas(expected, after)
    effects = []
    for pointer in pointers:
        is_replaced = pointer in changed and pointer not in differing
        what = f"an edit of {pointer} was replaced" if is_replaced else describe_difference(pointer)
        effects.append(Effect("not_compared", name, what, "The edit is in neither API description"))
    return effects


def list_changed_schemas(old: DesignRecord, new: DesignRecord) -> list[str]:
    """Return the pointers of the schemas that differ in more than their layout, with the names of `old`."""
    return [
        change.was or change.path
        for change in diff.compare(old, new)
        if change.path.endswith(_SCHEMA_FIELDS) and change.kind != "reformatted"
    ]


def describe_difference(pointer: str) -> str:
    return f"{spell_path(pointer)} differs from the API description"


def _list_edits(before: DesignRecord, expected: DesignRecord, after: DesignRecord) -> list[diff.Change]:
    """Return the changes that people made. Keeping an old value that a description changed doesn't count as one."""
    not_taken_over = {(change.kind, change.path) for change in diff.compare(expected, before)}
    changed_paths = {change.path for change in diff.compare(before, after)}
    return [
        change
        for change in diff.compare(expected, after)
        if change.path in changed_paths or (change.kind, change.path) not in not_taken_over
    ]
