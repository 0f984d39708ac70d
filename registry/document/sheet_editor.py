"""Types the cells of a sheet into a record, as its author would in the editor."""

import functools
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from registry.design.definitions import due_times
from registry.design.fields.specs import get_spec
from registry.design.quantities import UnclearQuantity
from registry.design.record import DesignRecord, addresses, documents, labels
from registry.design.record.contracts import BaseUrl, Contract, Definition
from registry.design.record.findings import InvalidRecord
from registry.design.writing import deriving
from registry.document.blocks.listing import build_tree
from registry.document.inputs import answers, typed_values
from registry.document.inputs.cells import to_control_text
from registry.document.nodes import Node
from registry.document.pickers import Names
from registry.importers.documents.units import refuse_guessed_unit
from registry.importers.sheets.editors import PREFIX, Field, Writing
from registry.models import Environment

CONTRACT = "contracts.0"
_OWN_COLUMNS = (
    *(f"overview.{name}" for name in ("project", "type", "criticality", "purpose")),
    *(f"{CONTRACT}.{name}" for name in ("name", "protocol", "consumer", "provider")),
)
"""Every sheet has these meanings already, or they follow from them."""
_FIRST_GROUPS = ("Contract", "Files", "Timeouts", "Overview", "Service levels", "Authentication")


class SheetEditor:
    def __init__(self, environments: Mapping[str, str]) -> None:
        url_spec = get_spec(BaseUrl, "url")
        fields = list(_list_fields())
        for slug, name in environments.items():
            fields.append(Field(f"{CONTRACT}.base_urls.{slug}", url_spec, f"URL in {name}", "Contract", slug))
        fields.sort(key=lambda field: (*_FIRST_GROUPS, field.group).index(field.group))
        self.fields: Mapping[str, Field] = {PREFIX + field.address: field for field in fields}

    def write(
        self,
        sections: Mapping[str, Any],
        contract: Mapping[str, Any],
        texts: Mapping[Field, str],
        find_slug: Callable[[str], str],
    ) -> Writing:
        before = documents.parse_stored({**sections, "contracts": [contract] if contract else [], "topics": []})
        root, names = build_tree(before), Names(before)
        nodes = {field: _find_node(root, field) for field in texts}
        protocol = contract.get("protocol")
        writing = Writing()
        earlier_texts = {field: _format_value(node) for field, node in nodes.items()}
        for field, node in nodes.items():
            if not all(place.spec.applies_to(protocol) for place in node.walk_up()):
                writing.refusals[field] = f"{labels.format_choice(str(protocol))} has no such field."
            elif refusal := _type_text(node, texts[field], names, find_slug):
                writing.refusals[field] = refusal
        for block in dict.fromkeys(node.find_block() for node in nodes.values()):
            block.block.complete(block, before, names)
        record = deriving.derive(before, _collect(root))
        for field, node in nodes.items():
            writing.words[field] = _format_value(node)
            if refusal := _find_refusal(node, earlier_texts[field], record):
                writing.refusals.setdefault(field, refusal)
            if field.names_system and node.stored:
                writing.systems.add(field)
        writing.sections = documents.dump(_add_answers(record, list(nodes.values())))
        [writing.contract] = writing.sections.pop("contracts", [{}])
        return writing


def load_editor() -> SheetEditor:
    return SheetEditor(dict(Environment.objects.values_list("slug", "name")))


@functools.cache
def _list_fields() -> tuple[Field, ...]:
    return tuple(_iter_fields(build_tree(DesignRecord(contracts=(Contract(),)))))


def _iter_fields(part: Node) -> Iterator[Field]:
    for node in part:
        if node.spec.kind == "group" or node.address == "contracts":
            yield from _iter_fields(node)
        elif node.is_typed and node.spec.is_short and node.address not in _OWN_COLUMNS:
            yield Field(node.address, node.spec, node.label, _name_group(part, node))


def _name_group(part: Node, node: Node) -> str:
    """A definition has the fields of several protocols."""
    if part.spec.inner is not Definition:
        return part.find_block().block.title
    return labels.format_choice(node.spec.protocols[0]) if node.spec.protocols else Contract.TITLE


def _find_node(root: Node, field: Field) -> Node:
    if not field.environment:
        return root.descend(field.address)
    rows = root.descend(f"{CONTRACT}.base_urls")
    for row in rows:
        if row.stored.environment == field.environment:
            return row["url"]
    rows.set_rows([*rows, rows.build_row(BaseUrl(environment=field.environment))])
    return rows.children[-1]["url"]


def _type_text(node: Node, cell: str, names: Names, find_slug: Callable[[str], str]) -> str:
    """Return why the text isn't typed at all, or ""."""
    text = to_control_text(node.spec, cell) or cell
    try:
        if node.spec.suggestions != "systems":
            typed_values.read_text(node, text, names)
            refuse_guessed_unit(text, {node.spec.name: node.stored})
        elif answer := answers.parse_answer(node, text):
            node.stored = None
            node.set_answer(answer)
        else:
            # The import may be about to create the system.
            typed_values.fill(node, find_slug(text))
    except InvalidRecord as error:
        return typed_values.describe_error(error)
    except UnclearQuantity as error:
        return f"It {error.message}."
    return ""


def _format_value(node: Node) -> str:
    return node.answer_text or node.spec.format_value(node.stored)


def _collect(node: Node) -> Any:
    """Return a node's value with the edits of its children. Children that were never built have none."""
    if node.is_value or "children" not in vars(node):
        return node.stored
    if node.spec.kind == "group":
        return node.stored.model_copy(update={child.spec.name: _collect(child) for child in node})
    return tuple(map(_collect, node))


def _find_refusal(node: Node, earlier_text: str, record: DesignRecord) -> str:
    if node.problem:
        message = node.problem.message
        return f"{'' if message.startswith('“') else 'It '}{message}. {node.problem.fix}".strip()
    text = _format_value(node)
    if earlier_text not in ("", text):
        return f"An earlier row says {earlier_text}."
    if not text or addresses.get(record, node.address) != node.stored:
        return "It doesn't fit the row's other values."
    if node.spec.name not in ("schedule", "holiday_calendar") or node.answer:
        return ""
    # The editor takes any words for these two, and shows beside them whether they were understood.
    timetable = due_times.read(due_times.Timing.of(record.contracts[0].definition))
    if node.spec.name == "holiday_calendar":
        return f"{timetable.obstacle}." if timetable.obstacle == due_times.Obstacle.UNKNOWN_CALENDAR else ""
    is_read = timetable.schedule.is_understood and not timetable.schedule.problems
    return "" if is_read else "The registry can't read this schedule."


def _add_answers(record: DesignRecord, nodes: list[Node]) -> DesignRecord:
    answers_by_pointer = {answer.about: answer for answer in record.answers}
    for node in nodes:
        if node.answer:
            answers_by_pointer[node.pointer] = node.answer.model_copy(update={"about": node.pointer})
    return record.model_copy(update={"answers": tuple(answers_by_pointer.values())})
