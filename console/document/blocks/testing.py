"""The test environments and scenarios."""

from console.document.blocks.base import Block
from console.document.nodes import Node
from registry.design import skeletons
from registry.design.record import documents


class TestsBlock(Block):
    def has_only_standard_rows(self, node: Node) -> bool:
        standard_rows = skeletons.list_standard_tests(node.spec.name)
        return bool(node.stored) and all(row in standard_rows for row in documents.dump(node.stored))
