"""The one description of a field, and the words for its value."""

import functools
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Annotated, Any, Literal, get_args, get_origin

from ..quantities import Quantity, get_quantity
from ..quantities.fields import get_scalar_type
from ..record import DesignRecord, documents, labels, pointers
from ..record.base import MAX_LIST_LENGTH, Code, Line, Part, Prose, Slug, Trait, format_duration, get_meaning, get_unit
from ..record.durations import format_amount
from ..record.meanings import Meaning
from ..record.topics import MessageRetry
from . import relevance

Kind = Literal["line", "prose", "code", "whole", "choice", "yesno", "words", "lines", "group", "items"]
"""The control of a field. `whole` is a whole number, `lines` a list of texts, and `words` a list of other values.

A `group` is one part, and `items` is a list of parts.
"""


@dataclass(frozen=True, slots=True, eq=False)
class Spec:
    name: str
    label: str
    help: str
    kind: Kind
    meaning: Meaning
    unit: str = ""
    example: Any = None
    choices: tuple[tuple[str, str], ...] = ()
    language: str = ""
    part: type[Part] | None = None
    protocols: tuple[str, ...] = ()
    """The protocols to which the field applies, unless it applies to all."""
    quantity: Quantity | None = None
    is_slug: bool = False
    is_wording: bool = False
    """Whether it is a text that no service, alert or verdict reads."""
    is_descriptive: bool = False
    """Whether it states a fact that binds nobody."""
    has_free_address: bool = False
    """Whether it is descriptive, and even a link in it may change without binding anybody."""
    max_items: int = MAX_LIST_LENGTH

    @property
    def inner(self) -> type[Part]:
        """The type of the group, or of the list's items."""
        if self.part is None:
            raise TypeError(f"{self.name} holds no part")
        return self.part

    @property
    def suggestions(self) -> str:
        """The kind of names that the editor offers. Other names can be typed, too."""
        if self.meaning.names_system in (None, "group", "pact"):
            return self.meaning.refers_to or ""
        return "systems"

    @property
    def heading(self) -> str:
        """A group stands under the title of its part."""
        return self.inner.TITLE if self.kind == "group" else self.label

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

    def applies_to(self, protocol: str | None) -> bool:
        return not self.protocols or protocol in (None, *self.protocols)

    def format_value(self, stored: Any, names_by_slug: Mapping[str, str] | None = None) -> str:
        """Return a value in words and with its unit, or "" if it isn't stated."""
        if stored is None:
            return ""
        if isinstance(stored, tuple | list):
            return ", ".join(self.format_value(element, names_by_slug) for element in stored)
        if names_by_slug and stored in names_by_slug:
            return names_by_slug[stored]
        if self.kind == "yesno":
            return "Yes" if stored else "No"
        if self.kind == "choice":
            return labels.format_choice(stored)
        if self.is_duration:
            return format_duration(stored)
        if self.name == "percent":
            return f"{stored} %"
        if isinstance(stored, int):
            return format_amount(stored, self.unit)
        return f"{stored} {self.unit}".strip()


@functools.cache
def get_specs(part: type[Part]) -> tuple[Spec, ...]:
    return tuple(get_spec(part, name) for name in part.model_fields)


@functools.cache
def get_column_specs(part: type[Part]) -> tuple[Spec, ...]:
    """Return the fields in a table's row. A topic's retries stand below the table."""
    return tuple(spec for spec in get_specs(part) if spec.part is not MessageRetry)


@functools.cache
def get_spec(part: type[Part], name: str) -> Spec:
    info = part.model_fields[name]
    extra: Any = info.json_schema_extra or {}
    label = info.title or labels.format_field(name)
    help_text = relevance.write_help(part, label, info.description or "")
    protocols = relevance.APPLIES_TO.get((part, name), ())
    if "protocol" in extra:
        protocols = (extra["protocol"],)
    meaning = get_meaning(part, name)
    is_list = get_origin(info.annotation) is tuple
    if inner := documents.get_part_type(info.annotation):
        if not is_list:
            return Spec(name, label, help_text, "group", meaning, part=inner, protocols=protocols)
        # `list_field` leaves two entries there: the maximum length, and the meaning.
        limit, _ = info.metadata
        return Spec(
            name, label, help_text, "items", meaning, part=inner, protocols=protocols, max_items=limit.max_length
        )
    scalar = get_scalar_type(info.annotation)
    return Spec(
        name,
        label,
        help_text,
        _get_kind(scalar, is_list=is_list),
        meaning,
        unit=get_unit(name, info),
        example=next(iter(info.examples or ()), None),
        choices=_list_choices(scalar),
        language=extra.get("language", ""),
        protocols=protocols,
        quantity=get_quantity(name, info),
        is_slug=scalar == Slug,
        is_wording=Trait.WORDING in info.metadata,
        is_descriptive=Trait.DESCRIPTIVE in info.metadata,
        has_free_address=Trait.FREE_ADDRESS in info.metadata,
    )


def find_spec(pointer: str) -> Spec | None:
    """Return the field at a pointer, or the list if it leads to a row."""
    part: type[Part] | None = DesignRecord
    spec = None
    for step in pointers.split(pointer):
        if step.startswith("["):
            continue
        if part is None or step not in part.model_fields:
            return None
        spec = get_spec(part, step)
        part = spec.part
    return spec


def _get_kind(scalar: Any, *, is_list: bool) -> Kind:
    if is_list:
        return "lines" if scalar == Line else "words"
    if get_origin(scalar) is Literal:
        return "choice"
    if scalar == Code:
        return "code"
    if scalar == Prose:
        return "prose"
    if get_origin(scalar) is Annotated:
        scalar = get_args(scalar)[0]
    kinds: dict[Any, Kind] = {bool: "yesno", int: "whole"}
    return kinds.get(scalar, "line")


def _list_choices(scalar: Any) -> tuple[tuple[str, str], ...]:
    if get_origin(scalar) is not Literal:
        return ()
    return tuple((choice, labels.format_choice(choice)) for choice in get_args(scalar))
