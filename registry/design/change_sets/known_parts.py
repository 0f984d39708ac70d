"""What a new consumer takes over from the records of the others: what is true of the provider, and nothing else.

The fields are listed, so that one that is added to the record isn't copied until someone decides so.
"""

from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from typing import Any

from ..diff.matching import find_shared_keys
from ..record.base import Part
from ..record.events import Event
from ..record.topics import Topic
from ..record.websockets import CONNECTION_FIELDS
from ..skeletons import Template
from .provided import Api, UsedOperation

Plain = dict[str, Any]
# The fields that are taken over, for each kind of part.
_OF_AUTHENTICATION = ("type", "second_type", "token_endpoint", "token_lifetime")
_OF_DEFINITION = (
    "proto",
    "graphql",
    "exchange",
    "exchange_type",
    "file_format",
    "file_encoding",
    "delimiter",
    *CONNECTION_FIELDS,
)
_OF_OPERATION = (
    "name",
    "method",
    "path",
    "webhook",
    "operation_id",
    "graphql_type",
    "request_media_type",
    "request_schema",
)
_OF_EVENT = (
    *("name", "type", "source", "subject", "published_by", "topic", "classification", "envelope", "media_type"),
    *("compatibility", "data_schema", "avro_schema", "proto_schema", "proto_message"),
)
_OF_TOPIC = ("name", "kind", "broker", "partitions", "replication_factor", "retention", "key", "producer")
_OF_ROWS = {
    "parameters": ("name", "location", "type", "required"),
    "headers": ("name", "required"),
    "responses": ("status", "media_type", "body_schema"),
    "error_responses": ("status", "media_type", "body_schema"),
    "close_codes": ("code", "meaning"),
    "frames": ("name", "real_name", "sent_by", "channel", "body_schema"),
    "columns": ("name", "type", "required"),
}


@dataclass(slots=True)
class KnownParts:
    contracts: list[Plain] = field(default_factory=list)
    events: list[Plain] = field(default_factory=list)
    topics: dict[str, Plain] = field(default_factory=dict)
    disputes: list[str] = field(default_factory=list)
    """What the other records disagree about. The most common value was taken."""

    def add_api(self, api: Api, routes: Collection[str]) -> None:
        copies = [use.contract for use in api.uses]
        operations = [operation for operation in api.operations if operation.route in routes]
        users = [use.contract for operation in operations for use, _ in operation.copies] or copies
        contract = _agree(copies, ("protocol", "idempotency_header"))
        contract["name"] = _make_unique(f"{api.traits.provider[:90]}-api", self.contracts)
        # It is only idempotent if all records that state this agree.
        if answers := {user.idempotent for user in users} - {None}:
            contract["idempotent"] = all(answers)
        contract["authentication"] = _agree([copy.authentication for copy in copies], _OF_AUTHENTICATION)
        contract["definition"] = _agree([copy.definition for copy in copies], _OF_DEFINITION)
        contract["errors"] = _agree_on_rows([copy.errors for copy in copies], ("status", "code"))
        shared_limits = [copy.policy.rate_limit for copy in copies if copy.policy.rate_limit.provider_limit_is_shared]
        if limit := _agree(shared_limits, ("provider_requests_per_minute", "provider_limit_is_shared")):
            contract["policy"] = {"rate_limit": limit}
        contract["operations"] = []
        for operation in operations:
            contract["operations"].append(_describe_operation(operation, contract["operations"]))
        contract["base_urls"] = []
        for fact in api.facts:
            if fact.path.startswith("base_urls"):
                environment = fact.path.removeprefix("base_urls[").removesuffix("].url")
                contract["base_urls"].append({"environment": environment, "url": fact.variants[0].value})
            if fact.is_disputed and fact.route in ("", *routes):
                self.disputes.append(fact.label)
        self.contracts.append(contract)

    def add_event(self, copies: list[Event], topics: list[Topic]) -> None:
        event = _agree(copies, _OF_EVENT)
        if len({(copy.data_schema, copy.avro_schema, copy.proto_schema) for copy in copies}) > 1:
            self.disputes.append(f"Schema of {event['type']}")
        if topics:
            name = _find_most_common(topic.name or "" for topic in topics)
            self.topics[name] = _agree([topic for topic in topics if topic.name == name], _OF_TOPIC)
            event["topic"] = name
        self.events.append(event)

    def build_template(self) -> Template:
        """Return a template with a place for each contract, which `fill` completes."""
        if not self.contracts:
            return Template("events", "", "asynchronous")
        protocols = tuple(contract.get("protocol", "other") for contract in self.contracts)
        return Template("known", "", "bidirectional" if self.events else "synchronous", protocols)

    def fill(self, document: Plain) -> None:
        for contract, known_fields in zip(document["contracts"], self.contracts, strict=True):
            urls = {row["environment"]: row for row in [*known_fields["base_urls"], *contract.get("base_urls", [])]}
            contract |= known_fields | {"base_urls": list(urls.values())}
        consumers = [
            party["system"] for party in document["parties"] if party["role"] == "consumer" and "system" in party
        ]
        document["events"] = [event | {"consumed_by": consumers} for event in self.events]
        document["topics"] = list(self.topics.values())


def _describe_operation(operation: UsedOperation, others: list[Plain]) -> Plain:
    path = _find_most_common(copy.path for _, copy in operation.copies)
    plain = _agree([copy for _, copy in operation.copies if copy.path == path], _OF_OPERATION)
    if "name" in plain:
        plain["name"] = _make_unique(plain["name"], others)
    return plain | {"deprecation": operation.deprecation}


def _agree(copies: Iterable[Part], names: Iterable[str]) -> Plain:
    """Return what most copies state in these fields, and in the rows of their tables."""
    parts = list(copies)
    plain = {}
    for name in names:
        if stated := [getattr(part, name) for part in parts if getattr(part, name) is not None]:
            plain[name] = _find_most_common(stated)
    for name, row_names in _OF_ROWS.items():
        if rows := _agree_on_rows([getattr(part, name, ()) for part in parts], row_names):
            plain[name] = rows
    return plain


def _agree_on_rows(tables: list[tuple[Part, ...]], names: tuple[str, ...]) -> list[Plain]:
    """Return the rows that the tables share.

    A row that fewer than half of the tables have is taken for a consumer's own.
    """
    tables = [table for table in tables if table]
    rows_by_key: dict[str, list[Part]] = {}
    shared_keys = find_shared_keys(*tables)
    for table in tables:
        for row in table:
            if key := row.full_key if row.item_key in shared_keys else row.item_key:
                rows_by_key.setdefault(key, []).append(row)
    return [_agree(rows, names) for rows in rows_by_key.values() if 2 * len(rows) >= len(tables)]


def _find_most_common[Value](values: Iterable[Value]) -> Value:
    return Counter(values).most_common(1)[0][0]


def _make_unique(name: str, others: list[Plain]) -> str:
    if any(other.get("name") == name for other in others):
        return f"{name[:95]}-{len(others) + 1}"
    return name
