"""The one wording of flows, for lists, the pages of systems and teams, the map and reviews."""

from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from .flows import Flow
from .phrases import join_words

VERBS = {"call": "calls", "message": "sends to", "undirected": "exchanges with"}
EVENTS = "Events"
SAGA = "Saga"
"""These two stand in for the protocol of flows that have no contract."""


class Route(NamedTuple):
    """A flow whose systems have the names that people read."""

    flow: Flow
    protocol: str = ""
    is_stated: bool = True
    """False if the target is only a possible reader of a topic, or if a saga is needed but no step makes this call."""


class FlowSentence(NamedTuple):
    text: str
    protocols: str

    def __str__(self) -> str:
        return f"{self.text} ({self.protocols})" if self.protocols else self.text


def describe_flow(route: Route) -> FlowSentence:
    flow = route.flow
    return FlowSentence(_write(flow.source, _choose_verb(route), [flow.target], flow.through), route.protocol)


def describe_flows(routes: Iterable[Route]) -> list[FlowSentence]:
    """One sentence has all targets of a source, and all protocols that have the same targets."""
    targets = defaultdict(set)
    for route in _drop_implied(list(routes)):
        flow = route.flow
        targets[flow.source, _choose_verb(route), flow.through, route.protocol].add(flow.target)
    protocols = defaultdict(list)
    for (source, verb, through, protocol), names in targets.items():
        protocols[_write(source, verb, names, through)].append(protocol)
    sentences = []
    for text, protocol_names in protocols.items():
        sentences.append(FlowSentence(text, ", ".join(sorted(filter(None, protocol_names), key=str.casefold))))
    return sorted(sentences, key=lambda sentence: (sentence.protocols in (EVENTS, SAGA), sentence.text.casefold()))


def _write(source: str, verb: str, targets: Iterable[str], through: str) -> str:
    names = sorted((target or "?" for target in targets), key=str.casefold)
    text = f"{source or '?'} {verb} {join_words(names)}"
    return f"{text} through {through}" if through else text


def _drop_implied(routes: list[Route]) -> list[Route]:
    """Leave out what another route shows: a saga's step, the need for a saga, and a possible reader."""
    needs: set[tuple[str, str]] = set()
    messages = set()
    stated_pairs = set()
    for flow, protocol, is_stated in routes:
        if protocol not in (EVENTS, SAGA):
            needs.update(flow.list_needs())
        if is_stated:
            stated_pairs.add(frozenset((flow.source, flow.target)))
        if is_stated and flow.kind == "message":
            messages.add((flow.source, flow.target))
    remaining = []
    for route in routes:
        ends = route.flow.source, route.flow.target
        if route.protocol == SAGA:
            is_implied = ends in needs if route.is_stated else frozenset(ends) in stated_pairs
        else:
            is_implied = not route.is_stated and ends in messages
        is_loop = route.flow.source and route.flow.source == route.flow.target
        if not (is_implied or is_loop):
            remaining.append(route)
    return remaining


def _choose_verb(route: Route) -> str:
    if route.flow.kind == "message" and not route.is_stated:
        return "may send to"
    if not route.is_stated:
        return "depends on"
    if route.flow.kind == "call" and not route.protocol:
        return "uses"
    return VERBS[route.flow.kind]
