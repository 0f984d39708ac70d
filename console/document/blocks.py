"""The blocks of the document. A block is a part of the record, without the blocks inside it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from registry.design import skeletons
from registry.design.quantities.plurals import format_count
from registry.design.record import documents, labels

if TYPE_CHECKING:
    from console.document.nodes import Node
    from console.document.pickers import Names


@dataclass(frozen=True)
class Block:
    title: str
    template: str
    """Its layout in templates/console/document/blocks/. Values that the layout doesn't place are listed below it."""
    heading_level: int = 3
    """0 if the layout has its own heading, or needs none."""
    asked_for: str = "all"
    """Whether it shows blanks while it is empty: see `Drawing.is_asked_for`."""
    prompt: str = ""
    """For a list whose items are blocks: what to type to add one. Its layout is the form for that."""
    is_row: bool = False
    """Whether its heading is the label of a row, with the sentences beside it."""
    is_essential: bool = False
    """No answer can stand in its place."""
    folds_in_long_list: bool = False
    takes_paragraph: bool = True
    takes_files: bool = False
    has_test_results: bool = False
    is_stacked: bool = False
    """Whether each row of its table takes several lines."""
    pages: Mapping[str, str] = field(default_factory=dict)
    """The console's pages to which its fields link."""
    web_link: str = ""
    """The field whose value is a web page."""
    has_defined_rows: bool = False
    """Whether its rows are the custom fields that administrators have defined."""
    adds_each_line: bool = True
    """For a list: whether several typed lines are several items."""

    line_template = ""
    """The part of the layout that stays visible while the rest is folded."""
    buttons_template = ""
    """Further buttons under *Add*."""

    def name_item(self, node: Node) -> str:
        return node.stored.item_key or f"No. {node.numbers[-1]}"

    def write_title(self, node: Node) -> str:
        if node.index is None:
            return self.title
        return f"{self.title} {self.name_item(node)}"

    def summarize(self, node: Node) -> str:
        """Return what stands beside its title while it is folded."""
        return getattr(node.stored, "summary", None) or ""

    def has_only_standard_rows(self, node: Node) -> bool:
        return False

    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """Return the blocks to draw anew after a change in this one."""
        return [node]

    def find_follower(self, node: Node) -> Node | None:
        """Return the block whose repairs are offered while this one is open."""
        return None

    def ask(self, row: Node, name: str, question: str, names: Names) -> str:
        """Return the question in a blank cell of its table."""
        return question

    def list_risky_parts(self, node: Node) -> list[Node]:
        """Return what the list of changes names separately when the whole block is new."""
        return []


class PartiesBlock(Block):
    def ask(self, row: Node, name: str, question: str, names: Names) -> str:
        """Another company's system needs no team of ours."""
        if row.stored.system in names.external_systems:
            return {"team": "", "company": "which company?"}.get(name, question)
        return question


class ContractBlock(Block):
    def list_risky_parts(self, node: Node) -> list[Node]:
        return node["base_urls"].children

    def summarize(self, node: Node) -> str:
        protocol = labels.format_choice(node.stored.protocol or "")
        if node.stored.operations:
            return f"{protocol}, {format_count(len(node.stored.operations), 'operation')}"
        return protocol


class OperationBlock(Block):
    line_template = "operation_line"
    buttons_template = "console/document/blocks/operation_buttons.html"

    def name_item(self, node: Node) -> str:
        if node.stored.path:
            return f"{node.stored.method or ''} {node.stored.path}".strip()
        return super().name_item(node)

    def write_title(self, node: Node) -> str:
        return self.name_item(node)

    def summarize(self, node: Node) -> str:
        if node.stored.deprecation.is_stated:
            return f"Deprecated. {super().summarize(node)}"
        return super().summarize(node)

    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """Each names the headers that the others lack."""
        if node.parent and ".headers." in changed_id:
            return node.parent.children
        return [node]


class ErrorsBlock(Block):
    def has_only_standard_rows(self, node: Node) -> bool:
        assert node.contract
        standard_rows = skeletons.add_usual_policy({"protocol": node.contract.stored.protocol}).get("errors")
        return bool(documents.dump(node.stored) == standard_rows)


@dataclass(frozen=True)
class PolicyBlock(Block):
    heading_level: int = 4
    asked_for: str = "calls"
    is_row: bool = True

    def list_showing_blocks(self, node: Node, changed_id: str) -> list[Node]:
        """The pictures of a call, and the settings that differ from the contract's, show more of a policy."""
        assert node.contract
        policy = node.contract["policy"]
        return [node, policy["retry"], policy["timeouts"], *policy["operations"], *policy["environments"]]


class RetryBlock(PolicyBlock):
    def find_follower(self, node: Node) -> Node:
        assert node.parent
        return node.parent["timeouts"]


class TestsBlock(Block):
    def has_only_standard_rows(self, node: Node) -> bool:
        standard_rows = skeletons.list_standard_tests(node.spec.name)
        return bool(node.stored) and all(row in standard_rows for row in documents.dump(node.stored))


class NoteBlock(Block):
    def write_title(self, node: Node) -> str:
        if node.stored.about and not node.stored.title:
            return f"Paragraph on {node.name_pointer(node.stored.about)}"
        return super().write_title(node)


def _build_list(title: str, prompt: str, template: str = "add_line") -> Block:
    return Block(title, template, prompt=prompt, is_essential=True, takes_paragraph=False)


BLOCKS = {
    "overview": Block("Overview", "overview", 0, is_essential=True, web_link="url"),
    "overview.custom_fields": Block(
        "Custom fields", "custom_fields", 0, is_essential=True, web_link="value", has_defined_rows=True
    ),
    "sla": Block("Service levels", "sla", is_row=True),
    "parties": PartiesBlock("Parties", "table", 0, is_essential=True, pages={"system": "system", "team": "team"}),
    "topology": Block("Components", "topology", is_row=True),
    "contracts": _build_list("Contracts", "Add a contract", "add_contract"),
    "contracts.*": ContractBlock("Contract", "contract", 0),
    "contracts.*.authentication": Block("Authentication", "authentication", 4, is_row=True),
    "contracts.*.operations": _build_list("Operations", "Type a method and a path, or paste a curl command"),
    "contracts.*.operations.*": OperationBlock("Operation", "operation", 0, folds_in_long_list=True),
    "contracts.*.definition": Block("Definition", "definition", 4, asked_for="definitions", is_essential=True),
    "contracts.*.definition.frames": _build_list("Frames", "Type the name of a frame"),
    "contracts.*.definition.frames.*": Block("Frame", "frame", 0, folds_in_long_list=True),
    "contracts.*.errors": ErrorsBlock("Error handling", "table", 4, asked_for="calls"),
    "contracts.*.policy.retry": RetryBlock("Retries", "retry"),
    "contracts.*.policy.retry_budget": PolicyBlock("Retry budget", "retry_budget", asked_for="never"),
    "contracts.*.policy.circuit_breaker": PolicyBlock("Circuit breaker", "circuit_breaker"),
    "contracts.*.policy.rate_limit": PolicyBlock("Rate limits", "rate_limit"),
    "contracts.*.policy.timeouts": PolicyBlock("Timeouts", "timeouts"),
    "contracts.*.policy.operations": _build_list(
        "Settings of operations", "Name an operation whose settings differ", "add_settings"
    ),
    "contracts.*.policy.operations.*": PolicyBlock("Settings of", "operation_policy", 0),
    "contracts.*.policy.environments": _build_list(
        "Settings of environments", "Name an environment whose settings differ", "add_settings"
    ),
    "contracts.*.policy.environments.*": PolicyBlock("Settings in", "environment_policy", 0),
    "events": _build_list("Events", "Type the name of an event, or paste a CloudEvent"),
    "events.*": Block("Event", "event", 0, folds_in_long_list=True, pages={"type": "event"}),
    "topics": Block("Topics and queues", "table", asked_for="topics", is_stacked=True, pages={"name": "topic"}),
    "ordering": Block("Ordering guarantees", "table", asked_for="topics"),
    "deduplication": Block("Idempotency strategy", "deduplication", asked_for="events", is_row=True),
    "consistency": Block("Consistency model", "consistency", asked_for="events", is_row=True),
    "saga": Block("Saga", "saga", asked_for="never"),
    "testing.pact": Block(
        "Contract testing", "pact", asked_for="any call", is_row=True, has_test_results=True, web_link="broker_url"
    ),
    "testing.environments": TestsBlock("Test environments", "table"),
    "testing.scenarios": TestsBlock("Test scenarios", "table", has_test_results=True),
    "monitoring": Block("Automatic rollback", "roll_back", asked_for="never", is_row=True),
    "monitoring.metrics": Block("Key metrics", "table"),
    "monitoring.tracing": Block(
        "Distributed tracing", "tracing", asked_for="messages", is_row=True, web_link="dashboard_url"
    ),
    "monitoring.alert_routes": Block("Alert routing", "table"),
    "notes": replace(_build_list("Notes", "Add a note", template=""), adds_each_line=False),
    "notes.*": NoteBlock("Note", "note", 0, takes_paragraph=False),
    "attachments": Block("Attachments", "table", asked_for="never", takes_files=True),
    "answers": Block("Answers in place of values", "table", asked_for="never", takes_paragraph=False),
}
"""By the pattern of their places."""
