"""The searchable pieces of a design record: contracts, operations, errors, events and others, and the text of every
section.
"""

import hashlib
import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Any

from registry.design import secret_text
from registry.design.fields.specs import get_spec
from registry.design.record import SECTIONS, DesignRecord, labels, pointers
from registry.design.record.base import Part, holds_parts, spell_duration
from registry.design.record.contracts import Contract, Operation
from registry.design.record.error_rows import ErrorRow
from registry.design.record.events import Event
from registry.design.record.findings import InvalidRecord
from registry.design.record.monitoring import AlertRoute, Metric
from registry.design.record.notes import Note
from registry.design.record.policy import Policy
from registry.design.record.testing import Scenario
from registry.design.record.topics import Topic
from registry.design.record.websockets import CONNECTION_FIELDS, Frame
from registry.design.untrusted import parse_untrusted
from registry.design.untrusted.json_comments import blank_comments
from registry.design.writing.places import RecordNode
from registry.search import note_text, words

MAX_LINE_LENGTH = 20_000
MAX_CODE_LENGTH = 6_000
MAX_NAMES = 400
"""The maximum number of names and descriptions of one schema that are indexed."""
MAX_PIECES = 2_000
"""The maximum number of pieces of one integration. Further ones are not indexed, so that saving stays fast. The largest
real record seen has 140.
"""

KINDS: dict[type[Part], str] = {
    Contract: "contract",
    Operation: "operation",
    Frame: "operation",
    ErrorRow: "error",
    Event: "event",
    Topic: "topic",
    Note: "section",
    Scenario: "scenario",
    Metric: "alert",
    AlertRoute: "alert",
}
"""Parts that are separate search results. Other parts belong to the part or section that contains them."""
INTEGRATION_SECTIONS = ("overview", "parties")
"""Sections that describe the integration as a whole."""
FIELD_ANCHORS = {
    "sla": "overview",
    "answers": "overview",
    "proto": "{}-proto",
    "graphql": "{}-graphql",
    "exchange": "{}-exchange",
    "exchange_type": "{}-exchange",
    "routing_key": "{}-exchange",
    "message_headers": "{}-exchange",
    **dict.fromkeys((*CONNECTION_FIELDS, "close_codes"), "{}-connection"),
    "file_pattern": "{}-files",
    "file_format": "{}-files",
    "file_encoding": "{}-files",
    "delimiter": "{}-files",
    "location": "{}-files",
    "schedule": "{}-files",
}
"""Where a result leads instead of to its place's own anchor. {} stands for the anchor of the part around it."""
_SCHEMA_TEXTS = ("title", "description")


@dataclass(frozen=True, slots=True)
class Line:
    """One text of a piece, with the label of its field and the field's anchor in the document."""

    label: str
    anchor: str
    text: str
    also: str = ""
    """Additional words for finding the text."""


@dataclass(slots=True)
class Piece:
    """A searchable part of a record."""

    kind: str
    pointer: str
    title: str
    anchor: str = ""
    lines: list[Line] = field(default_factory=list)

    @property
    def texts(self) -> Iterator[str]:
        return (f"{line.text} {line.also}" if line.also else line.text for line in self.lines)


@dataclass(frozen=True, slots=True)
class Row:
    """A piece as it is stored, with the columns of registry.models.SearchEntry."""

    kind: str
    pointer: str
    title: str
    anchor: str
    lines: list[list[str]]
    vector: str
    word_order: str
    digest: str


def build_rows(
    name: str, slug: str, record: DesignRecord, new_teams: Iterable[str] = (), systems: Iterable[str] = ()
) -> list[Row]:
    """Return the search entries for an integration and its record. `new_teams` have taken over one of its parties."""
    contracts = enumerate(record.contracts)
    # Only their names are needed to give the contracts their places among the pieces.
    names = tuple(Contract.model_construct(name=contract.name) for contract in record.contracts)
    outline = secret_text.change_texts(record.model_copy(update={"contracts": names}), secret_text.mask_unfinished)
    context, marks = f"{name}\n{slug}", tuple(_list_marks(outline, new_teams, systems))
    rows: list[Row] = []
    for piece in iter_pieces(name, slug, outline):
        if len(rows) >= MAX_PIECES:
            break
        if piece.kind == "contract":
            index, contract = next(contracts)
            rows += _build_contract_rows(contract, index, piece.pointer, context, marks)
        else:
            rows.append(build_row(piece, context=context, marks=marks))
    return list({row.pointer: row for row in rows[:MAX_PIECES]}.values())


@lru_cache(maxsize=64)
def _build_contract_rows(
    contract: Contract, index: int, pointer: str, context: str, marks: tuple[str, ...]
) -> tuple[Row, ...]:
    """Return the search entries of one contract. Cached, because an edit leaves most contracts unchanged."""
    contract = secret_text.change_texts(contract, secret_text.mask_unfinished)
    place = RecordNode.from_record(DesignRecord())["contracts"].build_row(contract, index)
    place.item_step = pointer.removeprefix("contracts")
    own_piece = Piece("contract", pointer, _build_title(contract), place.anchor)
    pieces = [own_piece, *_read_part(place, place.anchor, own_piece)]
    return tuple(build_row(piece, context=context, marks=marks) for piece in pieces[:MAX_PIECES])


def build_catalog_row(noun: str, *, slug: str, name: str, texts: Mapping[str, str], team: str = "") -> Row:
    """Return the search entry for a system, team or environment. `texts` contains its texts by label."""
    lines = [Line(label, "", text) for label, text in {**texts, "Address": slug}.items() if text]
    return build_row(Piece(noun, f"{noun}/{slug}", name, lines=lines), marks=[f"@team={team}"] if team else [])


def build_row(piece: Piece, *, context: str = "", marks: Iterable[str] = ()) -> Row:
    """Return the search entry for a piece."""
    vector = words.build_vector(piece.title, piece.texts, context=context, marks=(f"@in={piece.kind}", *marks))
    lines = [[line.label, line.anchor, line.text] for line in piece.lines]
    serialized = json.dumps([piece.kind, piece.title, piece.anchor, lines, vector], ensure_ascii=False).encode()
    digest = hashlib.blake2b(serialized, digest_size=8).hexdigest()
    word_order = words.build_word_order([piece.title, *piece.texts], context) if words.LONG_MARK in vector else ""
    return Row(piece.kind, piece.pointer, piece.title, piece.anchor, lines, vector, word_order, digest)


def iter_pieces(name: str, slug: str, record: DesignRecord) -> Iterator[Piece]:
    """Yield the integration itself, then the pieces of its record in the order of the document."""
    root = Piece("integration", "", name)
    children: list[Piece] = []
    for place in RecordNode.from_record(record):
        section = place.spec.name
        anchor = FIELD_ANCHORS.get(section) or place.anchor or section
        parent = (
            root if section in INTEGRATION_SECTIONS else Piece("section", section, labels.format_field(section), anchor)
        )
        children += [parent] if parent is not root else []
        children += _read_field(place, anchor, parent)
    root.lines.append(Line("Address", "", slug))
    yield root
    yield from (piece for piece in children if piece.lines or piece.pointer not in SECTIONS)


def _list_marks(record: DesignRecord, new_teams: Iterable[str], systems: Iterable[str]) -> list[str]:
    """Return the values by which a search can be filtered."""
    filters: list[tuple[str, str | None]] = [
        ("type", record.overview.type),
        ("criticality", record.overview.criticality),
    ]
    filters += [("team", party.team) for party in record.parties]
    filters += [("team", team) for team in new_teams]
    filters += [("system", party.system) for party in record.parties]
    others = set(systems) - {party.system for party in record.parties}
    filters += [("involves", slug) for slug in sorted(others) if secret_text.mask_unfinished(slug) == slug]
    return list(dict.fromkeys(f"@{name}={value}" for name, value in filters if value))


def _read_field(place: RecordNode, anchor: str, parent: Piece) -> list[Piece]:
    """Add the text of a part or a list of parts to the piece `parent`, and return the separate pieces in it."""
    if place.spec.kind == "group":
        return _read_part(place, anchor, parent)
    pieces: list[Piece] = []
    for row in place:
        part, piece = row.stored, parent
        if kind := KINDS.get(type(part)):
            piece = Piece(kind, row.pointer, _build_title(part), row.anchor or anchor)
            pieces.append(piece)
        pieces += _read_part(row, row.anchor or anchor, piece)
    return pieces


def _read_part(place: RecordNode, anchor: str, parent: Piece) -> list[Piece]:
    part, pointer = place.stored, place.pointer
    if isinstance(part, Policy):
        return list(_iter_policy_pieces(part, pointer))
    pieces: list[Piece] = []
    for field_pointer, name, value in pointers.iter_fields(part, pointer):
        field_anchor = FIELD_ANCHORS.get(name, "{}").format(anchor)
        if holds_parts(value):
            pieces += _read_field(place[name], place[name].anchor or field_anchor, parent)
            continue
        if amount := _describe_amount(part, name):
            parent.lines.append(Line("", pointers.to_fragment(field_pointer), amount))
        if (text := _extract_text(value)) and text not in (parent.title, *parent.title.split()):
            parent.lines.append(_build_line(part, name, field_anchor, text))
    return pieces


def _iter_policy_pieces(policy: Policy, pointer: str) -> Iterator[Piece]:
    """Each part of a policy is one result, which shows its numbers."""
    for part_pointer, part in pointers.walk(policy, pointer):
        amounts = {name: amount for name in type(part).model_fields if (amount := _describe_amount(part, name))}
        if amounts:
            anchor = pointers.to_fragment(pointers.join(part_pointer, next(iter(amounts))))
            yield Piece("section", part_pointer, part.TITLE, anchor, [Line("", anchor, " · ".join(amounts.values()))])


def _describe_amount(part: Part, name: str) -> str:
    """Return a number or a duration with its label, by which people search for it. Other fields give ""."""
    amount = getattr(part, name)
    if not isinstance(amount, int | str) or isinstance(amount, bool) or name == "status":
        return ""
    spec = get_spec(type(part), name)
    if spec.is_duration:
        return f"{spec.label}: {spell_duration(str(amount))}"
    if spec.unit or isinstance(amount, int):
        return f"{spec.label}: {amount} {spec.unit}".strip()
    return ""


def _extract_text(value: Any) -> str:
    if isinstance(value, tuple):
        return ", ".join(element for element in value if isinstance(element, str))
    return value if isinstance(value, str) else ""


def _build_line(part: Part, name: str, anchor: str, text: str) -> Line:
    spec = get_spec(type(part), name)
    label, language = spec.label, spec.language
    if language == "json":
        return Line(label, anchor, extract_json_words(text, is_schema=name.endswith("schema")))
    if language == "markdown":
        return Line(label, anchor, note_text.extract(text))
    if language:
        return Line(label, anchor, " ".join(text.split())[:MAX_CODE_LENGTH])
    if spec.choices:
        return Line(label, anchor, labels.format_choice(text), also=text)
    return Line(label, anchor, text[:MAX_LINE_LENGTH])


def _build_title(part: Part) -> str:
    match part:
        case Operation():
            title = f"{part.method or ''} {part.path or ''}".strip() or part.name
        case ErrorRow():
            title = f"{part.status or ''} {part.code or ''}".strip()
        case AlertRoute():
            title = part.condition
        case Event():
            title = part.name or part.type
        case _:
            title = part.item_key
    return title or f"Unnamed {type(part).TITLE.lower()}"


def extract_json_words(text: str, *, is_schema: bool) -> str:
    """Return the names and texts of a JSON Schema, or the names and values of an example, without keywords and
    punctuation.
    """
    try:
        content = parse_untrusted(blank_comments(text), "json")
    except InvalidRecord:
        return " ".join(text.split())[:MAX_CODE_LENGTH]
    texts: list[str] = []
    (_collect_schema_words if is_schema else _collect_example_words)(content, texts)
    return " · ".join(dict.fromkeys(texts[:MAX_NAMES]))[:MAX_CODE_LENGTH]


def _collect_schema_words(node: Any, texts: list[str]) -> None:
    if isinstance(node, list):
        for child in node:
            _collect_schema_words(child, texts)
    if not isinstance(node, dict):
        return
    texts += [node[name] for name in _SCHEMA_TEXTS if isinstance(node.get(name), str)]
    properties = node.get("properties")
    for name, value in properties.items() if isinstance(properties, dict) else ():
        texts.append(str(name))
        _collect_schema_words(value, texts)
    enum_values = node.get("enum")
    texts += [choice for choice in enum_values if isinstance(choice, str)] if isinstance(enum_values, list) else []
    for name, value in node.items():
        if name not in ("properties", "enum", "required", "examples", "default"):
            _collect_schema_words(value, texts)


def _collect_example_words(node: Any, texts: list[str]) -> None:
    if isinstance(node, dict):
        for name, value in node.items():
            texts.append(str(name))
            _collect_example_words(value, texts)
    elif isinstance(node, list):
        for child in node:
            _collect_example_words(child, texts)
    elif isinstance(node, str):
        texts.append(node)
