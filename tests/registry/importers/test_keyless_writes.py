"""A provider receives a write twice only with a key that its description declares. The real SDK makes the calls."""

import json
from itertools import product

import pytest

from registry import importers
from registry.design.record import documents
from registry.importers import ImportOptions, updates
from tests.registry.importers.keyless_writes import KEY, OTHER_KEY, PAYOUTS, describe, list_repeated_calls

pytestmark = pytest.mark.slow


def import_api(api, only=()):
    return importers.read(describe(api), options=ImportOptions(only=only)).document


@pytest.mark.long("importing")
@pytest.mark.parametrize("other_call", ["post /cashouts", "patch /transfers/{id}", "post /transfers/all", "get /fees"])
def test_a_key_counts_only_for_the_operation_that_declares_it(other_call):
    for first, second in product(("", KEY, KEY.lower(), OTHER_KEY, "X-Tenant"), repeat=2):
        api = {"post /transfers/{id}": first, other_call: second, "get /cashouts": ""}
        repeated = list_repeated_calls(import_api(api), api)
        assert "get /cashouts" in repeated
        assert ("post /transfers/{id}" in repeated) == ("idempotency" in first.lower())


def test_a_write_that_was_not_selected_is_not_repeated():
    assert list_repeated_calls(import_api(PAYOUTS, only=("/transfers",)), PAYOUTS) == ["post /transfers"]


@pytest.mark.parametrize(("header", "expected"), [(KEY, ["post /transfers"]), ("", [])])
def test_a_write_beyond_the_limit_of_operations_is_not_repeated(header, expected):
    api = {"post /transfers": KEY} | {f"post /other{number}": header for number in range(210)} | PAYOUTS
    assert list_repeated_calls(import_api(api), PAYOUTS) == expected


def test_webhooks_have_no_path_for_a_policy_so_one_key_does_not_count():
    document = importers.read(describe({"post paid": KEY, "post failed": ""}, "webhooks")).document
    assert documents.parse(document).contracts[-1].idempotency_header is None


@pytest.mark.long("importing")
@pytest.mark.parametrize("is_renamed", [False, True])
def test_updates_follow_the_keys_of_the_description(is_renamed):
    apis = [PAYOUTS, {"post /transfers": KEY}, {"post /cashouts": ""}, {"post /refunds": ""} | PAYOUTS]
    apis += [dict.fromkeys(PAYOUTS, KEY), {"post /transfers": "", "post /cashouts": KEY}]
    for old_api, new_api in product(apis, repeat=2):
        record = old = import_api(old_api)
        if is_renamed:
            record = json.loads(json.dumps(old).replace("post-cashouts", "cash-out"))
        update = updates.apply_description(record, old, import_api(new_api), updates.PREFER_FILE)
        assert list_repeated_calls(update.document, new_api) == [call for call in new_api if new_api[call]]


def test_an_update_keeps_what_people_decided():
    record = import_api(PAYOUTS)
    decision = {"operation": "post-cashouts", "idempotent": True}
    record["contracts"][0]["policy"] = {"operations": [decision]}
    new = import_api({"post /refunds": ""} | PAYOUTS)
    update = updates.apply_description(record, import_api(PAYOUTS), new, updates.PREFER_FILE)
    no_retries = {"operation": "post-refunds", "idempotent": False, "retry": {"max_retries": 0}}
    assert update.document["contracts"][0]["policy"]["operations"] == [decision, no_retries]
