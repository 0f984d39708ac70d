"""Values that a record may leave out, because they follow from others. They are never stored or hashed."""

import re
from collections.abc import Collection

from . import DesignRecord
from .contracts import Contract, Operation
from .derived_names import derive_operation_name
from .ordering import Ordering
from .topics import Topic

_SCOPE = re.compile(r"(?:(?:per|by|for each|within an?|within)\s+)?`?([\w.$-]+)`?", re.IGNORECASE)
_GLOBAL_SCOPE = re.compile(r"global(?:ly)?|total|(?:per |(?:the )?whole )?(?:topic|queue)", re.IGNORECASE)
_SCOPES_WITHOUT_FIELD = ("key", "partition", "none", "-")


def list_named_operations(contract: Contract) -> tuple[Operation, ...]:
    """Return the operations, each with its stated name or with one from its method and path."""
    names = {operation.name for operation in contract.operations}
    if None not in names:
        return contract.operations
    operations = list(contract.operations)
    for index, operation in enumerate(operations):
        if operation.name is None:
            name = derive_operation_name(operation.method, operation.path or operation.webhook, names)
            names.add(name)
            operations[index] = operation.model_copy(update={"name": name})
    return tuple(operations)


def list_effective_topics(record: DesignRecord) -> tuple[Topic, ...]:
    """Return the topics, each with a kind, and with the key that strict order over several partitions implies."""
    keys = {row.topic: derive_key(row) for row in record.ordering if row.guarantee == "strict"}
    topics = []
    for topic in record.topics:
        key = topic.key
        if key is None and (topic.partitions or 1) > 1:
            key = keys.get(topic.name)
        topics.append(topic.model_copy(update={"kind": topic.kind or "topic", "key": key}))
    return tuple(topics)


def derive_key(ordering: Ordering) -> str | None:
    """Return the field that a scope names, such as tenantId for "Per tenantId"."""
    match = _SCOPE.fullmatch(ordering.scope or "")
    if match is None or is_global(ordering) or match[1].lower() in _SCOPES_WITHOUT_FIELD:
        return None
    return match[1]


def is_global(ordering: Ordering) -> bool:
    return _GLOBAL_SCOPE.fullmatch(ordering.scope or "") is not None


def list_other_queues(record: DesignRecord, places: Collection[str]) -> list[str]:
    """Return the record's dead-letter queues that aren't among these."""
    return sorted({topic.dead_letter for topic in record.topics if topic.dead_letter} - set(places))
