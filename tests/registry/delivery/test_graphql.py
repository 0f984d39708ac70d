import pytest

from api.releases.shapes import ContractSettings
from console.releases.settings_table import build_blocks
from registry.delivery import features, repeated_writes
from registry.delivery.differences import compare_settings
from registry.delivery.document import compile_settings, extract_served_part
from registry.delivery.override_fitting import follow_operations
from registry.delivery.overrides import apply_patch
from tests.sdk.graphql.shop import build_record, build_settings

pytestmark = pytest.mark.quick

PATCH = {"contracts": {"payments-api": {"operations": {"daily-report": {"timeouts": {"read_ms": 9_000}}}}}}
RENAMED = {
    "operations": [{"name": "report", "graphql_type": "query", "operation_id": "dailyReport"}],
    "policy": {"operations": [{"operation": "report"}]},
}


def list_matches(**changes):
    operations = build_settings(**changes)["contracts"]["payments-api"]["graphql"]["operations"]
    return [tuple(map(own.get, ("type", "root_field", "operation_name", "idempotent"))) for own in operations]


def test_the_released_keys_say_what_no_says():
    served = build_settings()["contracts"]["payments-api"]
    ContractSettings.model_validate(served)
    assert served.keys().isdisjoint({"operations", "other_operations", "idempotency_header"})
    assert served["idempotent"] is False


def test_an_operation_is_served_by_its_root_field_or_its_pasted_name():
    assert list_matches() == [
        ("query", "dailyReport", None, None),
        ("query", None, "Overview", False),
        ("mutation", "pay", None, None),
    ]
    assert list_matches(definition={}, **RENAMED) == [("query", "dailyReport", "dailyReport", None)]


def test_the_served_part_gives_the_same_settings():
    assert compile_settings(extract_served_part(build_record(), "production"), "production") == build_settings()


def test_an_override_of_one_query_is_served_and_shown():
    served = compile_settings(apply_patch(build_record(), "production", PATCH).record, "production")
    [change] = compare_settings(build_settings(), served)
    assert (change.path[1], change.after) == ("query dailyReport", 9_000)
    [block] = build_blocks(served, build_settings())
    marked = [group.title for group in block.groups if any(value.designed for value in group.values)]
    assert marked == ["daily-report: timeouts"]


def test_an_override_follows_a_renamed_query():
    patch = follow_operations(build_record(), build_record(**RENAMED), PATCH)
    assert list(patch["contracts"]["payments-api"]["operations"]) == ["report"]


def test_an_older_sdk_is_said_to_ignore_the_choice():
    assert features.has_newer_settings(build_settings())
    assert features.list_ignored(build_settings(), "orders", [], ()) == ["graphql"]
    assert features.list_ignored(build_settings(), "orders", list(features.parse_features("graphql")), ()) == []


def test_without_the_choice_names_and_codes_are_served_for_newer_sdks():
    errors = [{"status": "200", "code": "DECLINED", "action": "fix_request"}]
    chosen, blank = (build_settings(errors=errors, retries_only_queries=choice, **RENAMED) for choice in (True, None))
    expected = chosen["contracts"]["payments-api"]["graphql"] | {"retries_only_queries": False}
    assert blank["contracts"]["payments-api"]["graphql"] == expected
    assert features.list_ignored(blank, "orders", ["graphql", "graphql-codes"], ()) == ["graphql"]
    assert (
        features.list_ignored(blank, "orders", list(features.parse_features("graphql-always, graphql-codes")), ()) == []
    )


def test_a_signed_key_and_the_timeouts_of_a_path_are_served_as_before():
    policy = {"operations": [{"operation": "report", "path": "/graphql", "timeouts": {"read_ms": 9_000}}]}
    settings = build_settings(retries_only_queries=None, idempotency_header="X-Once", operations=[], policy=policy)
    served = settings["contracts"]["payments-api"]
    [operation] = served["operations"]
    assert (served["idempotency_header"], operation["path"], operation["timeouts"]) == (
        "X-Once",
        "/graphql",
        {"read_ms": 9_000},
    )
    assert "graphql" not in served and features.has_newer_settings(settings)


def test_signers_read_that_a_mutation_is_sent_once():
    sentences = repeated_writes.describe(build_record().contracts[0])
    assert sentences.startswith("No. The SDKs send each write once.")


def test_signed_codes_are_shown_compared_and_ignored_by_an_older_sdk():
    served = build_settings(errors=[{"status": "200", "code": "DECLINED", "action": "fix_request"}])
    assert features.list_ignored(served, "orders", ["graphql"], ()) == ["graphql-codes"]
    assert features.list_ignored(served, "orders", list(features.parse_features("graphql, graphql-codes")), ()) == []
    changes = {change.label: change.after_text for change in compare_settings(build_settings(), served)}
    assert changes["payments-api › Caller error codes"] == "DECLINED"
    [block] = build_blocks(served, served)
    assert "DECLINED" in [value.text for group in block.details for value in group.values]
