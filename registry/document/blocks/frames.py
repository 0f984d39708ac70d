"""The frames of a WebSocket, which go by their real names."""

from registry.document.blocks.lists import ListBlock, NewLine
from registry.document.nodes import Block, Node
from registry.document.pasted import PastedItem


class FrameList(ListBlock):
    def read_item(self, items: Node, line: NewLine) -> PastedItem:
        frame = super().read_item(items, line)
        return frame if frame.fields["name"] == line.text else PastedItem({**frame.fields, "real_name": line.text})


class FrameBlock(Block):
    def name_item(self, node: Node) -> str:
        return node.stored.real_name or super().name_item(node)
