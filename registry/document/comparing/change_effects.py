"""Finds the change that causes each effect of a verdict, and each thing that gets worse.

An effect says whether a change breaks the other side. A consequence says whether a property of the design, such as the
longest duration of a call, gets better or worse.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from registry.design.compatibility import Effect, to_key
from registry.design.diff import Consequence, Verdict, assess, compare, judge_records
from registry.design.diff.breaking import format_operation
from registry.design.record import DesignRecord
from registry.document.compared_nodes import ComparedNode
from registry.document.document_view import DocumentView
from registry.document.nodes import Node

MAX_UNDONE = 12
"""How many changes are undone in turn, to find the cause of a computed consequence."""
_OPERATION, _EVENT = "contracts.*.operations.*", "events.*"


@dataclass(slots=True)
class Causes:
    """Effects and consequences by the change that causes them. Under None are those without a single cause."""

    effects: defaultdict[Node | None, list[Effect]] = field(default_factory=lambda: defaultdict(list))
    consequences: defaultdict[Node | None, list[Consequence]] = field(default_factory=lambda: defaultdict(list))


def find_causes(view: DocumentView, changes: Sequence[Node]) -> Causes:
    """`changes` are the changed places of the view, the riskiest first. Harmless effects are left out."""
    causes = Causes()
    if view.verdict:
        for change, effect in _pair_effects(view.verdict, changes):
            causes.effects[change].append(effect)
    for change, consequence in _pair_consequences(view, changes):
        causes.consequences[change].append(consequence)
    return causes


def list_possible_causes(view: DocumentView, changes: Sequence[Node]) -> list[Node]:
    """Return the changed schemas, and the other changes that wouldn't be harmless if a person had made them."""
    field_changes = [change for change in compare(view.before, view.record) if not change.language]
    verdict = judge_records(view.before, view.record, changes=field_changes)
    harmful = {change for change, _ in _pair_effects(verdict, changes)}
    return [change for change in changes if change.spec.kind == "code" or change in harmful]


def list_keys(node: Node) -> set[str]:
    """Return the keys by which effects name the operation or event that a place is in."""
    for outer in node.walk_up():
        if outer.pattern == _EVENT:
            return {to_key(outer.stored.name or "")} - {""}
        if outer.pattern == _OPERATION:
            names = format_operation(outer.stored), outer.stored.name, outer.stored.operation_id
            return {to_key(name) for name in names if name}
    return set()


def _pair_effects(verdict: Verdict, changes: Sequence[Node]) -> Iterator[tuple[Node | None, Effect]]:
    effects = {(effect.subject, effect.what): effect for effect in verdict.effects if effect.verdict != "harmless"}
    by_place = {place: change for change in changes for place in _list_places(change)}
    paired = set()
    for (kind, pointer), own_effects in verdict.by_change.items():
        change = by_place.get((kind, pointer)) or by_place.get(("value", pointer))
        for own in own_effects if change else ():
            if own.verdict != "harmless" and (own.subject, own.what) in effects:
                paired.add((own.subject, own.what))
                yield change, effects[own.subject, own.what]
    # An API description's effects have no place in the record. Those on a removed operation are about its removal.
    removals = [change for change in changes if change.change == "removed" and change.pattern in (_OPERATION, _EVENT)]
    by_key = {key: change for change in removals for key in list_keys(change)}
    for key, effect in effects.items():
        if key not in paired:
            name = effect.reaches[0] if len(effect.reaches) == 1 else effect.subject
            yield by_key.get(to_key(name)), effect


def _list_places(change: Node) -> Iterator[tuple[str, str]]:
    """Yield the kinds and paths under which `diff.compare` reports a change."""
    if not change.is_value:
        yield "moved" if change.moved_from else change.change, change.pointer
        return
    yield "value", change.pointer
    if change.parent and change.spec.name == change.parent.stored.KEY:
        yield "renamed", change.parent.pointer


def _pair_consequences(view: DocumentView, changes: Sequence[Node]) -> Iterator[tuple[Node | None, Consequence]]:
    values = {change.pointer: change for change in changes if change.is_value}
    computed = []
    for consequence in view.consequences:
        if consequence.verdict != "worse":
            continue
        if consequence.path in values:
            yield values[consequence.path], consequence
        elif len(changes) == 1:
            yield changes[0], consequence
        else:
            computed.append(consequence)
    yield from _pair_by_undoing(view, changes, computed)


def _pair_by_undoing(
    view: DocumentView, changes: Sequence[Node], consequences: list[Consequence]
) -> Iterator[tuple[Node | None, Consequence]]:
    """A change is a cause if the record without it is better in the same respect. Nearness would only be a guess."""
    unexplained = consequences
    candidates = [change for change in changes if isinstance(change, ComparedNode) and not change.spec.is_wording]
    for change in candidates[:MAX_UNDONE]:
        if not unexplained:
            break
        own_consequences = assess(_undo(change), view.record, slug=view.slug)
        aspects = {(own.about, own.what) for own in own_consequences if own.verdict == "worse"}
        explained = [consequence for consequence in unexplained if (consequence.about, consequence.what) in aspects]
        yield from ((change, consequence) for consequence in explained)
        unexplained = [consequence for consequence in unexplained if consequence not in explained]
    yield from ((None, consequence) for consequence in unexplained)


def _undo(change: ComparedNode) -> DesignRecord:
    """Return the new record without one of its changes. A move stays."""
    node = change
    content: Any = change.earlier if change.is_value else change.stored
    while node.parent:
        parent = node.parent
        if node.index is None:
            content = parent.stored.model_copy(update={node.spec.name: content})
        elif node is change and change.change == "added":
            content = tuple(row.stored for row in parent if row is not node and row.change != "removed")
        else:
            rows = [row for row in parent if row is node or row.change != "removed"]
            content = tuple(content if row is node else row.stored for row in rows)
        node = parent
    record: DesignRecord = content
    return record
