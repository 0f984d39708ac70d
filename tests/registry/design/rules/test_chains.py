"""Chains of calls in any graph, including cycles: the optimized search finds the same as a search of every chain."""

import itertools
from collections.abc import Iterator

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.rules.across.chains import MAX_CHAIN_LENGTH, MAX_STEPS, Chain, Network
from registry.design.rules.across.facts import Call, Numbers, Owner

SYSTEMS = "abcdef"


@st.composite
def calls(draw: st.DrawFn) -> list[Call]:
    """Generate a few calls between six systems, including parallel and opposite calls, and cycles."""
    pairs = st.tuples(st.sampled_from(SYSTEMS), st.sampled_from(SYSTEMS)).filter(lambda pair: pair[0] != pair[1])
    amounts = st.none() | st.integers(0, 5)
    numbers = st.builds(Numbers, attempts=amounts, longest_ms=amounts, total_ms=amounts)
    owners = st.sampled_from([Owner("one"), Owner("two"), Owner("three")])
    rows = draw(st.lists(st.tuples(pairs, numbers, owners), min_size=1, max_size=14))
    return [
        Call(owner, f"contracts[{place}]", *sides, numbers=call_numbers)
        for place, (sides, call_numbers, owner) in enumerate(rows)
    ]


def iter_chains(all_calls: list[Call]) -> Iterator[Chain]:
    """Yield every possible chain, without optimizations."""
    waiting: list[Chain] = [(call,) for call in all_calls]
    while waiting:
        chain = waiting.pop()
        yield chain
        seen = {chain[0].consumer, *(call.provider for call in chain)}
        if len(chain) < MAX_CHAIN_LENGTH:
            waiting += [
                (*chain, call)
                for call in all_calls
                if call.consumer == chain[-1].provider and call.provider not in seen
            ]


def multiply_attempts(network: Network, chain: Chain) -> int:
    total = 1
    for call in chain:
        total *= network.count_attempts(call)
    return total


def measure_distances(all_calls: list[Call], call: Call, *, ahead: bool, open_only: str = "") -> dict[Call, int]:
    """Return the distance of each call below (or above) this one, with a breadth-first search. The next call has
    distance 2.
    """
    start, barred = (call.provider, call.consumer) if ahead else (call.consumer, call.provider)
    reached, distances = {start: 1}, dict[Call, int]()
    for step in range(2, MAX_CHAIN_LENGTH + 1):
        for other in all_calls:
            near, far = (other.consumer, other.provider) if ahead else (other.provider, other.consumer)
            if reached.get(near, step) < step and far not in (start, barred):
                distances.setdefault(other, reached[near] + 1)
        for other in list(distances):
            far = other.provider if ahead else other.consumer
            if not open_only or getattr(other.numbers, open_only) is None:
                reached.setdefault(far, distances[other])
    return distances


@given(calls(), st.integers(0, 2) | st.integers(0, 40))
def test_worst_chain_matches_an_exhaustive_search(all_calls: list[Call], above: int) -> None:
    network, every = Network(all_calls), list(iter_chains(all_calls))
    for call in all_calls:
        through = [chain for chain in every if call in chain]
        most = max(multiply_attempts(network, chain) for chain in through)
        worst = network.find_worst_chain(call, above=above)
        if most <= above:
            assert worst is None
            continue
        assert worst is not None
        assert worst.is_exact
        assert worst.product == most == multiply_attempts(network, worst.calls)
        assert worst.calls in through
        ends = {worst.calls[0], worst.calls[-1]} - {call}
        assert all(network.count_attempts(end) > 1 for end in ends)


@given(calls())
def test_calls_below_and_above_are_found_by_shortest_path(all_calls: list[Call]) -> None:
    network = Network(all_calls)
    for call in all_calls:
        for ahead in (True, False):
            ways = list(network.iter_chains(call, ahead=ahead))
            ends = {way[-1 if ahead else 0]: len(way) for way in ways}
            assert ends == measure_distances(all_calls, call, ahead=ahead)
            assert [len(way) for way in ways] == sorted(len(way) for way in ways)
            for way in ways:
                assert way[0 if ahead else -1] is call
                assert all(first.provider == second.consumer for first, second in itertools.pairwise(way))


@given(calls())
def test_budgets_use_the_slowest_call_below_and_shortest_timeouts_above(all_calls: list[Call]) -> None:
    network = Network(all_calls)
    for call in all_calls:
        below = measure_distances(all_calls, call, ahead=True, open_only="ends_ms")
        ends = [other.numbers.ends_ms for other in below if other.numbers.ends_ms is not None]
        slowest = network.find_slowest_below(call)
        assert (slowest and slowest[0]) == max(ends, default=None)
        above = measure_distances(all_calls, call, ahead=False, open_only="waits_ms")
        waits = sorted(other.numbers.waits_ms for other in above if other.numbers.waits_ms is not None)
        assert [entry[0] for entry in network.list_impatient_callers(call, below_ms=4)] == [
            wait for wait in waits if wait < 4
        ]


@given(calls())
def test_shortest_cycle_is_reported(all_calls: list[Call]) -> None:
    network = Network(all_calls)
    for call in all_calls:
        closing = [
            (*chain, last)
            for chain in iter_chains(all_calls)
            if chain[0] is call and len(chain) < MAX_CHAIN_LENGTH
            for last in all_calls
            if last.consumer == chain[-1].provider and last.provider == call.consumer
        ]
        foreign = [cycle for cycle in closing if len(cycle) > 2 or cycle[1].owner.slug != call.owner.slug]
        circle = network.find_circle(call)
        assert (circle and len(circle)) == min((len(cycle) for cycle in foreign or closing), default=None)
        assert circle is None or circle in closing


def test_each_environment_has_its_own_numbers() -> None:
    first = Call(Owner("one"), "contracts[x]", "a", "b", numbers=Numbers(attempts=2))
    second = Call(
        Owner("two"), "contracts[y]", "b", "c", numbers=Numbers(attempts=3), environments={"staging": {"attempts": 5}}
    )
    products = [
        Network([first, second], name).find_worst_chain(first, above=1) for name in ("", "staging", "production")
    ]
    assert [worst and (worst.factors, worst.product) for worst in products] == [((2, 3), 6), ((2, 5), 10), ((2, 3), 6)]


@pytest.mark.parametrize("size", [60, 200])
@pytest.mark.large_input
def test_large_cycle_is_searched_within_limits(size: int) -> None:
    numbers = Numbers(attempts=3)
    all_calls = [
        Call(Owner(f"i-{start}-{step}"), "contracts[x]", f"s-{start}", f"s-{(start + step) % size}", numbers=numbers)
        for start in range(size)
        for step in (1, 2, 5, 11, 23)
    ]
    network = Network(all_calls)
    worst = network.find_worst_chain(all_calls[0], above=10)
    assert worst is not None
    assert (worst.product, worst.is_exact) == (3**MAX_CHAIN_LENGTH, True)


def test_aborted_search_is_marked_inexact() -> None:
    """The upper bound counts walks, but a chain can't visit a system twice. In small cycles, every long walk does."""
    few = "abcd"
    all_calls = [
        Call(
            Owner(f"i-{start_name}-{end_name}-{copy}"),
            "contracts[x]",
            f"{start_name}{copy}",
            f"{end_name}{copy}",
            numbers=Numbers(attempts=2),
        )
        for copy in range(MAX_STEPS // 3)
        for start_name, end_name in zip(few, few[1:] + few[0], strict=True)
    ]
    gate = [
        Call(Owner(f"g-{copy}"), "contracts[g]", "gate", f"a{copy}", numbers=Numbers(attempts=2))
        for copy in range(MAX_STEPS // 3)
    ]
    start = Call(Owner("start"), "contracts[s]", "start", "gate", numbers=Numbers(attempts=2))
    worst = Network([start, *gate, *all_calls]).find_worst_chain(start, above=10)
    assert worst is not None
    assert worst.product == 2**5
    assert not worst.is_exact
