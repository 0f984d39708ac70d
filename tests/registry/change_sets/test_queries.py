"""What one more record costs in a change set. A set can have a thousand."""

import pytest

from registry.change_sets import reading, signing
from tests.change_sets import steps
from tests.queries import QueryLimit
from tests.registry.change_sets.actions import submit

pytestmark = pytest.mark.slow
SUBMIT_LIMIT, SIGN_LIMIT = 380, 130


def count(statements, text):
    return sum(text in statement for statement in statements)


@pytest.mark.long("review")
def test_a_record_is_indexed_once_and_its_signers_are_loaded_with_the_others(approved, ann, zoe, sign):
    for slug in ("refunds", "vouchers"):
        steps.add_approved(slug, ann, sign)
    change_set = steps.start(ann)

    with QueryLimit(SUBMIT_LIMIT, lookups=99) as statements:
        submit(change_set, ann, password="ann")
    assert count(statements, 'INSERT INTO "registry_indexedcontract"') == 3
    assert count(statements, '"edited_ids"') == 1

    waiting = signing.list_waiting(change_set, reading.list_entries(change_set), zoe)
    with QueryLimit(SIGN_LIMIT, lookups=99):
        run = signing.sign(change_set, [record.choice for record in waiting], by=zoe, password="zoe")
    assert list(run.steps.values_list("refusal", flat=True)) == ["", "", ""]
