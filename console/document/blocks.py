"""The blocks of the document. A block is a part of the record, without the blocks inside it."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Block:
    title: str
    template: str = ""
    """Its layout in templates/console/document/blocks/. Values that the layout doesn't place are listed below it."""
    heading_level: int = 3
    """0 if the layout has its own heading, or needs none."""
    asked_for: str = "all"
    """Whether it shows blanks while it is empty: see `Drawing.is_asked_for`."""
    prompt: str = ""
    """For a list whose items are blocks: what to type to add one."""
    is_row: bool = False
    """Whether its heading is the label of a row, with the sentences beside it."""


BLOCKS = {
    "overview": Block("Overview", "overview", 0),
    "overview.custom_fields": Block("Custom fields", "custom_fields", 0),
    "sla": Block("Service levels", "sla", 3, is_row=True),
    "parties": Block("Parties", "table", 0),
    "topology": Block("Components", "topology", 3, is_row=True),
    "contracts": Block("Contracts", prompt="Add a contract"),
    "contracts.*": Block("Contract", "contract", 0),
    "contracts.*.authentication": Block("Authentication", "authentication", 4, is_row=True),
    "contracts.*.operations": Block("Operations", prompt="Type a method and a path, or paste a curl command"),
    "contracts.*.operations.*": Block("Operation", "operation", 0),
    "contracts.*.definition": Block("Definition", "definition", 4, asked_for="definitions"),
    "contracts.*.definition.frames": Block("Frames", prompt="Type the name of a frame"),
    "contracts.*.definition.frames.*": Block("Frame", "frame", 0),
    "contracts.*.errors": Block("Error handling", "table", 4, asked_for="calls"),
    "contracts.*.policy.retry": Block("Retries", "retry", 4, asked_for="calls", is_row=True),
    "contracts.*.policy.retry_budget": Block("Retry budget", "retry_budget", 4, asked_for="never", is_row=True),
    "contracts.*.policy.circuit_breaker": Block(
        "Circuit breaker", "circuit_breaker", 4, asked_for="calls", is_row=True
    ),
    "contracts.*.policy.rate_limit": Block("Rate limits", "rate_limit", 4, asked_for="calls", is_row=True),
    "contracts.*.policy.timeouts": Block("Timeouts", "timeouts", 4, asked_for="calls", is_row=True),
    "contracts.*.policy.operations": Block("Settings of operations", prompt="Name an operation whose settings differ"),
    "contracts.*.policy.operations.*": Block("Settings of", "operation_policy", 0, is_row=True),
    "contracts.*.policy.environments": Block(
        "Settings of environments", prompt="Name an environment whose settings differ"
    ),
    "contracts.*.policy.environments.*": Block("Settings in", "environment_policy", 0, is_row=True),
    "events": Block("Events", prompt="Type the name of an event, or paste a CloudEvent"),
    "events.*": Block("Event", "event", 0),
    "topics": Block("Topics and queues", "table", 3, asked_for="topics"),
    "ordering": Block("Ordering guarantees", "table", 3, asked_for="topics"),
    "deduplication": Block("Idempotency strategy", "deduplication", 3, asked_for="events", is_row=True),
    "consistency": Block("Consistency model", "consistency", 3, asked_for="events", is_row=True),
    "saga": Block("Saga", "saga", 3, asked_for="never"),
    "testing.pact": Block("Contract testing", "pact", 3, asked_for="any call", is_row=True),
    "testing.environments": Block("Test environments", "table", 3),
    "testing.scenarios": Block("Test scenarios", "table", 3),
    "monitoring": Block("Automatic rollback", "roll_back", 3, asked_for="never", is_row=True),
    "monitoring.metrics": Block("Key metrics", "table", 3),
    "monitoring.tracing": Block("Distributed tracing", "tracing", 3, asked_for="messages", is_row=True),
    "monitoring.alert_routes": Block("Alert routing", "table", 3),
    "notes": Block("Notes", prompt="Add a note"),
    "notes.*": Block("Note", "note", 0),
    "attachments": Block("Attachments", "table", 3, asked_for="never"),
    "answers": Block("Answers in place of values", "table", 3, asked_for="never"),
}
"""By address, in which * is any position."""
