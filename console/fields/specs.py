"""Derives the type of form control, and its options, from the types of a record's fields."""

import functools
from collections.abc import Sequence
from dataclasses import dataclass, replace
from types import UnionType
from typing import Annotated, Any, Literal, Union, get_args, get_origin

from annotated_types import Ge, Le, MaxLen
from pydantic.fields import FieldInfo

from registry.quantities import Quantity, get_quantity
from registry.record import DesignRecord, documents, labels
from registry.record.base import Code, Line, Part, Prose, Slug, format_duration, get_unit

from . import lists
from .known import CHOICES

Kind = Literal["line", "prose", "code", "whole", "choice", "yesno", "words", "lines", "group", "items"]


@dataclass(frozen=True, slots=True)
class Spec:
    """One field of a part: everything about its control that depends only on the type."""

    name: str
    label: str
    help: str
    kind: Kind
    unit: str = ""
    example: str = ""
    choices: tuple[tuple[str, str], ...] = ()
    lowest: int | None = None
    highest: int | None = None
    longest: int | None = None
    language: str = ""
    part: type[Part] | None = None
    items_kind: Kind = "line"
    example_of: str = ""
    """For an example, the field that contains its schema."""
    protocol: str = ""
    """The protocol, if the field belongs to only one."""
    quantity: Quantity | None = None
    """The quantity that the field measures."""
    known: str = ""
    """The kind of names to suggest. See `known.CHOICES`."""
    is_slug: bool = False
    """Whether the value must be a slug."""

    @property
    def inner(self) -> type[Part]:
        """The type of the group, or of the list's items."""
        if self.part is None:
            raise TypeError(f"{self.name} holds no part")
        return self.part

    @property
    def typed_example(self) -> str:
        """The example as users would type it. Durations are written in words."""
        return format_duration(self.example) if self.example and self.is_duration else self.example

    @property
    def is_duration(self) -> bool:
        """Whether the value is stored as an ISO 8601 duration."""
        return self.quantity is not None and self.quantity.measure == "duration"

    @property
    def size(self) -> str:
        """The width of the control, based on its choices, its limit and its example."""
        if self.kind == "choice":
            return "is-long" if max(len(label) for _, label in self.choices) > 16 else ""
        if self.kind != "line":
            return ""
        return "is-narrow" if (self.longest or 300) <= 20 else "is-long" if len(self.example) > 26 else ""

    @property
    def is_short(self) -> bool:
        """Whether its control fits in a table's cell or a compact grid."""
        return self.kind not in ("group", "items", "code")


@functools.cache
def specs(part: type[Part]) -> tuple[Spec, ...]:
    """The fields of a part."""
    return tuple(
        replace(_spec(name, info), known=CHOICES.get((part, name), "")) for name, info in part.model_fields.items()
    )


@functools.cache
def choices_in(part: type[Part]) -> frozenset[str]:
    """Return the kinds of names that are suggested anywhere in a part."""
    below = (choices_in(each.part) for each in specs(part) if each.part)
    return frozenset({each.known for each in specs(part) if each.known}).union(*below)


@functools.cache
def section_spec(section: str) -> Spec:
    """Return the spec of a section as a field of the record."""
    return _spec(section, DesignRecord.model_fields[section])


def _spec(name: str, info: FieldInfo) -> Spec:
    part = documents.get_part_type(info.annotation)
    label = info.title or (labels.format_field(name) if part is None or _is_list(info.annotation) else part.TITLE)
    help_ = info.description or ""
    extra = info.json_schema_extra if isinstance(info.json_schema_extra, dict) else {}
    protocol = str(extra.get("protocol", ""))
    if part is not None:
        kind: Kind = "items" if _is_list(info.annotation) else "group"
        return Spec(name, label, help_, kind, part=part, protocol=protocol)
    scalar = _scalar(info.annotation)
    kind = _kind(scalar)
    listed = _is_list(info.annotation)
    spec = Spec(name, label, help_, kind, unit=get_unit(name, info), choices=_choices(scalar), items_kind=kind)
    if listed:
        spec = replace(spec, kind="lines" if scalar == Line else "words")
    limits = [*_limits(scalar), *([] if listed else info.metadata)]
    return replace(
        spec,
        example=written(spec, info.examples[0]) if info.examples else "",
        lowest=_limit(limits, Ge, "ge"),
        highest=_limit(limits, Le, "le"),
        longest=None if listed else _limit(limits, MaxLen, "max_length"),
        language=str(extra.get("language", "")),
        example_of=str(extra.get("example_of", "")),
        protocol=protocol,
        quantity=get_quantity(name, info),
        is_slug=scalar == Slug,
    )


def _is_list(annotation: Any) -> bool:
    return get_origin(annotation) is tuple


def _scalar(annotation: Any) -> Any:
    """Return the type of a single value, without `| None`, and for a list the type of its items."""
    if get_origin(annotation) in (Union, UnionType):
        return next(each for each in get_args(annotation) if each is not type(None))
    return get_args(annotation)[0] if _is_list(annotation) else annotation


def _kind(scalar: Any) -> Kind:
    if get_origin(scalar) is Literal:
        return "choice"
    if scalar == Code:
        return "code"
    if scalar == Prose:
        return "prose"
    plain = get_args(scalar)[0] if get_origin(scalar) is Annotated else scalar
    kinds: dict[Any, Kind] = {bool: "yesno", int: "whole"}
    return kinds.get(plain, "line")


def _choices(scalar: Any) -> tuple[tuple[str, str], ...]:
    values = get_args(scalar) if get_origin(scalar) is Literal else ()
    return tuple((value, labels.format_choice(value)) for value in values)


def _limits(scalar: Any) -> list[Any]:
    inside = get_args(scalar)[1:] if get_origin(scalar) is Annotated else ()
    return [limit for each in inside if isinstance(each, FieldInfo) for limit in each.metadata]


def _limit(limits: Sequence[Any], kind: type, attribute: str) -> int | None:
    return next((getattr(each, attribute) for each in limits if isinstance(each, kind)), None)


def written(spec: Spec, value: Any) -> str:
    if value is None:
        return ""
    if isinstance(value, tuple | list):
        return "\n".join(map(lists.escaped, value)) if spec.kind == "lines" else ", ".join(map(str, value))
    if isinstance(value, bool):
        return "yes" if value else "no"
    return str(value)
