"""Fills fields from the tables of a design document: lists of items, and labels with their values."""

import re
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable

from registry.design.quantities import UnclearQuantity
from registry.design.quantities.times import get_unit_seconds
from registry.design.record.graphql_errors import FAILED_MARK
from registry.design.record.policy import LIVE_PARTS, OPERATION_PARTS

from .blanks import PLACEHOLDER, is_template_text
from .blocks import Pair, Table, strip_markdown
from .comments import MARK
from .document_builder import NOTHING, DocumentBuilder, Frame
from .headings import CONDITION
from .label_tables import has_one_value_column, is_header
from .measures import append_unit, build_window_parser
from .parsed_values import ExplicitItem
from .phrases import CHOICES
from .remarks import has_remark, move_remark_to_notes
from .settings import parse_message_retry, parse_setting
from .synonyms import to_template_columns, to_template_label
from .template import (
    LIMIT_ACTIONS,
    LIMIT_WINDOWS,
    PAIRS,
    ROWS,
    SHARED_LABELS,
    TABLES,
    ValueParser,
    Values,
    build_choice_parser,
    split_row,
)
from .units import add_unit_of_label, has_own_remark, refuse_guessed_unit
from .upright_tables import LabeledCell, is_upright, list_cells
from .windows import is_own_window, parse_window

TABLES_BY_FIRST_COLUMN = {"message header": "message headers", "column": "columns", "close code": "close codes"}
COVER_COLUMNS = frozenset(("version", "date", "author", "changes", "role", "name", "signature"))
NAMING_COLUMNS = (
    "system",
    "topic/queue",
    "integration",
    "step",
    "metric",
    "environment",
    "scenario",
    "http status",
    "condition",
)
_WINDOW_COLUMN = re.compile(r"window|period|interval|^per$")
_NO_WINDOW = re.compile(r"(?i)[\s—–-]*|n/a|(?:sliding|rolling|fixed)(?: window)?")
Cells = tuple[str, ...]


class TableReader(DocumentBuilder, ABC):
    @abstractmethod
    def read_pair(self, block: Pair) -> None: ...

    def find_shared_rule(self, label: str) -> tuple[str, ValueParser] | None:
        """Return the target and parser of a label that several sections of a contract accept."""
        if self.contract and self.place in ("contract", "retry", "timeouts"):
            return SHARED_LABELS.get(label)
        return None

    def is_label(self, text: str) -> bool:
        label = to_template_label(strip_markdown(text))
        if label in PAIRS.get(self.place, {}) or label in ROWS.get(self.place, {}):
            return True
        return self.find_shared_rule(label) is not None or (label, self.place) == ("endpoint", "contract")

    def read_table(self, block: Table) -> None:
        if block.line in self.doubtful_lines and not self.expects_fields:
            return
        head = tuple(to_template_columns(self.place, block.head))
        place = TABLES_BY_FIRST_COLUMN.get(head[0], self.place) if head and self.place == "contract" else self.place
        head_lines = (block.line, block.line + 1) if block.has_rule else (block.line,)
        row_lines = tuple(line for line, _ in block.rows)
        if place == "operation" and block.head and to_template_label(block.head[0]) == "parameter":
            place = "parameters"
            head = tuple(to_template_columns("parameters", block.head))
        target, columns = TABLES.get(place, ("", {}))
        known_count = len(columns.keys() & head)
        if place == "cover" and len(COVER_COLUMNS.intersection(head)) > 1:
            self._read_rows(block, lambda line, cells: self.pass_over(line, "", ""))
        elif place == "different" and self.policy:
            self._read_rows(block, self._read_override_row)
        elif known_count < 2 and place == self.place and self._has_labels(block):
            self._read_label_table(block, head)
        elif known_count and (self.contract or not target.startswith(("contract", "operation"))):
            self._read_items(block, head, place)
        else:
            self._leave_table(block, "No table is expected here")
        if not self.generated_lines.isdisjoint((block.line, *row_lines)):
            self.generated_lines.update(head_lines, row_lines)
        self.frames.append(Frame(head_lines, row_lines))
        if not self.expects_fields and not self.left_lines.isdisjoint(row_lines):
            self.doubtful_lines.add(block.line)

    def _leave_table(self, block: Table, reason: str) -> None:
        self.note_left_out(block.line, f"{reason}: {' | '.join(block.head)}")
        self._read_rows(block, lambda line, cells: self.note_left_out(line, f"Not read: {_format_row(cells)}"))

    def _read_rows(self, block: Table, read_row: Callable[[int, Cells], None]) -> None:
        self.note_taken(block.line, self.get_target(), f"Table: {' | '.join(block.head)[:200]}")
        for line, cells in block.rows:
            if cells == (MARK,):
                self.note_left_out(line, MARK)
                continue
            read_row(line, cells)
            if any(cells[len(block.head) :]):
                self.note_left_out(line, f"This row has more cells than its table: {' | '.join(cells)}")
            if block.is_split_at_spaces and any(" " in cell for cell in cells):
                self.note_guessed(line, "", f"The cells are only separated by spaces. Read as: {' | '.join(cells)}")

    # Labels and values

    def _has_labels(self, block: Table) -> bool:
        if not self.expects_fields or len(block.head) < 2:
            return False
        if self.place in ROWS:
            return bool(self.contract)
        return self.is_label(block.head[0]) or any(self.is_label(cells[0]) for _, cells in block.rows if cells)

    def _read_label_table(self, block: Table, head: Cells) -> None:
        has_header = is_header(block.head)
        if not has_header and all(map(self.is_label, block.head[:2])):
            self._read_rows(block, lambda line, cells: self._read_below_labels(line, block.head, cells))
            return
        outer_condition = self.condition
        if not has_header and self.is_label(block.head[0]):
            head = ()
            if self.place == "limits":
                head = ("limit", "value", "window", "action")
            elif "".join(block.head[2:])[:1].isdigit():
                self.condition = "its row has several values"
            self.read_labeled_row(block.line, head, block.raw_head or block.head, self.place)
        elif not has_one_value_column(block.head) or CONDITION.search(block.head[1]):
            self.condition = " | ".join(block.head[1:])
        elif not has_header:
            self.note_left_out(block.line, f"Unknown row: {_format_row(block.head)}")
        elif any(map(has_own_remark, block.head)):
            self.left_lines.add(block.line)
        self._read_rows(block, lambda line, cells: self.read_labeled_row(line, head, cells, self.place))
        self.condition = outer_condition

    def _read_below_labels(self, line: int, labels: Cells, cells: Cells) -> None:
        for label, cell in zip(labels, cells, strict=False):
            if cell:
                self.read_pair(Pair(line, label, cell))

    def read_labeled_row(self, line: int, head: Cells, cells: Cells, place: str) -> None:
        if len(cells) < 2 or not self.is_label(cells[0]):
            self.note_left_out(line, f"Unknown row: {_format_row(cells)}")
            return
        if len(cells) == 4 and not head and self.is_label(cells[2]):
            self.read_labeled_row(line, head, cells[:2], place)
            self.read_labeled_row(line, head, cells[2:], place)
            return
        label = strip_markdown(cells[0]).rstrip(": ")
        row = to_template_label(label)
        raw_value = add_unit_of_label(cells[1], "".join(head[1:2]))
        remarks = list(cells[2:])
        if place != "limits" and (with_unit := append_unit(raw_value, remarks)) != raw_value:
            raw_value = with_unit
            remarks = [cell for cell in remarks if not get_unit_seconds(strip_markdown(cell))]
        if row not in ROWS.get(place, {}):
            self.read_pair(Pair(line, label, raw_value))
            # An endpoint begins an operation, but the next row is about the contract again.
            self.place = place
        elif place == "limits":
            remarks = self._read_limit(line, label, raw_value, head[2:], cells[2:])
        else:
            self.fill(line, label, raw_value, *ROWS[place][row])
        if not all(map(is_template_text, remarks)):
            self.left_lines.add(line)

    def _read_limit(self, line: int, label: str, raw_value: str, head: Cells, cells: Cells) -> list[str]:
        """Return the cells that are neither its window nor its action."""
        row = to_template_label(label)
        target, parser = ROWS["limits"][row]
        windows, actions, remarks = [], [], []
        for column, cell in zip(head, cells, strict=False):
            if _NO_WINDOW.fullmatch(strip_markdown(cell)):
                continue
            if row in LIMIT_WINDOWS and (_WINDOW_COLUMN.search(column) or (parse_window(cell) and not cell.isdigit())):
                windows.append(cell)
            elif row in LIMIT_ACTIONS and column in ("action when exceeded", "action"):
                actions.append(cell)
            else:
                remarks.append(cell)
        if row in LIMIT_WINDOWS:
            parser = build_window_parser(parser, LIMIT_WINDOWS[row], windows)
            if windows and is_own_window(windows[0], LIMIT_WINDOWS[row]):
                self.own_windows[line] = windows[0]
        self.fill(line, label, raw_value, target, parser)
        if self.is_blank(raw_value):
            self.note_blank(line, f"{label} has no value for: {_format_row(cells)}")
        elif actions:
            parser = build_choice_parser(LIMIT_ACTIONS[row], CHOICES["limit_action"])
            self.fill(line, f"{label}: action", actions[0], "rate_limit", parser)
        return [*remarks, *cells[len(head) :]]

    def _read_override_row(self, line: int, cells: tuple[str, ...]) -> None:
        """Read a setting below a heading `Different in …` or `Different for …`."""
        row = _format_row(cells)
        try:
            parsed = parse_setting(strip_markdown(cells[0]), cells[1]) if len(cells) == 2 else None
            if parsed:
                refuse_guessed_unit(cells[1], {parsed[1]: parsed[2]})
        except UnclearQuantity as error:
            self.note_left_out(line, f"This {error.message}: {row}. {error.fix}")
            return
        allowed_parts = ("", *OPERATION_PARTS) if "operation" in self.policy else LIVE_PARTS
        if parsed is None or parsed[0] not in allowed_parts:
            self.note_left_out(line, f"Unknown setting: {row}")
            return
        part, field, value = parsed
        holder = self.policy.setdefault(part, {}) if part else self.policy
        holder[field] = value
        self.note_live(line, part or "contract", holder, {field: value})
        self.values_by_line.append((line, field, value))
        self.note_taken(line, self.get_target(), f"{strip_markdown(cells[0])}: {strip_markdown(cells[1])}")

    # Lists of items

    def _read_items(self, block: Table, head: Cells, place: str) -> None:
        if self.is_export or not is_upright(block, place, TABLES[place][1]):
            self._read_rows(block, lambda line, cells: self._read_split_row(line, head, cells, place))
            return
        cells = list_cells(block, place)
        name = next(
            (cell.raw for cell in cells if cell.column in NAMING_COLUMNS and cell.column in TABLES[place][1]), ""
        )
        if NOTHING.fullmatch(name) or self.is_blank(name) or PLACEHOLDER.search(name):
            self._leave_table(block, "This table has its labels in the first column, but doesn't name one item")
        else:
            self._read_item(block.line, cells, place)

    def _read_split_row(self, line: int, head: Cells, cells: Cells, place: str) -> None:
        for column, raw in zip(head, cells, strict=False):
            if column in NAMING_COLUMNS and (self.is_blank(raw) or PLACEHOLDER.search(raw)):
                message = f"{column.capitalize()} still has a placeholder: {_format_row(cells)}"
                if all(self.is_blank(cell) or NOTHING.fullmatch(cell) for cell in cells):
                    self.note_blank(line, message)
                else:
                    self.note_left_out(line, message)
                return
        for row_cells in split_row(place, head, cells):
            self._read_item(line, [LabeledCell(line, *cell) for cell in zip(head, row_cells, strict=False)], place)

    def _read_item(self, first_line: int, labeled_cells: list[LabeledCell], place: str) -> None:
        target, _ = TABLES[place]
        item, lines_by_field = self._read_cells(labeled_cells, place)
        if place == "errors" and not self.is_export:
            move_remark_to_notes(item)
        values_by_line: dict[int, Values] = {cell.line: {} for cell in labeled_cells}
        for field, value in item.items():
            line = lines_by_field.get(field, first_line)
            values_by_line.setdefault(line, {})[field] = value
            self.values_by_line.append((line, field, value))
        cells = [cell.raw for cell in labeled_cells]
        dashed = any(cell.strip() for cell in cells) and all(NOTHING.fullmatch(cell) for cell in cells)
        if item or (dashed and self.is_export):
            *holders, last = target.split(".")
            holder = self.resolve_part(".".join(holders)) if holders else self.document
            holder.setdefault(last, []).append(ExplicitItem() if dashed else item)
            for line, values in values_by_line.items():
                self.note_live(line, target, item, values)
                self.taken_lines.add(line)
            if has_remark(place, item) and not self.is_export:
                self.places[-1].word_lines.extend(values_by_line)
            self.note_taken(first_line, target, _format_row(cells)[:300])
        elif all(NOTHING.fullmatch(cell) for cell in cells):
            self.note_taken(first_line, target, "An empty row.")

    def _read_cells(self, cells: list[LabeledCell], place: str) -> tuple[Values, dict[str, int]]:
        """Return an item, and the line of each of its fields."""
        item: Values = {}
        lines_by_field: dict[str, int] = {}
        own_action = ""
        for line, column, cell in cells:
            raw = cell.removesuffix(f" {FAILED_MARK}") if place == "errors" else cell
            if NOTHING.fullmatch(raw) or (place, column) == ("errors", FAILED_MARK.lower()):
                continue
            parser = self.find_column_parser(place, column)
            if self.is_blank(raw):
                self.note_blank(line, f"{column.capitalize()} still has a placeholder: {strip_markdown(raw)}")
            elif parser is None:
                self.note_left_out(line, f"Unknown column: {column}: {strip_markdown(raw)}")
            elif place == "errors" and column == "consumer action" and parser(raw) is None:
                own_action = strip_markdown(raw.replace(MARK, ""))
                self.note_blank(line, f"The action was not recognized and is kept as a note: {own_action}")
            elif (values := self.read(line, column.capitalize(), raw, parser)) is not None:
                item |= values
                lines_by_field |= dict.fromkeys(values, line)
        if own_action:
            item["notes"] = " — ".join(filter(None, (own_action, item.get("notes"))))
        return item, lines_by_field

    def find_column_parser(self, place: str, column: str) -> ValueParser | None:
        if (place, column) == ("topics", "message retries"):
            return parse_message_retry
        return TABLES[place][1].get(column)


def _format_row(cells: Iterable[str]) -> str:
    return " | ".join(map(strip_markdown, cells))
