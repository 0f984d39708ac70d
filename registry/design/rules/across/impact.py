"""Says how a change affects other integrations: those that call through it, or share a provider, topic or event."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ...phrases import format_count, join_words
from ...record.durations import format_ms
from ...record.findings import MAX_OTHERS, RelatedPlace
from .chains import LIMITLESS, Network, WorstChain
from .facts import EVERYWHERE, Call, Event, Fact, Facts, Topic, to_related_place
from .landscape import Landscape, format_owners, format_route

MAX_CALLS = 30
"""Changed contracts looked at."""
MAX_CALLERS = 3
"""Callers named of each."""


@dataclass(frozen=True, slots=True)
class Impact:
    """One thing that others will notice, in a sentence, with the places in their records."""

    text: str
    verdict: str
    """One of "better", "worse" and "neutral"."""
    others: tuple[RelatedPlace, ...] = ()


def assess_impact(before: Facts, after: Facts, elsewhere: Facts, *, is_complete: bool = True) -> list[Impact]:
    """What others will notice once `after` is in force instead of `before`; `elsewhere` is what they say now."""
    old_landscape, new_landscape = (Landscape([*side.calls, *elsewhere.calls], [], []) for side in (before, after))
    qualifier = "" if is_complete else "at least "
    impacts: list[Impact] = []
    for old, new in _list_changed_calls(before.calls, after.calls)[:MAX_CALLS]:
        for environment in _list_environments(old, new):
            networks = _get_network(old_landscape, environment), _get_network(new_landscape, environment)
            suffix = f" in {environment}" if environment else ""
            candidates = [
                *_assess_chains(*networks, old, new, suffix, qualifier),
                *_assess_timeouts(networks[1], old, new, environment),
                *_assess_limits(*networks, old, new, suffix, qualifier),
            ]
            # An environment is only named where the effect is another one.
            texts = {impact.text for impact in impacts}
            impacts += [impact for impact in candidates if impact.text.replace(suffix, "", 1) not in texts]
    impacts += _assess_topics(before.topics, after.topics, elsewhere.topics)
    impacts += _assess_events(before.events, after.events, elsewhere.events)
    return list({entry.text: entry for entry in impacts if entry.others}.values())


def _get_network(landscape: Landscape, environment: str) -> Network:
    """The calls in an environment; as everywhere where nothing differs there."""
    return next(
        (network for network in landscape.networks if network.environment == environment), landscape.networks[0]
    )


def _list_changed_calls(before: Iterable[Call], after: Iterable[Call]) -> list[tuple[Call | None, Call | None]]:
    """The calls that are no more what they were, each as it was and as it is now."""
    old = {call.path: call for call in before if call.is_call}
    new = {call.path: call for call in after if call.is_call}
    lost = [call for path, call in old.items() if path not in new]
    pairs: list[tuple[Call | None, Call | None]] = []
    for path, call in new.items():
        pairs.append((old.get(path) or _take_renamed(lost, call), call))
    pairs += [(call, None) for call in lost]
    return [
        (old_call, new_call)
        for old_call, new_call in pairs
        if old_call is None or new_call is None or _get_comparison_key(old_call) != _get_comparison_key(new_call)
    ]


def _take_renamed(lost: list[Call], new: Call) -> Call | None:
    """Others don't notice a contract's name, so a lost call between the same systems stands for the new one."""
    for position, call in enumerate(lost):
        if (call.consumer, call.provider) == (new.consumer, new.provider):
            return lost.pop(position)
    return None


def _get_comparison_key(call: Call) -> tuple[object, ...]:
    return call.consumer, call.provider, call.numbers, call.environments


def _list_environments(old: Call | None, new: Call | None) -> list[str]:
    """Everywhere first, then where either says something else."""
    differing = {name for call in (old, new) if call is not None for name in call.environments}
    return [EVERYWHERE, *sorted(differing)]


def _judge(old: int, new: int) -> str:
    if new == old:
        return "neutral"
    return "worse" if new > old else "better"


def _assess_chains(
    old_network: Network, new_network: Network, old: Call | None, new: Call | None, suffix: str, qualifier: str
) -> Iterator[Impact]:
    """How many calls one at the top becomes, where it goes through this one and another integration's."""
    before, after = _find_worst_chain(old_network, old), _find_worst_chain(new_network, new)
    chain = after or before
    routes = {format_route(worst.calls) for worst in (before, after) if worst is not None}
    if chain is None or len(chain.calls) == 1:
        return
    old_count, new_count = (worst.product if worst is not None else 1 for worst in (before, after))
    if old_count == new_count and len(routes) == 1:
        return
    previous = f"{old_count:,}" if old_count > 1 else "one"
    if old is None:
        previous = "no such call"
    last, first = chain.calls[-1].provider, chain.calls[0].consumer
    if before and (before.calls[0].consumer, before.calls[-1].provider) != (first, last):
        previous += f" from {before.calls[0].consumer} to {before.calls[-1].provider}"
    yield Impact(
        f"One call from {first} can become {qualifier}{format_count(new_count, 'call')} to {last}{suffix} "
        f"({previous} before), by the stated retries: {format_route(chain.calls)}.",
        _judge(old_count, new_count),
        _list_related_places(chain.calls, (old, new)),
    )


def _find_worst_chain(network: Network, call: Call | None) -> WorstChain | None:
    return None if call is None else network.find_worst_chain(call, above=1)


def _assess_timeouts(network: Network, old: Call | None, new: Call | None, environment: str) -> Iterator[Impact]:
    """Who waits above for less than this call may take now, or no longer does."""
    if new is None:
        return
    new_ms, old_ms = (
        new.get_numbers(environment).ends_ms,
        old.get_numbers(environment).ends_ms if old is not None else None,
    )
    if new_ms is None or new_ms == old_ms:
        return
    longest = max(new_ms, old_ms or 0)
    for timeout_ms, chain in network.list_impatient_callers(new, below_ms=longest)[:MAX_CALLERS]:
        suffix = f" in {environment}" if environment else ""
        before = "" if old_ms is None else f" instead of {format_ms(old_ms)}"
        yield Impact(
            f"{chain[0].consumer} waits {format_ms(timeout_ms)} for {chain[0].provider}. "
            f"The last call of the chain may take up to {format_ms(new_ms)}"
            f"{before}{suffix} ({format_route(chain)}).",
            "neutral" if old_ms is None else _judge(old_ms, new_ms),
            _list_related_places(chain, (old, new)),
        )


def _assess_limits(
    old_network: Network, new_network: Network, old: Call | None, new: Call | None, suffix: str, qualifier: str
) -> Iterator[Impact]:
    """What all who share a provider may send it together, and what it accepts."""
    own_slugs = {call.owner.slug for call in (old, new) if call is not None}
    for provider in dict.fromkeys(call.provider for call in (new, old) if call is not None):
        before, after = old_network.get_limit(provider), new_network.get_limit(provider)
        sharing = [call for call in {**before.sharing, **after.sharing} if call.owner.slug not in own_slugs]
        if not sharing or (before.total, before.accepted) == (after.total, after.accepted):
            continue
        accepts = "" if after.accepted == LIMITLESS else f"; it accepts {after.accepted:,}"
        lowered = before.accepted != after.accepted and before.accepted != LIMITLESS
        accepted = f", {before.accepted:,} before" if accepts and lowered else ""
        yield Impact(
            f"All consumers of {provider} together may send {qualifier}{after.total:,} calls a minute{suffix}, "
            f"{before.total:,} before{accepts}{accepted}. The others: {format_owners(sharing)}.",
            _judge(before.total - before.accepted, after.total - after.accepted),
            _list_related_places(sharing, (old, new)),
        )


def _assess_topics(before: Iterable[Topic], after: Iterable[Topic], elsewhere: Iterable[Topic]) -> Iterator[Impact]:
    old, new = ({topic.name: topic for topic in side if topic.name} for side in (before, after))
    for name in dict.fromkeys([*new, *old]):
        aspects = _describe_topic_change(old.get(name), new.get(name))
        other_topics = [topic for topic in elsewhere if topic.name == name]
        if aspects and other_topics:
            yield Impact(
                f"The topic {name} is also used by {format_owners(other_topics)}: {aspects}.",
                "neutral",
                _list_related_places(other_topics, ()),
            )


def _describe_topic_change(old: Topic | None, new: Topic | None) -> str:
    if old is None:
        return "it is new here"
    if new is None:
        return "it is no longer here"
    fields = ("broker", "kind", "partitions", "key", "retention_seconds")
    changed = [field.removesuffix("_seconds") for field in fields if getattr(old, field) != getattr(new, field)]
    if not changed:
        return ""
    verb = "changes" if len(changed) == 1 else "change"
    return f"its {join_words(changed)} {verb} here"


def _assess_events(before: Iterable[Event], after: Iterable[Event], elsewhere: Iterable[Event]) -> Iterator[Impact]:
    old, new = ({event.type: event for event in side if event.type} for side in (before, after))
    for kind in dict.fromkeys([*new, *old]):
        old_event, new_event = old.get(kind), new.get(kind)
        other_events = [event for event in elsewhere if event.type == kind]
        if not other_events or (old_event and new_event and old_event.schema_hash == new_event.schema_hash):
            continue
        if old_event and new_event:
            change = "its schema changes here"
        elif new_event:
            change = "it is new here"
        else:
            change = "it is no longer here"
        yield Impact(
            f"The event {kind} is also used by {format_owners(other_events)}: {change}.",
            "neutral",
            _list_related_places(other_events, ()),
        )


def _list_related_places(facts: Iterable[Fact], own_facts: tuple[Fact | None, ...]) -> tuple[RelatedPlace, ...]:
    """The first place in each other integration."""
    slugs = {fact.owner.slug for fact in own_facts if fact is not None}
    places = {fact.owner.slug: to_related_place(fact) for fact in reversed(list(facts)) if fact.owner.slug not in slugs}
    return tuple(reversed(places.values()))[:MAX_OTHERS]
