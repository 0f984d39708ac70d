"""Collects what a block's layout places, so that no other value stays hidden."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from django.utils.safestring import SafeString

from registry.document import table_layouts
from registry.document.nodes import Node
from registry.document.reading import controls, tables, values
from registry.document.reading.drawing import Drawing


@dataclass(slots=True)
class Canvas:
    """The state while one block is drawn once, so that drawing needn't change the view or its nodes."""

    drawing: Drawing
    placed: set[Node] = field(default_factory=set)
    blank_addresses: set[str] = field(default_factory=set)
    option_kinds: set[str] = field(default_factory=set)
    tables: list[Node] = field(default_factory=list)
    focus: Node | None = None
    """The first control within the node that the form wants focused."""

    @property
    def needs_whole_width(self) -> bool:
        """Whether the block is a table, or has one below its heading. A table beside a label is only a value."""
        node = self.drawing.node
        if not self.tables or self.drawing.is_row:
            return False
        return node in self.tables or bool(node.block.heading_level)

    def place(self, node: Node, blank: str = "", derived: str = "") -> SafeString:
        """Draw a value or a table as the block's mode asks."""
        drawing, form = self.drawing, self.drawing.form
        self.placed.add(node)
        if table_layouts.is_table(node) and (form or drawing.view.is_editable or node.is_stated):
            self.tables.append(node)
            return tables.draw_table(drawing, node, self.place, blank)
        if form and node.is_typed:
            if self.focus is None and form.focus and form.focus in node.walk_up():
                self.focus = node
            if node.spec.suggestions:
                self.option_kinds.add(node.spec.suggestions)
            html = controls.draw_control(drawing, node, blank, derived, has_focus=self.focus is node)
        else:
            html = values.draw_value(drawing, node, blank, derived)
        if blank and values.is_blank(html):
            self.blank_addresses.add(node.address)
        return html

    def list_unplaced(self) -> tuple[list[Node], list[Node]]:
        """Return the values and tables that the layout left out: those to show, and those that *Add* offers."""
        form, protocol = self.drawing.form, self.drawing.protocol
        stated, offered = [], []
        for node in self._iter_unplaced(self.drawing.node):
            if form and node in form.added:
                offered.append(node)
            elif node.is_stated:
                stated.append(node)
            elif form and node.spec.applies_to(protocol) and (node.is_typed or not node.is_value):
                offered.append(node)
        return stated, offered

    def _iter_unplaced(self, node: Node) -> Iterator[Node]:
        if node in self.placed:
            return
        if node.is_value or table_layouts.is_table(node):
            yield node
            return
        for child in node.own_children:
            yield from self._iter_unplaced(child)
