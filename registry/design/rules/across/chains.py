"""Chains of calls: who calls whom, and what one call at the top can come to below. A pure graph, safe with circles.

A chain visits no system twice and has MAX_CHAIN_LENGTH calls at most.

*Below* or *ahead* of a call are the calls that its provider makes, and *above* are those that reach its consumer. A
call's *factor* is its number of attempts, and a chain's *product* is its factors multiplied.
"""

import heapq
from collections import defaultdict, deque
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property

from .facts import EVERYWHERE, Call, Numbers

MAX_CHAIN_LENGTH = 6
"""Calls; real chains are shorter, and beyond it nobody could act on the answer."""
MAX_STEPS = 3_000
"""Partial chains looked at for one contract; only a landscape that is one large circle needs more."""
MAX_TRIMS = 50
"""Rounds of taking systems away that are on no circle; it only saves time."""
LIMITLESS = 10**18
Chain = tuple[Call, ...]
# The stages of a chain in the search: it first grows at its end, then at its start, and is then complete.
_FORWARD, _BACKWARD, _COMPLETE = range(3)
_Partial = tuple[int, int, int, tuple[str, ...], int, Chain]
"""What it can still become, its stage and length, all negative for the heap; its systems, product and calls."""


@dataclass(frozen=True, slots=True)
class WorstChain:
    """The chain in which one call becomes the most calls."""

    calls: Chain
    factors: tuple[int, ...]
    product: int
    is_exact: bool = True
    """False if the search ran out of steps, so that a worse chain may exist."""


@dataclass(frozen=True, slots=True)
class Limit:
    """What a provider accepts in a minute, and what each of those who share it may send, the most first."""

    environment: str
    accepted: int
    sharing: dict[Call, int]
    is_shared: bool
    """Whether a record says that they share it."""
    total: int

    @property
    def is_exceeded(self) -> bool:
        """Whether several together may send more."""
        return len(self.sharing) > 1 and self.total > self.accepted


class Network:
    """All calls known, in one environment."""

    def __init__(self, calls: Iterable[Call], environment: str = EVERYWHERE) -> None:
        self.environment = environment
        self.numbers: dict[Call, Numbers] = {}
        self.outgoing: dict[str, list[Call]] = defaultdict(list)
        self.incoming: dict[str, list[Call]] = defaultdict(list)
        for call in calls:
            self.numbers[call] = call.get_numbers(environment)
            self.outgoing[call.consumer].append(call)
            self.incoming[call.provider].append(call)
        self._neighbors: dict[tuple[str, bool], list[tuple[str, Call, int]]] = {}
        self._limits: dict[str, Limit] = {}
        self._products: dict[tuple[str, int, bool], int] = {}

    def count_attempts(self, call: Call) -> int:
        """Return the maximum number of attempts of a call, or 1 if none is stated."""
        return self.numbers[call].attempts or 1

    # --- how many calls one becomes -----------------------------------------------------------------------------------

    def find_worst_chain(self, through: Call, *, above: int) -> WorstChain | None:
        """The chain through a call in which one becomes the most calls, without idle ends; None up to `above`.

        Best first: of all partial chains the most promising is drawn out next, going by what walks can reach, which
        is never less than what chains can. So the first whole chain is the worst.
        """
        best_product = self.count_attempts(through)
        best: Chain = (through,)
        bound = best_product * self._compute_bound(through.consumer, through.provider, MAX_CHAIN_LENGTH - 1)
        heap: list[_Partial] = [(-bound, -_FORWARD, -1, (through.consumer, through.provider), best_product, best)]
        for _ in range(MAX_STEPS):
            bound, stage, _, systems, product, calls = heapq.heappop(heap)
            if -bound <= above:
                return None
            if -stage == _COMPLETE:
                return self._trim_chain(through, calls, product)
            if product > best_product:
                best_product, best = product, calls
            for partial in self._extend_chain(-stage, systems, product, calls):
                heapq.heappush(heap, partial)
        return self._trim_chain(through, best, best_product, is_exact=False) if best_product > above else None

    def _extend_chain(self, stage: int, systems: tuple[str, ...], product: int, calls: Chain) -> Iterator[_Partial]:
        """The partial chains that follow: one call longer, or content with this end."""
        first = systems[0]
        last = systems[-1]
        remaining = MAX_CHAIN_LENGTH - len(calls)
        if stage == _FORWARD:
            before = self._compute_max_product(first, remaining, ahead=False)
            yield -product * before, -_BACKWARD, -len(calls), systems, product, calls
            for system, call, factor in self._list_neighbors(last, ahead=True) if remaining else ():
                if system not in systems:
                    rest = self._compute_bound(first, system, remaining - 1)
                    reached, new_product = (*systems, system), product * factor
                    yield -new_product * rest, -_FORWARD, -len(calls) - 1, reached, new_product, (*calls, call)
            return
        yield -product, -_COMPLETE, -len(calls), systems, product, calls
        for system, call, factor in self._list_neighbors(first, ahead=False) if remaining else ():
            if system not in systems:
                rest = self._compute_max_product(system, remaining - 1, ahead=False)
                reached, new_product = (system, *systems), product * factor
                yield -new_product * rest, -_BACKWARD, -len(calls) - 1, reached, new_product, (call, *calls)

    def _compute_bound(self, first: str, last: str, remaining: int) -> int:
        """At most this many times more calls with `remaining` calls added at the two ends."""
        return max(
            self._compute_max_product(last, ahead, ahead=True)
            * self._compute_max_product(first, remaining - ahead, ahead=False)
            for ahead in range(remaining + 1)
        )

    def _compute_max_product(self, system: str, remaining: int, *, ahead: bool) -> int:
        """The most calls that a walk of up to `remaining` calls from a system, or to it, makes out of one."""
        if remaining == 0:
            return 1
        key = (system, remaining, ahead)
        if key not in self._products:
            nearest = self._list_neighbors(system, ahead=ahead)
            reached = (
                factor * self._compute_max_product(name, remaining - 1, ahead=ahead) for name, _, factor in nearest
            )
            self._products[key] = max(reached, default=1)
        return self._products[key]

    def _list_neighbors(self, system: str, *, ahead: bool) -> list[tuple[str, Call, int]]:
        """The systems one call away, each by the call that is made most often."""
        key = (system, ahead)
        if key not in self._neighbors:
            by_system: dict[str, tuple[Call, int]] = {}
            for call in (self.outgoing if ahead else self.incoming).get(system, ()):
                name = call.provider if ahead else call.consumer
                factor = self.count_attempts(call)
                if name not in by_system or factor > by_system[name][1]:
                    by_system[name] = (call, factor)
            self._neighbors[key] = [(name, *edge) for name, edge in by_system.items()]
        return self._neighbors[key]

    def _trim_chain(self, through: Call, calls: Chain, product: int, *, is_exact: bool = True) -> WorstChain:
        """The chain without calls at its ends that are made once."""
        while calls[0] is not through and self.count_attempts(calls[0]) == 1:
            calls = calls[1:]
        while calls[-1] is not through and self.count_attempts(calls[-1]) == 1:
            calls = calls[:-1]
        return WorstChain(calls, tuple(self.count_attempts(call) for call in calls), product, is_exact)

    # --- what lies below and above ------------------------------------------------------------------------------------

    def iter_chains(
        self, call: Call, *, ahead: bool, through: Callable[[Call], bool] = lambda call: True
    ) -> Iterator[Chain]:
        """The ways to all calls below one, or above it, nearest first; further only through calls that `through` takes.

        Calls back to either side of the one itself are left out.
        """
        endpoints = (call.consumer, call.provider)
        start: Chain = (call,)
        # As an index, `ahead` selects the provider, and otherwise the consumer.
        seen, queue = {*endpoints}, deque([(endpoints[ahead], start)])
        while queue:
            system, chain = queue.popleft()
            for next_call in (self.outgoing if ahead else self.incoming).get(system, ()):
                reached = next_call.provider if ahead else next_call.consumer
                if reached in endpoints:
                    continue
                longer = (*chain, next_call) if ahead else (next_call, *chain)
                yield longer
                if len(longer) < MAX_CHAIN_LENGTH and reached not in seen and through(next_call):
                    seen.add(reached)
                    queue.append((reached, longer))

    def find_slowest_below(self, call: Call) -> tuple[int, Chain] | None:
        """The longest that a call takes which the provider makes to answer this one, and the way to it.

        One whose time nothing bounds takes as long as what is called through it.
        """
        chains = self.iter_chains(call, ahead=True, through=lambda link: self.numbers[link].ends_ms is None)
        timed = [(ends_ms, chain) for chain in chains if (ends_ms := self.numbers[chain[-1]].ends_ms) is not None]
        return max(timed, key=lambda entry: entry[0], default=None)

    def list_impatient_callers(self, call: Call, *, below_ms: int) -> list[tuple[int, Chain]]:
        """Who calls the consumer and waits for less, the least patient first, each with the way from there.

        One that waits for ever is as patient as its own caller.
        """
        chains = self.iter_chains(call, ahead=False, through=lambda link: self.numbers[link].waits_ms is None)
        timed = [(waits_ms, chain) for chain in chains if (waits_ms := self.numbers[chain[0]].waits_ms) is not None]
        return sorted((entry for entry in timed if entry[0] < below_ms), key=lambda entry: entry[0])

    # --- what a provider accepts --------------------------------------------------------------------------------------

    def get_limit(self, provider: str) -> Limit:
        """A provider's limit, the lowest declared, and those of its consumers that have none for themselves."""
        if provider not in self._limits:
            incoming = ((call, self.numbers[call]) for call in self.incoming.get(provider, ()))
            sharers = [(call, numbers) for call, numbers in incoming if numbers.provider_limit_is_shared is not False]
            declared = [numbers.provider_requests_per_minute for _, numbers in sharers]
            sending = [
                (call, numbers.requests_per_minute)
                for call, numbers in sharers
                if numbers.requests_per_minute is not None
            ]
            self._limits[provider] = Limit(
                self.environment,
                min((rate for rate in declared if rate is not None), default=LIMITLESS),
                dict(sorted(sending, key=lambda entry: (-entry[1], entry[0].owner.slug))),
                any(numbers.provider_limit_is_shared for _, numbers in sharers),
                sum(rate for _, rate in sending),
            )
        return self._limits[provider]

    # --- circles ------------------------------------------------------------------------------------------------------

    def find_circle(self, call: Call) -> Chain | None:
        """The shortest chain that begins with a call and ends where it began.

        The opposite call of the same integration is taken only if there is no other way: both sides know of it.
        """
        if not {call.consumer, call.provider} <= self._circle_candidates:
            return None
        start: Chain = (call,)
        internal_circle: Chain | None = None
        seen, queue = {call.provider}, deque([(call.provider, start)])
        while queue:
            system, chain = queue.popleft()
            for next_call in self.outgoing.get(system, ()):
                if next_call.provider == call.consumer and (len(chain) > 1 or next_call.owner.slug != call.owner.slug):
                    return (*chain, next_call)
                if next_call.provider == call.consumer:
                    internal_circle = internal_circle or (*chain, next_call)
                elif (
                    next_call.provider in self._circle_candidates
                    and next_call.provider not in seen
                    and len(chain) < MAX_CHAIN_LENGTH - 1
                ):
                    seen.add(next_call.provider)
                    queue.append((next_call.provider, (*chain, next_call)))
        return internal_circle

    @cached_property
    def _circle_candidates(self) -> set[str]:
        """Systems that can be on a circle: those without calls on one side are taken away, again and again."""
        ahead = {name: {call.provider for call in calls} for name, calls in self.outgoing.items()}
        behind = {name: {call.consumer for call in calls} for name, calls in self.incoming.items()}
        remaining = set(ahead) & set(behind)
        for _ in range(MAX_TRIMS):
            outside = {
                name for name in remaining if remaining.isdisjoint(ahead[name]) or remaining.isdisjoint(behind[name])
            }
            if not outside:
                break
            remaining -= outside
        return remaining
