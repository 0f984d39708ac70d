"""Requirements for all rules."""

import pytest
from hypothesis import given

from registry.design.record import SECTIONS, DesignRecord, documents, pointers
from registry.design.rules import RULES, Catalog, check
from tests.strategies import records

from .sample import CATALOG, SAMPLE


@pytest.mark.long("authoring")
@given(records())
def test_any_record_can_be_checked_and_every_finding_points_at_a_field(record: DesignRecord) -> None:
    findings = check(record, Catalog(systems=frozenset({"a"})))
    for finding in findings:
        pointers.resolve(record, finding.path)
        assert RULES[finding.code].code == finding.code
        assert finding.message
        assert finding.fix
    sections = [SECTIONS.index(finding.section) for finding in findings]
    assert sections == sorted(sections)
    assert len(set(findings)) == len(findings)


def test_valid_record_has_no_findings() -> None:
    assert check(documents.parse(SAMPLE), CATALOG) == []


@pytest.mark.parametrize("rule", RULES.values(), ids=list(RULES))
def test_every_rule_is_explained(rule: object) -> None:
    [entry] = [candidate for candidate in RULES.values() if candidate is rule]
    assert documents.parse({"contracts": [{"name": entry.code}]})  # a code must be a slug, because it is part of a URL
    assert 40 < len(entry.help) < 1_500
    assert "\n\n" in entry.help
    assert "\n" not in entry.help.replace("\n\n", "")
    assert 5 < len(entry.title) < 90


def test_catalog_rules_run_only_with_a_catalog() -> None:
    assert check(documents.parse(SAMPLE)) == []
    codes = {finding.code for finding in check(documents.parse(SAMPLE), Catalog())}
    assert codes == {"system-unknown", "team-unknown", "environment-unknown"}


@pytest.mark.large_input
def test_large_record_is_checked_within_limits() -> None:
    contract, topic, event = SAMPLE["contracts"][0], SAMPLE["topics"][0], SAMPLE["events"][0]
    big = documents.parse(
        SAMPLE
        | {
            "contracts": [contract | {"name": f"contract-{n}"} for n in range(20)],
            "topics": [*SAMPLE["topics"], *(topic | {"name": f"topic-{n}"} for n in range(40))],
            "events": [event | {"name": f"event{n}.PLACED"} for n in range(40)],
        }
    )
    assert check(big) == check(big) != []
