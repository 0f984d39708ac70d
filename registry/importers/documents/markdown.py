"""Fills fields from the blocks of a design document, and remembers which lines they came from."""

import itertools
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from registry.design.definitions import schemas
from registry.design.untrusted.json_comments import blank_comments
from registry.exporting.markdown import FULL_APPROVAL_ENDING
from registry.support.names import derive_slug

from ..base import Group, ImportResult
from ..coercion import as_dict, to_line
from ..descriptions.environments import list_named_environments
from ..report import ImportReport
from . import diagrams, outlines, saga_diagram
from .blanks import PLACEHOLDER, is_template_text
from .blocks import Block, Fence, Heading, Pair, Table, Text, parse_pairs, split_list, strip_markdown, to_plain_text
from .chapters import GENERIC_TITLE, format_title
from .checkboxes import remove_box
from .comments import MARK, mask_comments
from .copied_text import guess_language
from .document_builder import NOTHING, Frame, LiveValue, drop_empty
from .headings import (
    CONDITION,
    OTHER_CASE,
    PLAIN_POLICY_TITLE,
    POLICY_PLACES,
    find_place,
    get_section,
    parse_bare_heading,
)
from .implied_values import add_implied_values
from .leftovers import PlacedHeading
from .parsed_values import ExplicitItem
from .phrases import parse_name
from .remarks import ADDRESS, has_extra_words
from .synonyms import to_template_label
from .table_reader import TableReader
from .template import PAIRS, REQUIRED, ROWS, ValueParser, Values, ignore_value
from .units import find_remark, has_own_remark
from .upright_tables import LabeledCell

SCENARIOS = {"happy path": "happy", "error scenarios": "error", "other scenarios": None}
EVENT_SCHEMAS = {"data schema": "data_schema", "avro schema": "avro_schema", "protobuf schema": "proto_schema"}
SCHEMA_FIELDS = {"request_example": "request_schema", "body_example": "body_schema"}
ENVELOPE_FIELDS = ("type", "source", "subject")
USUAL_ATTRIBUTES = frozenset((*ENVELOPE_FIELDS, "specversion", "id", "time", "datacontenttype", "data"))
_ITEM_HEADING = re.compile(r"(?is)(Integration|Request Contract|Event|Different in|Different for)(?:\s*:\s*|\s+|$)(.*)")


class MarkdownReader(TableReader):
    """`reworded` has the meaning of headings that are only known by their number, and `title` is the document's."""

    def __init__(
        self,
        lines: Sequence[str],
        reworded: Mapping[int, str],
        title: Heading | None,
        *,
        is_template: bool,
        is_export: bool,
    ) -> None:
        super().__init__(lines, is_template=is_template, is_export=is_export)
        self.reworded = reworded
        self.title = title
        self.name = GENERIC_TITLE.sub("", format_title(title)) if title else ""
        # The current heading, after those that it stands below.
        self.enclosing_places: list[PlacedHeading] = []
        self.scenario: str | None = None
        self.caption = ""
        """The last label without a value, such as `Request body:`, which says what the next block is."""
        self.caption_line = 0
        self.contract_level = self.contract_line = 0
        self.is_below_contract = False
        self.only_contract: Values = {}
        """It takes the settings that stand outside a contract's heading. Empty if there may be several contracts."""
        self.setting_headings: set[int] = set()
        """The lines of the headings that have a labelled setting directly below them."""
        self.saga_diagram: Fence | None = None
        self.offered_names: dict[int, str] = {}
        """By line, the contracts whose heading is struck or too long for a name. They may be retired."""
        self.further_responses: list[tuple[Values, Values]] = []
        """For a line such as `200 / 201`: each further response, with the first response, whose body it shares."""

    @property
    def implies_values(self) -> bool:
        """Whether to fill in values that the text only implies. The registry's own exports state every value."""
        return not self.is_export

    def finish(self, groups: Iterable[Group]) -> ImportResult:
        return self.report.finish(
            "markdown", self.build_document(self.report), title=self.name.replace(MARK, "").strip()[:200], groups=groups
        )

    def build_document(self, report: ImportReport) -> Values:
        for response, first in self.further_responses:
            response.update(first | response)
        document: Values = drop_empty(self.document)
        is_idle = not self.contract_level and not any(live.place.contract for live in self.live_values)
        if is_idle and document.get("contracts") == [{"name": self.only_contract.get("name")}]:
            del document["contracts"]
        for contract in document.get("contracts", []):
            _resolve_delays(contract.get("policy", {}).get("retry", {}))
        if self.saga_diagram:
            saga_diagram.add_to_document(document, self.saga_diagram, report)
        if self.implies_values:
            add_implied_values(document, report)
        return document

    def read_block(self, block: Block) -> None:
        if self._is_in_unticked_contract(block):
            return
        caption_line, self.caption_line = self.caption_line, 0
        live_count = len(self.live_values)
        match block:
            case Heading():
                self.read_heading(block)
            case Pair():
                self.read_pair(block)
            case Table():
                self.read_table(block)
            case Fence():
                self.read_fence(block)
            case Text():
                self.read_text(block)
        is_own_caption = caption_line and (caption_line not in self.taken_lines or self.place == "operation")
        if is_own_caption and len(self.live_values) > live_count:
            self.left_lines.add(caption_line)
        elif caption_line and isinstance(block, Table | Fence):
            self.frames.append(Frame((caption_line,), (block.line,)))

    def _is_in_unticked_contract(self, block: Block) -> bool:
        """Whether the block is below one of `offered_names` that nobody has ticked, and so isn't read."""
        if self.contract or not self.places or self.places[-1].line not in self.offered_names:
            return False
        heading = parse_bare_heading(block.line, strip_markdown(block.text)) if isinstance(block, Text) else block
        return not isinstance(heading, Heading) or heading.level > self.contract_level

    # Headings

    def read_heading(self, block: Heading) -> None:
        if not self.contract_level:
            self.contract = {}
        self.is_below_contract &= block.level >= self.contract_level
        self._enter_place(block)
        self._choose_contract(block)
        is_known = self.expects_fields and self.place != "other"
        while self.enclosing_places and self.enclosing_places[-1].level >= block.level:
            self.enclosing_places.pop()
        outer_section = self.enclosing_places[-1].section if self.enclosing_places else None
        section = get_section(self.place) if is_known else outer_section
        title = to_plain_text(self.lines[block.line - 1].lstrip("# ")) if MARK in block.title else format_title(block)
        self.condition = title if self.place in POLICY_PLACES and CONDITION.search(title) else ""
        is_plain = is_template_text(title) or bool(PLAIN_POLICY_TITLE.fullmatch(title.removeprefix(block.number)))
        if is_known and is_plain:
            title = re.sub(r"^[\d. ]+| \(if .*", "", title)
        if self.place in POLICY_PLACES:
            # A heading such as "Rejected" has to stay with the text below it.
            title = " › ".join([*(outer.title for outer in self.enclosing_places if not outer.is_structure), title])
        if is_known and section == "contracts" and block.level > 3 and self.contract_line and self.contract.get("name"):
            title = f"{self.contract['name']}: {title}"
        place = PlacedHeading(block.line, block.level, title, section, is_known or block == self.title)
        place.outer = tuple(self.enclosing_places)
        for outer in place.outer if section == "contracts" and is_known else ():
            # A heading such as "Test Environments" is the template's, but says something about settings below it.
            is_title = GENERIC_TITLE.match(outer.title) or (self.title and outer.line == self.title.line)
            if outer.is_structure and outer.section != section and outer.line > self.contract_line and not is_title:
                place.word_lines.append(outer.line)
        if self.places and self.places[-1].level <= block.level:
            self.places[-1].neighbors.append(place)
        if self.places and self.places[-1].level == block.level:
            place.neighbors.append(self.places[-1])
        place.contract = self.contract.get("name") or ""
        if is_known and not is_plain and self.place not in ("contract", "event", "different"):
            place.has_own_words = self.place in POLICY_PLACES or has_own_remark(title)
        if is_known and not is_plain and not place.has_own_words and self._has_extra_words(block):
            place.has_own_words = True
            place.word_lines.append(block.line)
        if name := self.offered_names.get(block.line):
            place.has_own_words = True
            self.live_values.append(LiveValue(block.line, place, "", {}, {"contract": name}))
        self.places.append(place)
        self.enclosing_places.append(place)
        if place.has_own_words or not is_known:
            self.left_lines.add(block.line)

    def _has_extra_words(self, heading: Heading) -> bool:
        if heading == self.title or self.place in ("cover", "event"):
            return False
        title = to_plain_text(heading.title).removesuffix(" (if applicable)")
        named = _ITEM_HEADING.fullmatch(title)
        if named and self.place in ("contract", "operation", "different"):
            return not NOTHING.fullmatch(named[2]) and has_extra_words(named[2])
        return not self.is_export and self.place == "contract" and has_extra_words(title)

    def _choose_contract(self, block: Heading) -> None:
        """Outside a contract's heading, a block of settings belongs to the only contract, or else to none."""
        has_settings = self.place in (*POLICY_PLACES, "errors", "base urls")
        if not self.is_template:
            has_settings = self.place in POLICY_PLACES and block.line in self.setting_headings
        if self.is_below_contract or not has_settings:
            return
        self.contract = self.only_contract
        if self.contract:
            self.policy = self.contract["policy"]
            self.document["contracts"] = [self.contract]
            self.note_taken(block.line, "", f"Section {block.title[:100]}")

    def _enter_place(self, block: Heading) -> None:
        """Set `place` to the section that the heading begins, or to "other"."""
        title = block.title.replace(MARK, "").strip()
        self.heading = f"{block.number} {block.title}".strip()
        self.caption = ""
        place = find_place(block.title)
        if not self.is_template:
            place = "cover" if block == self.title else place
            self.place = place or "other"
            return
        if match := _ITEM_HEADING.fullmatch(title):
            if self._read_named_heading(block, match[1].capitalize().replace("contract", "Contract"), match[2]):
                return
        is_unknown_contract = place is None and re.fullmatch(r"3\.\d+", block.number)
        if is_unknown_contract and self._read_named_heading(block, "Integration", title):
            return
        if place is None and (place := self.reworded.get(block.line)):
            self.note_guessed(
                block.line, "", f"{to_plain_text(title)[:100]} is section {block.number} of the template."
            )
        if place is None:
            self.place = "other"
            return
        self.place = place
        self.note_taken(block.line, "", f"Section {title[:100]}")

    def _read_named_heading(self, block: Heading, kind: str, raw: str) -> bool:
        """Begin the item that a heading such as `Event: order.created` names. Return False if it begins none."""
        raw = raw.removesuffix(" (if applicable)")
        is_open = self.is_blank(raw) or PLACEHOLDER.search(raw)
        text = None if NOTHING.fullmatch(raw) or is_open else strip_markdown(raw)
        item: Values = ExplicitItem() if raw and NOTHING.fullmatch(raw) else {}
        match kind:
            case "Integration" if block.number.startswith("3.") or self.place == "contracts":
                self._begin_contract(block, item, text)
            case "Request Contract" if self.contract:
                self.begin_operation(item, parse_name(text))
            case "Different in" | "Different for" if self.contract:
                scope = "environment" if kind == "Different in" else "operation"
                item[scope] = parse_name(text)
                self.contract["policy"].setdefault(f"{scope}s", []).append(item)
                self.policy = item
                self.place = "different"
            case "Event" if ":" in block.title:
                self.event = self.add("events", item, text)
                self.place = "event"
            case _:
                return False
        if is_open:
            self.note_left_out(block.line, f"{kind} still has a placeholder: {strip_markdown(raw)}")
        else:
            self.note_taken(block.line, self.get_target(), block.title[:200])
        return True

    def _begin_contract(self, block: Heading, item: Values, text: str | None) -> None:
        self.contract, self.operation, self.frame, self.response = {}, {}, {}, None
        self.policy = item["policy"] = {}
        self.contract_level, self.contract_line, self.is_below_contract = block.level, block.line, True
        self.place = "contract"
        if self.only_contract:
            self.contract, self.policy = self.only_contract, self.only_contract["policy"]
            self.document["contracts"] = [self.contract]
            return
        name = parse_name(text)
        if text and not name:
            name = self.offered_names[block.line] = derive_slug(text) or "api"
            if block.line not in self.options.ticked_lines:
                return
        self.contract = self.add("contracts", item, name)

    # Values

    def read_pair(self, block: Pair) -> None:
        label = to_template_label(block.label)
        is_endpoint = label == "endpoint" and self.place in ("contract", "authentication", "base urls")
        place = "operation" if is_endpoint else self.place
        if is_endpoint and self.contract:
            self.begin_operation({})
        if label == "deduplication window" and place == "deduplication":
            self._read_deduplication_strategy(block.value)
        rule = PAIRS.get(place, {}).get(label) or self.find_shared_rule(label)
        if rule and rule[0] == "response" and self.response is None:
            rule = PAIRS[place]["request media type"]
        if rule and rule[0] == "frame" and not self.frame:
            rule = None
        if not block.value and self._begins_response(block.line, block.label):
            return
        if self._read_scenarios_pair(block, label) or self._read_headers_pair(block, label):
            return
        if self._read_base_url_pair(block, label):
            return
        if self.is_template and self.place == "events" and label == "event" and block.value:
            self.read_heading(Heading(block.line, 4, "", f"Event: {block.value}"))
            return
        if self.caption == "headers" and not rule and block.value and self.operation:
            self._read_header_lines(self.operation, f"{block.label}: {strip_markdown(block.value)}", block.line)
            return
        self._read_value(block, label, rule)

    def _read_value(self, block: Pair, label: str, rule: tuple[str, ValueParser] | None) -> None:
        if rule is None and block.value and self.contract and label in ROWS.get(self.place, {}):
            self.read_labeled_row(block.line, (), (block.label, block.value), self.place)
        elif rule and rule[1] is ignore_value and block.value:
            self._read_pair_without_field(block, label)
        elif rule and block.value:
            self.fill(block.line, block.label, block.value, *rule)
            for line in block.more:
                self.note_taken(line, self.resolve_pointer(rule[0]), f"It belongs to {block.label}.")
            self.frames.append(Frame(block.more, (block.line,)))
        elif not block.value:
            self.caption = label
            self.caption_line = block.line
            if self.place in POLICY_PLACES and not rule and CONDITION.search(block.label):
                self.condition = block.label
            is_unchanged = self.is_template and self.place != "other" and is_template_text(block.label)
            if rule or is_unchanged or self.is_export or (label == "headers" and self.operation):
                self.note_taken(block.line, self.get_target(), f"{block.label}:")
        else:
            self.note_left_out(block.line, f"Unknown label: {block.label}: {strip_markdown(block.value)}")

    def _read_pair_without_field(self, block: Pair, label: str) -> None:
        if self.is_blank(block.value):
            self.note_blank(block.line, f"{block.label} still has a placeholder: {strip_markdown(block.value)}")
            return
        if label not in ("integration", "integration name") or PLACEHOLDER.search(block.value):
            self.pass_over(block.line, "", f"{block.label}: {strip_markdown(block.value)[:200]}")
            return
        self.name = strip_markdown(block.value)
        self.note_taken(block.line, "", f"The name of the integration: {self.name[:200]}")

    def _read_scenarios_pair(self, block: Pair, label: str) -> bool:
        """Read a labelled line among the scenarios.

        `Happy path:` starts a list, and `Verified: …` belongs to the scenario above. Other lines are scenarios
        themselves.
        """
        if self.place != "scenarios":
            return False
        scenarios = self.resolve_part("testing").setdefault("scenarios", [])
        if label in SCENARIOS and not block.value:
            self.scenario = SCENARIOS[label]
        elif label == "verified" and scenarios:
            scenarios[-1]["how_verified"] = strip_markdown(block.value)
        else:
            self.read_text(Text(block.line, block.text or f"{block.label}: {block.value}"))
            return True
        self.note_taken(block.line, "testing.scenarios", f"{block.label}: {strip_markdown(block.value)}")
        return True

    def _read_base_url_pair(self, block: Pair, label: str) -> bool:
        """Read `Base URL (production): …` like a row of the template's table."""
        if label != "base url" or not self.contract or self.place not in ("contract", "base urls"):
            return False
        environment = find_remark(block.label)
        address = ADDRESS.fullmatch(strip_markdown(block.value))
        if not address or not environment.isalnum() or not list_named_environments(environment):
            return False
        cells = [LabeledCell(block.line, "environment", environment), LabeledCell(block.line, "url", address[1])]
        self._read_item(block.line, cells, "base urls")
        return True

    def _read_headers_pair(self, block: Pair, label: str) -> bool:
        if label not in REQUIRED or self.place != "operation":
            return False
        names = split_list(block.value)
        for header in self.operation.get("headers", []):
            if header.get("name") in names:
                header["required"] = REQUIRED[label]
        self.note_taken(block.line, self.get_target(), f"{block.label}: {', '.join(names)}")
        return True

    # Code blocks and loose text

    def read_fence(self, block: Fence) -> None:
        caption, self.caption = self.caption, ""
        if self._read_settings_fence(block):
            return
        # Word doesn't know the language of code, and Confluence calls all of it Java.
        if not self.is_export and block.language not in ("graphql", "mermaid"):
            block = replace(block, language=guess_language(block.text.partition("\n")[0].rstrip()) or block.language)
        if block.language == "mermaid":
            self._read_mermaid(block)
        elif not block.text:
            self.note_taken(block.line, self.get_target(), "An empty code block.")
        elif block.info != "verbatim" and PLACEHOLDER.search(block.text) and caption != "headers":
            self._leave_code(block, "This code block still holds placeholders.")
        elif not self._keep_code(block, caption):
            self._leave_code(block, f"Not imported: a code block of {block.text.count(chr(10)) + 1} lines.")
        inner_lines = range(block.line + 1, block.last_line + 1)
        self.frames.append(Frame(tuple(line for line in inner_lines if line not in self.left_lines), (block.line,)))
        self.frames.append(Frame((block.line, block.last_line), tuple(inner_lines)))

    def _leave_code(self, block: Fence, reason: str) -> None:
        is_unchanged = self.is_template and all(map(is_template_text, block.text.split("\n")))
        if is_unchanged and self.place == "deduplication":
            self.resolve_part("deduplication").setdefault("strategy", "processed_events")
            self.note_taken(block.line, "deduplication", "The template's own text.")
        elif is_unchanged and PLACEHOLDER.search(block.text):
            self.note_blank(block.line, reason)
        else:
            self.note_left_out(block.line, reason)
            self.left_lines.add(block.line)

    def _read_settings_fence(self, block: Fence) -> bool:
        """Read a code block with lines such as `Max retries: 3`, whatever language it claims to be in."""
        is_definition = block.language in ("mermaid", "proto", "protobuf", "graphql", "json")
        if is_definition and self.place not in (*POLICY_PLACES, "deduplication"):
            return False
        if self.place in ("cover", "operation") or not block.first_text_line:
            return False
        lines = enumerate(mask_comments(block.text).split("\n"), block.first_text_line)
        texts = {number: text.strip() for number, text in lines if text.strip()}
        pairs = [pair for number, text in texts.items() for pair in parse_pairs(text, number)]
        known_pairs = [pair for pair in pairs if pair.value and self.is_label(pair.label)]
        if not known_pairs:
            return False
        if block.info or OTHER_CASE.search(block.language):
            self.left_lines.add(block.line)
        pair_lines = {pair.line for pair in pairs}
        for number, text in texts.items():
            for pair in parse_pairs(text, number):
                self.read_pair(pair)
            if number not in pair_lines:
                self._leave_text(number, text)
        self.frames.append(Frame((block.line, block.last_line), tuple(texts)))
        return True

    def _keep_code(self, block: Fence, caption: str) -> bool:
        """Store a code block in its field. Return False if it has none, or if that is filled already."""
        code_field = self._find_code_field(block, caption)
        if code_field is None:
            return False
        part, field = code_field
        if field == "header lines":
            self.taken_lines.add(block.line)
            self._read_header_lines(part, block.text, block.first_text_line or block.line)
            return True
        if not self.is_export and self._keep_outline(block, part, field):
            return True
        if field in part:
            return False
        self.store(block.line, part, {field: block.text})
        summary = f"{caption or block.language or field}: {len(block.text):,} characters"
        self.note_taken(block.line, self.get_target(), summary)
        return True

    def _keep_outline(self, block: Fence, part: Values, field: str) -> bool:
        """Store a body in the template's notation as a schema."""
        is_event = part is self.event and field == "example"
        schema_field = "data_schema" if is_event else SCHEMA_FIELDS.get(field)
        if schema_field is None:
            return False
        body = schemas.read(block.text).value
        envelope = body if is_event and "specversion" in as_dict(body) else {}
        schema = outlines.build_schema(envelope.get("data") if envelope else body)
        if schema is None:
            return False
        if schema_field in part:
            self._leave_code(block, "This code block names types, but the body has a schema already.")
            return True
        self.store(block.line, part, {schema_field: schema})
        self.note_taken(block.line, self.get_target(), "The body names types, so it is a schema and no example.")
        is_whole = self._keep_envelope(envelope)
        if not is_whole or blank_comments(block.text) != block.text:
            self._leave_code(block, "A schema can't hold this code block's comments or further attributes.")
        return True

    def _keep_envelope(self, envelope: Values) -> bool:
        """Return whether the event now states all that is special about the envelope."""
        is_whole = USUAL_ATTRIBUTES.issuperset(envelope)
        for field in ENVELOPE_FIELDS:
            if text := to_line(envelope.get(field)):
                is_whole &= self.event.setdefault(field, text) == text
        return is_whole and envelope.get("datacontenttype") in (None, "application/json")

    def _find_code_field(self, block: Fence, caption: str) -> tuple[Values, str] | None:
        """Return the field that a code block belongs to, by its caption or else by its position."""
        if self.place == "event":
            return self.event, EVENT_SCHEMAS.get(caption, "example")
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

    def _read_header_lines(self, part: Values, text: str, first_line: int) -> None:
        for number, line in enumerate(text.split("\n"), first_line):
            header, sign, value = line.partition(":")
            if sign and header.strip():
                if self.is_blank(value) or (PLACEHOLDER.search(value) and not self.is_export):
                    self.note_blank(number, f"A header still has a placeholder: {line}")
                    value = ""
                part.setdefault("headers", []).append({"name": header.strip(), "value": value.strip()})
                self.note_taken(number, self.get_target(), line[:200])
            elif line.strip():
                self.note_left_out(number, f"This is not a header: {line}")

    def _read_mermaid(self, block: Fence) -> None:
        if self.place == "topology":
            for field, name in diagrams.read_topology(block.text).items():
                self.resolve_part("topology").setdefault(field, name)
        if self.place == "saga" and not self.is_export:
            self.saga_diagram = self.saga_diagram or block
        is_expected = self.is_template and self.place in ("topology", "saga")
        numbers = range(block.line, block.last_line + 1)
        if is_expected and self.is_export:
            self.diagram_lines.update(numbers)
        elif is_expected and diagrams.differs_only_in_names(block.text):
            if participants := diagrams.list_participants(block.text):
                self.remainders |= dict.fromkeys(numbers, "")
                self.remainders[block.line] = f"Participants: {', '.join(participants)}"
            else:
                self.note_taken(block.line, self.place, "The registry generates this diagram from the record.")
        else:
            self.remainders |= dict.fromkeys(numbers, "")
            self.remainders[block.line] = f"```mermaid\n{block.text}\n```"

    def read_text(self, block: Text) -> None:
        text = strip_markdown(block.text)
        if self.is_template and (heading := parse_bare_heading(block.line, text)):
            self.read_heading(heading)
        elif self.is_export and self.place == "cover" and text.endswith(FULL_APPROVAL_ENDING):
            self.pass_over(block.line, "", "")
        elif block.is_row:
            self._leave_text(block.line, text, "It isn't certain where the cells of this row end")
        elif frame := re.fullmatch(r"\*\*Frame (.*?)\*\*, sent by the (\w+|—)(?:, on the channel (.+))?", block.text):
            self.frame = ExplicitItem({"name": parse_name(frame[1])})
            if frame[2] in ("consumer", "provider"):
                self.frame["sent_by"] = frame[2]
            if frame[3]:
                self.frame["channel"] = strip_markdown(frame[3])
            self.resolve_part("contract.definition").setdefault("frames", []).append(self.frame)
            self.note_taken(block.line, self.get_target(), text)
        elif self._begins_response(block.line, block.text):
            pass
        elif scenario := self._parse_scenario(block):
            self.resolve_part("testing").setdefault("scenarios", []).append(scenario)
            self.note_taken(block.line, "testing.scenarios", text)
        elif NOTHING.fullmatch(block.text):
            self.note_taken(block.line, self.place, "Nothing is stated.")
        elif self.place != "other" and self.is_blank(block.text.removeprefix("- ")):
            self.note_blank(block.line, f"This section still has a placeholder: {text}")
        elif self.place == "deduplication" and re.match(r"\d\. ", block.text):
            self._read_deduplication_strategy(text)
            self.pass_over(block.line, "deduplication.strategy", text)
        else:
            self._leave_text(block.line, text)

    def _leave_text(self, line: int, text: str, reason: str = "Not recognized") -> None:
        self.note_left_out(line, f"{reason}: {text}")
        if self.place in POLICY_PLACES and OTHER_CASE.search(source := to_plain_text(self.lines[line - 1])):
            self.condition = source[:200]

    def _begins_response(self, line: int, text: str) -> bool:
        """Read `Successful response 201` or `Error response 404`. The template's `200 / 201` are two."""
        match = re.fullmatch(r"(?i)(Successful|Error) response (—|[1-5]\d\d)(\s*/.*|\s?:)?", to_plain_text(text))
        if not match or not self.contract:
            return False
        if not self.operation:
            self.begin_operation({})
        self.response = {"status": int(match[2])} if match[2].isdigit() else ExplicitItem()
        field = "error_responses" if match[1].lower() == "error" else "responses"
        self.operation.setdefault(field, []).append(self.response)
        self.values_by_line.append((line, "status", self.response.get("status")))
        for status in re.findall(r"/ ?([1-5]\d\d)\b", match[3] or ""):
            self.operation[field].append({"status": int(status)})
            self.further_responses.append((self.operation[field][-1], self.response))
            self.values_by_line.append((line, "status", int(status)))
        self.caption = ""
        self.note_taken(line, self.get_target(), text)
        return True

    def _parse_scenario(self, block: Text) -> Values | None:
        """Read a scenario, such as `- Provider returns 500 — circuit breaker opens`."""
        match = re.fullmatch(r"(?:[-*•]\s+|(?=\w))(\S.*?)(?<=\S)\s+(?:—|–|->|→)\s+(.+)", block.text.replace(MARK, ""))
        if self.place != "scenarios" or not match or PLACEHOLDER.search(block.text):
            return None
        # A browser copies a list without its bullets.
        if self.is_blank(match[1]) or (self.scenario is None and block.text[0] not in "-*•"):
            return None
        title, expected = (
            None if NOTHING.fullmatch(group) or self.is_blank(group) else strip_markdown(group)
            for group in match.groups()
        )
        if title and not self.is_export:
            title = remove_box(title)
        return ExplicitItem({"title": title, "expected": expected, "kind": self.scenario})

    def _read_deduplication_strategy(self, text: str) -> None:
        """The template only names the strategy and its table in passing."""
        if re.search(r"(?:^\d\. Check|^\d\. On success: INSERT INTO|\(keep) processed_events\b", to_plain_text(text)):
            self.resolve_part("deduplication").setdefault("strategy", "processed_events")


def _resolve_delays(retry: Values) -> None:
    """Use listed delays only if nothing else in the document defines how the waits increase."""
    delays = retry.pop("delays_ms", None)
    explicit_delays = retry.pop("listed", None)
    if explicit_delays:
        retry["delays_ms"] = explicit_delays
    is_calculated = "base_delay_ms" in retry or bool(explicit_delays)
    if not delays or (is_calculated and retry.get("strategy") != "explicit"):
        return
    growth = {round(after / before, 3) for before, after in itertools.pairwise(delays) if before}
    if retry.get("strategy") == "exponential" and len(growth) <= 1:
        retry["base_delay_ms"] = delays[0]
        retry["multiplier"] = f"{next(iter(growth), 2):g}"
    else:
        retry["strategy"] = "explicit"
        retry["delays_ms"] = delays
