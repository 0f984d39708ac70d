"""What each protocol needs: sources that can be read, exchanges and keys that agree, names and times of files."""

from ...definitions import day_rules, due_times, files, graphql, proto, routing, schedules, sources
from ...definitions.syntax_problems import SyntaxProblem
from ...fields.specs import get_specs
from ...phrases import upper_first
from ...record import labels
from ...record.contracts import Definition
from ...record.findings import Repair, Severity
from ..base import About, MergedResults, RuleResults, Scope, merged_rule, rule
from ..repairs import set_value

_TIMING_FIXES = {
    due_times.Obstacle.UNKNOWN_CALENDAR: ("holiday_calendar", "Write a code such as DE, GB-ENG, TARGET2 or NYSE."),
    due_times.Obstacle.NO_TIMES: ("deadline", "Write a schedule like weekdays at 08:00 and 12:00 Europe/London."),
    due_times.Obstacle.TOO_MANY: ("deadline", "Expect a file each day, or schedule at most one every 15 minutes."),
    due_times.Obstacle.TOO_MANY_WAITING: ("deadline", "Expect a file each day, or choose an earlier deadline."),
    due_times.Obstacle.UNDATED_NAME: ("date_in_name", "Add one such as YYYYMMDD, or remove the date in name."),
}


def _read_proto(scope: Scope[Definition]) -> proto.ParseResult | None:
    text = scope.part.proto
    return proto.read(text) if text is not None and sources.is_within_limit(scope.record, scope.part) else None


def _read_graphql(scope: Scope[Definition]) -> graphql.ParseResult | None:
    text = scope.part.graphql
    return graphql.read(text) if text is not None and sources.is_within_limit(scope.record, scope.part) else None


def _format_problem(problem: SyntaxProblem) -> str:
    text = str(problem)
    return f"{upper_first(text)}."


@rule("definition-foreign", Severity.HINT, "Part of another protocol's definition", on=Definition)
def check_definition_foreign(scope: Scope[Definition]) -> RuleResults:
    """Settings for another protocol have no effect. They are usually left over from a copied contract.

    Example: a REST contract with an exchange and a routing key.

    Remove it, or correct the protocol.
    """
    protocol = scope.contract.protocol
    for spec in get_specs(Definition):
        if not spec.applies_to(protocol) and getattr(scope.part, spec.name):
            yield (
                spec.name,
                f"Belongs to {spec.protocols[0]}, but the protocol is {protocol}.",
                "Remove it, or correct the protocol.",
            )


@rule("source-unchecked", Severity.HINT, "Too long to be checked", on=Definition)
def check_source_unchecked(scope: Scope[Definition]) -> RuleResults:
    """The sources in one record are checked and shown as tables up to 250,000 characters in all, to protect the
    registry from overload.

    Example: two contracts with a .proto source of 150,000 characters each. The second is not checked.

    Keep only the services and types that this integration uses. The record can also be submitted as it is.
    """
    if not sources.is_within_limit(scope.record, scope.part):
        for name in ("proto", "graphql"):
            if getattr(scope.part, name) is not None:
                message = f"The sources of this record are longer than {sources.MAX_LENGTH:,} characters together."
                yield name, message, "Keep the services and types this integration uses."


# --- Protocol Buffers -------------------------------------------------------------------------------------------------


@merged_rule("The .proto or GraphQL source has errors", on=Definition, errors="proto-invalid graphql-invalid")
def check_source_invalid(scope: Scope[Definition]) -> MergedResults:
    """Clients and servers are generated from this source. protoc and GraphQL servers refuse an undeclared type, a
    number that is used twice, conflicting names, a missing bracket, or a query that doesn't match the schema.

    Bad: message Order { string id = 1; Money sum = 1; } without a message Money. Good: the same with Money declared,
    and the number 2. Bad: type Query { order(id: ID!): Ordre }. Good: the same with Order, and type Order.

    Correct the source at the line and column shown.
    """
    parsed_proto, parsed_graphql = _read_proto(scope), _read_graphql(scope)
    repair = None
    if parsed_proto and parsed_proto.file and not parsed_proto.file.messages and scope.contract.operations:
        repair = set_value("Keep only the list of methods", "proto", None)
    for problem in parsed_proto.problems if parsed_proto else ():
        yield "proto-invalid", "proto", _format_problem(problem), problem.fix, repair
    for problem in parsed_graphql.problems if parsed_graphql else ():
        yield "graphql-invalid", "graphql", _format_problem(problem), problem.fix


@rule("proto-import-missing", Severity.WARNING, "The .proto source imports another file", on=Definition)
def check_proto_import_missing(scope: Scope[Definition]) -> RuleResults:
    """The design record is signed with everything in it. An imported file could change after signing, and its
    declarations can't be checked here. Files of google/protobuf/ are included in protoc and can be imported.

    Bad: import "shop/money.proto". Good: message Money in the source itself, or import
    "google/protobuf/timestamp.proto".

    Copy the parts you use into the source, or state where the file is kept when you submit.
    """
    parsed = _read_proto(scope)
    for import_ in proto.list_missing_imports(parsed.file) if parsed and parsed.file else ():
        yield (
            "proto",
            f"Line {import_.at.line}, column {import_.at.column}: {import_.name[:200]} is not in the record.",
            "Copy the parts you use into the source.",
        )


@rule("proto-empty", Severity.ERROR, "No service in the .proto source", on=Definition)
def check_proto_empty(scope: Scope[Definition]) -> RuleResults:
    """Clients are generated from services and their methods. With messages alone, there is nothing to call.

    Bad: message Order { string id = 1; }. Good: the same and service Orders { rpc Get (Id) returns (Order); }.

    Add the service and its methods.
    """
    parsed = _read_proto(scope)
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


@rule("graphql-empty", Severity.ERROR, "No types or queries in the GraphQL", on=Definition)
def check_graphql_empty(scope: Scope[Definition]) -> RuleResults:
    """A GraphQL contract contains either the schema (type Query { … }) or the queries and mutations that the consumer
    uses. Without a query, mutation or subscription, there is nothing to call.

    Bad: type Order { id: ID! }. Good: query Order($id: ID!) { order(id: $id) { state } }.

    Paste the schema, or the queries.
    """
    parsed = _read_graphql(scope)
    if parsed is not None and parsed.document is not None and not parsed.operations:
        yield "graphql", "Contains no query, mutation or subscription.", "Paste the schema, or the queries used."


# --- AMQP -------------------------------------------------------------------------------------------------------------


@rule("routing-unfit", Severity.ERROR, "The routing key does not fit the exchange", on=Definition)
def check_routing_mismatch(scope: Scope[Definition]) -> RuleResults:
    """A direct exchange compares the routing key literally, a topic exchange uses patterns, a headers exchange uses
    headers, and a fanout exchange ignores the key. The broker accepts a key of the wrong kind, but the queue receives
    no messages.

    Bad: exchange type direct, routing key order.*. Good: exchange type topic, routing key order.*.

    Correct the key or the exchange type. In patterns, * stands for one word between dots and # for any number of words.
    """
    yield from routing.find_problems(scope.part)


# --- files ------------------------------------------------------------------------------------------------------------


@rule("file-name-fixed", Severity.WARNING, "Every file has the same name", on=Definition)
def check_file_name_fixed(scope: Scope[Definition]) -> RuleResults:
    """If the name never changes, a new file can overwrite the previous one before it is read.

    Bad: settlement.csv. Good: settlement-{date}.csv.

    Add a date or a number to the name.
    """
    pattern = scope.part.file_pattern
    if pattern is not None and not files.read(pattern).varies:
        message = About(pattern, "has no placeholder, so every file has the same name.")
        yield "file_pattern", message, "Add a placeholder such as {date} or {sequence}."


@rule("file-pattern-invalid", Severity.ERROR, "Invalid file name pattern", on=Definition)
def check_file_pattern_invalid(scope: Scope[Definition]) -> RuleResults:
    """Producer and consumer both create file names from this pattern. If it contains an unbalanced brace or an unknown
    date code, they may create different names.

    Bad: settlement-{date.csv, settlement-%Q.csv. Good: settlement-{date}.csv, settlement-%Y%m%d.csv.

    Write placeholders in braces, and dates in braces or as strftime codes. * and ? stand for any characters.
    """
    pattern = scope.part.file_pattern
    for problem, fix in files.read(pattern).problems if pattern is not None else ():
        yield "file_pattern", f"In {pattern} {problem}.", fix


@rule("file-pattern-counter", Severity.HINT, "A counter without braces", on=Definition)
def check_file_pattern_counter(scope: Scope[Definition]) -> RuleResults:
    """Letters outside braces are taken literally, unless they are a date. No real file would have this name.

    Bad: POS_YYYYMMDD_NNN.txt. Good: POS_YYYYMMDD_{seq:03}.txt.

    Write the counter in braces.
    """
    pattern = scope.part.file_pattern or ""
    if counter := files.find_bare_counter(pattern):
        placeholder = f"{{seq:{len(counter[0]):02}}}"
        repaired = pattern[: counter.start()] + placeholder + pattern[counter.end() :]
        repair = Repair(f"Write {placeholder}", (("file_pattern", repaired),))
        yield "file_pattern", f"{counter[0]} is taken literally.", "If it is a counter, write it in braces.", repair


@merged_rule("A detail does not fit the file format", on=Definition, warnings="file-format-unfit file-text-unfit")
def check_file_format(scope: Scope[Definition]) -> MergedResults:
    """Many tools detect the format by the file extension. Only CSV files have a delimiter, and binary formats such as
    Parquet and Avro have no encoding. A file with an unknown encoding can't be read.

    Bad: settlement-{date}.json, format CSV, encoding UTF8-LATIN. Good: settlement-{date}.csv, format CSV, UTF-8.

    Correct the name, the format or the encoding, or remove the field that doesn't apply.
    """
    definition, encoding = scope.part, scope.part.file_encoding
    format_name = labels.format_choice(definition.file_format or "")
    if not files.has_matching_extension(definition):
        message = f"{definition.file_pattern} ends in .{files.get_extension(definition.file_pattern or '')}."
        yield "file-format-unfit", "file_format", message, "Correct the name or the format."
    if definition.delimiter is not None and definition.file_format not in (None, "csv"):
        yield "file-text-unfit", "delimiter", f"{format_name} has no delimiter.", "Remove it, or correct the format."
    if encoding is not None and definition.file_format in ("parquet", "avro"):
        yield "file-text-unfit", "file_encoding", f"{format_name} is not a text format.", "Remove the encoding."
    elif encoding is not None and (problem := files.find_encoding_problem(encoding)):
        yield "file-text-unfit", "file_encoding", f"{problem}.", "Write one such as UTF-8 or ISO-8859-1."


@merged_rule(
    "Unclear schedule",
    on=Definition,
    errors="schedule-invalid",
    warnings="schedule-zone-missing",
    hints="schedule-unread schedule-unclear",
)
def check_schedule(scope: Scope[Definition]) -> MergedResults:
    """From a cron expression, an ISO 8601 interval or words such as “daily at 02:30 UTC”, the registry shows when the
    next file is due. 30 February doesn't exist, and without a time zone each side may read 02:30 as its local time.

    Bad: 61 2 * * *, or daily at 02:30. Good: 30 2 * * * Europe/Amsterdam, or daily at 02:30 Europe/Amsterdam.

    Use one of these forms, with a time zone. If there is no fixed time, describe it in words.
    """
    if scope.part.schedule is None:
        return
    schedule = schedules.read(scope.part.schedule)
    for problem, fix in schedule.problems:
        yield "schedule-invalid", "schedule", f"{upper_first(problem)}.", fix
    timetable = due_times.read(due_times.Timing.of(scope.part))
    if timetable.obstacle in _TIMING_FIXES:
        field, fix = _TIMING_FIXES[timetable.obstacle]
        yield "schedule-invalid", field, f"{timetable.obstacle}.", fix
    if meanings := day_rules.list_mixed_meanings(scope.part.schedule):
        message = "A number beside “last” counts business days here, and is no date."
        yield "schedule-unclear", "schedule", message, f"Write “{meanings[0]}” or “{meanings[1]}”."
    if not due_times.read_draft(timetable.timing).schedule.is_understood:
        fix = "Write it like “daily at 02:30 Europe/Amsterdam” or “monthly on the 25th at 09:00 UTC”."
        yield "schedule-unread", "schedule", "The registry can't read this schedule.", fix
    if schedule.is_by_clock and not timetable.schedule.zone:
        fix = "Add one such as Europe/Amsterdam, or UTC."
        yield "schedule-zone-missing", "schedule", "The schedule has no time zone.", fix
