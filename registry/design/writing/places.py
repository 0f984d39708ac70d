"""A place in a record. Whoever has one of its spellings finds the place, and asks it for the others.

pointer   contracts[payments].errors[404].code   by names: for people, findings and the API
id        contracts.~0.errors.~5be1c9d2.code     outlasts moves and new names: for edits and comments
address   contracts.0.errors.2.code              by positions: for the fields of a form
pattern   contracts.*.errors.*.code              the same field in all items
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import cache, cached_property
from typing import Any, Self

from ..fields.specs import Spec, get_specs
from ..record import DesignRecord, addresses, pointers
from ..record.base import Part
from ..record.meanings import Meaning
from .identities import Identities, create_identity

RECORD_SPEC = Spec("", DesignRecord.TITLE, "", "group", Meaning(), part=DesignRecord)
ANCHORS = {
    "sla": "sla",
    "parties": "parties",
    "parties.*": "party-{}",
    "contracts.*": "contract-{}",
    "contracts.*.authentication": "contract-{}-authentication",
    "contracts.*.operations.*": "contract-{}-operation-{}",
    "contracts.*.definition.frames.*": "contract-{}-frame-{}",
    "contracts.*.errors": "contract-{}-errors",
    "contracts.*.errors.*": "contract-{}-error-{}",
    "events.*": "event-{}",
    "topics": "topics",
    "topics.*": "topic-{}",
    "ordering": "ordering",
    "ordering.*": "ordering-{}",
    "deduplication": "deduplication",
    "consistency": "consistency-model",
    "saga": "saga",
    "saga.steps.*": "saga-step-{}",
    "testing.pact": "pact",
    "testing.environments": "test-environments",
    "testing.scenarios": "scenarios",
    "testing.scenarios.*": "scenario-{}",
    "monitoring.metrics": "metrics",
    "monitoring.metrics.*": "metric-{}",
    "monitoring.tracing": "tracing",
    "monitoring.alert_routes": "alert-routes",
    "monitoring.alert_routes.*": "alert-route-{}",
    "notes.*": "note-{}",
    "attachments": "attachments",
    "answers": "answers",
}
"""By pattern. {} stands for the position of an item, counted from 1."""


@cache
def get_item_spec(spec: Spec) -> Spec:
    return replace(spec, kind="group", label=spec.inner.TITLE)


@cache
def _get_positions(part: type[Part]) -> dict[str, int]:
    return {name: position for position, name in enumerate(part.model_fields)}


class RecordNode:
    """A value, a part, or a list of parts. No attribute is named like a field of the record."""

    parent: Self | None
    identity = ""
    """The identity of a list's item, such as `~0`. A removed item has none."""
    identities = Identities()

    def __init__(self, spec: Spec, stored: Any, parent: Self | None = None, index: int | None = None) -> None:
        self.spec = spec
        self.stored = stored
        self.parent = parent
        self.index = index
        self.pattern: str = addresses.join(parent.pattern, spec.name if index is None else "*") if parent else ""
        # For an item: its step in a pointer, such as `[payments]`.
        self.item_step = ""
        if parent:
            self.identities = parent.identities

    @classmethod
    def from_record(cls, record: DesignRecord, identities: Identities | None = None) -> Self:
        root = cls(RECORD_SPEC, record)
        root.identities = identities or Identities()
        return root

    @cached_property
    def children(self) -> list[Self]:
        if self.spec.kind == "group":
            return [type(self)(spec, getattr(self.stored, spec.name), self) for spec in get_specs(self.spec.inner)]
        if self.spec.kind != "items":
            return []
        identities = self.identities.get(self.id, len(self.stored))
        rows = [self.build_row(part, index, identities[index]) for index, part in enumerate(self.stored)]
        for row, step in zip(rows, pointers.list_item_steps(self.stored), strict=True):
            row.item_step = step
        return rows

    def build_row(self, part: Part | None = None, index: int | None = None, identity: str = "") -> Self:
        """Return an item for this list, without adding it. By default it is new and empty, and follows the last one."""
        index = len(self.children) if index is None else index
        row = type(self)(get_item_spec(self.spec), part or self.spec.inner(), self, index)
        row.item_step = pointers.format_index_step(index)
        row.identity = identity or create_identity()
        return row

    def set_rows(self, rows: list[Self]) -> None:
        self.children = rows
        steps = pointers.list_item_steps([row.stored for row in rows])
        for index, row in enumerate(rows):
            row.index, row.item_step = index, steps[index]

    def __getitem__(self, name: str) -> Self:
        if self.spec.kind != "group":
            raise KeyError(name)
        return self.children[_get_positions(self.spec.inner)[name]]

    def __iter__(self) -> Iterator[Self]:
        return iter(self.children)

    @property
    def address(self) -> str:
        if self.parent is None:
            return ""
        return addresses.join(self.parent.address, self.spec.name if self.index is None else self.index)

    @property
    def pointer(self) -> str:
        if self.parent is None:
            return ""
        if self.index is None:
            return pointers.join(self.parent.pointer, self.spec.name)
        return self.parent.pointer + self.item_step

    @cached_property
    def id(self) -> str:
        if self.parent is None:
            return ""
        return addresses.join(self.parent.id, self.spec.name if self.index is None else self.identity)

    @property
    def fragment(self) -> str:
        return pointers.to_fragment(self.pointer)

    @property
    def anchor(self) -> str:
        """The short name for links, if it has one."""
        return ANCHORS.get(self.pattern, "").format(*self.numbers)

    @property
    def is_value(self) -> bool:
        return self.spec.part is None

    @property
    def root(self) -> Self:
        return self.parent.root if self.parent else self

    def walk_up(self) -> Iterator[Self]:
        yield self
        if self.parent:
            yield from self.parent.walk_up()

    @property
    def contract(self) -> Self | None:
        return next((place for place in self.walk_up() if place.pattern == "contracts.*"), None)

    @property
    def numbers(self) -> list[int]:
        """The positions of the items around it, from the outside, counted from 1."""
        return [place.index + 1 for place in self.walk_up() if place.index is not None][::-1]

    def descend(self, address: str) -> Self:
        place = self
        for step in address.split("."):
            place = next(row for row in place if row.index == int(step)) if step.isdigit() else place[step]
        return place

    def find_nearest(self, pointer: str) -> Self:
        """Return the place at a pointer, or else the nearest one around it."""
        try:
            steps = pointers.split(pointer)
        except ValueError:
            return self
        place = self
        for step in steps:
            child = next((child for child in place if (child.item_step or child.spec.name) == step), None)
            if child is None:
                break
            place = child
        return place

    def find_nearest_by_id(self, place_id: str) -> Self:
        """Return the place with an ID, or else the nearest one around it."""
        place = self
        for step in place_id.split("."):
            child = next((child for child in place if (child.identity or child.spec.name) == step), None)
            if child is None:
                break
            place = child
        return place

    def find(self, pointer: str) -> Self | None:
        place = self.find_nearest(pointer)
        return place if place.pointer == pointer else None

    def find_by_id(self, place_id: str) -> Self | None:
        place = self.find_nearest_by_id(place_id)
        return place if place.id == place_id else None
