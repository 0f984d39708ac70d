"""Lasting identities for the items of a record's lists. They are kept beside the record, so they change no hash."""

import re
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from ..diff.matching import match
from ..record import DesignRecord, addresses
from ..record.base import Part, holds_parts

MARK = "~"
"""Begins each identity, which tells it from the name of a field in an ID such as `contracts.~0.name`."""
IDENTITY = re.compile(r"~[\w-]{1,120}", re.ASCII)


def create_identity() -> str:
    return MARK + secrets.token_hex(5)


def is_within(place: str, outer_place: str) -> bool:
    return place == outer_place or place.startswith(f"{outer_place}.")


def to_pattern(place: str) -> str:
    """Return the place with * for each item."""
    return IDENTITY.sub("*", place)


@dataclass(frozen=True, slots=True)
class Identities:
    lists: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """By the place of the list. A list whose items never changed isn't named, and its items are simply numbered."""
    prefix: str = ""
    """Sets these numbers apart from those of a record that was replaced without its identities."""

    def get(self, place: str, length: int) -> list[str]:
        """Return the identities of the items of the list at this place, which has `length` items."""
        if place in self.lists:
            return list(self.lists[place])
        return [f"{MARK}{self.prefix}{index}" for index in range(length)]

    def replace(self, lists: Mapping[str, Sequence[str]]) -> Identities:
        return Identities({**self.lists, **lists}, self.prefix)

    def follow(self, before: DesignRecord, after: DesignRecord, *, has_only_grown: bool = False) -> Identities:
        """Return the identities of a record that arrives whole. Its items are matched as in a comparison.

        With `has_only_grown`, each item is known to be where it was.
        """
        lists: dict[str, list[str]] = {}

        def visit(old: Part, new: Part, place: str) -> None:
            for name, content in vars(new).items():
                earlier = getattr(old, name)
                if earlier is content or earlier == content:
                    continue
                if isinstance(content, Part):
                    visit(earlier, content, addresses.join(place, name))
                elif holds_parts(earlier) or holds_parts(content):
                    visit_list(earlier, content, addresses.join(place, name))

        def visit_list(old: Sequence[Part], new: Sequence[Part], place: str) -> None:
            if has_only_grown and len(new) >= len(old):
                origins = {index: index for index in range(len(old))}
            else:
                origins = match(old, new)
            old_identities = self.get(place, len(old))
            lists[place] = []
            for index, part in enumerate(new):
                if index in origins:
                    identity = old_identities[origins[index]]
                    visit(old[origins[index]], part, f"{place}.{identity}")
                else:
                    identity = create_identity()
                lists[place].append(identity)

        visit(before, after, "")
        return self.replace(lists)
