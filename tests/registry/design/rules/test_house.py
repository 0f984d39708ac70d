"""House rules, read from their YAML."""

import pytest

from registry.design.record import documents
from registry.design.record.findings import InvalidRecord
from registry.design.rules import house
from registry.importers.record_files import read_house_rules
from tests import sample_data

RECORD = documents.parse(sample_data.build_document(sla={"rto": "PT1H"}))
API = "contracts[payments-api]"


def parse_rule(rule):
    return read_house_rules(f"rules:\n- {{id: ours, {rule}}}")


@pytest.mark.parametrize(
    ("rule", "paths"),
    [
        ("require: {sla.rto: {max: PT15M}, sla.rpo: {max: PT15M}}", ["sla.rto"]),
        ("require: {sla.rto: {min: PT60M, max: 3600}, saga: {present: false}}", []),
        ("require: {sla.rpo: {present: true}, sla.rto: {present: false}}", ["sla.rpo", "sla.rto"]),
        ("require: {overview.links.kind: {includes: runbook}, parties.role: {includes: provider}}", ["overview.links"]),
        ("each: contracts, require: {protocol: [grpc, amqp], idempotent: true}", [f"{API}.protocol"]),
        (
            "each: contracts, require: {policy.retry.retry_on_statuses: {none_of: [429]}}",
            [f"{API}.policy.retry.retry_on_statuses[#2]"],
        ),
        ("each: contracts.base_urls, require: {url: {pattern: '^https:'}}", [f"{API}.base_urls[local].url"]),
        ("each: contracts.base_urls, when: {environment: production}, require: {url: {pattern: '^https:'}}", []),
        ("each: contracts, when: {/parties.team: payments}, require: {protocol: grpc}", [f"{API}.protocol"]),
        ("when: {sla.rpo: {max: PT1H}}, require: {saga: {present: true}}", []),
        ("each: topics, require: {name: {present: true}}", []),
    ],
)
def test_a_rule_names_the_fields_that_break_it(rule, paths):
    assert [finding.path for finding in house.check(RECORD, parse_rule(rule))] == paths


@pytest.mark.parametrize(
    ("rule", "message"),
    [
        ("require: {sla.rtoo: a}", "rtoo in sla.rtoo is not a field"),
        ("require: {sla.rto: {maximum: 1}}", "maximum"),
        ("require: {sla.rto: {max: soon}}", "not a number, a date or a duration"),
        ("require: {sla.rto: {pattern: '('}}", "not a regular expression"),
    ],
)
def test_a_mistyped_rule_is_refused_instead_of_never_applying(rule, message):
    with pytest.raises(InvalidRecord, match=f"line 2: .*{message}"):
        parse_rule(rule)
