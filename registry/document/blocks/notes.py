"""Notes, and paragraphs on other blocks."""

from registry.design.writing import new_items
from registry.document.blocks.lists import ListBlock, NewLine
from registry.document.nodes import Block, Node
from registry.document.pasted import PastedItem
from registry.document.pasted.note_tables import convert_cells


class NoteList(ListBlock):
    adds_each_line = False

    def read_item(self, items: Node, line: NewLine) -> PastedItem:
        """The first line names the chapter. The next is the title, which may be empty."""
        chapter, _, typed = line.text.partition("\n")
        title, _, body = typed.partition("\n")
        title = new_items.choose_free_name(title.strip() or "Note", line.taken_names, " ")
        text = convert_cells(body.replace("\r\n", "\n"), "")
        return PastedItem({"title": title, "section": chapter, "text": text})


class NoteBlock(Block):
    def write_title(self, node: Node) -> str:
        if node.stored.about and not node.stored.title:
            return f"Paragraph on {node.name_pointer(node.stored.about)}"
        return super().write_title(node)
