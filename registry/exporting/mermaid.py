"""Writes the topology as a Mermaid flowchart in the template's format, following Mermaid's rules for IDs and text."""

import itertools
import re
from collections.abc import Iterator

from registry.design.record.contracts import Contract

from .flow import SIDES, Call, Channel, Flow, Side, summarize_breaker, summarize_retry


class Mermaid:
    """Assigns each node a short ID that Mermaid accepts."""

    def __init__(self) -> None:
        self.ids: dict[str, str] = {}

    def get_id(self, key: str) -> str:
        """Return the ID of the node `key`: P1, P2 and so on, with the first letter of its kind."""
        return self.ids.setdefault(key, f"{key[0].upper()}{len(self.ids) + 1}")

    def knows(self, key: str) -> bool:
        """Whether the node was already written."""
        return key in self.ids

    def write_node(self, key: str, *lines: str, shape: tuple[str, str] = ("[", "]")) -> str:
        text = "<br/>".join(self.escape_text(line) for line in lines)
        return f'{self.get_id(key)}{shape[0]}"{text}"{shape[1]}'

    @staticmethod
    def escape_text(text: str) -> str:
        """Escape text, so that it cannot end a label or start markup, a comment or a directive."""
        return _SPECIAL_CHARACTERS.sub(lambda match: f"#{ord(match[0])};", _BREAKS.sub(" ", text))


_BREAKS = re.compile("[\x00-\x1f\x7f-\x9f\u2028\u2029]")
# Mermaid reads a colon before a # as a color if the line contains the word "style", and %% as a comment.
_SPECIAL_CHARACTERS = re.compile(
    r"""[#;"<>|`\[\]\\&*~ﬂ]|(?<![^\W_])_|_(?![^\W_])|:(?! )|%(?=[%{])|(?<=%)[%{]|^[-+=]|(?<=^\d)[.)]|(?<=^\d\d)[.)]"""
)


def write_flowchart(flow: Flow) -> Iterator[str]:
    chart = Mermaid()
    yield "flowchart LR"
    for side in SIDES:
        slugs = [service.key for service in flow.list_services(side) if service.kind == "service"]
        names = ", ".join(flow.system_names.get(slug, slug) for slug in slugs)
        nodes = list(_write_side(flow, side, chart))
        if nodes:
            yield f'    subgraph {side.capitalize()}Side["{chart.escape_text(side.capitalize() + " — " + names)}"]'
            yield from nodes
            yield "    end"
            yield ""
        if side == "consumer":
            yield from _write_middle(flow, chart)
    yield from _write_edges(flow, chart)


def _write_side(flow: Flow, side: Side, chart: Mermaid) -> Iterator[str]:
    for service in flow.list_services(side):
        yield f"        {chart.write_node('service ' + service.key, service.title)}"
    for name, policy_side, contract in _iter_contract_sides(flow):
        if policy_side == side:
            if facts := summarize_breaker(contract.policy.circuit_breaker):
                yield f"        {chart.write_node('breaker ' + name, 'Circuit Breaker', *facts)}"
            if facts := summarize_retry(contract.policy.retry):
                yield f"        {chart.write_node('retry ' + name, 'Retry Handler', *facts)}"
    if side == "provider" and flow.store:
        yield f"        {chart.write_node('store', flow.store, shape=('[(', ')]'))}"


def _iter_contract_sides(flow: Flow) -> Iterator[tuple[str, Side, Contract]]:
    """Yield every contract with the side that has its circuit breaker and retry handler."""
    yield from ((call.name, call.caller.side, call.contract) for call in flow.calls)
    for channel in flow.channels:
        for link in channel.links:
            if link.contract:
                yield link.contract.name or "unnamed", link.service.side, link.contract


def _write_middle(flow: Flow, chart: Mermaid) -> Iterator[str]:
    intermediaries = [call.through for call in flow.calls if call.through]
    nodes = [chart.write_node(f"middle {middle}", middle.title, *middle.details) for middle in intermediaries]
    for channel in flow.channels:
        if channel.kind == "webhook":
            nodes.append(chart.write_node("channel " + channel.name, "Webhook", channel.name))
        else:
            nodes.append(chart.write_node("channel " + channel.name, channel.name, shape=("[[", "]]")))
    dead_letters = [channel.dead_letter for channel in flow.channels if channel.dead_letter]
    nodes += [chart.write_node("dead " + name, "Dead Letter Queue", name) for name in dead_letters]
    if nodes:
        yield '    subgraph Integration["Integration Layer"]'
        yield from (f"        {node}" for node in dict.fromkeys(nodes))
        yield "    end"
        yield ""


def _write_edges(flow: Flow, chart: Mermaid) -> Iterator[str]:
    lines: list[str] = []
    for call in flow.calls:
        lines += _write_call(call, chart)
    for channel in flow.channels:
        lines += _write_channel(channel, chart, flow.alert if flow.alert_sources.dead_letters else None)
    if flow.store:
        lines += [
            f"    {chart.get_id('service ' + service.key)} --> {chart.get_id('store')}" for service in flow.store_users
        ]
    yield from dict.fromkeys(lines)


def _write_call(call: Call, chart: Mermaid) -> Iterator[str]:
    label = f'|"{chart.escape_text(call.name + " " + call.protocol)}"|'
    chain = ["service " + call.caller.key, *filter(chart.knows, (f"breaker {call.name}", f"retry {call.name}"))]
    ids = [chart.get_id(key) for key in chain]
    yield from (f"    {a} --> {b}" for a, b in itertools.pairwise(ids))
    callee = chart.get_id("service " + call.callee.key)
    if not call.through:
        yield f"    {ids[-1]} -->{label} {callee}"
        return
    middle = chart.get_id(f"middle {call.through}")
    first, second = (middle, ids[-1]) if call.contract.protocol == "amqp" else (ids[-1], middle)
    yield f"    {first} -->{label} {second}"
    if call.is_handed_over:
        yield f"    {callee} -->|Write| {middle}"
    elif call.contract.protocol == "file" and not call.is_upload:
        yield f"    {callee} -->|Provide| {middle}"
    else:
        yield f"    {middle} --> {callee}"


def _write_channel(channel: Channel, chart: Mermaid, alert: str | None) -> Iterator[str]:
    queue = chart.get_id("channel " + channel.name)
    for link in sorted(channel.links, key=lambda link: not link.publishes):
        service = chart.get_id("service " + link.service.key)
        yield f"    {service} -->|Publish| {queue}" if link.publishes else f"    {queue} -->|Consume| {service}"
    if channel.dead_letter:
        dead_letter_id = chart.get_id("dead " + channel.dead_letter)
        yield f"    {queue} -->|Failed| {dead_letter_id}"
        if alert:
            yield f"    {dead_letter_id} -->|Alert| {chart.write_node('alert', alert)}"
