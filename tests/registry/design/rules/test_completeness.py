"""Required fields depend on the integration's type and criticality, as defined in the table."""

from typing import Any

import pytest

from registry.design.record import documents
from registry.design.record.findings import Finding, Severity
from registry.design.rules import RULES, check
from registry.design.rules.completeness import CRITICALITIES, REQUIREMENTS, Requirement, _describe_absence

from .cases import CASES
from .sample import SAMPLE, edit_sample, list_findings

EMPTY: dict[str, dict[str, Any]] = {
    "grpc": {"contracts.0.protocol": "grpc"},
    "graphql": {"contracts.0.protocol": "graphql"},
    "websocket": {"contracts.0.protocol": "websocket"},
    "amqp": {"contracts.0.protocol": "amqp"},
    "file": {"contracts.0.protocol": "file"},
    "rest": {},
}
WITH_PROTOCOL = {
    "proto-missing": "grpc",
    "graphql-missing": "graphql",
    "frames-missing": "websocket",
    "amqp-incomplete": "amqp",
    "file-incomplete": "file",
}
WHERE = {
    "Overview": "overview",
    "ServiceLevels": "sla",
    "Party": "parties.0",
    "DesignRecord": "",
    "Deduplication": "deduplication",
    "Consistency": "consistency",
    "Contract": "contracts.0",
    "Authentication": "contracts.0.authentication",
    "Operation": "contracts.0.operations.0",
    "Definition": "contracts.0.definition",
    "Retry": "contracts.0.policy.retry",
    "CircuitBreaker": "contracts.0.policy.circuit_breaker",
    "RateLimit": "contracts.0.policy.rate_limit",
    "Timeouts": "contracts.0.policy.timeouts",
    "Event": "events.0",
    "Topic": "topics.0",
    "Ordering": "ordering.0",
    "SagaStep": "saga.steps.0",
    "Pact": "testing.pact",
    "Testing": "testing",
    "Scenario": "testing.scenarios.0",
    "Monitoring": "monitoring",
    "Metric": "monitoring.metrics.1",
    "Tracing": "monitoring.tracing",
    "Sampling": "monitoring.tracing.sampling.0",
    "AlertRoute": "monitoring.alert_routes.0",
}
LETTERS = {Severity.ERROR: "E", Severity.WARNING: "W", Severity.HINT: "H"}


def list_severities(needed: Requirement, criticality: str) -> str:
    """Return the severities as letters, if all fields of a table row are missing at this criticality."""
    where = WHERE[needed.part.__name__]
    changes = {"overview.criticality": criticality} | EMPTY[WITH_PROTOCOL.get(needed.code, "rest")]
    changes |= {f"{where}.{name}" if where else name: None for name in needed.fields}
    return "".join(LETTERS[finding.severity] for finding in list_findings(needed.code, changes))


# These depend on another field of their part, so each has a case of its own.
WITH_OWN_CASE = {expected[0][0] for _, expected in CASES}


@pytest.mark.slow
@pytest.mark.parametrize(
    "needed", [row for row in REQUIREMENTS if row.code not in WITH_OWN_CASE], ids=lambda needed: needed.code
)
def test_missing_field_has_the_severity_in_the_table(needed: Requirement) -> None:
    if needed.code == "criticality-missing":
        assert list_severities(needed, "low") == "E"
        return
    for criticality, letter in zip(CRITICALITIES, needed.levels, strict=True):
        assert list_severities(needed, criticality) == letter.replace("-", "") * len(needed.fields)


def test_the_finding_names_the_field_and_shows_an_example() -> None:
    assert list_findings("rto-missing", {"sla.rto": None}) == [
        Finding(
            "rto-missing",
            Severity.ERROR,
            "sla.rto",
            "RTO (acceptable downtime) is not stated.",
            "Recovery time objective: the maximum time until service is restored. For example: 15 min.",
        )
    ]
    assert list_findings("topics-missing", {"topics": []}) == [
        Finding(
            "topics-missing",
            Severity.ERROR,
            "topics",
            "Nothing is listed under Topics.",
            "The topics and queues that carry events.",
        )
    ]


def test_a_field_that_many_parts_have_is_named_with_its_part() -> None:
    [finding] = list_findings("authentication-missing", {"contracts.0.authentication.type": None})
    assert finding.message == "Authentication type is not stated."


def test_only_plural_titles_take_a_plural_verb():
    fields = [(requirement.part, name) for requirement in REQUIREMENTS for name in requirement.fields]
    sentences = {_describe_absence(part, name) for part, name in fields}
    plurals = {sentence.removesuffix(" are not stated.") for sentence in sentences if " are " in sentence}
    assert "Rotation process is not stated." in sentences
    assert {title.split()[-1].lower() for title in plurals} == {"hours", "retries", "calls", "partitions", "details"}


def test_one_of_something_is_singular() -> None:
    changes = {"monitoring.metrics": SAMPLE["monitoring"]["metrics"][-1:], "monitoring.alert_routes": []}
    assert list_findings("alert-without-route", changes)[0].message.startswith("1 metric has an alert,")


def list_codes(document: dict[str, Any], severity: Severity) -> set[str]:
    return {finding.code for finding in check(documents.parse(document)) if finding.severity == severity}


def test_empty_record_needs_only_the_common_fields() -> None:
    assert list_codes({}, Severity.ERROR) == {"type-missing", "criticality-missing", "purpose-missing", "side-missing"}


@pytest.mark.parametrize(
    ("kind", "sections"),
    [
        ("synchronous", {"contract-missing"}),
        ("asynchronous", {"events-missing", "topics-missing", "ordering-missing", "deduplication-missing"}),
        (
            "bidirectional",
            {"contract-missing", "events-missing", "topics-missing", "ordering-missing", "deduplication-missing"},
        ),
        ("file_based", {"contract-missing"}),
    ],
)
def test_each_type_needs_its_own_sections(kind: str, sections: set[str]) -> None:
    bare = {"overview": SAMPLE["overview"] | {"type": kind, "criticality": "high"}, "parties": SAMPLE["parties"]}
    by_criticality = {"rto-missing", "rpo-missing", "scenarios-missing", "metrics-missing", "alert-routes-missing"}
    assert list_codes(bare, Severity.ERROR) - by_criticality == sections


def test_a_call_needs_all_four_policies() -> None:
    assert list_codes(edit_sample({"contracts.0.policy": None}), Severity.ERROR) == {
        "retry-missing",
        "breaker-missing",
        "breaker-alert-missing",
        "rate-limit-missing",
        "timeouts-missing",
    }


def test_a_dead_letter_queue_needs_no_dead_letters_of_its_own() -> None:
    assert list_findings("dead-letter-missing", {}) == []
    assert [finding.path for finding in list_findings("dead-letter-missing", {"topics.0.dead_letter": None})] == [
        "topics[payments.events].dead_letter"
    ]


def test_completeness_rule_explains_when_it_applies() -> None:
    assert RULES["topics-missing"].severity == Severity.ERROR
    assert (
        "Applies to integrations that are asynchronous or bidirectional, only for integrations that use more than"
        in RULES["topics-missing"].help
    )
    assert "Applies to every type of integration, only for contracts over gRPC." in RULES["proto-missing"].help
    assert "a warning for medium, a suggestion for low integrations." in RULES["rto-missing"].help


def test_websocket_only_integration_needs_no_topics() -> None:
    socket = {"overview": {"type": "bidirectional"}, "contracts": [{"name": "a", "protocol": "websocket"}]}
    event_codes = {"events-missing", "topics-missing", "ordering-missing"}
    assert not {finding.code for finding in check(documents.parse(socket))} & event_codes
    with_calls = socket | {"contracts": [*socket["contracts"], {"name": "b", "protocol": "rest"}]}
    assert {finding.code for finding in check(documents.parse(with_calls))} >= event_codes
