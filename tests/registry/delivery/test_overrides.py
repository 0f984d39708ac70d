"""An override never exceeds the limits of the design record's types and rules."""

from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from registry.delivery.document import compile_settings, extract_served_part
from registry.delivery.overrides import FIELDS, PROVIDER_FIELDS, OverriddenRecord, apply_override, narrow_to_environment
from registry.design.record.documents import parse, to_canonical_bytes
from registry.design.record.findings import InvalidRecord, Severity
from registry.design.record.policy import LIVE_PARTS, Policy
from registry.design.rules import check
from tests import sample_data

RECORD = parse(sample_data.build_document())
VALUES = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(-(2**70), 2**70),
    st.integers(0, 20_000),
    st.floats(allow_nan=True),
    st.text(max_size=12),
    st.lists(st.integers(-5, 700), max_size=4),
    st.sampled_from(["exponential", "fixed", "explicit", "full", "none", "wait", "open", "closed", "2.5"]),
    st.dictionaries(st.text(max_size=3), st.integers(), max_size=1),
)
NAMES = sorted(
    {name for names in FIELDS.values() for name in names} | PROVIDER_FIELDS | {"forced", "x", "environments"}
)
PATCHES = st.dictionaries(
    st.sampled_from(["payments-api", "payments-api", "other", "forced"]),
    st.dictionaries(
        st.sampled_from([*LIVE_PARTS, "errors", "endpoint"]),
        st.dictionaries(st.sampled_from(NAMES), VALUES, min_size=1, max_size=4),
        min_size=1,
        max_size=3,
    ),
    min_size=1,
    max_size=2,
)
PLAUSIBLE_POLICIES = st.fixed_dictionaries(
    {
        "retry": st.fixed_dictionaries(
            {"max_retries": st.integers(0, 1)}, optional={"base_delay_ms": st.integers(1, 1_000)}
        )
    },
    optional={
        "circuit_breaker": st.fixed_dictionaries(
            {"failure_percent": st.integers(1, 100)},
            optional={"open_seconds": st.integers(1, 600), "forced": st.sampled_from(["open", "closed"])},
        ),
        "timeouts": st.fixed_dictionaries({"total_ms": st.integers(6_000, 60_000)}),
    },
)


def list_errors(record: Any) -> set[str]:
    return {finding.key for finding in check(record) if finding.severity == Severity.ERROR}


def try_override(contracts: dict[str, Any]) -> OverriddenRecord | InvalidRecord:
    try:
        return apply_override(RECORD, "production", {"contracts": contracts})
    except InvalidRecord as error:
        return error


@given(contracts=PATCHES)
@example(contracts={"payments-api": {"retry": {"max_retries": 0}, "circuit_breaker": {"forced": "open"}}})
@example(contracts={"payments-api": {"circuit_breaker": {"alert_after_seconds": None}}})
def test_a_garbled_override_is_refused_by_field_unless_it_is_within_bounds(contracts: dict[str, Any]) -> None:
    outcome = try_override(contracts)
    if isinstance(outcome, InvalidRecord):
        assert outcome.problems
        assert all(problem.path and problem.message for problem in outcome.problems)
    else:
        check_bounds(outcome)


@pytest.mark.long("releases")
@given(policy=PLAUSIBLE_POLICIES)
def test_a_plausible_override_is_served_within_bounds(policy):
    outcome = apply_override(RECORD, "production", {"contracts": {"payments-api": policy}})
    check_bounds(outcome)
    served = compile_settings(outcome.record, "production", forced=outcome.forced)["contracts"]["payments-api"]
    for part, values in policy.items():
        assert values.items() <= served[part].items()


def check_bounds(outcome: OverriddenRecord) -> None:
    served = compile_settings(outcome.record, "production", forced=outcome.forced)["contracts"]["payments-api"]
    for part in LIVE_PARTS:
        values = {name: value for name, value in served.get(part, {}).items() if name != "forced"}
        type(getattr(Policy(), part)).model_validate(values)
    assert served["circuit_breaker"].get("forced") in (None, "open", "closed")
    assert list_errors(outcome.record) <= list_errors(narrow_to_environment(RECORD, "production"))
    before = RECORD.contracts[0].policy.rate_limit
    assert all(
        getattr(outcome.record.contracts[0].policy.rate_limit, name) == getattr(before, name)
        for name in PROVIDER_FIELDS
    )
    # Only the policy has changed, and the stored patch has the same effect and can be hashed.
    untouched = {"policy": Policy()}
    assert outcome.record.contracts[0].model_copy(update=untouched) == RECORD.contracts[0].model_copy(update=untouched)
    assert apply_override(RECORD, "production", outcome.patch) == outcome
    to_canonical_bytes(outcome.patch)


@pytest.mark.parametrize(
    ("part", "values", "problem"),
    [
        (
            "retry",
            {"max_retries": 11},
            ("contracts[payments-api].policy.retry.max_retries", "is more than 10"),
        ),
        (
            "timeouts",
            {"total_ms": 0},
            ("contracts[payments-api].policy.timeouts.total_ms", "is less than 1"),
        ),
        (
            "rate_limit",
            {"requests_per_minute": 100, "shared_by_instances": True},
            (
                "contracts[payments-api].policy.rate_limit.requests_per_minute",
                "120 calls a minute are expected, but the limit is 100",
            ),
        ),
        (
            "rate_limit",
            {"provider_requests_per_minute": 10_000},
            (
                "contracts[payments-api].policy.rate_limit.provider_requests_per_minute",
                "belongs to the provider",
            ),
        ),
        (
            "circuit_breaker",
            {"forced": "ajar"},
            ("contracts[payments-api].policy.circuit_breaker.forced", "is not a state"),
        ),
        ("policy", {"retry": {}}, ("contracts[payments-api].policy.policy", "cannot be overridden")),
        ("errors", {"x": 1}, ("contracts[payments-api].policy.errors", "cannot be overridden")),
    ],
)
def test_a_refusal_names_the_field(part: str, values: dict[str, Any], problem: tuple[str, str]) -> None:
    with pytest.raises(InvalidRecord) as raised:
        apply_override(RECORD, "production", {"contracts": {"payments-api": {part: values}}})
    first = raised.value.problems[0]
    assert (first.path, first.message) == problem
    assert first.fix


@pytest.mark.parametrize("patch", [{}, {"contracts": {}}, {"contracts": []}, {"topics": {}}, {"contracts": {"x": {}}}])
def test_empty_patch_is_refused(patch: dict[str, Any]) -> None:
    with pytest.raises(InvalidRecord):
        apply_override(RECORD, "production", patch)


def test_override_without_changes_is_refused() -> None:
    with pytest.raises(InvalidRecord, match="are unchanged"):
        apply_override(RECORD, "production", {"contracts": {"payments-api": {"retry": {"max_retries": 2}}}})


def test_a_forced_breaker_is_served_beside_its_values() -> None:
    override = apply_override(
        RECORD, "production", {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    )
    served = compile_settings(override.record, "production", forced=override.forced)
    original = compile_settings(RECORD, "production")
    assert served["contracts"]["payments-api"].pop("circuit_breaker") == {
        **original["contracts"]["payments-api"].pop("circuit_breaker"),
        "forced": "open",
    }
    assert served == original


def test_served_part_compiles_to_the_same_settings() -> None:
    part = extract_served_part(RECORD, "staging")
    assert compile_settings(part, "staging") == compile_settings(RECORD, "staging")
    assert part.contracts[0].operations == ()
    assert part.parties == ()
