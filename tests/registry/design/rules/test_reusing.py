"""What an edit reuses equals what is worked out from the whole record."""

import json

import pytest

from registry.design import secret_text
from registry.design.definitions import schemas, sources
from registry.design.record import documents
from registry.design.rules import Catalog, check
from registry.search import pieces
from tests.registry.design.rules.cases import CASES
from tests.registry.design.rules.sample import CATALOG, SAMPLE, edit_sample

KEPT = SAMPLE["contracts"][0] | {"name": "kept"}


def compare_with_full_check(document, catalog=CATALOG):
    record = documents.parse(document)
    findings = check(record, catalog)
    assert check(record, catalog, reuses=True) == findings
    return {finding.code for finding in findings if finding.path.startswith("contracts[kept]")}


@pytest.mark.long("authoring")
def test_the_case_of_each_rule_is_found_after_the_sample_has_passed():
    compare_with_full_check(SAMPLE)
    for changes, _ in CASES:
        record = documents.parse(edit_sample(changes))
        assert check(record, CATALOG, reuses=True) == check(record, CATALOG, reuses=True) == check(record, CATALOG)


def test_an_unchanged_contract_follows_the_rest_of_the_record_and_the_catalog():
    codes = compare_with_full_check(SAMPLE | {"contracts": [KEPT]})
    assert compare_with_full_check(edit_sample({"contracts": [KEPT], "sla.latency_p99_ms": 600_000})) > codes
    assert compare_with_full_check(SAMPLE | {"contracts": [KEPT]}, Catalog(environments=frozenset({"lab"}))) > codes


def test_an_unchanged_contract_notices_that_others_have_spent_the_limit_of_sources():
    kept = {"name": "kept", "protocol": "grpc", "definition": {"proto": 'syntax = "proto3";'}}
    large = {"definition": {"proto": "/" * (sources.MAX_LENGTH // 2)}}
    codes = compare_with_full_check({"contracts": [kept]})
    assert compare_with_full_check({"contracts": [large, large, kept]}) - codes


def test_an_unchanged_contract_notices_that_others_have_spent_the_limit_of_schemas():
    kept = {"name": "kept", "operations": [{"request_schema": '{"type": "object"}', "request_example": "{}"}]}
    large = {"operations": [{"request_schema": json.dumps({"title": ":" * schemas.MAX_TOTAL_NODES})}]}
    assert "example-unchecked" not in compare_with_full_check({"contracts": [kept]})
    assert "example-unchecked" in compare_with_full_check({"contracts": [large, kept]})


def test_search_rows_follow_the_position_of_a_contract_and_what_stands_around_it():
    leaking = {"name": "glpat-abc", "operations": [{"summary": "Send ghp_Abc123"}]}
    for name, level, contracts in (
        ("One", "low", [KEPT]),
        ("Two", "low", [KEPT]),
        ("Two", "high", [KEPT]),
        ("Two", "high", [leaking, KEPT, {}]),
        ("Two", "high", [KEPT, KEPT]),
    ):
        record = documents.parse({"overview": {"criticality": level}, "contracts": contracts, "sla": SAMPLE["sla"]})
        all_pieces = pieces.iter_pieces(name, "slug", secret_text.change_texts(record, secret_text.mask_unfinished))
        marks = [f"@criticality={level}"]
        rows = [pieces.build_row(piece, context=f"{name}\nslug", marks=marks) for piece in all_pieces]
        assert pieces.build_rows(name, "slug", record) == rows
