"""What each protocol needs: sources that can be read, exchanges and keys that agree, names and times of files."""

from ..definitions import files, graphql, proto, routing, schedules, sources
from ..definitions.syntax_problems import SyntaxProblem
from ..record import labels
from ..record.contracts import Definition
from ..record.findings import Severity
from .base import Place, RuleResults, rule


def _read_proto(place: Place[Definition]) -> proto.ParseResult | None:
    text = place.part.proto
    return proto.read(text) if text is not None and sources.is_within_limit(place.record, place.part) else None


def _read_graphql(place: Place[Definition]) -> graphql.ParseResult | None:
    text = place.part.graphql
    return graphql.read(text) if text is not None and sources.is_within_limit(place.record, place.part) else None


def _format_problem(problem: SyntaxProblem) -> str:
    text = str(problem)
    return f"{text[:1].upper()}{text[1:]}."


@rule("definition-foreign", Severity.HINT, "Part of another protocol's definition", on=Definition)
def check_definition_foreign(place: Place[Definition]) -> RuleResults:
    """Settings for another protocol have no effect. They are usually left over from a copied contract.

    Example: a REST contract with an exchange and a routing key.

    Remove it, or correct the protocol.
    """
    protocol = place.contract.protocol
    for name, field_info in Definition.model_fields.items() if protocol else ():
        extra = field_info.json_schema_extra
        field_protocol = extra.get("protocol", protocol) if isinstance(extra, dict) else protocol
        if field_protocol != protocol and getattr(place.part, name):
            yield (
                name,
                f"Belongs to {field_protocol}, but the protocol is {protocol}.",
                "Remove it, or correct the protocol.",
            )


@rule("source-unchecked", Severity.HINT, "Too long to be checked", on=Definition)
def check_source_unchecked(place: Place[Definition]) -> RuleResults:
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
def check_proto_invalid(place: Place[Definition]) -> RuleResults:
    """Clients and servers are generated from this source, and protoc refuses it: for example because of an undeclared
    type, a number that is used twice, conflicting names or a missing bracket.

    Bad: message Order { string id = 1; Money sum = 1; } without a message Money. Good: the same with Money declared,
    and the number 2.

    Correct the source at the line and column shown.
    """
    parsed = _read_proto(place)
    for problem in parsed.problems if parsed else ():
        yield "proto", _format_problem(problem), problem.fix


@rule("proto-import-missing", Severity.WARNING, "The .proto source imports another file", on=Definition)
def check_proto_import_missing(place: Place[Definition]) -> RuleResults:
    """The design record is signed with everything in it. An imported file could change after signing, and its
    declarations can't be checked here. Files of google/protobuf/ are included in protoc and can be imported.

    Bad: import "shop/money.proto". Good: message Money in the source itself, or import
    "google/protobuf/timestamp.proto".

    Copy the parts you use into the source, or state where the file is kept when you submit.
    """
    parsed = _read_proto(place)
    for import_ in proto.list_missing_imports(parsed.file) if parsed and parsed.file else ():
        yield (
            "proto",
            f"Line {import_.at.line}, column {import_.at.column}: {import_.name[:200]} is not in the record.",
            "Copy the parts you use into the source.",
        )


@rule("proto-empty", Severity.ERROR, "No service in the .proto source", on=Definition)
def check_proto_empty(place: Place[Definition]) -> RuleResults:
    """Clients are generated from services and their methods. With messages alone, there is nothing to call.

    Bad: message Order { string id = 1; }. Good: the same and service Orders { rpc Get (Id) returns (Order); }.

    Add the service and its methods.
    """
    parsed = _read_proto(place)
    if parsed is None or parsed.file is None:
        return
    if not any(service.methods for service in parsed.file.services):
        yield "proto", "Contains no service with an rpc.", "Add a service and its methods."
        return
    for service in parsed.file.services:
        if not service.methods:
            message = f"Line {service.at.line}, column {service.at.column}: the service {service.name} has no method."
            yield "proto", message, "Add one, or remove the service.", Severity.WARNING


# --- GraphQL ----------------------------------------------------------------------------------------------------------


@rule("graphql-invalid", Severity.ERROR, "The GraphQL source has errors", on=Definition)
def check_graphql_invalid(place: Place[Definition]) -> RuleResults:
    """Servers refuse a schema with undeclared types, and queries that don't match the schema. If the record contains
    queries without a schema, only the queries themselves are checked.

    Bad: type Query { order(id: ID!): Ordre }. Good: type Query { order(id: ID!): Order } with type Order.

    Correct the source at the line and column shown.
    """
    parsed = _read_graphql(place)
    for problem in parsed.problems if parsed else ():
        yield "graphql", _format_problem(problem), problem.fix


@rule("graphql-empty", Severity.ERROR, "No types or queries in the GraphQL", on=Definition)
def check_graphql_empty(place: Place[Definition]) -> RuleResults:
    """A GraphQL contract contains either the schema (type Query { … }) or the queries and mutations that the consumer
    uses. Without a query, mutation or subscription, there is nothing to call.

    Bad: type Order { id: ID! }. Good: query Order($id: ID!) { order(id: $id) { state } }.

    Paste the schema, or the queries.
    """
    parsed = _read_graphql(place)
    if parsed is not None and parsed.document is not None and not parsed.operations:
        yield "graphql", "Contains no query, mutation or subscription.", "Paste the schema, or the queries used."


# --- AMQP -------------------------------------------------------------------------------------------------------------


@rule("routing-unfit", Severity.ERROR, "The routing key does not fit the exchange", on=Definition)
def check_routing_mismatch(place: Place[Definition]) -> RuleResults:
    """A direct exchange compares the routing key literally, a topic exchange uses patterns, a headers exchange uses
    headers, and a fanout exchange ignores the key. The broker accepts a key of the wrong kind, but the queue receives
    no messages.

    Bad: exchange type direct, routing key order.*. Good: exchange type topic, routing key order.*.

    Correct the key or the exchange type. In patterns, * stands for one word between dots and # for any number of words.
    """
    yield from routing.find_problems(place.part)


@rule("exchange-type-missing", Severity.HINT, "The exchange's type is not stated", on=Definition)
def check_exchange_type_missing(place: Place[Definition]) -> RuleResults:
    """The exchange type determines whether order.* is a pattern or a literal key. Without it, consumers have to guess
    how to bind their queues.

    Example: exchange orders, routing key order.*. Better: the same with the type topic.

    State the type.
    """
    definition = place.part
    if definition.exchange is not None and definition.exchange_type is None and place.contract.protocol == "amqp":
        yield (
            "exchange_type",
            f"The type of the exchange {definition.exchange[:80]} is not stated.",
            "State it, such as topic.",
        )


# --- files ------------------------------------------------------------------------------------------------------------


@rule("file-name-fixed", Severity.WARNING, "Every file has the same name", on=Definition)
def check_file_name_fixed(place: Place[Definition]) -> RuleResults:
    """If the name never changes, a new file can overwrite the previous one before it is read.

    Bad: settlement.csv. Good: settlement-{date}.csv.

    Add a date or a number to the name.
    """
    pattern = place.part.file_pattern
    if pattern is not None and not files.read(pattern).varies:
        yield "file_pattern", f"{pattern} is the same for every file.", "Put {date} or a number into it."


@rule("file-pattern-invalid", Severity.ERROR, "Invalid file name pattern", on=Definition)
def check_file_pattern_invalid(place: Place[Definition]) -> RuleResults:
    """Producer and consumer both create file names from this pattern. If it contains an unbalanced brace or an unknown
    date code, they may create different names.

    Bad: settlement-{date.csv, settlement-%Q.csv. Good: settlement-{date}.csv, settlement-%Y%m%d.csv.

    Write placeholders in braces, and dates in braces or as strftime codes. * and ? stand for any characters.
    """
    pattern = place.part.file_pattern
    for problem, fix in files.read(pattern).problems if pattern is not None else ():
        yield "file_pattern", f"In {pattern} {problem}.", fix


@rule("file-format-unfit", Severity.WARNING, "File extension and format differ", on=Definition)
def check_file_format_mismatch(place: Place[Definition]) -> RuleResults:
    """Many tools detect the format by the file extension: a CSV file called .json is read by the wrong parser.

    Bad: settlement-{date}.json, format CSV. Good: settlement-{date}.csv, format CSV.

    Correct the name or the format.
    """
    definition = place.part
    if not files.has_matching_extension(definition):
        yield (
            "file_format",
            f"{definition.file_pattern} ends in .{files.get_extension(definition.file_pattern or '')}.",
            ("Correct the name or the format."),
        )


@rule("file-text-unfit", Severity.WARNING, "Encoding or delimiter does not fit the format", on=Definition)
def check_file_text_mismatch(place: Place[Definition]) -> RuleResults:
    """Only CSV files have a delimiter, and binary formats such as Parquet and Avro have no encoding. A file with an
    unknown encoding can't be read.

    Bad: format JSON, delimiter semicolon; encoding UTF8-LATIN. Good: format CSV, delimiter semicolon, encoding UTF-8.

    Correct the encoding, or remove the field that doesn't apply.
    """
    definition = place.part
    if definition.delimiter is not None and definition.file_format is not None and definition.file_format != "csv":
        yield (
            "delimiter",
            f"{labels.format_choice(definition.file_format)} has no delimiter.",
            "Remove it, or correct the format.",
        )
    if (
        definition.file_encoding is not None
        and definition.file_format is not None
        and definition.file_format in ("parquet", "avro")
    ):
        yield (
            "file_encoding",
            f"{labels.format_choice(definition.file_format)} is not a text format.",
            "Remove the encoding.",
        )
    elif definition.file_encoding is not None and (problem := files.find_encoding_problem(definition.file_encoding)):
        yield "file_encoding", f"{problem}.", "Write one such as UTF-8 or ISO-8859-1."


@rule("schedule-invalid", Severity.ERROR, "Impossible schedule", on=Definition)
def check_schedule_invalid(place: Place[Definition]) -> RuleResults:
    """This text looks like a cron expression, an interval or a time zone, but it is not valid: for example, 30 February
    and the time zone Europe/Amsterdm don't exist.

    Bad: 61 2 * * *. Good: 30 2 * * * Europe/Amsterdam, or daily at 02:30 Europe/Amsterdam.

    Correct it, or describe the schedule in words.
    """
    if place.part.schedule is not None:
        for problem, fix in schedules.read(place.part.schedule).problems:
            yield "schedule", f"{problem[:1].upper()}{problem[1:]}.", fix


@rule("schedule-unread", Severity.HINT, "Schedule not machine-readable", on=Definition)
def check_schedule_unread(place: Place[Definition]) -> RuleResults:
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
def check_schedule_zone_missing(place: Place[Definition]) -> RuleResults:
    """Without a time zone, each side may read 02:30 as its own local time, and daylight saving time moves it twice a
    year. The registry assumes UTC.

    Bad: daily at 02:30. Good: daily at 02:30 Europe/Amsterdam.

    Add the time zone, or UTC.
    """
    if place.part.schedule is not None:
        schedule = schedules.read(place.part.schedule)
        if schedule.is_by_clock and not schedule.zone:
            yield "schedule", "It names a time of day, but no time zone.", "Add one such as Europe/Amsterdam, or UTC."
