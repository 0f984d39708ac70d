"""The effects of a change on other integrations: the exact sentences for small design records, and comparisons of any
two records.
"""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.record import DesignRecord
from registry.design.record.findings import RelatedPlace
from registry.design.rules import Facts, Impact, Owner, assess_impact, collect_facts
from tests.registry.design.rules.neighbours import (
    build_contract,
    build_event_record,
    build_record,
    build_topic_record,
    call_records,
)
from tests.strategies import records


def list_impacts(before: DesignRecord | None, after: DesignRecord, **others: DesignRecord) -> list[Impact]:
    """Return the effects on the other integrations, each of which has version 1.0 in force."""
    owner = Owner("orders-to-payments", "1.1", "draft")
    all_facts = [
        collect_facts(design, Owner(slug.replace("_", "-"), "1.0", "approved")) for slug, design in others.items()
    ]
    elsewhere = Facts(
        Owner(""),
        tuple(call for entry in all_facts for call in entry.calls),
        tuple(item_topic for entry in all_facts for item_topic in entry.topics),
        tuple(item_event for entry in all_facts for item_event in entry.events),
    )
    old = collect_facts(before, owner) if before else Facts(owner)
    return assess_impact(old, collect_facts(after, owner), elsewhere)


SHOP = build_record(build_contract("shop", "orders", retries=1, total=2_000, limit=100))


def test_more_retries_multiply_with_upstream_retries() -> None:
    impacts = list_impacts(
        build_record(build_contract("orders", "payments", retries=1)),
        build_record(build_contract("orders", "payments", retries=2)),
        shop=SHOP,
    )
    assert impacts == [
        Impact(
            "One call from shop can become 6 calls to payments (4 before), by the stated retries: "
            "shop → orders → payments.",
            "worse",
            (RelatedPlace("shop", "1.0", "approved", "contracts[shop-orders]"),),
        )
    ]


def test_callers_with_shorter_timeouts_are_named() -> None:
    slow, slower = (build_record(build_contract("orders", "payments", total=total)) for total in (1_500, 3_000))
    (effect,) = list_impacts(slow, slower, shop=SHOP)
    assert (effect.text, effect.verdict) == (
        "shop waits 2 s for orders. "
        "The last call of the chain may take up to 3 s instead of 1.5 s (shop → orders → payments).",
        "worse",
    )
    (fixed,) = list_impacts(slower, slow, shop=SHOP)
    assert fixed.verdict == "better"
    assert list_impacts(slow, build_record(build_contract("orders", "payments", total=1_600)), shop=SHOP) == []


def test_shared_provider_impact_shows_the_combined_rate() -> None:
    other = build_record(build_contract("refunds", "payments", limit=200))
    (effect,) = list_impacts(
        build_record(build_contract("orders", "payments", limit=100, accepts=400)),
        build_record(build_contract("orders", "payments", limit=300, accepts=400)),
        refunds=other,
    )
    assert (effect.text, effect.verdict) == (
        "All consumers of payments together may send 500 calls a minute, 300 before; it accepts 400. The "
        "others: refunds.",
        "worse",
    )


def test_environment_that_differs_is_reported_separately() -> None:
    def build_with_staging_retries(retries: int) -> DesignRecord:
        environments = [{"environment": "staging", "retry": {"max_retries": retries}}]
        return build_record(build_contract("orders", "payments", retries=1, environments=environments))

    (effect,) = list_impacts(build_with_staging_retries(2), build_with_staging_retries(4), shop=SHOP)
    assert effect.text.startswith("One call from shop can become 10 calls to payments in staging (6 before)")


def test_added_or_removed_call_changes_its_chains() -> None:
    call = build_record(build_contract("orders", "payments", retries=2))
    (added,) = list_impacts(None, call, shop=SHOP)
    assert added.text.startswith("One call from shop can become 6 calls to payments (no such call before)")
    (ended,) = list_impacts(call, build_record(), shop=SHOP)
    assert (ended.text.split(":")[0], ended.verdict) == (
        "One call from shop can become 1 call to payments (6 before), by the stated retries",
        "better",
    )


def test_a_renamed_contract_is_the_same_call() -> None:
    contract = build_contract("orders", "payments", retries=2, total=9_000)
    assert list_impacts(build_record(contract), build_record(contract | {"name": "card-check"}), shop=SHOP) == []
    slower = build_contract("orders", "payments", retries=3) | {"name": "card-check"}
    [impact] = list_impacts(build_record(contract), build_record(slower), shop=SHOP)
    assert "8 calls to payments (6 before)" in impact.text


def test_topic_and_event_changes_name_the_other_integrations() -> None:
    (effect,) = list_impacts(
        build_topic_record(partitions=3),
        build_topic_record(partitions=6, key="order_id"),
        stock=build_topic_record(partitions=3),
        app=build_topic_record(partitions=3),
    )
    assert effect.text == "The topic orders.events is also used by stock and app: its partitions and key change here."
    assert [other.integration for other in effect.others] == ["stock", "app"]
    (schema,) = list_impacts(
        build_event_record('{"type":"object"}'),
        build_event_record('{"type":"array"}'),
        stock=build_event_record('{"type":"object"}'),
    )
    assert schema.text == "The event com.example.order.placed.v1 is also used by stock: its schema changes here."
    (removed,) = list_impacts(build_topic_record(partitions=3), build_record(), stock=build_topic_record(partitions=3))
    assert removed.text.endswith("it is no longer here.")


def test_unrelated_change_has_no_impact() -> None:
    alone = (
        build_record(build_contract("orders", "payments", retries=1)),
        build_record(build_contract("orders", "payments", retries=3)),
    )
    assert list_impacts(*alone, far=build_record(build_contract("a", "b", retries=3))) == []
    assert list_impacts(alone[0], alone[0], shop=SHOP) == []


@given(
    call_records("orders", "payments", retries=st.integers(0, 2)),
    call_records("orders", "payments", retries=st.integers(3, 6)),
    call_records("shop", "orders", retries=st.integers(1, 6)),
)
def test_more_retries_below_a_retrying_caller_have_a_text_and_a_verdict(before, after, caller):
    impacts = list_impacts(before, after, caller=caller)
    assert "worse" in [impact.verdict for impact in impacts]
    for impact in impacts:
        assert impact.text
        assert impact.verdict in {"worse", "better", "neutral"}
    assert list_impacts(after, after, caller=caller) == []


@pytest.mark.long("authoring")
@given(records(), records(), records())
def test_any_records_can_be_compared_and_equal_ones_have_no_impact(before, after, third):
    list_impacts(before, after, third=third)
    assert list_impacts(after, after, third=third) == []


def test_an_integration_is_not_its_own_other() -> None:
    contract = build_contract("orders", "payments", retries=2, limit=100)
    record = build_record(contract, contract | {"name": "refunds"}, build_contract("shop", "orders", retries=1))
    assert list_impacts(None, record) == []
    impacts = list_impacts(None, record, till=build_record(build_contract("till", "payments", limit=50)))
    assert [impact.text.rpartition("The others: ")[2] for impact in impacts] == ["till."]


def test_the_earlier_figure_names_its_own_provider() -> None:
    before, after = (build_record(build_contract("orders", name, retries=1)) for name in ("payments", "bank"))
    after = after.model_copy(update={"contracts": (after.contracts[0].model_copy(update={"name": "orders-payments"}),)})
    [impact] = list_impacts(before, after, shop=SHOP)
    assert "4 calls to bank (4 from shop to payments before)" in impact.text
