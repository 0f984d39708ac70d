"""Base classes of the design record: immutable typed parts, and text types that reject invisible characters."""

import re
from dataclasses import replace
from datetime import date
from enum import Enum, auto
from functools import cache
from typing import Annotated, Any, ClassVar, Literal, Unpack
from zoneinfo import available_timezones

from pydantic import (
    AfterValidator,
    BaseModel,
    BeforeValidator,
    ConfigDict,
    Field,
    Strict,
    model_validator,
)
from pydantic.fields import FieldInfo
from pydantic_core import PydanticCustomError

from .durations import format_seconds
from .meanings import Meaning, MeaningArguments, OnChange
from .protocols import SCHEMES

MAX_LIST_LENGTH = 200
MAX_LINE_LENGTH = 300
UNITS = {
    "_ms": "ms",
    "_seconds": "s",
    "_percent": "%",
    "_per_minute": "per minute",
    "_per_second": "per second",
}
_UNPRINTABLE = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f\ud800-\udfff]")


class Trait(Enum):
    """What the declaration of a field says beyond its JSON Schema."""

    # `plain_field` sets the first. The others come from `is_wording` and `describes` of `optional_field`.
    PLAIN = auto()
    WORDING = auto()
    DESCRIPTIVE = auto()
    FREE_ADDRESS = auto()


class Part(BaseModel):
    """Base class for the parts of a design record. All fields are optional: rules, not types, report missing values."""

    model_config = ConfigDict(
        extra="forbid",
        frozen=True,
        str_strip_whitespace=True,
        use_attribute_docstrings=True,
        hide_input_in_errors=True,
        defer_build=True,
    )

    TITLE: ClassVar[str] = ""
    KEY: ClassVar[str | None] = None
    """The field that identifies this part within a list."""
    ON_CHANGE: ClassVar[OnChange | None] = None
    """For the fields of this part that have no `on_change`."""

    @property
    def item_key(self) -> str | None:
        """The identifier of this item in its list, or None if it isn't set."""
        return None if self.KEY is None else getattr(self, self.KEY)

    @property
    def full_key(self) -> str | None:
        """What tells it from items that may share its key, such as the errors of one status."""
        return self.item_key

    @model_validator(mode="before")
    @classmethod
    def _drop_absent_values(cls, data: Any) -> Any:
        """Treat empty text, whitespace and empty lists like missing fields, so that they result in the same hash."""
        if not isinstance(data, dict):
            return data
        return {name: value for name, value in data.items() if not _is_absent(value)}


def _is_absent(value: Any) -> bool:
    return value is None or value == [] or (isinstance(value, str) and (not value or value.isspace()))


def optional_field(
    example: Any,
    *,
    ge: int | None = None,
    le: int | None = None,
    unit: str | None = None,
    widget: str | None = None,
    language: str | None = None,
    title: str | None = None,
    example_of: str | None = None,
    protocol: str | None = None,
    is_wording: bool = False,
    describes: Literal["text", "address"] | None = None,
    **meaning: Unpack[MeaningArguments],
) -> Any:
    """Declare an optional field. `unit` is only needed if the field's name doesn't end in one.

    `example_of` names the field with the schema of an example, `protocol` the only protocol to which the field applies.
    `is_wording` marks a text that no service, alert or verdict reads. `describes` marks a fact that binds nobody.
    A link in its "text" still binds, while its "address" may change. Any other field is part of the design.
    """
    extra = {"unit": unit, "widget": widget, "language": language, "example_of": example_of, "protocol": protocol}
    field: Any = Field(
        default=None,
        examples=[example],
        ge=ge,
        le=le,
        title=title,
        json_schema_extra={name: value for name, value in extra.items() if value is not None},
    )
    field.metadata.append(Meaning(**meaning))
    if is_wording:
        field.metadata.append(Trait.WORDING)
    if describes:
        field.metadata.append(Trait.DESCRIPTIVE)
    if describes == "address":
        field.metadata.append(Trait.FREE_ADDRESS)
    return field


def plain_field(example: str, *, is_wording: bool = False, **meaning: Unpack[MeaningArguments]) -> Any:
    """Declare an optional text that a design document has as a line of its own: its label, and the text as it is."""
    field = optional_field(example, is_wording=is_wording, **meaning)
    field.metadata.append(Trait.PLAIN)
    return field


@cache
def list_fields_with(trait: Trait, part: type[Part]) -> tuple[str, ...]:
    return tuple(name for name, info in part.model_fields.items() if trait in info.metadata)


def list_field(
    example: Any = None,
    *,
    title: str | None = None,
    protocol: str | None = None,
    max_length: int = MAX_LIST_LENGTH,
    **meaning: Unpack[MeaningArguments],
) -> Any:
    field: Any = Field(
        default=(),
        max_length=max_length,
        examples=None if example is None else [example],
        title=title,
        json_schema_extra={} if protocol is None else {"protocol": protocol},
    )
    field.metadata.append(Meaning(**meaning))
    return field


@cache
def get_meaning(part: type[Part], name: str) -> Meaning:
    declarations = (entry for entry in part.model_fields[name].metadata if isinstance(entry, Meaning))
    meaning = next(declarations, Meaning())
    return replace(meaning, on_change=meaning.on_change or part.ON_CHANGE)


def get_unit(name: str, info: FieldInfo) -> str:
    """Return the unit displayed with a field: its own, the one at the end of its name, or ""."""
    extra = info.json_schema_extra
    if isinstance(extra, dict) and extra.get("unit"):
        return str(extra["unit"])
    return next((unit for suffix, unit in UNITS.items() if name.endswith(suffix)), "")


def build_error(kind: str, message: str, fix: str) -> PydanticCustomError:
    """Return the error for an invalid value, with the problem and the fix."""
    # Pydantic replaces {placeholders} in the message from the context, which is only used for the fix here.
    return PydanticCustomError(kind, message.replace("{", "(").replace("}", ")"), {"fix": fix})


def _validate_printable(text: str) -> str:
    match = not text.isprintable() and _UNPRINTABLE.search(text)
    if match:
        raise build_error(
            "text", f"contains a character that cannot be displayed (U+{ord(match[0]):04X})", "Remove that character."
        )
    return text


def _validate_one_line(text: str) -> str:
    if "\n" in text:
        raise build_error("line", "must be one line", "Write it without line breaks.")
    return _validate_printable(text)


def _normalize_newlines(text: Any) -> Any:
    return text.replace("\r\n", "\n").replace("\r", "\n") if isinstance(text, str) else text


def build_pattern_validator(kind: str, pattern: str, message: str, fix: str) -> AfterValidator:
    regex = re.compile(pattern)

    def check(text: str) -> str:
        if not regex.fullmatch(text):
            raise build_error(kind, message, fix)
        return text

    return AfterValidator(check)


def to_decimal_text(value: Any) -> Any:
    """Convert numbers from YAML and JSON to decimal text, because floats would make hashes ambiguous."""
    if isinstance(value, bool) or not isinstance(value, int | float):
        return value
    return format(value, "f").rstrip("0").rstrip(".") if isinstance(value, float) else str(value)


def _validate_percent(text: str) -> str:
    if float(text) > 100:
        raise build_error("percent", "cannot be more than 100", "Write a number from 0 to 100.")
    return text


_list_time_zones = cache(available_timezones)


def _validate_time_zone(name: str) -> str:
    if name == "localtime" or name not in _list_time_zones():
        raise build_error("time_zone", "is not a time zone", "Write UTC, or a name such as America/Los_Angeles.")
    return name


def _to_day_text(value: Any) -> Any:
    """YAML reads a day without quotes as a date."""
    return value.isoformat() if isinstance(value, date) else value


def _validate_day(text: str) -> str:
    try:
        return date.fromisoformat(text).isoformat()
    except ValueError:
        raise build_error("day", "is not a date", "Write year, month and day, such as 2027-03-31.") from None


Day = Annotated[str, BeforeValidator(_to_day_text), Field(max_length=40), AfterValidator(_validate_day)]
TimeZone = Annotated[str, Field(max_length=100), AfterValidator(_validate_time_zone)]
Line = Annotated[str, Field(max_length=MAX_LINE_LENGTH), AfterValidator(_validate_one_line)]
Prose = Annotated[
    str, BeforeValidator(_normalize_newlines), Field(max_length=20_000), AfterValidator(_validate_printable)
]
Code = Annotated[
    str, BeforeValidator(_normalize_newlines), Field(max_length=200_000), AfterValidator(_validate_printable)
]
SLUG_PATTERN = r"[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?"
MAX_SLUG_LENGTH = 100


def is_slug(text: str) -> bool:
    return len(text) <= MAX_SLUG_LENGTH and re.fullmatch(SLUG_PATTERN, text) is not None


Slug = Annotated[
    str,
    Field(max_length=MAX_SLUG_LENGTH),
    build_pattern_validator(
        "slug",
        SLUG_PATTERN,
        "is not a valid name",
        "Use lower-case letters, digits, dots and hyphens, such as payments-api.",
    ),
]
_AFTER_SCHEME = r"://[A-Za-z0-9._~\-\[\]:@]+(?:[/?#][^\s<>\"`\\^{}|]*)?"
_URL_PATTERN = f"https?{_AFTER_SCHEME}"
_URL_FIX = "Start with https:// or http://, such as https://payments.example.com/v1."
_HOST_AND_PORT_PATTERN = r"(?:[A-Za-z0-9._\-]+|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}"
Url = Annotated[str, Field(max_length=2_000), build_pattern_validator("url", _URL_PATTERN, "is not a URL", _URL_FIX)]
UrlOrHost = Annotated[
    str,
    Field(max_length=2_000),
    build_pattern_validator(
        "url", f"(?:{'|'.join(SCHEMES)}){_AFTER_SCHEME}|{_HOST_AND_PORT_PATTERN}", "is not a URL", _URL_FIX
    ),
]
"""A rule checks that the scheme fits the contract's protocol."""
Duration = Annotated[
    str,
    Field(max_length=40),
    build_pattern_validator(
        "duration",
        r"P(?:\d{1,5}W|(?=\d|T\d)(?:\d{1,5}D)?(?:T(?=\d)(?:\d{1,5}H)?(?:\d{1,6}M)?(?:\d{1,8}S)?)?)",
        "is not an ISO 8601 duration",
        "Write PT15M for 15 minutes, PT4H for 4 hours, P7D for 7 days.",
    ),
]
Decimal = Annotated[
    str,
    BeforeValidator(to_decimal_text),
    Field(max_length=20),
    build_pattern_validator("decimal", r"\d{1,12}(?:\.\d{1,6})?", "is not a number", "Write digits, such as 2 or 1.5."),
]
Percent = Annotated[
    str,
    BeforeValidator(to_decimal_text),
    Field(max_length=20),
    build_pattern_validator(
        "percent", r"\d{1,3}(?:\.\d{1,6})?", "is not a percentage", "Write a number from 0 to 100, such as 99.9."
    ),
    AfterValidator(_validate_percent),
]
Integer = Annotated[int, Strict()]
YesNo = Annotated[bool, Strict()]
Status = Annotated[int, Strict(), Field(ge=100, le=599)]

_DURATION = re.compile(r"P(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?")


def to_seconds(duration: str) -> int:
    """Return the length of an ISO 8601 duration in seconds. Supports weeks, days, hours, minutes and seconds."""
    match = _DURATION.fullmatch(duration)
    if match is None:
        raise ValueError(f"not a duration: {duration!r}")
    return sum(
        int(count or 0) * unit_seconds
        for count, unit_seconds in zip(match.groups(), (604_800, 86_400, 3_600, 60, 1), strict=True)
    )


def format_duration(duration: str) -> str:
    """Format a duration, such as `PT90M` as "1 h 30 min"."""
    return format_seconds(to_seconds(duration))


def spell_duration(duration: str) -> str:
    """Return "1 hour 30 minutes", for the search index and for generated files, whose text must not change."""
    remaining = to_seconds(duration)
    parts = []
    for unit, length in (("day", 86_400), ("hour", 3_600), ("minute", 60), ("second", 1)):
        count, remaining = divmod(remaining, length)
        if count:
            parts.append(f"{count} {unit}" if count == 1 else f"{count} {unit}s")
    return " ".join(parts) or "0 seconds"


def add_scheme(address: str) -> str:
    """Return a URL for an address that may be only host:port. That means TLS, as it does for gRPC's own tools."""
    if not address or "://" in address:
        return address
    return f"https://{address}"


def holds_parts(value: Any) -> bool:
    return isinstance(value, Part) or (isinstance(value, tuple) and bool(value) and isinstance(value[0], Part))
