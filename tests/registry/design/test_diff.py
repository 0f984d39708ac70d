"""The difference between two design records, and its meaning."""

import copy
from typing import Any

import pytest

from registry.design import diff
from registry.design.diff import Change
from registry.design.fields.specs import get_spec
from registry.design.record import documents
from registry.design.record.policy import CircuitBreaker
from tests.registry.design.consequences import describe_consequences

OLD: dict[str, Any] = {
    "overview": {"purpose": "Take the money once."},
    "contracts": [
        {
            "name": "payments-api",
            "protocol": "rest",
            "idempotent": True,
            "idempotency_header": "Idempotency-Key",
            "operations": [{"name": "create-payment", "method": "POST", "path": "/payments"}],
            "policy": {
                "retry": {"max_retries": 1, "strategy": "fixed", "base_delay_ms": 200, "attempt_timeout_ms": 1_000},
                "rate_limit": {"requests_per_minute": 600},
                "circuit_breaker": {"open_seconds": 30},
            },
        },
        {"name": "refunds-api"},
    ],
    "saga": {"steps": [{"name": "one"}, {"name": "two"}]},
}


def edit_old(*path: str | int, to: Any) -> dict[str, Any]:
    document = copy.deepcopy(OLD)
    place: Any = document
    for step in path[:-1]:
        place = place[step]
    place[path[-1]] = to
    return document


def compare(new: dict[str, Any]) -> list[Change]:
    return diff.compare(documents.parse(OLD), documents.parse(new))


def test_a_record_does_not_differ_from_itself() -> None:
    assert compare(OLD) == []


def test_a_changed_field_shows_both_values_its_unit_and_a_readable_name() -> None:
    assert compare(edit_old("contracts", 0, "policy", "circuit_breaker", "open_seconds", to=60)) == [
        Change(
            "contracts[payments-api].policy.circuit_breaker.open_seconds",
            ("Contracts", "payments-api", "Policy", "Circuit breaker", "Open"),
            "changed",
            30,
            60,
            get_spec(CircuitBreaker, "open_seconds"),
        )
    ]


def test_a_field_can_be_added_and_removed() -> None:
    changes = compare(edit_old("overview", to={"project": "Checkout"}))
    assert [(change.kind, change.path) for change in changes] == [
        ("added", "overview.project"),
        ("removed", "overview.purpose"),
    ]


def test_items_are_matched_by_key_not_by_position() -> None:
    changes = compare(edit_old("contracts", to=[{"name": "new-api"}, OLD["contracts"][0]]))
    assert [(change.kind, change.path, change.before, change.after) for change in changes] == [
        ("added", "contracts[new-api]", None, {"name": "new-api"}),
        ("removed", "contracts[refunds-api]", {"name": "refunds-api"}, None),
    ]


def test_reordering_reports_the_fewest_moves() -> None:
    before = documents.parse({"saga": {"steps": [{"name": name} for name in "abcde"]}})
    after = documents.parse({"saga": {"steps": [{"name": name} for name in "eabcd"]}})
    assert diff.compare(before, after) == [Change("saga.steps[e]", ("Saga", "Steps", "e"), "moved", 5, 1)]


def test_similar_item_with_another_name_is_a_rename() -> None:
    renamed = edit_old("contracts", 0, "name", to="payments")
    renamed["contracts"][0]["policy"]["circuit_breaker"]["open_seconds"] = 60
    path, old_path = "contracts[payments]", "contracts[payments-api]"
    assert [(change.kind, change.path, change.was, change.before, change.after) for change in compare(renamed)] == [
        ("renamed", path, old_path, "payments-api", "payments"),
        (
            "changed",
            f"{path}.policy.circuit_breaker.open_seconds",
            f"{old_path}.policy.circuit_breaker.open_seconds",
            30,
            60,
        ),
    ]


def test_item_with_only_a_name_is_not_a_rename() -> None:
    changes = compare(edit_old("contracts", 1, "name", to="money-back-api"))
    assert [(change.kind, change.path) for change in changes] == [
        ("added", "contracts[money-back-api]"),
        ("removed", "contracts[refunds-api]"),
    ]


def test_unnamed_items_are_matched_by_content() -> None:
    routes = [{"channel": "slack", "target": "#a"}, {"channel": "email", "target": "b@example.com"}]
    before = documents.parse({"monitoring": {"alert_routes": routes}})
    after = documents.parse({"monitoring": {"alert_routes": [{"channel": "pagerduty", "target": "c"}, *routes]}})
    assert [(change.kind, change.path, change.place) for change in diff.compare(before, after)] == [
        ("added", "monitoring.alert_routes[#1]", 1)
    ]


@pytest.mark.parametrize(
    ("before", "after", "kind"),
    [
        ('{"a": 1, "b": [1, 2]}', '{\n  "b": [1, 2],\n  "a": 1\n}', "reformatted"),
        ('{"a": 1, "b": [1, 2]}', '{"a": 1, "b": [2, 1]}', "changed"),
        ('{"a": true}', '{"a": 1}', "changed"),
        ('{"a": 1}', '{"a": 1.0}', "changed"),
        ('{"a": 1, "a": 2}', '{"a": 2, "a": 2}', "changed"),
        ("[" * 5_000, "[" * 5_001, "changed"),
    ],
)
def test_json_with_reordered_keys_is_only_reformatted(before: str, after: str, kind: str) -> None:
    records = (documents.parse({"events": [{"name": "e", "data_schema": schema}]}) for schema in (before, after))
    assert [change.kind for change in diff.compare(*records)] == [kind]


@pytest.mark.parametrize(
    ("path", "to", "breaking"),
    [
        (("overview", "purpose"), "Other words.", False),
        (("contracts", 0, "policy", "retry", "max_retries"), 2, False),
        (("contracts", 0, "protocol"), "grpc", True),
        (("contracts", 0, "operations", 0, "path"), "/v2/payments", True),
        (("contracts", 0, "operations"), [], True),
        (("contracts",), OLD["contracts"][:1], True),
        (("contracts",), [*OLD["contracts"], {"name": "more"}], False),
        (("contracts", 0, "name"), "payments", True),
    ],
)
def test_changes_that_consumers_rely_on_are_breaking(path: tuple[str | int, ...], to: Any, breaking: bool) -> None:
    assert (
        diff.judge_records(documents.parse(OLD), documents.parse(edit_old(*path, to=to))).name == "breaking"
    ) is breaking


def list_consequences(new: dict[str, Any]) -> list[str]:
    return describe_consequences(documents.parse(OLD), documents.parse(new))


def test_more_retries_are_described_in_time_and_calls() -> None:
    assert list_consequences(edit_old("contracts", 0, "policy", "retry", "max_retries", to=3)) == [
        "payments-api: worst-case time per call 2.2 s → 4.6 s (× 2.1)",
        "payments-api: maximum attempts per call 2 → 4 (× 2)",
        "payments-api: requests per minute at worst, if a proxy retries 1,200 → 2,400 (× 2)",
    ]


def test_long_durations_are_described_in_words() -> None:
    new = edit_old("contracts", 0, "policy", "retry", "attempt_timeout_ms", to=3_600_000)
    assert list_consequences(new)[0] == "payments-api: worst-case time per call 2.2 s → 2 h 200 ms (× 3,273)"


def test_lost_idempotency_is_described() -> None:
    unsafe = "payments-api: retries now include writes without an idempotency key"
    new = edit_old("contracts", 0, "idempotency_header", to=None)
    assert unsafe not in list_consequences(new), "no failure is retried"
    new["contracts"][0]["policy"]["retry"]["retry_on_network_errors"] = True
    assert unsafe not in list_consequences(new), "without the key, neither SDKs nor files repeat a POST"
    new["contracts"][0]["idempotent_by_nature"] = True
    assert unsafe in list_consequences(new)
    new["contracts"][0] |= {"idempotent": False, "idempotent_by_nature": None}
    assert unsafe not in list_consequences(new), "writes are sent once"


def test_limit_and_breaker_changes_are_described_in_numbers() -> None:
    new = edit_old("contracts", 0, "policy", "rate_limit", "requests_per_minute", to=300)
    new["contracts"][0]["policy"]["circuit_breaker"]["open_seconds"] = 10
    assert list_consequences(new) == [
        "payments-api: the breaker stays open for 30 s → 10 s (× 0.33)",
        "payments-api: calls allowed per minute, for each process 600 → 300 (−50 %)",
        "payments-api: requests per minute at worst, if a proxy retries 1,200 → 600 (−50 %)",
    ]


def test_breaking_change_is_labeled() -> None:
    assert list_consequences(edit_old("contracts", 0, "protocol", to="grpc")) == [
        "payments-api: protocol REST → gRPC",
        "Breaking: consumers of the approved version may fail.",
    ]


PROTO = 'syntax = "proto3"; service S { rpc Get (Id) returns (Id); } message Id { string id = 1; }'
SCHEMA = '{"properties": {"id": {"type": "string"}}}'
DEFINED: dict[str, Any] = {
    "contracts": [
        {
            "name": "api",
            "definition": {
                "proto": PROTO,
                "graphql": "type Query { a: Int }",
                "frames": [{"name": "tick", "sent_by": "provider", "body_schema": SCHEMA}],
                "schedule": "daily at 02:30 UTC",
            },
            "operations": [
                {"name": "a", "request_schema": SCHEMA, "responses": [{"status": 200, "body_schema": SCHEMA}]}
            ],
        }
    ],
    "events": [{"name": "e.HAPPENED", "data_schema": SCHEMA}],
}
REQUIRED = SCHEMA.replace('{"properties"', '{"required": ["id"], "properties"')
OPERATION = ("contracts", 0, "operations", 0)


@pytest.mark.parametrize(
    ("path", "to", "expected", "breaking"),
    [
        (("contracts", 0, "definition", "proto"), PROTO.replace("id = 1", "id = 2"),
         "api › Id: id now has the number 2 instead of 1", True),
        (("contracts", 0, "definition", "proto"), PROTO.replace("}", "rpc Put (Id) returns (Id); }", 1),
         "api › /S/Put: the method is new", False),
        (("contracts", 0, "definition", "proto"), PROTO.replace("{ string", "{ /* A name. */ string"), "", False),
        (("contracts", 0, "definition", "graphql"), "type Query { a: String }",
         "api › Query: Field Query.a changed type from Int to String", True),
        (("contracts", 0, "definition", "graphql"), "type Query { a: Int b: Int }",
         "api › Query: Field Query.b was added", False),
        (("contracts", 0, "definition", "frames", 0, "body_schema"), REQUIRED,
         "tick: id is now required", False),
        ((*OPERATION, "request_schema"), REQUIRED, "a: request body › id is now required", True),
        ((*OPERATION, "responses", 0, "body_schema"), REQUIRED,
         "a: body of response 200 › id is now required", False),
        ((*OPERATION, "responses", 0, "body_schema"), "{}", "a: body of response 200 › id was removed", True),
        (("events", 0, "data_schema"), REQUIRED, "e.HAPPENED: id is now required", True),
    ],
)  # fmt: skip
def test_definition_change_is_judged_by_its_content(
    path: tuple[str | int, ...], to: str, expected: str, breaking: bool
) -> None:
    last = ["Breaking: consumers of the approved version may fail."] if breaking else []
    assert describe_definition_change(path, to) == [*([expected] if expected else []), *last]


def test_another_schedule_is_not_compared() -> None:
    sentences = describe_definition_change(("contracts", 0, "definition", "schedule"), "daily at 03:30 UTC")
    assert sentences == ["Not compared: some changes may break consumers of the approved version."]


@pytest.mark.parametrize(
    ("path", "to", "subject"),
    [
        (("contracts", 0, "definition", "proto"), "message {", "api: not compared: the source"),
        (("events", 0, "data_schema"), SCHEMA[:-1], "e.HAPPENED: not compared: the schema"),
    ],
)
def test_invalid_definition_is_not_compared(path: tuple[str | int, ...], to: str, subject: str) -> None:
    assert describe_definition_change(path, to) == [
        f"{subject} changed. One version is not valid",
        "Not compared: some changes may break consumers of the approved version.",
    ]


def describe_definition_change(path: tuple[str | int, ...], to: str) -> list[str]:
    new: Any = copy.deepcopy(DEFINED)
    place = new
    for step in path[:-1]:
        place = place[step]
    place[path[-1]] = to
    return describe_consequences(documents.parse(DEFINED), documents.parse(new))


@pytest.mark.long("authoring")
@pytest.mark.large_input
def test_oversized_definitions_are_reported_as_not_compared() -> None:
    messages = "".join(f"message A{n} {{ string a = 1; }}" for n in range(6_000))
    records = []
    for word in ("x", "y"):
        proto = f'syntax = "proto3"; message {word} {{}} {messages}'
        contracts = [{"name": f"api-{n}", "definition": {"proto": f"{proto} message N{n} {{}}"}} for n in range(8)]
        records.append(documents.parse({"contracts": contracts}))
    sentences = describe_consequences(*records)
    assert sentences[-1].startswith("Breaking: ")
    assert "api-0 › x: the type was removed" in sentences
    assert "api-7: not compared: the source changed. The changed sources are too long together" in sentences
