"""Only the declared texts are wording, and nothing that runs reads them."""

from typing import Any

import pytest

from registry.design.diff import judge_records
from registry.design.record import documents
from tests.registry.design.diff.changed_fields import (
    DECLARED,
    FULL,
    is_wording_change,
    iter_leaves,
    list_changed_records,
    render_outputs,
)
from tests.registry.design.rules.sample import edit_sample

NOTES = [{"title": "Scope", "text": "See [the plan](plan.pdf)."}, {"title": "Open", "text": "Nothing."}]
RELEASED_WORDING = {
    *("Overview.purpose", "Overview.impact_if_down", "Contract.fallback", "Authentication.rotation_process"),
    *("Operation.summary", "Parameter.description", "ErrorRow.notes", "Consistency.notes"),
    *("SagaStep.notes", "TestEnvironment.purpose", "Scenario.how_verified", "Note.text"),
}


@pytest.mark.long("review")
def test_of_all_fields_only_the_declared_texts_are_wording_and_nothing_reads_them() -> None:
    outputs = render_outputs(FULL)
    assert outputs["openslo"]
    for field, pointer, stated in iter_leaves():
        for changed in list_changed_records(pointer, stated):
            assert is_wording_change(FULL, changed) == (field in DECLARED), pointer
            if field in DECLARED:
                assert render_outputs(changed) == outputs, pointer
                assert judge_records(FULL, changed).effects == [], pointer
    assert DECLARED >= RELEASED_WORDING


@pytest.mark.parametrize(
    "hidden",
    [
        {"notes": NOTES[:1]},
        {"notes": [*NOTES, {"text": "More."}]},
        {"notes": NOTES[::-1]},
        {"notes.0.title": "Range"},
        {"notes.0.text": "See [the plan](other.pdf)."},
        {"notes.1.text": "Log in at https://login.example.com."},
        {"attachments": [{"name": "plan.pdf", "sha256": "a" * 64}]},
        {"overview.links": [{"title": "Runbook", "url": "https://wiki.example.com"}]},
        {"overview.custom_fields": [{"name": "tier", "value": "gold"}]},
        {"contracts.0.policy.timeouts.read_ms": 1_234},
    ],
    ids=str,
)
def test_nothing_hides_beside_a_change_of_wording(hidden: dict[str, Any]) -> None:
    before = documents.parse(edit_sample({"notes": NOTES}))
    wording = {"notes": NOTES, "overview.purpose": "Take the money."}
    assert is_wording_change(before, documents.parse(edit_sample(wording)))
    assert not is_wording_change(before, documents.parse(edit_sample(wording | hidden)))


def test_notes_are_no_wording_where_they_define_the_protocol() -> None:
    soap = {"notes": NOTES, "contracts.0.protocol": "soap"}
    before, after = (documents.parse(edit_sample(soap | {"notes.1.text": text})) for text in ("GetStock", "GetAll"))
    assert not is_wording_change(before, after)
