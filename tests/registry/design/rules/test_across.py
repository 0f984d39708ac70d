"""Each rule across integrations, with two or three small design records: the exact message, the field, and the other
integrations.
"""

import copy
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.record import DesignRecord, pointers
from registry.design.record.findings import MAX_OTHERS, Finding, RelatedPlace, Severity
from registry.design.rules import CROSS_RULES, RULES, Facts, Landscape, Owner, check_across, collect_facts, survey
from registry.design.rules.across.landscape import MIRRORS
from tests.registry.design.rules.neighbours import (
    build_contract,
    build_event_record,
    build_record,
    build_topic_record,
    call_records,
)
from tests.strategies import records

W, H = Severity.WARNING, Severity.HINT
FindingRow = tuple[str, Severity, str, str, str, list[str]]


def check_first(**told: DesignRecord) -> list[FindingRow]:
    """Return the findings of the first record. The others are in force, except for slugs that begin with `draft`."""
    all_facts = [_extract_facts(slug, design) for slug, design in told.items()]
    findings = check_across(Landscape.from_facts(all_facts), all_facts[0], next(iter(told.values())))
    return [(f.code, f.severity, f.path, f.message, f.fix, [other.title for other in f.others]) for f in findings]


def _extract_facts(slug: str, design: DesignRecord) -> Facts:
    return collect_facts(
        design, Owner(slug.replace("_", "-"), "1.0", "draft" if slug.startswith("draft") else "approved")
    )


CASES: list[tuple[dict[str, DesignRecord], list[FindingRow]]] = [
    (
        {
            "own": build_record(build_contract("orders", "payments", retries=2)),
            "above": build_record(build_contract("shop", "orders", retries=3)),
            "draft_below": build_record(build_contract("payments", "ledger", retries=3)),
        },
        [
            (
                "chain-retries",
                W,
                "contracts[orders-payments].policy.retry.max_retries",
                "4 attempts × 3 × 4 = 48 calls reach ledger at worst: shop → orders → payments → ledger.",
                "Retry in only one place of a chain. Without retries here, 16 calls reach ledger.",
                ["1.0 of above", "draft 1.0 of draft-below"],
            )
        ],
    ),
    (
        {
            "own": build_record(
                build_contract(
                    "orders", "payments", retries=1, environments=[{"environment": "eu", "retry": {"max_retries": 3}}]
                )
            ),
            "below": build_record(build_contract("payments", "ledger", retries=4)),
        },
        [
            (
                "chain-retries",
                W,
                "contracts[orders-payments].policy.environments[eu].retry.max_retries",
                "4 attempts × 5 = 20 calls reach ledger at worst in eu: orders → payments → ledger.",
                "Retry in only one place of a chain. Without retries here, 5 calls reach ledger.",
                ["1.0 of below"],
            )
        ],
    ),
    (
        {
            "own": build_record(build_contract("shop", "orders", total=2_000)),
            "below": build_record(build_contract("orders", "payments", total=7_500)),
        },
        [
            (
                "chain-budget",
                W,
                "contracts[shop-orders].policy.timeouts.total_ms",
                "The call ends after 2 s, but orders may take 7.5 s for its call of payments: shop → "
                "orders → payments.",
                "Raise the timeout above 7.5 s, or shorten the calls of below.",
                ["1.0 of below"],
            )
        ],
    ),
    (
        {
            "own": build_record(build_contract("payments", "ledger", total=7_500)),
            "draft_open": build_record(build_contract("orders", "payments")),
            "above": build_record(build_contract("shop", "orders", total=2_000)),
            "app": build_record(build_contract("app", "orders", total=3_000)),
        },
        [
            (
                "chain-impatient",
                W,
                "contracts[payments-ledger].policy.timeouts.total_ms",
                "This call may take 7.5 s, but shop waits 2 s for orders, and 1 other times out too: "
                "shop → orders → payments → ledger.",
                "Use less than 2 s, or agree on a longer timeout with above.",
                ["1.0 of above", "draft 1.0 of draft-open", "1.0 of app"],
            )
        ],
    ),
    (
        {
            "own": build_record(build_contract("orders", "stock")),
            "one": build_record(build_contract("stock", "prices")),
            "two": build_record(build_contract("prices", "orders")),
        },
        [
            (
                "chain-circle",
                W,
                "contracts[orders-stock].provider",
                "Circular calls: orders → stock → prices → orders.",
                "Replace one of the calls with an event, or explain why these operations never call each other.",
                ["1.0 of one", "1.0 of two"],
            )
        ],
    ),
    (
        {"own": build_record(build_contract("orders", "stock"), build_contract("stock", "orders"))},
        [
            (
                "chain-circle",
                H,
                "contracts[orders-stock].provider",
                "Circular calls: orders → stock → orders.",
                "Replace one of the calls with an event, or explain why these operations never call each other.",
                [],
            )
        ],
    ),
    (
        {
            "own": build_record(build_contract("shop", "orders"), criticality="critical"),
            "middle": build_record(build_contract("orders", "payments"), criticality="high"),
            "weak": build_record(build_contract("payments", "fraud"), criticality="low"),
        },
        [
            (
                "critical-on-low",
                W,
                "overview.criticality",
                "The criticality is critical, but this integration depends on weak, whose criticality is low: "
                "shop → orders → payments → fraud.",
                "Raise the criticality of weak, or make sure this integration works while it is down.",
                ["1.0 of middle", "1.0 of weak"],
            )
        ],
    ),
    (
        {
            "own": build_record(build_contract("orders", "fraud"), criticality="low"),
            "strong": build_record(build_contract("shop", "orders"), criticality="high"),
        },
        [
            (
                "low-under-critical",
                H,
                "overview.criticality",
                "The criticality is low, but strong, whose criticality is high, depends on this integration: "
                "shop → orders → fraud.",
                "Raise the criticality, or agree that strong works while this integration is down.",
                ["1.0 of strong"],
            )
        ],
    ),
    (
        {
            "own": build_record(build_contract("orders", "payments", limit=600, accepts=1_200, shared=True)),
            "app": build_record(build_contract("app", "payments", limit=500, accepts=9_000)),
            "desk": build_record(build_contract("desk", "payments", limit=200)),
            "apart": build_record(build_contract("batch", "payments", limit=5_000, shared=False)),
        },
        [
            (
                "provider-oversubscribed",
                W,
                "contracts[orders-payments].policy.rate_limit.requests_per_minute",
                "3 contracts may send payments 1,300 calls a minute together, 600 of them here. The limit is 1,200.",
                "Split the limit, or have it raised.",
                ["1.0 of app", "1.0 of desk"],
            )
        ],
    ),
    (
        {
            "own": build_record(build_contract("orders", "payments", limit=600)),
            "app": build_record(build_contract("app", "payments", limit=700, accepts=1_200)),
        },
        [
            (
                "provider-oversubscribed",
                H,
                "contracts[orders-payments].policy.rate_limit.requests_per_minute",
                "2 contracts may send payments 1,300 calls a minute together, 600 of them here. The limit is 1,200.",
                "State whether the provider's limit is shared by all consumers. If so, agree on shares.",
                ["1.0 of app"],
            )
        ],
    ),
    (
        {
            "own": build_topic_record(broker="kafka", kind="topic", partitions=12, key="orderId", retention="P7D"),
            "two": build_topic_record(broker="kafka", kind="queue", partitions=6, key="customerId", retention="PT168H"),
            "three": build_topic_record(partitions=24, retention="P1D"),
            "four": build_topic_record(broker="kafka", partitions=6),
            "elsewhere": build_topic_record(broker="rabbit", partitions=1),
        },
        [
            (
                "topic-differs",
                W,
                f"topics[orders.events].{field}",
                f"orders.events {message}.",
                "Check the topic on the broker and correct the wrong record.",
                others,
            )
            for field, message, others in (
                ("kind", "is a topic here, queue in two", ["1.0 of two"]),
                (
                    "partitions",
                    "has 12 partitions here, 6 in two and four; 24 in three",
                    ["1.0 of two", "1.0 of four", "1.0 of three"],
                ),
                ("retention", "keeps messages for 7 days here, 1 day in three", ["1.0 of three"]),
                ("key", "has the key orderId here, customerId in two", ["1.0 of two"]),
            )
        ],
    ),
    (
        {
            "own": build_event_record('{"type": "object", "required": ["id"]}'),
            "same": build_event_record('{"required":["id"],  "type":"object"}'),
            "other": build_event_record('{"type": "object"}'),
            "unread": build_event_record("{"),
            "another": build_event_record('{"type": "array"}', "com.example.order.placed.v2"),
        },
        [
            (
                "event-schema-differs",
                W,
                "events[order.PLACED].data_schema",
                "com.example.order.placed.v1 has a different schema in other and unread.",
                "Copy the publisher's schema, or give the changed event a type of its own.",
                ["1.0 of other", "1.0 of unread"],
            )
        ],
    ),
]


@pytest.mark.parametrize(("by_slug", "expected"), CASES, ids=[expected[0][0] for _, expected in CASES])
def test_rule_reports_message_path_fix_and_other_integrations(
    by_slug: dict[str, DesignRecord], expected: list[FindingRow]
) -> None:
    assert check_first(**by_slug) == expected


def test_every_cross_rule_has_a_case_and_is_a_warning() -> None:
    assert {expected[0][0] for _, expected in CASES} == {rule.code for rule in CROSS_RULES}
    assert {rule.severity for rule in CROSS_RULES} == {W}
    assert all(RULES[rule.code] is rule for rule in CROSS_RULES)


SILENT = {
    "two places that retry twice": (build_contract("a", "b", retries=2), build_contract("b", "c", retries=2)),
    "the one that does not retry": (build_contract("a", "b", retries=0), build_contract("b", "c", retries=9)),
    "a queue in between": (build_contract("a", "b", retries=9, protocol="amqp"), build_contract("b", "c", retries=9)),
    "time enough": (build_contract("a", "b", total=9_000), build_contract("b", "c", total=9_000)),
    "nothing bounds either": (build_contract("a", "b"), build_contract("b", "c")),
    "a limit for each": (
        build_contract("a", "b", limit=9, accepts=10, shared=False),
        build_contract("c", "b", limit=9, shared=False),
    ),
    "a limit that is not stated": (build_contract("a", "b", accepts=1, shared=True), build_contract("c", "b", limit=9)),
}


@pytest.mark.parametrize("pair", SILENT.values(), ids=list(SILENT))
def test_compatible_contracts_have_no_findings(pair: tuple[dict[str, Any], dict[str, Any]]) -> None:
    first, second = pair
    assert check_first(own=build_record(first), other=build_record(second)) == []


def test_adjacent_criticalities_have_no_finding() -> None:
    assert (
        check_first(
            own=build_record(build_contract("a", "b"), criticality="critical"),
            other=build_record(build_contract("b", "c"), criticality="high"),
        )
        == []
    )
    assert (
        check_first(
            own=build_record(build_contract("a", "b"), criticality="low"), other=build_record(build_contract("b", "c"))
        )
        == []
    )


def test_a_chain_beyond_the_followed_length_gives_a_lower_bound() -> None:
    records = [build_record(build_contract(f"s{number}", f"s{number + 1}", retries=1)) for number in range(7)]
    all_facts = [_extract_facts(f"call-{number}", record) for number, record in enumerate(records)]
    findings = check_across(Landscape.from_facts(all_facts), all_facts[0], records[0])
    assert any("= at least 64 calls" in finding.message for finding in findings)


def test_numbers_are_lower_bounds_if_the_landscape_is_incomplete() -> None:
    by_slug = {
        "own": build_record(build_contract("a", "b", retries=4)),
        "below": build_record(build_contract("b", "c", retries=4)),
    }
    all_facts = [_extract_facts(slug, design) for slug, design in by_slug.items()]
    [finding] = check_across(Landscape.from_facts(all_facts, is_complete=False), all_facts[0], by_slug["own"])
    assert finding.message == "5 attempts × 5 = at least 25 calls reach c at worst: a → b → c."


def test_number_of_named_integrations_is_limited() -> None:
    design = build_topic_record(partitions=12)
    all_facts = [
        _extract_facts("own", design),
        *(_extract_facts(f"other-{n}", build_topic_record(partitions=6)) for n in range(30)),
    ]
    [finding] = check_across(Landscape.from_facts(all_facts), all_facts[0], design)
    assert finding.message == "orders.events has 12 partitions here, 6 in other-0, other-1, other-2 and 27 others."
    assert len(finding.others) == MAX_OTHERS


def test_survey_reports_each_problem_once() -> None:
    all_facts = [
        _extract_facts("shop", build_record(build_contract("shop", "orders", retries=3, total=1_000))),
        _extract_facts(
            "orders", build_record(build_contract("orders", "payments", retries=3, total=5_000), criticality="critical")
        ),
        _extract_facts("ledger", build_record(build_contract("payments", "ledger", retries=3), criticality="low")),
        _extract_facts("here", build_topic_record(partitions=12)),
        _extract_facts("there", build_topic_record(partitions=6)),
        _extract_facts("yonder", build_topic_record(partitions=6)),
    ]
    entries = survey(all_facts)
    assert [(entry.finding.code, entry.slug, [o.integration for o in entry.finding.others]) for entry in entries] == [
        ("chain-budget", "shop", ["orders"]),
        ("chain-retries", "shop", ["orders", "ledger"]),
        ("critical-on-low", "orders", ["ledger"]),
        ("topic-differs", "here", ["there", "yonder"]),
    ]
    assert {entry.finding.code for entry in entries}.isdisjoint(MIRRORS)


@pytest.mark.long("authoring")
@given(
    call_records("shop", "orders", retries=st.integers(3, 6)),
    call_records("orders", "payments", retries=st.integers(3, 6)),
    st.lists(records(), max_size=3),
)
def test_findings_of_a_chain_among_any_records_point_at_fields(caller, called, others):
    designs = [caller, called, *others]
    all_facts = [collect_facts(design, Owner(f"i-{place}", "0.1", "draft")) for place, design in enumerate(designs)]
    landscape = Landscape.from_facts(all_facts)
    for design_facts, design in zip(all_facts, designs, strict=True):
        for finding in check_across(landscape, design_facts, design):
            pointers.resolve(design, finding.path)
            assert finding.severity != Severity.ERROR
            assert finding.message
            assert finding.fix
            for other in finding.others:
                assert other.integration != design_facts.owner.slug
                pointers.resolve(designs[int(other.integration.removeprefix("i-"))], other.path)
    assert survey(all_facts)


def test_finding_has_no_others_by_default_and_others_have_titles() -> None:
    assert Finding("a", W, "", "", "").others == ()
    assert RelatedPlace("orders-to-stock", "0.2", "in_review", "").title == "submitted 0.2 of orders-to-stock"
    assert copy.copy(RelatedPlace("a", "1.2", "approved", "")).title == "1.2 of a"
