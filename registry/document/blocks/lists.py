"""Lists whose items are blocks."""

from dataclasses import dataclass

from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.document.nodes import Block, Node
from registry.document.pasted import PastedItem, UnreadableText
from registry.support.names import derive_slug


@dataclass(frozen=True, slots=True)
class NewLine:
    """What was typed or pasted to add one item to a list."""

    text: str
    record: DesignRecord
    slug: str
    contract: Contract
    taken_names: list[str | None]


@dataclass(frozen=True)
class ListBlock(Block):
    template: str = "add_line"
    is_essential: bool = True
    takes_paragraph: bool = False

    adds_each_line = True
    """Whether several typed lines are several items."""

    def write_prompt(self, node: Node) -> str:
        return self.prompt

    def read_item(self, items: Node, line: NewLine) -> PastedItem:
        key = self.derive_key(line.text)
        if key in line.taken_names:
            raise UnreadableText(f"{line.text} is already listed.")
        return PastedItem({str(items.spec.inner.KEY): key})

    def derive_key(self, text: str) -> str:
        return derive_slug(text) or text
