"""How one block is to be drawn: open or folded, with blanks or without."""

from dataclasses import dataclass
from functools import cached_property
from typing import Any

from django.utils.safestring import SafeString

from registry.design.record.protocols import Traits, get_traits
from registry.document.alert_coverage import AlertRow
from registry.document.block_form import BlockForm
from registry.document.compared_nodes import has_changes
from registry.document.document_view import DocumentView
from registry.document.nodes import Node

MAX_OPEN_ITEMS = 10
"""A longer list of operations, frames or events has one line for each."""


@dataclass(frozen=True)
class Drawing:
    view: DocumentView
    node: Node
    form: BlockForm | None = None

    @property
    def id(self) -> str:
        return f"block-{self.node.address}"

    @property
    def title(self) -> str:
        return self.node.block_title

    @property
    def asks(self) -> bool:
        """Whether it shows what the template asks for, even where nothing is stated."""
        return self.form is not None or self.view.is_draft

    @property
    def protocol(self) -> str | None:
        """The protocol of the block's contract. Outside a contract, it is "file" if the record only transfers files."""
        if contract := self.node.contract:
            protocol: str | None = contract.stored.protocol
            return protocol
        return "file" if self.view.record.has_only_files else None

    @property
    def traits(self) -> Traits:
        return get_traits(self.protocol)

    @cached_property
    def is_unused(self) -> bool:
        if self.form or self.node.index is not None or self.node.is_stated:
            return False
        if self.node.answer or self.live_values or self.fallbacks or self.alert_rows:
            return False
        return not (self.view.is_draft and self.is_asked_for)

    @property
    def alert_rows(self) -> list[AlertRow]:
        return self.view.alert_rows if self.node.block.shows_alerts else []

    @property
    def folds_alerts(self) -> bool:
        """The alerts repeat the metrics and the routes, so they are folded unless there is something to decide."""
        if not self.alert_rows or self.view.is_on_paper or self.view.has_changed_alerts:
            return False
        return self.view.is_for_review or not self.unrouted_alerts

    @property
    def unrouted_alerts(self) -> list[str]:
        return [alert.condition for alert in self.alert_rows if not alert.receivers]

    @property
    def durations_html(self) -> SafeString:
        return self.view.render_durations(self.node)

    @property
    def is_asked_for(self) -> bool:
        """Whether the record is of a kind that needs this block, so that a draft shows its blanks."""
        record = self.view.record
        match self.node.block.asked_for:
            case "calls":
                return self.traits.is_call
            case "connections":
                return self.traits.is_routable
            case "definitions":
                return self.traits.has_definition
            case "any call":
                return any(contract.traits.is_call for contract in record.contracts)
            case "messages":
                return record.overview.type != "file_based" and not record.has_only_files
            case "events":
                return bool(record.topics or record.events) or record.overview.type == "asynchronous"
            case "topics" if not record.events:
                return bool(record.topics) or record.overview.type == "asynchronous"
            case "topics":
                return bool(record.topics) or any(not event.webhook for event in record.events)
        return self.node.block.asked_for == "all"

    @property
    def fits_protocol(self) -> bool:
        """Whether the block applies to the protocol. One with a finding always does, so that it can be filled in."""
        return self.node.spec.applies_to(self.protocol) or self.node.address in self.view.findings_by_block

    @property
    def is_row(self) -> bool:
        return self.node.block.is_row or bool(self.node.answer and not self.form)

    @property
    def may_use_sdk(self) -> bool:
        """Another company's calls don't follow the rules of our SDKs."""
        contract = self.node.contract
        return contract is not None and contract.stored.consumer not in self.view.names.external_systems

    @cached_property
    def fallbacks(self) -> str:
        sentence = self.node.block.describe_fallbacks(self.node)
        return sentence if sentence and self.may_use_sdk else ""

    @cached_property
    def shows_everything(self) -> bool:
        """Whether nothing in the block is folded. A review never folds a change, and all of a first version is new."""
        view = self.view
        if self.form or view.is_on_paper or (view.is_for_review and view.before is None) or has_changes(self.node):
            return True
        return self.node.address in view.addresses_with_remarks

    @property
    def is_unfolded(self) -> bool:
        """Whether an operation is drawn open, even if it has no blanks."""
        has_findings = self.node.address in self.view.findings_by_block
        return self.shows_everything or has_findings or self._is_wished()

    def _is_wished(self) -> bool:
        """Whether the page's address asks to unfold this block."""
        node = self.node
        for wish in self.view.unfolded:
            if wish in ("all", node.id, node.id.rpartition(".")[0]) or wish.startswith(node.pointer):
                return True
        return False

    @cached_property
    def context(self) -> dict[str, Any]:
        """`shows` has the fields that a sentence includes, and `has` those with a value for an optional clause."""
        shows, has = {}, {}
        for child in self.node if self.node.spec.kind == "group" and not self.is_folded else ():
            if child.is_value:
                is_offered = self.form is not None and child in self.form.added
                shows[child.spec.name] = self.asks or child.is_stated
                has[child.spec.name] = child.is_stated and not child.answer and not is_offered
        context = {"drawing": self, "view": self.view, "node": self.node, "form": self.form, "asks": self.asks}
        return context | {"shows": shows, "has": has, "line": ""} | self.view.page_context

    @cached_property
    def is_folded(self) -> bool:
        if self.node in self.view.folded_contracts:
            return True
        items = self.node.parent
        if self.form or not items or not self.node.block.folds_in_long_list or len(items.children) <= MAX_OPEN_ITEMS:
            return False
        if self.node.change or self.node.moved_from or self.view.is_on_paper:
            return False
        return not self._is_wished()

    @cached_property
    def live_values(self) -> list[tuple[Node, str]]:
        """The values that are live with another value, each with that value."""
        sentences = self.view.live_values
        if not any(address.startswith(self.node.address) for address in sentences):
            return []
        return [(node, sentences[node.address]) for node in self.node.walk_block() if node.address in sentences]

    @property
    def is_pictured_in_summary(self) -> bool:
        """A review draws changed retries above its document, as they were and as they will be."""
        return self.view.is_for_review and self.view.before is not None and bool(self.node.change)

    @property
    def item_changes(self) -> list[str]:
        """What happened to the block or to its rows as a whole, which marked values don't say."""
        sentences = []
        for row in self.node.walk_block() if self.node.change or self.node.moved_from else ():
            title = row.block_title if row.is_block else row.label
            if row.moved_from:
                sentences.append(f"{title} moved from place {row.moved_from} to {row.numbers[-1]}.")
            elif row.change == "added" and any(value.is_value and value.is_stated for value in row.walk_block()):
                continue
            elif row.change in ("added", "removed") and row.parent and row.parent.change == "changed":
                sentences.append(f"{row.change.capitalize()}: {title}.")
        return sentences
