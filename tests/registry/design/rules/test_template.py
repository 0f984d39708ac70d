"""What the template shows is accepted as it is written there, and everything that reads a record works with it."""

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from registry import exporting
from registry.delivery.document import compile_settings, extract_served_part
from registry.design.definitions import proto
from registry.design.diff import compare
from registry.design.diff.breaking import judge_changes
from registry.design.record import DesignRecord, documents
from registry.design.record.policy import Retry
from registry.design.rules import Catalog, check, merge_equal_findings
from registry.design.rules.completeness import CRITICALITIES
from registry.design.skeletons import TEMPLATES, ContractDetails, Template
from registry.design.writing.deriving import _follow_delays
from registry.exporting.pact import build_pacts
from registry.releases.dialects import DIALECTS
from tests.registry.design.definitions import protoc
from tests.registry.design.rules.filled_template import FILLED, RECORD, REST, edit
from tests.registry.exporting.samples import COVER

COMPLETE = Catalog(
    systems=frozenset({"returns-portal", "refund-service", "notification-service"}),
    teams=frozenset({"aftersales", "finance-tech"}),
    environments=frozenset({"staging", "production"}),
    requires_details=False,
)
LIGHT = replace(COMPLETE, requires_completeness=False)


def list_new_findings(changes: dict[str, Any], catalog: Catalog = LIGHT) -> list[Any]:
    return [finding for finding in check(edit(changes), catalog) if finding not in check(RECORD, catalog)]


def export(name: str, record: DesignRecord = RECORD) -> Any:
    exporter = exporting.find(name)
    assert exporter
    return exporter.write(record, COVER)


@pytest.mark.parametrize("catalog", [LIGHT, COMPLETE])
@pytest.mark.parametrize("criticality", CRITICALITIES)
def test_filled_template_only_gets_suggestions_about_the_authors_values(catalog: Catalog, criticality: str) -> None:
    findings = check(edit({"overview.criticality": criticality}), catalog)
    assert [(finding.code, finding.severity) for finding in findings] == [
        ("refusal-alert-missing", "hint"),
        ("breaker-alert-never", "hint"),
        ("system-not-party", "hint"),
        ("strict-with-dead-letters", "hint"),
        ("name-matches-no-system", "hint"),
        ("latency-alert-estimated", "hint"),
        ("alert-for-nobody", "hint"),
    ]


def test_organisation_that_requires_details_keeps_its_errors() -> None:
    findings = check(edit({"overview.criticality": "critical"}), replace(COMPLETE, requires_details=True))
    errors = {finding.code for finding in findings if finding.severity == "error"}
    assert errors >= {"availability-missing", "event-schema-missing", "deduplication-incomplete", "timeouts-missing"}


@pytest.mark.parametrize(
    "pointer",
    [
        "monitoring.alert_routes[Circuit breaker open by slack].target",
        "monitoring.metrics[integration_refunds_error_rate].threshold",
        "monitoring.tracing.sampling[production].percent",
        f"{REST}.policy.rate_limit.requests_per_minute",
        f"{REST}.policy.rate_limit.daily_quota",
        f"{REST}.operations[#1].request_example",
        "topics[refunds.failed].producer",
        "topics[refunds.failed].partitions",
        "saga.steps[Create the refund].compensation",
        "saga.steps[Create the refund].service",
    ],
)
def test_open_blank_is_one_entry_of_the_checklist(pointer: str) -> None:
    assert [(finding.path, finding.is_checklist) for finding in list_new_findings({pointer: None})] == [(pointer, True)]


@pytest.mark.parametrize(
    "changes",
    [
        {f"{REST}.policy.retry.base_delay_ms": 200},
        {f"{REST}.policy.retry.max_retries": 2},
        {f"{REST}.authentication.type": "api_key"},
        {"ordering[refunds.failed].notes": "FIFO queue — no strict ordering"},
        {"events[refund.FAILED].data_schema": '{"required": ["reason"]}'},
        {"monitoring.tracing.sampling[staging].environment": "local"},
        {"topics[refunds.failed].dead_letter": None, "topology.dead_letter_queue": "refunds.dlq"},
    ],
)
def test_other_readings_of_the_template_get_no_finding(changes: dict[str, Any]) -> None:
    assert list_new_findings(changes) == []


def test_data_alone_is_checked_against_the_schema() -> None:
    [finding] = list_new_findings({"events[refund.FAILED].data_schema": '{"required": ["amount"]}'})
    assert finding.code == "example-mismatch"


def test_services_get_the_derived_values() -> None:
    record = edit({f"{REST}.policy.operations": [{"operation": "post-refunds", "retry": {"max_retries": 1}}]})
    settings = compile_settings(record, "production")
    assert settings["contracts"]["refund-status"]["endpoint"] == "https://127.0.0.1:9153"
    assert settings["contracts"]["refunds-api"]["retry"]["delays_ms"] == [200, 400, 800]
    [operation] = settings["contracts"]["refunds-api"]["operations"]
    assert (operation["name"], operation["path"]) == ("post-refunds", "/refunds")
    topic = settings["topics"]["refunds.completed"]
    assert (topic["kind"], topic["key"], topic["dead_letter"]) == ("topic", "tenantId", "refunds.dlq")
    assert settings["contracts"]["refund-status"].pop("streams") is not None
    assert compile_settings(extract_served_part(record, "production"), "production") == settings
    assert documents.dump(RECORD) == FILLED


def test_exponential_delays_go_on_growing_after_the_listed_ones() -> None:
    retry = Retry(max_retries=5, strategy="exponential", delays_ms=(100, 300, 900), max_delay_ms=5_000)
    assert retry.waits_ms() == (100, 300, 900, 2_700, 5_000)


@pytest.mark.parametrize(
    "source",
    [
        RECORD.contracts[1].definition.proto,
        "// Health\npackage a; service A { rpc Ping (google.protobuf.Empty) returns (.google.protobuf.Empty); }",
        "message A { required google.protobuf.Duration wait = 1; }",
        "message A { map<string, google.protobuf.Value> a = 1; message B { google.protobuf.Any b = 1; } }",
        'syntax = "proto3"; message A { oneof b { google.protobuf.StringValue c = 1; } } // end',
    ],
)
def test_protoc_compiles_the_export_of_an_excerpt(source: str, tmp_path: Path) -> None:
    assert proto.read(source).problems == ()
    exported = export("proto", edit({"contracts[refund-status].definition.proto": source}))
    assert source in exported
    assert protoc.list_errors(exported, tmp_path) == []


def test_files_for_tools_get_names_and_envelopes() -> None:
    assert yaml.safe_load(export("openapi"))["paths"]["/refunds"]["post"]["operationId"] == "post-refunds"
    envelope = json.loads(export("cloudevents"))[0]
    assert (envelope["type"], envelope["data"]["newState"]) == ("com.example.refund.completed", "PAID")
    [message] = yaml.safe_load(export("asyncapi"))["channels"]["refunds.completed"]["messages"].values()
    assert message["examples"][0]["payload"] == envelope
    pact = build_pacts(RECORD)[1]
    assert (pact.consumer, pact.provider) == ("notification-service", "refund-service")
    assert pact.interactions[0]["contents"]["content"] == envelope
    plain_pact = build_pacts(edit({"events[refund.COMPLETED].envelope": "none"}))[1]
    assert plain_pact.interactions[0]["contents"]["content"] == envelope["data"]


OPERATIONS = FILLED["contracts"][0]["operations"]


@pytest.mark.parametrize(
    ("changes", "is_breaking"),
    [
        ({"topics[refunds.failed].kind": "topic"}, False),
        ({"topics[refunds.failed].kind": "queue"}, True),
        ({f"{REST}.operations[#2].name": "get-refund"}, False),
        ({f"{REST}.operations": [{"method": "GET", "path": "/health"}, *OPERATIONS]}, False),
        ({f"{REST}.operations[#1]": None}, True),
        ({"contracts[refund-status].definition.proto": export("proto")}, False),
        ({"contracts[refund-status].definition.proto": export("proto").replace("string id", "int32 id")}, True),
    ],
)
def test_verdict_knows_the_derived_values(changes: dict[str, Any], is_breaking: bool) -> None:
    record = edit(changes)
    judged = judge_changes(RECORD, record, compare(RECORD, record))
    assert any(effect.verdict != "harmless" for _, effects in judged for effect in effects) == is_breaking


def test_many_equal_findings_are_one() -> None:
    schema = '{"properties": {"email": {}, "phone": {}, "iban": {}}}'
    operation = {"method": "PUT", "request_schema": schema, "responses": [{"status": 204}]}
    record = edit({f"{REST}.operations": [operation | {"path": f"people-{number}"} for number in range(40)]})
    path_finding, privacy_finding, *others = merge_equal_findings(check(record, LIGHT))
    assert others == check(RECORD, LIGHT)
    assert privacy_finding.message == (
        "email looks like personal data and is not marked. The same goes for phone and iban. This concerns 40 places."
    )
    assert len(privacy_finding.further_paths) == 39
    assert path_finding.repair
    assert len(path_finding.repair.values) == 40


def test_a_merged_finding_names_subjects_of_several_words() -> None:
    schema = json.dumps({"properties": {f"{kind} email": {} for kind in ("home", "work", "old", "new")} | {"iban": {}}})
    operation = {"method": "PUT", "path": "/people", "request_schema": schema, "responses": [{"status": 204}]}
    finding, *others = merge_equal_findings(check(edit({f"{REST}.operations": [operation]}), LIGHT))
    assert others == check(RECORD, LIGHT)
    assert finding.message.endswith("The same goes for work email, old email, new email and iban.")


@pytest.mark.parametrize("template", TEMPLATES, ids=lambda template: template.name)
def test_new_record_only_has_findings_about_its_blanks(template: Template) -> None:
    record = documents.parse(
        template.build_document("returns-to-refunds", parties=FILLED["parties"], details=ContractDetails("consumer"))
    )
    codes = {finding.code for finding in check(record, LIGHT) if not finding.is_checklist}
    notices = {"protocol-unchecked"} if "other" in template.protocols else set()
    notices |= {"type-missing"} if template.name in ("saga", "other") else set()
    assert codes - {"topics-missing"} == {"criticality-missing", *notices}


@pytest.mark.parametrize("dialect", DIALECTS, ids=lambda dialect: dialect.name)
def test_file_for_a_library_says_that_it_leaves_out_an_action_without_a_limit(dialect: Any) -> None:
    limits = {"daily_action": "reject_and_contact_support"}
    record = edit({f"{REST}.policy.rate_limit": limits, "contracts[refund-status].policy.rate_limit": limits})
    losses = dialect.write({"integration": "refunds", **compile_settings(record, "production")}).losses
    reasons = {(loss.instead, loss.severity) for loss in losses if loss.path.endswith(".daily_action")}
    assert reasons == {("Omitted: the limit is not stated.", "hint")}


def test_delays_typed_over_listed_ones_are_kept() -> None:
    before = RECORD.contracts[0].policy.retry
    typed = before.model_copy(update={"delays_ms": (100, 300, 900)})
    assert _follow_delays(before, typed).waits_ms() == (100, 300, 900)
