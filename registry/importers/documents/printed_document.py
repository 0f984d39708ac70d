"""Reads the registry's own Word export. It has the page's headings and sentences, and the authors' notes among them."""

import re
from collections.abc import Sequence

from registry.design.record.base import is_slug
from registry.design.record.monitoring import Metric

from .blocks import Block, Heading, Pair, Table, strip_markdown, to_plain_text
from .markdown import MarkdownReader
from .measures import build_field_parser
from .template import ValueParser, Values, single_parser

PLACES = {
    "Overview and context": {
        "": "overview",
        "Service levels": "overview",
        "Parties": "overview",
        "Attachments": "attachments",
    },
    "Service contracts": {
        "Authentication": "authentication",
        "Retries and timeouts/Retries": "retry",
        "Retries and timeouts/Circuit breaker": "breaker",
        "Error handling": "errors",
    },
    "Events": {
        "Topics and queues": "topics",
        "Ordering guarantees": "ordering",
        "Idempotency strategy": "deduplication",
    },
    "Data consistency": {"Consistency model": "consistency", "Saga": "saga"},
    "Testing": {"Contract testing": "pact", "Test environments": "environments", "Test scenarios": "scenarios"},
    "Monitoring and alerting": {"Key metrics": "metrics", "Distributed tracing": "tracing", "Alert routing": "routes"},
}
"""By chapter, the headings whose values are read. Any other may be the title of a note."""
FIRST_COLUMNS = {
    "overview": "Role",
    "errors": "Status",
    "ordering": "Topic",
    "scenarios": "Title",
    "routes": "Condition",
    **dict.fromkeys(("attachments", "topics", "saga", "environments", "metrics"), "Name"),
}
COLUMNS = {
    ("attachments", "name"): single_parser("name"),
    ("saga", "name"): single_parser("name"),
    ("scenarios", "title"): single_parser("title"),
    ("scenarios", "kind"): single_parser("kind", str.lower),
    ("scenarios", "how verified"): single_parser("how_verified"),
    ("metrics", "threshold"): single_parser("threshold"),
    ("metrics", "unit"): single_parser("unit"),
    ("metrics", "lasting"): build_field_parser(Metric, "lasting"),
    ("routes", "target"): single_parser("target"),
}
"""The page's columns that the template doesn't have."""
CATALOG_COLUMNS = {
    ("overview", "System"): "systems",
    ("overview", "Team"): "teams",
    ("topics", "Producer"): "systems",
    ("saga", "Service"): "systems",
    ("environments", "Environment"): "environments",
}
"""The page shows their names, and the record has their slugs."""
ALERT_COLUMNS = ("Alert", "Severity", "Meant for")
_FOOTER = re.compile(r"Content hash [0-9a-f]{64} · Page\b")
_CHAPTER = re.compile(rf"## \d (?:{'|'.join(PLACES)})(?: \(nothing stated\))?")
_ITALIC = re.compile(r"\*[^*].*\*")


def is_printed(lines: Sequence[str]) -> bool:
    """Exports up to 0.7.0 have other chapters, without numbers. They are read like any document."""
    return any(map(_FOOTER.match, lines)) and any(map(_CHAPTER.fullmatch, lines))


class PrintedReader(MarkdownReader):
    """Takes only what has the layout of a value, and reports all else, since it may be a value in a sentence."""

    path: tuple[Heading, ...] = ()
    """The current heading, after those that enclose it."""
    read_titles: frozenset[str] = frozenset()
    """Those of the current chapter or contract. If one comes again, it is a note's."""
    has_read_list = False

    @property
    def implies_values(self) -> bool:
        return False

    def read_block(self, block: Block) -> None:
        if isinstance(block, Table) and self.place == "routes" and tuple(block.head) == ALERT_COLUMNS:
            self.note_taken(block.line, "", "Alerts, which follow from the metrics and routes")
            return
        if isinstance(block, Heading) or self.place == "cover" or self._has_values(block):
            super().read_block(block)
            return
        self.left_lines.add(block.line)
        beginning = to_plain_text(self.lines[block.line - 1][:200].strip("|` ")) or "a code block"
        self.report.note_left_out((block.line, self.heading), f"Only kept as a note: {beginning}")

    def _has_values(self, block: Block) -> bool:
        if self.place == "other":
            return False
        if isinstance(block, Pair):
            return f"{block.label}: {block.value}" == self.lines[block.line - 1] and block.value.startswith(
                ("**", "[**")
            )
        if not isinstance(block, Table):
            return False
        # A note's table always has a header, and follows the values.
        has_header = any(cell.startswith("**") for cell in block.raw_head) or not any(block.head)
        is_list = block.head[0] == FIRST_COLUMNS.get(self.place)
        is_first_list = is_list and not self.has_read_list
        self.has_read_list |= is_list
        return is_first_list or not has_header

    def find_column_parser(self, place: str, column: str) -> ValueParser | None:
        return COLUMNS.get((place, column)) or super().find_column_parser(place, column)

    def read(self, line: int, label: str, raw: str, parser: ValueParser) -> Values | None:
        if _ITALIC.fullmatch(raw):
            self.note_left_out(line, f"{label} has an answer in place of a value: {raw.strip('*')}")
            return None
        values = super().read(line, label, raw, parser)
        kind = CATALOG_COLUMNS.get((self.place, label))
        if not values or not kind or not self.options.find_slugs:
            return values
        name = strip_markdown(raw)
        slugs = self.options.find_slugs(kind, name)
        if len(slugs) > 1:
            self.note_left_out(line, f"Several {kind} are called {name}.")
            return None
        if slugs:
            return dict.fromkeys(values, slugs[0])
        self.note_guessed(line, "", f"{name} is not among the catalog's {kind}. Check the imported name.")
        return values

    def _enter_place(self, block: Heading) -> None:
        self.heading = f"{block.number} {block.title}".strip()
        self.has_read_list = False
        self.path = (*(outer for outer in self.path if 1 < outer.level < block.level), block)
        chapter, *sections = self.path
        self.place = "other"
        if chapter.title == "Service contracts" and sections:
            contract = sections.pop(0)
            if not re.fullmatch(r"3\.\d+", contract.number):
                return
            if contract is block:
                self.read_titles = frozenset()
                short_name = block.title.rpartition(" · ")[2]
                self._read_named_heading(block, "Integration", short_name if is_slug(short_name) else "")
                return
        if not sections:
            self.read_titles = frozenset()
        title = "/".join(section.title for section in sections)
        place = PLACES.get(chapter.title, {}).get(title)
        if place and title not in self.read_titles:
            self.read_titles |= {title}
            self.place = place
            self.note_taken(block.line, "", f"Section {block.title}")
