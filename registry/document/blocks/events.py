"""Events, which are typed by name or pasted as a CloudEvent."""

from registry.design.record import DesignRecord
from registry.design.record.answers import Answer
from registry.design.record.findings import InvalidRecord
from registry.design.writing import new_items
from registry.document.blocks.lists import ListBlock, NewLine
from registry.document.inputs import typed_values
from registry.document.nodes import Block, Node
from registry.document.pasted import PastedItem, UnreadableText, json_bodies
from registry.document.pickers import Names


class EventList(ListBlock):
    def read_item(self, items: Node, line: NewLine) -> PastedItem:
        event = PastedItem({"name": line.text})
        if line.text.startswith(("{", "[")):
            event = json_bodies.read_event(line.text)
        event.fields["name"] = new_items.choose_free_name(event.fields.get("name", "event"), line.taken_names)
        return PastedItem(new_items.start_event(line.record) | event.fields, event.remarks)


class EventBlock(Block):
    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        if node["example"].stored not in (None, node.stored.example):
            _read_envelope(node)
        if node["type"].has_new_answer and node["type"].answer == Answer(kind="none"):
            # A message without a type is no CloudEvent.
            node["envelope"].stored = "none"
            node["type"].set_answer(None)
        return []


def _read_envelope(event: Node) -> None:
    try:
        for name, plain in json_bodies.read_event(event["example"].stored).fields.items():
            if not event[name].is_stated or name == "envelope":
                typed_values.fill(event[name], plain)
    except UnreadableText, InvalidRecord:
        # The rules say what is wrong with an example.
        return
