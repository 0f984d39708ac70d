"""Generates design records from their types, to test all possible content."""

import functools
from typing import Any, Literal, get_args, get_origin

from hypothesis import strategies as st
from pydantic.fields import FieldInfo

from registry.design.record import DesignRecord
from registry.design.record.base import (
    Code,
    Day,
    Decimal,
    Duration,
    Integer,
    Line,
    Part,
    Percent,
    Prose,
    Slug,
    Status,
    TimeZone,
    Url,
    UrlOrHost,
    YesNo,
)
from registry.design.record.deadlines import Deadline, NameDate
from registry.design.record.error_rows import StatusRange
from registry.design.record.notes import Digest, Pointer
from registry.design.record.websockets import CloseStatus

NAMES = ("order-service", "payment-service", "production", "staging", "a")
LINES = (
    *NAMES,
    "orders.events",
    "orders.events.dlq",
    "tenantId",
    "Idempotency-Key",
    "odd ] name \\",
    "#1",
    "a@b.example",
    "é",
)
SIGNS = "-- ** __ ``` ~~~ -> — – → {{ {{NAME}} %% <br> <b> </p> <!-- &amp; &#13; &mdash; ![x](y) [^1] https://a.example"
WORDS = "YES NO N/A none null header end graph subgraph participant é ſ İ İi 漢字 שלום العربية 👩‍💻"
PIECES = (
    *"\\|<>*_`[](){}#+-=~&;:,.!?/'\"@$%^ \t1a",
    *SIGNS.split(),
    *WORDS.split(),
    *(" - ", " — ", " -> ", " | ", "| --- |", " + ", ", ", "a, b", "1. ", "10) ", "[x]: y", "Notes: ", "Happy path:"),
    *("for ", " for 5m", " and ", "Every ", "the ", "Verified: x", "headers forwarded", "dashboard: "),
    *"\u200f\u00a0\u2028\u0085\r",
)
"""Texts that could be mistaken for the syntax of Markdown, Mermaid, HTML or YAML, or for the template's own
sentences.
"""
CODES = (
    'query { a(id: "{{id}}") }',
    "````\n## 1. Integration Overview\n````",
    "~~~\n```mermaid\n  indented\n\n\nthree",
    '{"type": "object", "properties": {"email": {"type": "string", "pattern": "(a+)+$"}}}',
    '{"specversion": "1.0", "id": "1", "source": "/orders", "type": "t", "data": {"email": "x"}}',
    '{"$ref": "#"}',
    '{"$defs": {"a": {"allOf": [{"$ref": "#/$defs/a"}, {"$ref": "#/$defs/a"}]}}, "$ref": "#/$defs/a"}',
    '{"$ref": "https://example.com/schema.json"}',
    '{"$ref": "#/$defs/none"}',
    '{"$id": "https://example.com/a", "$ref": "b"}',
    '{"pattern": "("}',
    '{"type": 3}',
    '{"properties": [], "required": 1, "$defs": 3}',
    '{"multipleOf": 1e-200, "uniqueItems": true}',
    '[{"a": 1, "a": 2}]',
    "[" * 70,
    "true",
    "null",
    "[]",
    "service Stock { rpc Get (Id) returns (Item); }",
    "type Query { a: Int }",
)
_TEXTS: list[tuple[Any, st.SearchStrategy[str]]] = [
    (TimeZone, st.sampled_from(("UTC", "America/Los_Angeles", "Etc/GMT+5"))),
    (Deadline, st.sampled_from(("04:00 UTC", "23:30 Europe/Oslo", "2 hours after each run"))),
    (NameDate, st.sampled_from(("the same day", "2 business days earlier"))),
    (Slug, st.sampled_from(NAMES)),
    (
        Line,
        st.sampled_from(LINES)
        | st.text(st.characters(min_codepoint=33, max_codepoint=126), min_size=1, max_size=20)
        | st.lists(st.sampled_from(PIECES), min_size=1, max_size=5).map("".join).filter(str.strip),
    ),
    (
        Prose,
        st.sampled_from(("FIFO", "check first", "insert first", "Several\nlines"))
        | st.lists(st.sampled_from((*PIECES, "\n", "\n\n", "\n- ")), min_size=1, max_size=5)
        .map("".join)
        .filter(str.strip),
    ),
    (
        Code,
        st.sampled_from(CODES) | st.text(st.characters(min_codepoint=32, max_codepoint=126), min_size=1, max_size=30),
    ),
    (Pointer, st.sampled_from(("sla", "contracts[a].policy.retry", "events[a --> b]", "odd["))),
    (Day, st.sampled_from(("2027-03-31", "1999-12-01"))),
    (Digest, st.sampled_from(("0" * 64, "ab" * 32))),
    (Url, st.sampled_from(("https://a.example/v1", "http://b.example", "http://localhost:1"))),
    (
        UrlOrHost,
        st.sampled_from(
            (
                "https://a.example/v1",
                "http://b.example",
                "http://localhost:1",
                "a.example:443",
                "wss://a.example/feed",
                "amqp://b.example/%2F",
            )
        ),
    ),
    (Duration, st.sampled_from(("PT0S", "PT15M", "P7D", "P99999D", "P2W"))),
    (Decimal, st.sampled_from(("0", "1", "2", "1.5", "999999999999"))),
    (Percent, st.sampled_from(("0", "99.95", "100"))),
    (CloseStatus, st.sampled_from(("1000", "4004"))),
    (StatusRange, st.sampled_from(("429", "5xx", "502/503", "500-504", "504-500", "4xx/404", "UNAVAILABLE", "401"))),
]


def parts(part: type[Part]) -> st.SearchStrategy[Any]:
    """Generate parts of this type, in which each field is either missing or within its range."""
    return st.builds(part, **{name: _build_field_strategy(name, info) for name, info in part.model_fields.items()})


def records() -> st.SearchStrategy[DesignRecord]:
    """Generate whole design records, which may be incomplete or inconsistent."""
    return _records()


@functools.cache
def _records() -> st.SearchStrategy[DesignRecord]:
    return parts(DesignRecord)


def _build_field_strategy(name: str, info: FieldInfo) -> st.SearchStrategy[Any]:
    annotation = info.annotation
    if get_origin(annotation) is tuple:
        return st.lists(_build_value_strategy(get_args(annotation)[0], ()), max_size=3).map(tuple)
    if isinstance(annotation, type) and issubclass(annotation, Part):
        return _build_value_strategy(annotation, ())
    inner = next(argument for argument in get_args(annotation) if argument is not type(None))
    return st.none() | _build_value_strategy(inner, info.metadata)


def _build_value_strategy(annotation: Any, metadata: Any) -> st.SearchStrategy[Any]:
    for text_type, texts in _TEXTS:
        if annotation == text_type:
            return texts
    if get_origin(annotation) is Literal:
        return st.sampled_from(get_args(annotation))
    if isinstance(annotation, type) and issubclass(annotation, Part):
        return parts(annotation)
    if annotation == YesNo:
        return st.booleans()
    if annotation == Status:
        return st.sampled_from((200, 401, 404, 429, 500, 503))
    if annotation == Integer:
        return _build_integer_strategy(metadata)
    raise TypeError(f"no strategy for {annotation!r}")


def _build_integer_strategy(metadata: Any) -> st.SearchStrategy[int]:
    low = next((constraint.ge for constraint in metadata if hasattr(constraint, "ge")), 0)
    high = next((constraint.le for constraint in metadata if hasattr(constraint, "le")), 10**9)
    return st.sampled_from((low, min(low + 3, high), min(500, high), high)) | st.integers(low, high)
