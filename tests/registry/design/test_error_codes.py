"""An error table with several codes for one status."""

from itertools import permutations

import pytest

from registry import importers
from registry.delivery.document import compile_settings
from registry.design import diff
from registry.design.record import documents, pointers
from registry.design.rules import check
from registry.importers.updates import PREFER_FILE, apply_update
from tests.registry.exporting.samples import export

LOCKED = {"status": "409", "code": "LOCKED", "action": "retry_with_backoff"}
DONE = {"status": "409", "code": "DONE", "action": "skip_as_duplicate"}
TAKEN = {"status": "409", "code": "TAKEN", "action": "fix_request"}


def build_document(*rows):
    return {"contracts": [{"name": "api", "protocol": "rest", "errors": list(rows)}]}


def build_record(*rows):
    return documents.parse(build_document(*rows))


@pytest.mark.parametrize("rows", list(permutations([LOCKED, DONE, TAKEN])))
def test_the_row_that_repeats_least_applies_in_any_order(rows):
    record = build_record(*rows)
    assert documents.dump(record.contracts[0].applied_errors) == [TAKEN]
    assert pointers.resolve(record, "contracts[api].errors[409].code") == rows[0]["code"]
    assert "key-twice" not in {finding.code for finding in check(record)}


def test_one_code_is_listed_once():
    assert "409 DONE is used twice." in {finding.message for finding in check(build_record(DONE, TAKEN, DONE))}


def test_a_comparison_follows_the_codes():
    [change] = diff.compare(build_record(LOCKED, DONE, TAKEN), build_record(DONE, TAKEN))
    assert change.kind == "removed"


def test_imports_follow_the_codes():
    current, noted = build_document(LOCKED, DONE), DONE | {"notes": "Paid before."}
    assert importers.merge(current, build_document(noted, TAKEN)).document["contracts"][0]["errors"] == [
        LOCKED,
        noted,
        TAKEN,
    ]
    update = apply_update(current, build_document(DONE), build_document(noted), PREFER_FILE)
    assert update.document["contracts"][0]["errors"] == [LOCKED, noted]


def test_exports_keep_every_code():
    record = build_record(LOCKED, DONE, TAKEN)
    imported = importers.read(export("markdown", record), "a.md")
    assert imported.document["contracts"][0]["errors"] == [LOCKED, DONE, TAKEN]


def test_no_other_error_of_a_status_passes_for_a_duplicate():
    served = compile_settings(build_record(DONE, LOCKED), "production")["contracts"]["api"]
    assert served["errors"] == [{"status": "409", "action": "escalate"}]
