"""The tables of topics and their order, and the retries of each topic's messages."""

from registry.design.record.message_retries import holds_dead_letters
from registry.document.blocks.policies import BackoffBlock
from registry.document.nodes import Block, Node


class TopicTable(Block):
    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """Also redraw the topics' retries, whose text names the topic, its dead-letter queue and its ordering."""
        blocks = [node]
        for topic in node.root["topics"]:
            if topic["retry"].is_stated or changed_id == topic["name"].id:
                blocks.append(topic["retry"])
        return blocks


class MessageRetryBlock(BackoffBlock):
    def write_title(self, node: Node) -> str:
        assert node.parent
        return f"{self.title} {self.name_item(node.parent)}"

    def is_offered(self, node: Node) -> bool:
        assert node.parent
        return not holds_dead_letters(node.root.stored, node.parent.stored)
