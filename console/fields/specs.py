"""Derives the type of form control, and its options, from the types of a record's fields."""

import functools
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Annotated, Any, Literal, get_args, get_origin

from annotated_types import Ge, Le, MaxLen
from pydantic.fields import FieldInfo

from registry.design.quantities import Quantity, get_quantity
from registry.design.quantities.fields import get_scalar_type
from registry.design.record import DesignRecord, documents, labels
from registry.design.record.base import Code, Line, Part, Prose, Slug, format_duration, get_unit

from . import lists, relevance
from .name_suggestions import CHOICES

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
    example_of: str = ""
    """For an example, the field that contains its schema."""
    protocols: tuple[str, ...] = ()
    """The protocols to which the field applies, unless it applies to all."""
    quantity: Quantity | None = None
    """The quantity that the field measures."""
    suggestions: str = ""
    """The kind of names to suggest. See `CHOICES`."""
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
    def is_list(self) -> bool:
        """Whether its one control takes several values."""
        return self.kind in ("words", "lines")

    @property
    def is_short(self) -> bool:
        """Whether its control fits in a table's cell or a compact grid."""
        return self.kind not in ("group", "items", "code")


@functools.cache
def get_specs(part: type[Part]) -> tuple[Spec, ...]:
    """The fields of a part."""
    return tuple(_build_field_spec(part, name, info) for name, info in part.model_fields.items())


def _build_field_spec(part: type[Part], name: str, info: FieldInfo) -> Spec:
    spec = _build_spec(name, info)
    extra = info.json_schema_extra if isinstance(info.json_schema_extra, dict) else {}
    return replace(
        spec,
        help=relevance.write_help(part, spec.label, spec.help),
        suggestions=CHOICES.get((part, name), ""),
        protocols=(str(extra["protocol"]),) if "protocol" in extra else relevance.APPLIES_TO.get((part, name), ()),
    )


@functools.cache
def get_section_spec(section: str) -> Spec:
    """Return the spec of a section as a field of the record."""
    return _build_spec(section, DesignRecord.model_fields[section])


def _build_spec(name: str, info: FieldInfo) -> Spec:
    part = documents.get_part_type(info.annotation)
    label = info.title or (labels.format_field(name) if part is None or _is_list(info.annotation) else part.TITLE)
    help_ = info.description or ""
    extra = info.json_schema_extra if isinstance(info.json_schema_extra, dict) else {}
    if part is not None:
        kind: Kind = "items" if _is_list(info.annotation) else "group"
        return Spec(name, label, help_, kind, part=part)
    scalar = get_scalar_type(info.annotation)
    kind = _get_kind(scalar)
    is_list = _is_list(info.annotation)
    spec = Spec(name, label, help_, kind, unit=get_unit(name, info), choices=_list_choices(scalar))
    if is_list:
        spec = replace(spec, kind="lines" if scalar == Line else "words")
    limits = [*_list_limits(scalar), *([] if is_list else info.metadata)]
    return replace(
        spec,
        example=format_for_control(spec, info.examples[0]) if info.examples else "",
        lowest=_find_limit(limits, Ge, "ge"),
        highest=_find_limit(limits, Le, "le"),
        longest=None if is_list else _find_limit(limits, MaxLen, "max_length"),
        language=str(extra.get("language", "")),
        example_of=str(extra.get("example_of", "")),
        quantity=get_quantity(name, info),
        is_slug=scalar == Slug,
    )


def _is_list(annotation: Any) -> bool:
    return get_origin(annotation) is tuple


def _get_kind(scalar: Any) -> Kind:
    if get_origin(scalar) is Literal:
        return "choice"
    if scalar == Code:
        return "code"
    if scalar == Prose:
        return "prose"
    base_type = get_args(scalar)[0] if get_origin(scalar) is Annotated else scalar
    kinds: dict[Any, Kind] = {bool: "yesno", int: "whole"}
    return kinds.get(base_type, "line")


def _list_choices(scalar: Any) -> tuple[tuple[str, str], ...]:
    values = get_args(scalar) if get_origin(scalar) is Literal else ()
    return tuple((value, labels.format_choice(value)) for value in values)


def _list_limits(scalar: Any) -> list[Any]:
    annotations = get_args(scalar)[1:] if get_origin(scalar) is Annotated else ()
    return [limit for annotation in annotations if isinstance(annotation, FieldInfo) for limit in annotation.metadata]


def _find_limit(limits: Sequence[Any], kind: type, attribute: str) -> int | None:
    return next((getattr(limit, attribute) for limit in limits if isinstance(limit, kind)), None)


def format_for_control(spec: Spec, value: Any) -> str:
    if value is None:
        return ""
    if isinstance(value, tuple | list):
        return ", ".join(map(lists.escape_value, value)) if spec.kind == "lines" else ", ".join(map(str, value))
    if isinstance(value, bool):
        return "yes" if value else "no"
    return _format_duration_in_words(spec.quantity, str(value)) if spec.quantity and spec.is_duration else str(value)


def _format_duration_in_words(quantity: Quantity, duration: str) -> str:
    """Words are only used if they are read back as the same text. Otherwise, saving would change the record."""
    words = format_duration(duration)
    return words if quantity.read(words) == duration else duration
