"""Every block, by the pattern of its place."""

from registry.design.record import DesignRecord
from registry.design.writing.identities import Identities
from registry.document.blocks.alert_routes import AlertRoutesBlock
from registry.document.blocks.contracts import ContractBlock, ContractList, ErrorsBlock
from registry.document.blocks.events import EventBlock, EventList
from registry.document.blocks.frames import FrameBlock, FrameList
from registry.document.blocks.metrics import MetricsBlock
from registry.document.blocks.notes import NoteBlock, NoteList
from registry.document.blocks.operations import DefinitionBlock, OperationBlock, OperationList
from registry.document.blocks.overview import CustomFieldsBlock, PartiesBlock
from registry.document.blocks.policies import (
    BreakerBlock,
    EnvironmentList,
    OperationSettingsBlock,
    OperationSettingsList,
    PolicyBlock,
    RetryBlock,
    TimeoutsBlock,
)
from registry.document.blocks.topics import MessageRetryBlock, TopicTable
from registry.document.nodes import Block, Node

BLOCKS = {
    "overview": Block("Overview", "overview", 0, is_essential=True, web_link="url"),
    "overview.custom_fields": CustomFieldsBlock(
        "Custom fields", "custom_fields", 0, is_essential=True, web_link="value", has_defined_rows=True
    ),
    "sla": Block("Service levels", "sla", is_row=True),
    "parties": PartiesBlock("Parties", "table", 0, is_essential=True, pages={"system": "system", "team": "team"}),
    "topology": Block("Components", "topology", is_row=True),
    "contracts": ContractList("Contracts", "add_contract", prompt="Add a contract"),
    "contracts.*": ContractBlock("Contract", "contract", 0),
    "contracts.*.authentication": Block("Authentication", "authentication", 4, is_row=True),
    "contracts.*.operations": OperationList("Operations", prompt="Type a method and a path, or paste a curl command"),
    "contracts.*.operations.*": OperationBlock("Operation", "operation", 0, folds_in_long_list=True),
    "contracts.*.definition": DefinitionBlock(
        "Definition", "definition", 4, asked_for="definitions", is_essential=True
    ),
    "contracts.*.definition.frames": FrameList("Frames", prompt="Type the name of a frame"),
    "contracts.*.definition.frames.*": FrameBlock("Frame", "frame", 0, folds_in_long_list=True),
    "contracts.*.errors": ErrorsBlock("Error handling", "errors", 4, asked_for="calls"),
    "contracts.*.policy.retry": RetryBlock("Retries", "retry", asked_for="connections"),
    "contracts.*.policy.retry_budget": PolicyBlock("Retry budget", "retry_budget", asked_for="never"),
    "contracts.*.policy.circuit_breaker": BreakerBlock("Circuit breaker", "circuit_breaker"),
    "contracts.*.policy.rate_limit": PolicyBlock("Rate limits", "rate_limit"),
    "contracts.*.policy.timeouts": TimeoutsBlock("Timeouts", "timeouts"),
    "contracts.*.policy.operations": OperationSettingsList(
        "Settings per operation", "add_settings", prompt="Name an operation whose settings differ"
    ),
    "contracts.*.policy.operations.*": OperationSettingsBlock("Settings of", "operation_policy", 0),
    "contracts.*.policy.environments": EnvironmentList(
        "Settings per environment", "add_settings", prompt="Name an environment whose settings differ"
    ),
    "contracts.*.policy.environments.*": PolicyBlock("Settings in", "environment_policy", 0),
    "events": EventList("Events", prompt="Type the name of an event, or paste a CloudEvent"),
    "events.*": EventBlock("Event", "event", 0, folds_in_long_list=True, pages={"type": "event"}),
    "topics": TopicTable("Topics and queues", "table", asked_for="topics", is_stacked=True, pages={"name": "topic"}),
    "topics.*.retry": MessageRetryBlock("Retries of", "message_retry", 4, asked_for="never"),
    "ordering": TopicTable("Ordering guarantees", "table", asked_for="topics"),
    "deduplication": Block("Idempotency strategy", "deduplication", asked_for="events", is_row=True),
    "consistency": Block("Consistency model", "consistency", asked_for="events", is_row=True),
    "saga": Block("Saga", "saga", asked_for="never"),
    "testing.pact": Block(
        "Contract testing", "pact", asked_for="any call", is_row=True, has_test_results=True, web_link="broker_url"
    ),
    "testing.environments": Block("Test environments", "table"),
    "testing.scenarios": Block("Test scenarios", "table", has_test_results=True),
    "monitoring": Block("Automatic rollback", "roll_back", asked_for="never", is_row=True),
    "monitoring.metrics": MetricsBlock("Key metrics", "table"),
    "monitoring.tracing": Block(
        "Distributed tracing", "tracing", asked_for="messages", is_row=True, web_link="dashboard_url"
    ),
    "monitoring.alert_routes": AlertRoutesBlock("Alert routing", "table"),
    "notes": NoteList("Notes", "", prompt="Add a note"),
    "notes.*": NoteBlock("Note", "note", 0, takes_paragraph=False),
    "attachments": Block("Attachments", "table", asked_for="never", takes_files=True),
    "answers": Block("Answers in place of values", "table", asked_for="never", takes_paragraph=False),
}


def _list_outer_patterns() -> set[str]:
    patterns: set[str] = set()
    for pattern in BLOCKS:
        steps = pattern.split(".")
        patterns.update(".".join(steps[:length]) for length in range(len(steps)))
    return patterns


class DocumentNode(Node):
    BLOCKS = BLOCKS
    OUTER_PATTERNS = _list_outer_patterns()


def build_tree(record: DesignRecord, identities: Identities | None = None) -> Node:
    return DocumentNode.from_record(record, identities)
