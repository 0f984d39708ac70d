"""The rules across integrations: chains of calls, shared limits, and topics and events that are described twice."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Any

from registry.design.phrases import format_count

from ...record.base import format_duration
from ...record.contracts import Contract
from ...record.durations import format_ms
from ...record.events import Event as EventPart
from ...record.findings import Severity
from ...record.overview import Overview
from ...record.policy import RateLimit, Retry, Timeouts
from ...record.topics import Topic as TopicPart
from ..completeness import CRITICALITIES
from .chains import MAX_CHAIN_LENGTH, Chain, Limit, Network, WorstChain
from .facts import Call, Facts, Topic
from .landscape import MAX_NAMED, Landscape, Remark, cross_rule, format_owners, format_route

MAX_CALLS = 10
"""How many calls one call may cause without a finding. Two places that retry twice cause nine."""


def _format_env(environment: str) -> str:
    return f" in {environment}" if environment else ""


# --- chains of calls --------------------------------------------------------------------------------------------------


@cross_rule("chain-retries", Severity.WARNING, "Retries multiply along a call chain", on=Retry)
def check_chain_retries(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """When a system at the end of a call chain fails, every system before it retries, and each of those retries is
    retried again one level up. The attempts multiply, and all of them reach the system that is failing.

    Bad: shop makes 4 attempts, orders 3 and payments 4: one click causes up to 48 calls to the ledger. Good: payments
    makes 3 attempts and the others 1: one click causes up to 3 calls.

    Retry in only one place of a chain, ideally right before the system that fails, and set max retries to 0 elsewhere.
    Chains are followed through REST, gRPC and GraphQL contracts of other integrations, up to six calls. The registry
    can't know whether these operations really call each other, so check that first.
    """
    for call in facts.sync_calls:
        candidates = []
        for network in landscape.networks:
            if network.count_attempts(call) <= 1:
                continue
            worst = network.find_worst_chain(call, above=MAX_CALLS)
            if worst and len(worst.calls) > 1:
                candidates.append((network.environment, worst))
        if candidates:
            environment, worst = max(candidates, key=lambda candidate: candidate[1].product)
            yield _build_retries_remark(call, environment, worst, is_lower_bound=not landscape.is_complete)


def _build_retries_remark(call: Call, environment: str, worst: WorstChain, *, is_lower_bound: bool) -> Remark:
    first, *others = worst.factors
    factors = " × ".join([format_count(first, "attempt", "attempts"), *(f"{factor:,}" for factor in others)])
    attempts = worst.factors[worst.calls.index(call)]
    may_continue = len(worst.calls) == MAX_CHAIN_LENGTH
    qualifier = "at least " if is_lower_bound or may_continue or not worst.is_exact else ""
    last = worst.calls[-1].provider
    return Remark(
        call.locate_field("attempts", environment),
        f"{factors} = {qualifier}{worst.product:,} calls reach {last} at worst{_format_env(environment)}: "
        f"{format_route(worst.calls)}.",
        f"Retry in only one place of a chain. Without retries here, {worst.product // attempts:,} calls reach {last}.",
        worst.calls,
        format_route(worst.calls),
        cause=last,
    )


@cross_rule("chain-budget", Severity.WARNING, "The caller times out before the response can arrive", on=Timeouts)
def check_chain_budget(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """Before the provider responds, it calls other systems, with timeouts and retries of its own. If those calls may
    take longer than the caller waits, the caller gives up and tries again, while the provider is still working on the
    first call.

    Bad: shop waits 2 s for orders, which may need 7.5 s for payments. Good: shop waits 9 s, or orders
    gives payments 1.5 s in all.

    Raise the total timeout, agree on shorter calls further down, or respond first and send the result as an event.
    """
    for call in facts.sync_calls:
        overruns = [overrun for network in landscape.networks if (overrun := _find_overrun(network, call))]
        if overruns:
            # Report the environment in which the duration exceeds the timeout most.
            environment, timeout_ms, duration_ms, chain = max(
                overruns, key=lambda candidate: candidate[2] - candidate[1]
            )
            slow_call = chain[-1]
            yield Remark(
                call.locate_field("total_ms", environment),
                f"The call ends after {format_ms(timeout_ms)}{_format_env(environment)}, but {slow_call.consumer} "
                f"may take {format_ms(duration_ms)} for "
                f"its call of {slow_call.provider}: {format_route(chain)}.",
                f"Raise the timeout above {format_ms(duration_ms)}, or shorten the calls of {slow_call.owner.slug}.",
                chain,
                format_route(chain),
                cause=slow_call.consumer,
            )


def _find_overrun(network: Network, call: Call) -> tuple[str, int, int, Chain] | None:
    """How long a call waits, and what takes longer below it."""
    timeout_ms = network.numbers[call].waits_ms
    slowest = network.find_slowest_below(call)
    if timeout_ms is None or slowest is None or slowest[0] <= timeout_ms:
        return None
    return network.environment, timeout_ms, *slowest


@cross_rule("chain-impatient", Severity.WARNING, "The caller times out first", on=Timeouts, mirrors=True)
def check_chain_impatient(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """Another system waits for the one that makes this call. If this call may take longer than that system waits, the
    response arrives after it has given up and tried again.

    Bad: payments is given 7.5 s here, and shop waits 2 s for all of it. Good: payments is given 1.5 s, or
    shop waits 9 s.

    Shorten this call, or agree on a longer timeout with the integration named.
    """
    for call in facts.sync_calls:
        candidates = []
        for network in landscape.networks:
            duration_ms = network.numbers[call].ends_ms
            if duration_ms is not None and (callers := network.list_impatient_callers(call, below_ms=duration_ms)):
                candidates.append((network.environment, duration_ms, callers))
        if candidates:
            # Report the environment in which the duration exceeds the timeout of the least patient caller most.
            environment, duration_ms, callers = max(candidates, key=lambda candidate: candidate[1] - candidate[2][0][0])
            timeout_ms, route = callers[0]
            suffix = (
                f", and {format_count(len(callers) - 1, 'other times', 'others time')} out too"
                if len(callers) > 1
                else ""
            )
            yield Remark(
                call.locate_field("total_ms", environment),
                f"This call may take {format_ms(duration_ms)}{_format_env(environment)}, but {route[0].consumer} "
                f"waits {format_ms(timeout_ms)} for "
                f"{route[0].provider}{suffix}: {format_route(route)}.",
                f"Use less than {format_ms(timeout_ms)}, or agree on a longer timeout with {route[0].owner.slug}.",
                (*route, *(chain[0] for _, chain in callers[1:])),
                format_route(route),
            )


@cross_rule("chain-circle", Severity.WARNING, "Circular calls", on=Contract)
def check_chain_circle(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """Systems that call each other in a circle fail together: when one is slow, all of them wait, and each retry causes
    more calls. None of them can be started or repaired first.

    Bad: orders calls stock, stock calls pricing, pricing calls orders. Good: pricing listens to events of orders and
    stores the data it needs.

    Replace one of the calls with an event or a copy of the data. If these operations never call each other, say so when
    you submit. Within one bidirectional integration, whose two sides both sign, this is only a suggestion.
    """
    network = landscape.networks[0]
    reported = set[frozenset[Call]]()
    for call in facts.sync_calls:
        circle = network.find_circle(call)
        if circle is None or frozenset(circle) in reported:
            continue
        reported.add(frozenset(circle))
        is_internal = all(link.owner.slug == facts.owner.slug for link in circle)
        yield Remark(
            f"{call.path}.provider",
            f"Circular calls: {format_route(circle)}.",
            "Replace one of the calls with an event, or explain why these operations never call each other.",
            circle,
            min(link.consumer for link in circle),
            Severity.HINT if is_internal else None,
        )


@cross_rule("critical-on-low", Severity.WARNING, "A critical integration depends on a low one", on=Overview)
def check_critical_on_low(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """If an integration needs another one to work, the other one is just as critical: when it is down, both are down.
    But it was designed, tested and staffed for an outage of a day.

    Bad: the critical checkout calls payments, which calls a fraud check of low criticality that has no support at
    night. Good: the fraud check has high criticality, or payments works without it.

    Raise the criticality of the integration that is called, or make sure that yours works while it is down. From
    critical to low this is a warning; between other levels that are two steps apart, it is a suggestion.
    """
    chain = _find_widest_gap(landscape, facts, ahead=True)
    if chain is not None:
        weak = chain[-1].owner
        yield Remark(
            "overview.criticality",
            f"The criticality is {facts.owner.criticality}, but this integration depends on {weak.slug}, "
            f"whose criticality is {weak.criticality}: {format_route(chain)}.",
            f"Raise the criticality of {weak.slug}, or make sure this integration works while it is down.",
            chain,
            format_route(chain),
            severity=_rate_gap(facts.owner.criticality, weak.criticality),
            cause=chain[-1].provider,
        )


@cross_rule(
    "low-under-critical", Severity.WARNING, "A critical integration depends on this one", on=Overview, mirrors=True
)
def check_low_under_critical(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """An integration is as critical as the integrations that depend on it. If its criticality is set too low, it is
    built and staffed for less, and the critical integration fails with it.

    Bad: the fraud check has low criticality, and the critical checkout waits for it through payments. Good: the fraud
    check has high criticality, or payments works without it.

    Raise the criticality, or agree that the other integrations work while this one is down.
    """
    chain = _find_widest_gap(landscape, facts, ahead=False)
    if chain is not None:
        strong = chain[0].owner
        yield Remark(
            "overview.criticality",
            f"The criticality is {facts.owner.criticality}, but {strong.slug}, whose criticality is "
            f"{strong.criticality}, depends on this integration: {format_route(chain)}.",
            f"Raise the criticality, or agree that {strong.slug} works while this integration is down.",
            chain,
            format_route(chain),
            severity=_rate_gap(strong.criticality, facts.owner.criticality),
        )


def _find_widest_gap(landscape: Landscape, facts: Facts, *, ahead: bool) -> Chain | None:
    """The nearest of the calls below (or above) whose criticality is furthest from one's own, two steps at least."""
    criticality = facts.owner.criticality
    max_gap = _measure_gap(criticality, CRITICALITIES[-1]) if ahead else _measure_gap(CRITICALITIES[0], criticality)
    best, widest_gap = None, 1
    for call in facts.sync_calls:
        if widest_gap >= max_gap:
            continue
        for chain in landscape.networks[0].iter_chains(call, ahead=ahead):
            end = chain[-1 if ahead else 0].owner.criticality
            gap = _measure_gap(criticality, end) if ahead else _measure_gap(end, criticality)
            if gap > widest_gap:
                best, widest_gap = chain, gap
            if widest_gap == max_gap:
                break
    return best


def _measure_gap(strong: str, weak: str) -> int:
    """Return how many steps one criticality is below another, or 0 if one is not stated."""
    if strong not in CRITICALITIES or weak not in CRITICALITIES:
        return 0
    return CRITICALITIES.index(weak) - CRITICALITIES.index(strong)


def _rate_gap(strong: str, weak: str) -> Severity:
    return Severity.WARNING if _measure_gap(strong, weak) > 2 else Severity.HINT


# --- one provider's limit, many consumers -----------------------------------------------------------------------------


@cross_rule("provider-oversubscribed", Severity.WARNING, "Combined calls exceed the provider's limit", on=RateLimit)
def check_provider_oversubscribed(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """If a provider has one limit for all its consumers, they use it up together. Each consumer keeps its own limit,
    but on a busy day all of them get 429.

    Bad: the provider accepts 1,200 a minute from all, and three consumers may send 600 each. Good: 400 each, or a limit
    of 1,800.

    Split the limit, or have it raised. If each consumer has the provider's limit for itself, state “provider limit
    is shared: no” in the contract. Until a record states that the limit is shared, this is only a suggestion.
    """
    for call in facts.sync_calls:
        limits = [network.get_limit(call.provider) for network in landscape.networks]
        exceeded = [limit for limit in limits if limit.is_exceeded and call in limit.sharing]
        if exceeded:
            yield _build_limit_remark(
                call, max(exceeded, key=lambda candidate: candidate.total - candidate.accepted), landscape.is_complete
            )


def _build_limit_remark(call: Call, limit: Limit, is_complete: bool) -> Remark:
    fix = "Split the limit, or have it raised."
    if not limit.is_shared:
        fix = "State whether the provider's limit is shared by all consumers. If so, agree on shares."
    qualifier = "" if is_complete else "at least "
    return Remark(
        call.locate_field("requests_per_minute", limit.environment),
        f"{len(limit.sharing):,} contracts may send {call.provider} {qualifier}{limit.total:,} calls a minute"
        f"{_format_env(limit.environment)} together, {limit.sharing[call]:,} of them here. "
        f"The limit is {limit.accepted:,}.",
        fix,
        tuple(limit.sharing),
        call.provider,
        None if limit.is_shared else Severity.HINT,
    )


# --- one topic, one event, described twice ----------------------------------------------------------------------------

TOPIC_FIELDS: dict[str, tuple[str, Callable[[Any], str]]] = {
    "kind": ("is a {}", str),
    "partitions": ("has {} partitions", "{:,}".format),
    "key": ("has the key {}", str),
    "retention_seconds": ("keeps messages for {}", lambda value: format_duration(f"PT{value}S")),
}
"""The fields that all descriptions of a topic must agree on, with their wording."""


@cross_rule("topic-differs", Severity.WARNING, "Conflicting descriptions of a topic", on=TopicPart)
def check_topic_differs(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """There is only one topic on the broker, but design records describe it differently. A consumer that relies on the
    wrong key, number of partitions or retention loses messages or their order.

    Bad: orders.events with 12 partitions here and 6 in another integration. Good: the same in both, as on the broker.

    Check the topic on the broker and correct the record that is wrong. Two topics are treated as the same if their
    names match and their brokers match or one broker is not stated.
    """
    for topic in facts.topics:
        elsewhere = [
            candidate for candidate in landscape.topics.get(topic.name, ()) if _is_same_topic(topic, candidate)
        ]
        for name, (template, format_value) in TOPIC_FIELDS.items():
            value = getattr(topic, name)
            differing: dict[Any, list[Topic]] = defaultdict(list)
            for other_topic in elsewhere:
                if getattr(other_topic, name) not in (None, "", value):
                    differing[getattr(other_topic, name)].append(other_topic)
            if value in (None, "") or not differing:
                continue
            conflicts = [
                f"{format_value(other_value)} in {format_owners(topics)}" for other_value, topics in differing.items()
            ]
            yield Remark(
                f"{topic.path}.{name.removesuffix('_seconds')}",
                f"{topic.name} {template.format(format_value(value))} here, {'; '.join(conflicts[:MAX_NAMED])}.",
                "Check the topic on the broker and correct the wrong record.",
                (topic, *(other_topic for topics in differing.values() for other_topic in topics)),
                f"{topic.name} {name}",
                cause=topic.name,
            )


def _is_same_topic(topic: Topic, candidate: Topic) -> bool:
    if not topic.name or candidate.owner.slug == topic.owner.slug:
        return False
    return not topic.broker or not candidate.broker or topic.broker == candidate.broker


@cross_rule("event-schema-differs", Severity.WARNING, "Conflicting schemas of an event", on=EventPart)
def check_event_schema_differs(landscape: Landscape, facts: Facts) -> Iterator[Remark]:
    """Consumers choose their code by the type of an event, so each type must have one schema. A consumer written for
    one schema fails when it receives the other.

    Bad: com.example.order.placed.v1 with amount as text here and as a number in another integration. Good: one schema
    in both, or com.example.order.placed.v2 for the new one.

    Copy the publisher's schema, or give the changed event a type of its own.
    """
    for event in facts.events:
        differing = [
            candidate
            for candidate in landscape.events.get(event.type, ())
            if candidate.owner.slug != facts.owner.slug and candidate.schema_hash not in ("", event.schema_hash)
        ]
        if event.type and event.schema_hash and differing:
            yield Remark(
                f"{event.path}.data_schema",
                f"{event.type} has a different schema in {format_owners(differing)}.",
                "Copy the publisher's schema, or give the changed event a type of its own.",
                (event, *differing),
                event.type,
            )
