"""A draft's content as a value for each place, so that edits can be stored and undone."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, NotRequired, TypedDict

from ..diff.matching import find_moved
from ..record import DesignRecord, addresses, documents
from .identities import MARK, Identities, is_within


@dataclass(frozen=True, slots=True)
class Draft:
    """A record with what is kept beside it."""

    record: DesignRecord
    identities: Identities


class Change(TypedDict):
    """Each side is None for what is absent. Otherwise it is `[plain value]` for a value, and
    `[position, identity of the item above]` for an item. The values inside an item are changes of their own.

    Edits from before 0.13.0 have a second element after a value, which means nothing.
    """

    place: str
    before: list[Any] | None
    after: list[Any] | None
    had_secret: NotRequired[bool]
    """Whether a key was cut out of `before`."""


def is_about_item(change: Change) -> bool:
    return change["place"].rpartition(".")[2].startswith(MARK)


@dataclass(slots=True)
class FlatDraft:
    """A draft as two mappings, whose keys are the IDs of places, such as `contracts.~0.name`."""

    prefix: str
    """That of its `Identities`."""
    values: dict[str, Any] = field(default_factory=dict)
    lists: dict[str, list[str]] = field(default_factory=dict)
    """The identities of each list's items, in their order."""

    @classmethod
    def from_document(cls, document: dict[str, Any], identities: Identities) -> FlatDraft:
        flat = cls(identities.prefix)

        def visit(fields: dict[str, Any], outer_place: str) -> None:
            for name, plain in fields.items():
                place = outer_place + name
                if isinstance(plain, dict):
                    visit(plain, f"{place}.")
                elif isinstance(plain, list) and plain and isinstance(plain[0], dict):
                    flat.lists[place] = identities.get(place, len(plain))
                    for index, identity in enumerate(flat.lists[place]):
                        visit(plain[index], f"{place}.{identity}.")
                else:
                    flat.values[place] = plain

        visit(document, "")
        return flat

    @property
    def identities(self) -> Identities:
        """Without the lists that are empty or simply numbered."""
        numbered = Identities(prefix=self.prefix)
        lists = {place: items for place, items in self.lists.items() if items != numbered.get(place, len(items))}
        return Identities(lists, self.prefix)

    def get_side(self, place: str) -> list[Any] | None:
        """Return a value as a side of a `Change`."""
        return [self.values[place]] if place in self.values else None

    def has_items_of(self, place: str) -> bool:
        """Whether every item on the way to a place exists."""
        outer_place = ""
        for step in place.split("."):
            if step.startswith(MARK) and step not in self.lists.get(outer_place, ()):
                return False
            outer_place = addresses.join(outer_place, step)
        return True

    def to_draft(self) -> Draft:
        """Raises InvalidRecord."""
        document: dict[str, Any] = {}
        for place in sorted(self.lists, key=len):
            if self.has_items_of(place):
                self._put(document, place, [{} for _ in self.lists[place]])
        for place, plain in self.values.items():
            if self.has_items_of(place):
                self._put(document, place, plain)
        return Draft(documents.parse(document), self.identities)

    def _put(self, document: dict[str, Any], place: str, plain: Any) -> None:
        *steps, name = place.split(".")
        content: Any = document
        outer_place = ""
        for step in steps:
            if step.startswith(MARK):
                content = content[self.lists[outer_place].index(step)]
            else:
                content = content.setdefault(step, {})
            outer_place = addresses.join(outer_place, step)
        content[name] = plain

    def list_changes_since(self, earlier: FlatDraft) -> list[Change]:
        changes = []
        for place in earlier.lists | self.lists:
            old_items, new_items = earlier.lists.get(place, []), self.lists.get(place, [])
            if old_items != new_items:
                changes += _compare_items(place, old_items, new_items)
        for place in earlier.values | self.values:
            before, after = earlier.get_side(place), self.get_side(place)
            if before != after:
                changes.append(Change(place=place, before=before, after=after))
        return changes

    def take_back(self, changes: Iterable[Change]) -> None:
        """Undo changes.

        An item returns below the one that stood above it, or to its old position if that one is gone.
        """
        returning_items = []
        for change in changes:
            place, before = change["place"], change["before"]
            if is_about_item(change):
                list_place, _, identity = place.rpartition(".")
                items = self.lists.setdefault(list_place, [])
                if identity in items:
                    items.remove(identity)
                if before is not None:
                    returning_items.append((before[0], before[1], list_place, identity))
            elif before is None:
                self.values.pop(place, None)
            else:
                self.values[place] = before[0]
        for position, item_above, list_place, identity in sorted(returning_items):
            items = self.lists[list_place]
            if item_above in items:
                items.insert(items.index(item_above) + 1, identity)
            else:
                items.insert(position, identity)


def _compare_items(place: str, old_items: Sequence[str], new_items: Sequence[str]) -> list[Change]:
    origins = {index: old_items.index(identity) for index, identity in enumerate(new_items) if identity in old_items}
    moved_items = {new_items[index] for index in find_moved(origins)}
    changes = []
    for identity in dict.fromkeys([*old_items, *new_items]):
        before, after = _locate(identity, old_items), _locate(identity, new_items)
        if before is None or after is None or identity in moved_items:
            changes.append(Change(place=f"{place}.{identity}", before=before, after=after))
    return changes


def _locate(identity: str, items: Sequence[str]) -> list[Any] | None:
    if identity not in items:
        return None
    position = items.index(identity)
    if position == 0:
        return [0, ""]
    return [position, items[position - 1]]


def put_first(changes: Iterable[Change], place: str) -> list[Change]:
    """Put the changes at, in and around a place before those that only followed from them."""
    return sorted(
        changes, key=lambda change: not (is_within(change["place"], place) or is_within(place, change["place"]))
    )
