"""Contracts and their error handling."""

import re
from dataclasses import replace

from registry.design.phrases import format_count
from registry.design.record import DesignRecord, labels
from registry.design.record.findings import Problem
from registry.design.record.graphql_errors import FAILED_MARK, counts_as_failed
from registry.design.writing import new_items
from registry.design.writing.grpc import respell_grpc_address
from registry.document import safety
from registry.document.blocks.lists import ListBlock, NewLine
from registry.document.inputs import typed_values
from registry.document.nodes import Block, Node
from registry.document.pasted import PastedItem
from registry.document.pickers import Names
from registry.document.wording import format_value
from registry.importers.documents.phrases import split_statuses


class ContractList(ListBlock):
    def read_item(self, items: Node, line: NewLine) -> PastedItem:
        return PastedItem(new_items.start_contract(line.record, line.slug, line.text))


class ContractBlock(Block):
    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """Also redraw the retries after a change of idempotency, which decides how many attempts a write gets."""
        blocks = [node]
        if ".idempoten" in changed_id:
            blocks += [node["policy"]["retry"], *node["policy"]["operations"]]
        return blocks

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        for row in node["base_urls"] if node.stored.protocol == "grpc" else ():
            if row["url"].typed and (url := respell_grpc_address(row["url"].typed)) != row["url"].typed:
                typed_values.read_text(row["url"], url, names)
        return safety.spread_answer(node)

    def list_risky_parts(self, node: Node) -> list[Node]:
        return node["base_urls"].children

    def summarize(self, node: Node) -> str:
        protocol = labels.name_protocol(node.stored.protocol, node.stored.protocol_name)
        if node.stored.operations:
            return f"{protocol}, {format_count(len(node.stored.operations), 'operation')}"
        return protocol

    def name_change(self, part: Node, names: Names) -> str:
        contract = part.find_block()
        for row in part.walk_up():
            if row.parent is contract["base_urls"] and part.spec.name != "environment":
                return f"{format_value(row['environment'], names)} URL of {contract.short_title}".strip()
        return super().name_change(part, names)


class ErrorsBlock(Block):
    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """Its actions also decide what is retried."""
        assert node.contract
        policy = node.contract["policy"]
        return [node, policy["retry"], *policy["operations"], *policy["environments"]]

    def complete(self, node: Node, record: DesignRecord, names: Names) -> list[str]:
        for row in list(node):
            _split_statuses(node, row, names)
        return []

    def name_mark(self, row: Node, name: str) -> str:
        assert row.contract
        contract = row.contract.stored
        if name == "action" and contract.is_graphql and counts_as_failed(contract, row.stored):
            return FAILED_MARK
        return ""

    def explain(self, cell: Node, problem: Problem) -> Problem:
        if cell.spec.name == "status" and "network" in str(cell.typed).lower():
            return replace(problem, fix="Say under Retries whether network errors are retried.")
        return problem


def _split_statuses(errors: Node, row: Node, names: Names) -> None:
    """A row holds one or two statuses, so 500/502/503/504 becomes two rows."""
    statuses = split_statuses(row["status"].typed or "")
    if not row["status"].problem or not all(re.fullmatch("[1-5][0-9][0-9]", status) for status in statuses):
        return
    first, *others = ("/".join(statuses[start : start + 2]) for start in range(0, len(statuses), 2))
    typed_values.read_text(row["status"], first, names)
    cells = {cell.spec.name: cell.stored for cell in row}
    copies = [errors.build_row(row.stored.model_copy(update=cells | {"status": status})) for status in others]
    end = errors.children.index(row) + 1
    errors.set_rows([*errors.children[:end], *copies, *errors.children[end:]])
