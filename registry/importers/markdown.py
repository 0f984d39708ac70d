"""Imports an Integration Design Document in Markdown. Everything that is not understood is reported line by line."""

import itertools
import re
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any

from ..quantities import UnclearQuantity
from ..record import pointers
from ..record.findings import InvalidRecord, Problem
from .base import Imported, Importer, ImportOptions
from .blocks import Block, Fence, Heading, Pair, Table, Text, blocks, listed, plain
from .copied import copied
from .filling import NOTHING, PLACEHOLDER, Filling
from .flowing import flowing
from .headings import bare, place_of, placed_by_number
from .measures import in_window, with_unit
from .parsed_values import Stated
from .phrases import CHOICES, name
from .settings import setting
from .synonyms import columns_of, labelled
from .template import LIMIT_ACTIONS, LIMIT_WINDOWS, PAIRS, REQUIRED, ROWS, TABLES, Values, apart, derived, option

__all__ = ["MARKDOWN"]

MAX_LENGTH = 2_000_000
MAX_LINES = 60_000
MAX_BLOCKS = 60_000
SCENARIOS = {"happy path": "happy", "error scenarios": "error", "other scenarios": None}
NODES = {
    "c_svc": "consumer_service",
    "p_svc": "provider_service",
    "gw": "gateway",
    "q": "queue",
    "dlq": "dead_letter_queue",
    "p_db": "provider_store",
    "p_worker": "worker",
    "alertsystem": "alert_system",
}


def read(text: str, asked: ImportOptions) -> Imported:
    """Read a design document. Raises InvalidRecord if it has none of the template's headings."""
    if len(text) > MAX_LENGTH or text.count("\n") > MAX_LINES:
        message = f"line 1, column 1: is longer than {MAX_LENGTH:,} characters or {MAX_LINES:,} lines"
        raise InvalidRecord([Problem("", message, "Import the document of one integration.")])
    found = list(itertools.islice(blocks(re.sub("\r\n?", "\n", text), copied), MAX_BLOCKS + 1))
    if len(found) > MAX_BLOCKS:
        message = f"line {found[-1].line}, column 1: more than {MAX_BLOCKS:,} headings, values and paragraphs"
        raise InvalidRecord([Problem("", message, "Import the document of one integration.")])
    reading = _Reading(placed_by_number(each for each in found if isinstance(each, Heading)))
    for block in flowing(found):
        reading.take(block)
    return reading.imported()


class _Reading(Filling):
    def __init__(self, reworded: Mapping[int, str]) -> None:
        super().__init__()
        self.reworded = reworded
        self.known = 0
        self.frame: Values = {}
        self.scenario: str | None = None
        self.caption = ""

    def imported(self) -> Imported:
        if not self.known:
            message = "line 1, column 1: has none of the headings of an Integration Design Document"
            raise InvalidRecord([Problem("", message, "Keep headings such as “## 3. Service Contracts”.")])
        for contract in self.document.get("contracts", []):
            _settle_waits(contract.get("policy", {}).get("retry", {}))
        imported = self.ledger.imported("markdown", _without_nothing(self.document))
        return replace(imported, questions=tuple(dict.fromkeys(self.questions)))

    def take(self, block: Block) -> None:
        match block:
            case Heading():
                self.take_heading(block)
            case Pair():
                self.take_pair(block)
            case Table():
                self.take_table(block)
            case Fence():
                self.take_fence(block)
            case Text():
                self.take_text(block)

    # Headings

    def take_heading(self, block: Heading) -> None:
        title, self.heading = block.title, f"{block.number} {block.title}".strip()
        self.caption, place = "", place_of(block.title)
        if named := re.fullmatch(
            r"(Integration|Request Contract|Event|Different in)(?:\s*:\s*|\s+|$)(.*)", title, re.DOTALL | re.IGNORECASE
        ):
            if self._named(block, named[1].capitalize().replace("contract", "Contract"), named[2]):
                return
        if place is None and re.fullmatch(r"3\.\d+", block.number) and self._named(block, "Integration", title):
            return
        if place is None and (place := self.reworded.get(block.line)):
            self.ledger.guessed(
                (block.line, self.heading), "", f"{plain(title)[:100]} is section {block.number} of the template."
            )
        if place is None:
            self.left(block.line, f"Not a heading of the template: {title}")
            self.place = "other"
            return
        self.place = place
        self.known += block.level > 1 or place != "cover"
        self.took(block.line, "", f"Section {title[:100]}")

    def _named(self, block: Heading, kind: str, written: str) -> bool:
        """Handle headings that contain the name of the item they start."""
        text = None if NOTHING.fullmatch(written) or PLACEHOLDER.search(written) else plain(written)
        item: Values = Stated() if written and NOTHING.fullmatch(written) else {}
        match kind:
            case "Integration" if block.number.startswith("3.") or self.place == "contracts":
                self.contract = self.add("contracts", item, name(text))
                self.policy = self.contract.setdefault("policy", {})
                self.operation, self.place = {}, "contract"
            case "Request Contract" if self.contract:
                self.begin_operation(item, name(text))
            case "Different in" if self.contract:
                item["environment"] = name(text)
                self.contract.setdefault("policy", {}).setdefault("environments", []).append(item)
                self.policy, self.place = item, "different"
            case "Event" if ":" in block.title:
                self.event = self.add("events", item, text)
                self.place = "event"
            case _:
                return False
        self.known += 1
        if PLACEHOLDER.search(written):
            self.left(block.line, f"{kind} still has a placeholder: {plain(written)}")
        else:
            self.took(block.line, self.target(), block.title[:200])
        return True

    # Values

    def take_pair(self, block: Pair) -> None:
        shown = labelled(block.label)
        place = (
            "operation"
            if self.place in ("contract", "authentication", "base urls") and shown == "endpoint"
            else self.place
        )
        if place == "operation" and self.place != "operation" and self.contract:
            self.begin_operation({})
        known = PAIRS.get(place, {}).get(shown)
        if not block.value and self._begins_response(block.line, block.label):
            return
        if self._scenarios_pair(block, shown) or self._headers_pair(block, shown):
            return
        if self.place == "events" and shown == "event" and block.value:
            self.take_heading(Heading(block.line, 4, "", f"Event: {block.value}"))
            return
        if self.caption == "headers" and not known and block.value and self.operation:
            self.take_fence(Fence(block.line - 1, "", f"{block.label}: {block.value}"))
            self.caption = "headers"
            return
        if known and (block.value or known[1] is derived):
            self.fill(block.line, block.label, block.value or "—", *known)
            for line in block.more:
                self.took(line, self.pointer(known[0]), f"It belongs to {block.label}.")
        elif not block.value:
            self.caption = shown
            self.took(block.line, self.target(), f"{block.label}:")
        else:
            self.left(block.line, f"Unknown label: {block.label}: {plain(block.value)}")

    def _scenarios_pair(self, block: Pair, shown: str) -> bool:
        """Read a labelled line among the scenarios.

        `Happy path:` starts a list, and `Verified: …` belongs to the scenario above. Other lines are scenarios
        themselves.
        """
        if self.place != "scenarios":
            return False
        scenarios = self.part("testing").setdefault("scenarios", [])
        if shown in SCENARIOS and not block.value:
            self.scenario = SCENARIOS[shown]
        elif shown == "verified" and scenarios:
            scenarios[-1]["how_verified"] = plain(block.value)
        else:
            self.take_text(Text(block.line, block.text or f"{block.label}: {block.value}"))
            return True
        self.took(block.line, "testing.scenarios", f"{block.label}: {plain(block.value)}")
        return True

    def _headers_pair(self, block: Pair, shown: str) -> bool:
        if shown not in REQUIRED or self.place != "operation":
            return False
        names = listed(block.value)
        for header in self.operation.get("headers", []):
            if header.get("name") in names:
                header["required"] = REQUIRED[shown]
        self.took(block.line, self.target(), f"{block.label}: {', '.join(names)}")
        return True

    # Tables

    def take_table(self, block: Table) -> None:
        head = tuple(columns_of(self.place, block.head))
        place = "message headers" if head[:1] == ("message header",) else self.place
        if place == "cover":
            self._each(
                block,
                lambda line, cells: self.took(line, "", "The registry records authors, changes and signatures itself."),
            )
        elif place == "different" and self.policy:
            self._each(block, self._different)
        elif place in ROWS and self.contract:
            self._each(block, lambda line, cells: self._labelled(line, head, cells, place))
        elif place in TABLES and (self.contract or not TABLES[place][0].startswith(("contract", "operation"))):
            self._each(block, lambda line, cells: self._rows(line, head, cells, place))
        else:
            self.left(block.line, f"No table is expected here: {' | '.join(block.head)}")
            self._each(block, lambda line, cells: self.left(line, f"Not read: {' | '.join(map(plain, cells))}"))

    def _each(self, block: Table, reads: Callable[[int, tuple[str, ...]], None]) -> None:
        self.took(block.line, self.target(), f"Table: {' | '.join(block.head)[:200]}")
        for line, cells in block.rows:
            reads(line, cells)
            if block.is_split_at_spaces and any(" " in cell for cell in cells):
                row = " | ".join(cells)[:200]
                self.ledger.guessed((line, self.heading), "", f"The cells are only separated by spaces. Read as: {row}")

    def _labelled(self, line: int, head: tuple[str, ...], cells: tuple[str, ...], place: str) -> None:
        shown = plain(cells[0]) if cells else ""
        row = labelled(shown)
        known = ROWS[place].get(row)
        if known is None or len(cells) < 2:
            self.left(line, f"Unknown row: {' | '.join(map(plain, cells))}")
            return
        target, reads = known
        more = dict(zip(head[2:], cells[2:], strict=False))
        if place == "limits" and row in LIMIT_WINDOWS:
            reads = in_window(reads, LIMIT_WINDOWS[row], more.get("window", ""))
        self.fill(line, shown, with_unit(cells[1], more.values()) if place == "timeouts" else cells[1], target, reads)
        action = LIMIT_ACTIONS.get(row) if place == "limits" else None
        if action and (written := more.get("action when exceeded", more.get("action"))) is not None:
            self.fill(line, f"{shown}: action", written, "rate_limit", option(action, CHOICES["limit_action"]))

    def _different(self, line: int, cells: tuple[str, ...]) -> None:
        row = " | ".join(map(plain, cells))
        try:
            found = setting(plain(cells[0]), cells[1]) if len(cells) == 2 else None
        except UnclearQuantity as unclear:
            self.left(line, f"This {unclear.message}: {row}. {unclear.fix}")
            return
        if found is None:
            self.left(line, f"Unknown setting: {row}")
            return
        part, field, value = found
        self.policy.setdefault(part, {})[field] = value
        self.took(line, self.target(), f"{plain(cells[0])}: {plain(cells[1])}")

    def _rows(self, line: int, head: tuple[str, ...], cells: tuple[str, ...], place: str) -> None:
        for each in apart(place, head, cells):
            self._row(line, head, each, place)

    def _row(self, line: int, head: tuple[str, ...], cells: tuple[str, ...], place: str) -> None:
        target, columns = TABLES[place]
        item: Values = {}
        for column, written in zip(head, cells, strict=False):
            if NOTHING.fullmatch(written):
                continue
            reads = columns.get(column)
            if PLACEHOLDER.search(written):
                self.left(line, f"{column.capitalize()} still has a placeholder: {plain(written)}")
            elif reads is None:
                self.left(line, f"Unknown column: {column}: {plain(written)}")
            elif place == "errors" and column == "consumer action" and reads(written) is None:
                self.left(line, f"The action was not recognized and is kept as a note: {plain(written)}")
                item["notes"] = plain(written)
            else:
                pointer = target + pointers.format_key_step(item.get("name") or "")
                item |= self.read(line, column.capitalize(), written, reads, pointer) or {}
        dashed = any(each.strip() for each in cells) and all(NOTHING.fullmatch(each) for each in cells)
        if item or dashed:
            *holders, last = target.split(".")
            holder = self.part(".".join(holders)) if holders else self.document
            holder.setdefault(last, []).append(Stated() if dashed else item)
            self.took(line, target, " | ".join(map(plain, cells))[:300])
        elif not any(each.strip() for each in cells):
            self.took(line, target, "An empty row.")

    # Code blocks and loose text

    def take_fence(self, block: Fence) -> None:
        caption, self.caption = self.caption, ""
        if block.language == "mermaid":
            self._mermaid(block)
        elif not block.text:
            self.took(block.line, self.target(), "An empty code block.")
        elif block.info != "verbatim" and PLACEHOLDER.search(block.text):
            self.left(block.line, "This code block still holds placeholders.")
        elif not self._keep_code(block, caption):
            self.left(block.line, f"Not imported: a code block of {block.text.count(chr(10)) + 1} lines.")

    def _keep_code(self, block: Fence, caption: str) -> bool:
        spot = self._spot(block, caption)
        if spot is None:
            return False
        part, field = spot
        if field == "header lines":
            return self._header_lines(part, block)
        part[field] = block.text
        self.took(block.line, self.target(), f"{caption or block.language or field}: {len(block.text):,} characters")
        return True

    def _spot(self, block: Fence, caption: str) -> tuple[Values, str] | None:
        """Return the field that a code block belongs to, by its caption or else by its position."""
        if self.place == "event":
            return self.event, "data_schema" if caption == "data schema" else "example"
        if not self.contract or self.place not in ("contract", "operation", "authentication", "base urls"):
            return None
        if block.language in ("proto", "protobuf", "graphql"):
            return self.contract.setdefault("definition", {}), "proto" if "proto" in block.language else "graphql"
        if caption in ("schema", "example") and self.frame:
            return self.frame, "body_schema" if caption == "schema" else "example"
        if caption == "headers" and self.operation:
            return self.operation, "header lines"
        if caption.startswith("request body") and self.operation:
            return self.operation, "request_schema" if caption.endswith("schema") else "request_example"
        if self.response is not None:
            return self.response, "body_schema" if caption.endswith("schema") else "body_example"
        return None

    def _header_lines(self, part: Values, block: Fence) -> bool:
        for number, line in enumerate(block.text.split("\n"), block.line + 1):
            header, sign, value = line.partition(":")
            if sign and header.strip():
                part.setdefault("headers", []).append({"name": header.strip(), "value": value.strip()})
                self.took(number, self.target(), line[:200])
            elif line.strip():
                self.left(number, f"This is not a header: {line}")
        return True

    def _mermaid(self, block: Fence) -> None:
        if self.place != "topology":
            self.took(block.line, self.place, "The registry generates this diagram from the record.")
            return
        for node, text in re.findall(r"\b(\w{1,40})\[\(?([^\[\]()]{1,300})\)?\]", block.text):
            field, title = NODES.get(node.lower()), text.split("\\n")[-1].strip(' "')
            if field and title and not PLACEHOLDER.search(title):
                self.part("topology").setdefault(field, title)
        self.took(
            block.line,
            "topology",
            "Only the names in the diagram are imported. The registry generates the diagram from the record.",
        )

    def take_text(self, block: Text) -> None:
        text = plain(block.text)
        if heading := bare(block.line, text):
            self.take_heading(heading)
        elif frame := re.fullmatch(r"\*\*Frame (.*?)\*\*, sent by the (\w+|—)", block.text):
            self.frame = Stated({"name": name(frame[1])})
            if frame[2] in ("consumer", "provider"):
                self.frame["sent_by"] = frame[2]
            self.part("contract.definition").setdefault("frames", []).append(self.frame)
            self.took(block.line, self.target(), text)
        elif self._begins_response(block.line, text):
            pass
        elif scenario := self._scenario(block):
            self.part("testing").setdefault("scenarios", []).append(scenario)
            self.took(block.line, "testing.scenarios", text)
        elif NOTHING.fullmatch(block.text):
            self.took(block.line, self.place, "Nothing is stated.")
        elif self.place == "deduplication" and re.match(r"\d\. ", block.text):
            self._step(block)
        else:
            self.left(block.line, f"Not recognized: {text}")

    def _begins_response(self, line: int, text: str) -> bool:
        """Read `Successful response 201`, or the template's `200 / 201`, of which the first counts."""
        found = re.fullmatch(r"Successful response (—|[1-5]\d\d)(?:\s*/.*)?", text, re.IGNORECASE)
        if not found or not self.contract:
            return False
        if not self.operation:
            self.begin_operation({})
        self.response = {"status": int(found[1])} if found[1].isdigit() else Stated()
        self.operation.setdefault("responses", []).append(self.response)
        self.caption = ""
        self.took(line, self.target(), text)
        return True

    def _scenario(self, block: Text) -> Values | None:
        """Read a scenario, such as `- Provider returns 500 — circuit breaker opens`."""
        found = re.fullmatch(r"[-*•]\s+(\S.*?)(?<=\S)\s+(?:—|–|->|→)\s+(.+)", block.text)
        if self.place != "scenarios" or not found or PLACEHOLDER.search(block.text):
            return None
        title, expected = (None if NOTHING.fullmatch(each) else plain(each) for each in found.groups())
        return Stated({"title": title, "expected": expected, "kind": self.scenario})

    def _step(self, block: Text) -> None:
        """Read a step of the consumer's deduplication. The steps follow from the strategy, which a step may name."""
        if re.match(r"\d\. (?:Check|On success: INSERT INTO) processed_events\b", plain(block.text)):
            self.part("deduplication").setdefault("strategy", "processed_events")
        self.took(block.line, "deduplication.strategy", plain(block.text))


def _settle_waits(retry: Values) -> None:
    """Use listed delays only if nothing else in the document defines how the waits increase."""
    found, stated = retry.pop("delays_ms", None), retry.pop("listed", None)
    if stated:
        retry["delays_ms"] = stated
    if not found or ("base_delay_ms" in retry and retry.get("strategy") != "explicit"):
        return
    growth = {round(after / before, 3) for before, after in itertools.pairwise(found) if before}
    if retry.get("strategy") == "exponential" and len(growth) <= 1:
        retry["base_delay_ms"] = found[0]
        retry["multiplier"] = f"{next(iter(growth), 2):g}"
    else:
        retry["strategy"], retry["delays_ms"] = "explicit", found


def _without_nothing(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: each for name, raw in value.items() if (each := _without_nothing(raw)) not in (None, "", {}, [])}
    if isinstance(value, list):
        found = ((raw, _without_nothing(raw)) for raw in value)
        return [each for raw, each in found if each not in (None, {}) or isinstance(raw, Stated)]
    return value


_OURS = re.compile(
    r"^[#*\s]{0,12}(?:Integration Design\b"
    r"|(?:\d{1,2}\\?[.)]\s+)?(?:Integration\s+Overview|Service\s+Contracts|Event-Driven\s+Integrations)\b)",
    re.MULTILINE,
)


def _accepts(filename: str, head: str) -> bool:
    return filename.lower().endswith((".md", ".markdown")) or _OURS.search(head) is not None


MARKDOWN = Importer("markdown", "Integration Design Document (Markdown)", _accepts, read)
