"""The changes of a compared document in a few words each, with their verdicts and effects, the worst first.

An effect says whether a change breaks the other side. A loss is a consequence that makes the design worse.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace

from django.utils.safestring import SafeString

from registry.design.compatibility import Effect, to_key
from registry.design.compatibility.effects import find_worst
from registry.design.diff import Consequence
from registry.design.diff.wording import list_links
from registry.design.record.field_names import spell_label
from registry.document.compared_nodes import ComparedNode, iter_changes
from registry.document.comparing import change_effects, marking
from registry.document.comparing.differences import describe_difference
from registry.document.document_view import DocumentView
from registry.document.nodes import Node

_ADDRESSES, _OPERATIONS = "Where calls go", "Operations and events"
_RISKS = (
    (_ADDRESSES, re.compile(r".*\.(base_urls|token_endpoint|definition\.location)")),
    (
        "Safety and access",
        re.compile(r".*\.(authentication|idempoten|retries_only|classification|criticality)|parties\.\*(?!\.contact)"),
    ),
    ("Live settings", re.compile(r"contracts\.\*(\.(policy|errors|name|protocol|consumer|provider)|$)")),
    ("Live settings", re.compile(r"topics|ordering|deduplication")),
    (_OPERATIONS, re.compile(r"contracts|events")),
)
_LINKS, _OTHER, _WORDING = "Links in texts", "Other values", "Texts"
_ORDER = [*(title for title, _ in _RISKS), _LINKS, _OTHER, _WORDING]
_RATINGS = ("breaking", "not_compared", "worse", "")


@dataclass(frozen=True, slots=True)
class ListedChange:
    group: str
    place: str
    anchor: str = ""
    """Empty for what has no place in the record, such as a change inside an API description."""
    difference: SafeString = field(default_factory=SafeString)
    sides: tuple[str, str] | None = None
    """Before and after, if `difference` is only these two values."""
    ratio: str = ""
    """By how much the value gets worse, such as "+50 %"."""
    followers: tuple[ListedChange, ...] = ()
    """The changes that only follow from this one, such as the references to a renamed topic."""
    effects: tuple[Effect, ...] = ()
    """What can break, or wasn't compared."""
    losses: tuple[str, ...] = ()
    """What gets worse, as far as `difference` doesn't show it."""
    is_worse: bool = False
    since: str = ""
    """The version that it is compared with, if that isn't the one of the rest of its list."""

    @property
    def rating(self) -> str:
        if self.effects:
            return find_worst(self.effects)
        return "worse" if self.is_worse else ""

    @property
    def kind(self) -> tuple[str, str]:
        """A long list shows the first few changes of each kind."""
        return self.since, self.rating or self.group

    @property
    def reasons(self) -> list[str]:
        return list(dict.fromkeys(effect.reason for effect in self.effects if self._only_repeats(effect)))

    @property
    def details(self) -> list[Effect]:
        return [effect for effect in self.effects if not self._only_repeats(effect)]

    def _only_repeats(self, effect: Effect) -> bool:
        return effect.only_names_change and bool(self.difference)


def list_changes(view: DocumentView) -> list[ListedChange]:
    """Return each change with its verdict and what it makes worse. Nothing of the view's verdict is left out."""
    if view.before is None:
        return []
    groups = {node: _classify(node, view) for node in _iter_listed(view.root)}
    nodes = sorted(groups, key=lambda node: _ORDER.index(groups[node]))
    causes = change_effects.find_causes(view, nodes)
    leaders = _find_leaders(nodes)
    followers = defaultdict(list)
    for node, leader in leaders.items():
        followers[leader].append(node)
    changes = {node: _build_rated(node, followers[node], view, causes) for node in nodes if node not in leaders}
    described = _take_in_copies(list_effects(causes.effects[None]), changes, view)
    return _sort([*changes.values(), *described, *_list_shared_losses(causes.consequences[None])])


def list_effects(effects: Iterable[Effect]) -> list[ListedChange]:
    """Return the effects that aren't harmless as changes, one for each schema, operation or event."""
    by_subject = defaultdict(list)
    for effect in effects:
        if effect.verdict != "harmless":
            by_subject[effect.subject, effect.verdict].append(effect)
    changes = [
        ListedChange(_OPERATIONS, spell_label(subject), effects=tuple(subject_effects))
        for (subject, _), subject_effects in by_subject.items()
    ]
    return _sort(changes)


def add_older_changes(changes: list[ListedChange], older: list[ListedChange], version: str) -> list[ListedChange]:
    """Add to the changes since a round whatever is breaking, not compared or worse since the approved version."""
    rated = [change for change in older if change.rating]
    by_text = {(change.anchor, change.difference): change for change in rated if change.anchor}
    newer = _sort([by_text.get((change.anchor, change.difference), change) for change in changes])
    listed = set(newer)
    return [*newer, *(replace(change, since=version) for change in rated if change not in listed)]


def _sort(changes: list[ListedChange]) -> list[ListedChange]:
    """Sort by rating and group, with production first.

    A new address for calls comes first, because no verdict can tell whose server that is.
    """

    def rank(change: ListedChange) -> tuple[bool, int, int, bool]:
        is_elsewhere = "prod" not in change.place.lower()
        return change.group != _ADDRESSES, _RATINGS.index(change.rating), _ORDER.index(change.group), is_elsewhere

    return sorted(changes, key=rank)


def _build_change(node: Node, view: DocumentView) -> ListedChange:
    difference = describe_difference(node, view)
    sides = marking.format_sides(node, view) if node.is_value else ("", "")
    is_replaced = any(sides) and difference == marking.mark_texts(*sides)
    place = name_place(node, view)
    return ListedChange(_classify(node, view), place, _find_anchor(node), difference, sides if is_replaced else None)


def _build_rated(node: Node, followers: list[Node], view: DocumentView, causes: change_effects.Causes) -> ListedChange:
    change, *following = (_build_change(member, view) for member in (node, *followers))
    effects = [effect for member in (node, *followers) for effect in causes.effects[member]]
    consequences = [consequence for member in (node, *followers) for consequence in causes.consequences[member]]
    losses = []
    for consequence in consequences:
        if _shows_values(node, consequence, view):
            change = replace(change, ratio=consequence.ratio)
            losses.append(consequence.note)
        elif node.is_value or node.change != "removed" or not effects:
            losses.append(_describe_loss(consequence, node.contract.stored.name if node.contract else ""))
    return replace(
        change,
        group=min((member.group for member in (change, *following)), key=_ORDER.index),
        followers=tuple(following),
        effects=tuple(dict.fromkeys(effects)),
        losses=tuple(filter(None, losses)),
        is_worse=bool(consequences),
    )


def _shows_values(node: Node, consequence: Consequence, view: DocumentView) -> bool:
    if not node.is_value or consequence.path != node.pointer:
        return False
    sides = [side.split() for side in marking.format_sides(node, view)]
    return sides == [consequence.before.split(), consequence.after.split()]


def _describe_loss(consequence: Consequence, known_subject: str) -> str:
    sentence = str(consequence).removeprefix(f"{known_subject}: ")
    # Without the colon, "if a proxy retries 600 → 900" would read as a number of retries.
    return sentence.replace(consequence.label, f"{consequence.label}:", 1) if consequence.qualifier else sentence


def _list_shared_losses(consequences: list[Consequence]) -> list[ListedChange]:
    by_subject = defaultdict(list)
    for consequence in consequences:
        by_subject[consequence.about].append(_describe_loss(consequence, consequence.about))
    return [ListedChange(_OTHER, about, losses=tuple(losses), is_worse=True) for about, losses in by_subject.items()]


def _take_in_copies(
    described: list[ListedChange], changes: dict[Node, ListedChange], view: DocumentView
) -> list[ListedChange]:
    """Make the record's copies of a change in its API description followers of that change in `described`. They are
    removed from `changes`.
    """
    if not described:
        return []
    positions: dict[str, int] = {}
    for position, change in enumerate(described):
        for reaches in {effect.reaches for effect in change.effects}:
            for name in reaches:
                positions.setdefault(to_key(name), position)
    followers = defaultdict(list)
    unrated = [node for node, change in changes.items() if not change.rating]
    for node in change_effects.list_possible_causes(view, unrated):
        if keys := change_effects.list_keys(node) & positions.keys():
            followers[min(positions[key] for key in keys)].append(changes.pop(node))
    return [replace(change, followers=tuple(followers[position])) for position, change in enumerate(described)]


def _find_leaders(nodes: list[Node]) -> dict[Node, Node]:
    """Map each change that only follows from another to that one.

    A reference follows its name, and an answer ends when its place gets a value or is removed.
    """
    compared = [node for node in nodes if isinstance(node, ComparedNode)]
    decisions = {node for node in compared if not node.followed_address and not node.moved_from}
    names = {node.earlier_address: node for node in decisions if node.earlier_address}
    leaders: dict[Node, Node] = {}
    for node in compared:
        if name := names.get(node.followed_address or ""):
            leaders[node] = name
        elif node.pattern == "answers.*" and node.change == "removed":
            for place in (node.root.find(node.stored.about or "") or node.root).walk_up():
                if place in decisions and not place.pattern.startswith("answers"):
                    leaders[node] = place
    return leaders


def list_address_changes(view: DocumentView) -> list[ListedChange]:
    nodes = [node for node in _iter_listed(view.root) if _classify(node, view) == _ADDRESSES]
    return _sort([_build_change(node, view) for node in nodes])


def _iter_listed(root: Node) -> Iterator[Node]:
    for node in iter_changes(root):
        yield node
        if node.is_block and node.change == "added":
            yield from node.block.list_risky_parts(node)


def name_place(node: Node, view: DocumentView) -> str:
    if node.parent is None:
        return "The whole record"
    answer = next((row for row in node.walk_up() if row.pattern == "answers.*"), None)
    if answer and answer.stored.about:
        return node.name_pointer(answer.stored.about)
    if node.is_block or node.find_block() not in node.walk_up():
        return node.block_path
    return node.find_block().block.name_change(node, view.names)


def _classify(node: Node, view: DocumentView) -> str:
    if node.spec.is_wording:
        old, new = marking.format_sides(node, view)
        return _WORDING if list_links(old) == list_links(new) else _LINKS
    return next((title for title, pattern in _RISKS if pattern.match(node.pattern)), _OTHER)


def _find_anchor(node: Node) -> str:
    return node.fragment if node.is_value else f"block-{node.find_block().address}"
