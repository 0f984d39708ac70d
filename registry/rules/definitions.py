"""What each protocol needs: sources that can be read, exchanges and keys that agree, names and times of files."""

from ..definitions import files, graphql, proto, routing, schedules, sources
from ..definitions.flaws import SyntaxProblem
from ..record import labels
from ..record.contracts import Definition
from ..record.findings import Severity
from .base import Place, Said, rule


def _proto(place: Place[Definition]) -> proto.ParseResult | None:
    text = place.part.proto
    return proto.read(text) if text is not None and sources.is_within_limit(place.record, place.part) else None


def _graphql(place: Place[Definition]) -> graphql.ParseResult | None:
    text = place.part.graphql
    return graphql.read(text) if text is not None and sources.is_within_limit(place.record, place.part) else None


def _at(flaw: SyntaxProblem) -> str:
    text = str(flaw)
    return f"{text[:1].upper()}{text[1:]}."


@rule("definition-foreign", Severity.HINT, "Part of another protocol's definition", on=Definition)
def definition_foreign(place: Place[Definition]) -> Said:
    """Settings for another protocol have no effect. They are usually left over from a copied contract.

    Example: a REST contract with an exchange and a routing key.

    Remove it, or correct the protocol.
    """
    protocol = place.contract.protocol
    for name, info in Definition.model_fields.items() if protocol else ():
        extra = info.json_schema_extra
        other = extra["protocol"] if isinstance(extra, dict) else protocol
        if other != protocol and getattr(place.part, name):
            yield name, f"Belongs to {other}, but the protocol is {protocol}.", "Remove it, or correct the protocol."


@rule("source-unchecked", Severity.HINT, "Too long to be checked", on=Definition)
def source_unchecked(place: Place[Definition]) -> Said:
    """The sources in one record are checked and shown as tables up to 250,000 characters in all, to protect the
    registry from overload.

    Example: two contracts with a .proto source of 150,000 characters each. The second is not checked.

    Keep only the services and types that this integration uses. The record can also be submitted as it is.
    """
    if not sources.is_within_limit(place.record, place.part):
        for name in ("proto", "graphql"):
            if getattr(place.part, name) is not None:
                message = f"The sources of this record are longer than {sources.MAX_LENGTH:,} characters together."
                yield name, message, "Keep the services and types this integration uses."


# --- Protocol Buffers -------------------------------------------------------------------------------------------------


@rule("proto-invalid", Severity.ERROR, "protoc refuses the .proto source", on=Definition)
def proto_invalid(place: Place[Definition]) -> Said:
    """Clients and servers are generated from this source, and protoc refuses it: for example because of an undeclared
    type, a number that is used twice, conflicting names or a missing bracket.

    Bad: message Order { string id = 1; Money sum = 1; } without a message Money. Good: the same with Money declared,
    and the number 2.

    Correct the source at the line and column shown.
    """
    found = _proto(place)
    for flaw in found.problems if found else ():
        yield "proto", _at(flaw), flaw.fix


@rule("proto-import-missing", Severity.WARNING, "The .proto source imports another file", on=Definition)
def proto_import_missing(place: Place[Definition]) -> Said:
    """The design record is signed with everything in it. An imported file could change after signing, and its
    declarations can't be checked here. Files of google/protobuf/ are included in protoc and can be imported.

    Bad: import "shop/money.proto". Good: message Money in the source itself, or import
    "google/protobuf/timestamp.proto".

    Copy the parts you use into the source, or state where the file is kept when you submit.
    """
    found = _proto(place)
    for each in proto.list_missing_imports(found.file) if found and found.file else ():
        yield (
            "proto",
            f"Line {each.at.line}, column {each.at.column}: {each.name[:200]} is not in the record.",
            "Copy the parts you use into the source.",
        )


@rule("proto-empty", Severity.ERROR, "No service in the .proto source", on=Definition)
def proto_empty(place: Place[Definition]) -> Said:
    """Clients are generated from services and their methods. With messages alone, there is nothing to call.

    Bad: message Order { string id = 1; }. Good: the same and service Orders { rpc Get (Id) returns (Order); }.

    Add the service and its methods.
    """
    found = _proto(place)
    if found is None or found.file is None:
        return
    if not any(service.methods for service in found.file.services):
        yield "proto", "Contains no service with an rpc.", "Add a service and its methods."
        return
    for each in found.file.services:
        if not each.methods:
            message = f"Line {each.at.line}, column {each.at.column}: the service {each.name} has no method."
            yield "proto", message, "Add one, or remove the service.", Severity.WARNING


# --- GraphQL ----------------------------------------------------------------------------------------------------------


@rule("graphql-invalid", Severity.ERROR, "The GraphQL source has errors", on=Definition)
def graphql_invalid(place: Place[Definition]) -> Said:
    """Servers refuse a schema with undeclared types, and queries that don't match the schema. If the record contains
    queries without a schema, only the queries themselves are checked.

    Bad: type Query { order(id: ID!): Ordre }. Good: type Query { order(id: ID!): Order } with type Order.

    Correct the source at the line and column shown.
    """
    found = _graphql(place)
    for flaw in found.problems if found else ():
        yield "graphql", _at(flaw), flaw.fix


@rule("graphql-empty", Severity.ERROR, "No types or queries in the GraphQL", on=Definition)
def graphql_empty(place: Place[Definition]) -> Said:
    """A GraphQL contract contains either the schema (type Query { … }) or the queries and mutations that the consumer
    uses. Without a query, mutation or subscription, there is nothing to call.

    Bad: type Order { id: ID! }. Good: query Order($id: ID!) { order(id: $id) { state } }.

    Paste the schema, or the queries.
    """
    found = _graphql(place)
    if found is not None and found.document is not None and not found.operations:
        yield "graphql", "Contains no query, mutation or subscription.", "Paste the schema, or the queries used."


# --- AMQP -------------------------------------------------------------------------------------------------------------


@rule("routing-unfit", Severity.ERROR, "The routing key does not fit the exchange", on=Definition)
def routing_unfit(place: Place[Definition]) -> Said:
    """A direct exchange compares the routing key literally, a topic exchange uses patterns, a headers exchange uses
    headers, and a fanout exchange ignores the key. The broker accepts a key of the wrong kind, but the queue receives
    no messages.

    Bad: exchange type direct, routing key order.*. Good: exchange type topic, routing key order.*.

    Correct the key or the exchange type. In patterns, * stands for one word between dots and # for any number of words.
    """
    yield from routing.find_problems(place.part)


@rule("exchange-type-missing", Severity.HINT, "The exchange's type is not stated", on=Definition)
def exchange_type_missing(place: Place[Definition]) -> Said:
    """The exchange type determines whether order.* is a pattern or a literal key. Without it, consumers have to guess
    how to bind their queues.

    Example: exchange orders, routing key order.*. Better: the same with the type topic.

    State the type.
    """
    own = place.part
    if own.exchange is not None and own.exchange_type is None and place.contract.protocol == "amqp":
        yield (
            "exchange_type",
            f"The type of the exchange {own.exchange[:80]} is not stated.",
            "State it, such as topic.",
        )


# --- files ------------------------------------------------------------------------------------------------------------


@rule("file-name-fixed", Severity.WARNING, "Every file has the same name", on=Definition)
def file_name_fixed(place: Place[Definition]) -> Said:
    """If the name never changes, a new file can overwrite the previous one before it is read.

    Bad: settlement.csv. Good: settlement-{date}.csv.

    Add a date or a number to the name.
    """
    pattern = place.part.file_pattern
    if pattern is not None and not files.read(pattern).varies:
        yield "file_pattern", f"{pattern} is the same for every file.", "Put {date} or a number into it."


@rule("file-pattern-invalid", Severity.ERROR, "Invalid file name pattern", on=Definition)
def file_pattern_invalid(place: Place[Definition]) -> Said:
    """Producer and consumer both create file names from this pattern. If it contains an unbalanced brace or an unknown
    date code, they may create different names.

    Bad: settlement-{date.csv, settlement-%Q.csv. Good: settlement-{date}.csv, settlement-%Y%m%d.csv.

    Write placeholders in braces, and dates in braces or as strftime codes. * and ? stand for any characters.
    """
    pattern = place.part.file_pattern
    for wrong, fix in files.read(pattern).problems if pattern is not None else ():
        yield "file_pattern", f"In {pattern} {wrong}.", fix


@rule("file-format-unfit", Severity.WARNING, "File extension and format differ", on=Definition)
def file_format_unfit(place: Place[Definition]) -> Said:
    """Many tools detect the format by the file extension: a CSV file called .json is read by the wrong parser.

    Bad: settlement-{date}.json, format CSV. Good: settlement-{date}.csv, format CSV.

    Correct the name or the format.
    """
    own = place.part
    if not files.has_matching_extension(own):
        yield (
            "file_format",
            f"{own.file_pattern} ends in .{files.get_extension(own.file_pattern or '')}.",
            ("Correct the name or the format."),
        )


@rule("file-text-unfit", Severity.WARNING, "Encoding or delimiter does not fit the format", on=Definition)
def file_text_unfit(place: Place[Definition]) -> Said:
    """Only CSV files have a delimiter, and binary formats such as Parquet and Avro have no encoding. A file with an
    unknown encoding can't be read.

    Bad: format JSON, delimiter semicolon; encoding UTF8-LATIN. Good: format CSV, delimiter semicolon, encoding UTF-8.

    Correct the encoding, or remove the field that doesn't apply.
    """
    own = place.part
    if own.delimiter is not None and own.file_format is not None and own.file_format != "csv":
        yield (
            "delimiter",
            f"{labels.format_choice(own.file_format)} has no delimiter.",
            "Remove it, or correct the format.",
        )
    if own.file_encoding is not None and own.file_format is not None and own.file_format in ("parquet", "avro"):
        yield "file_encoding", f"{labels.format_choice(own.file_format)} is not a text format.", "Remove the encoding."
    elif own.file_encoding is not None and (flaw := files.find_encoding_problem(own.file_encoding)):
        yield "file_encoding", f"{flaw}.", "Write one such as UTF-8 or ISO-8859-1."


@rule("schedule-invalid", Severity.ERROR, "Impossible schedule", on=Definition)
def schedule_invalid(place: Place[Definition]) -> Said:
    """This text looks like a cron expression, an interval or a time zone, but it is not valid: for example, 30 February
    and the time zone Europe/Amsterdm don't exist.

    Bad: 61 2 * * *. Good: 30 2 * * * Europe/Amsterdam, or daily at 02:30 Europe/Amsterdam.

    Correct it, or describe the schedule in words.
    """
    if place.part.schedule is not None:
        for wrong, fix in schedules.read(place.part.schedule).problems:
            yield "schedule", f"{wrong[:1].upper()}{wrong[1:]}.", fix


@rule("schedule-unread", Severity.HINT, "Schedule not machine-readable", on=Definition)
def schedule_unread(place: Place[Definition]) -> Said:
    """For schedules such as “daily at 02:30 UTC”, cron expressions and ISO 8601 intervals, the registry shows when the
    next file is due. Any other text is shown as it is.

    Example: when the ledger is closed. Better: daily at 02:30 Europe/Amsterdam, where there is such a time.

    Use one of these forms. If there is no fixed time, no change is needed.
    """
    if place.part.schedule is not None and not schedules.read(place.part.schedule).is_understood:
        yield (
            "schedule",
            "No times can be calculated from this text.",
            "Write it like daily at 02:30 Europe/Amsterdam.",
        )


@rule("schedule-zone-missing", Severity.WARNING, "A time of day without a time zone", on=Definition)
def schedule_zone_missing(place: Place[Definition]) -> Said:
    """Without a time zone, each side may read 02:30 as its own local time, and daylight saving time moves it twice a
    year. The registry assumes UTC.

    Bad: daily at 02:30. Good: daily at 02:30 Europe/Amsterdam.

    Add the time zone, or UTC.
    """
    if place.part.schedule is not None:
        found = schedules.read(place.part.schedule)
        if found.is_by_clock and not found.zone:
            yield "schedule", "It names a time of day, but no time zone.", "Add one such as Europe/Amsterdam, or UTC."
