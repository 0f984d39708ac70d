"""Says in a line or two who calls whom, or sends to whom, and by which protocol."""

from collections import defaultdict
from html import escape

from django.utils.safestring import SafeString

from registry.design.flows import Flow, trace_flow, trace_message
from registry.design.quantities.plurals import join_words
from registry.design.record import labels
from registry.document.templatetags.basics import NOT_STATED
from registry.models.authoring.integration_columns import Link

MAX_LINES = 3
VERBS = {"call": "calls", "message": "sends to", "undirected": "and"}


def render_flows(rows: list[list[str]], *, separator: str = " <br>", max_lines: int = MAX_LINES) -> SafeString:
    """`rows` come from `select_links`."""
    links = [Link(*row) for row in rows]
    links.sort(key=lambda link: [text.casefold() for text in link])
    lines = _render_lines([link for link in links if link.section != "parties"])
    if len(lines) > max_lines:
        lines[max_lines - 1 :] = [f'<span class="small soft">and {len(lines) - max_lines + 1} more</span>']
    if lines:
        return SafeString(f"<span>{separator.join(lines)}</span>")
    consumers = [link.consumer for link in links if link.consumer]
    providers = [link.provider for link in links if link.provider]
    if consumers or providers:
        return SafeString(f"<span>{_render_systems([*consumers, *providers])}</span>")
    return NOT_STATED


def _render_lines(links: list[Link]) -> list[str]:
    """One line has all targets of a source, and all protocols that have the same targets."""
    targets = defaultdict(list)
    for link in links:
        flow, protocol = _trace(link)
        if flow.source != flow.target or not flow.source:
            targets[flow.source, flow.kind, protocol].append(flow.target)
    protocols = defaultdict(list)
    for (source, kind, protocol), systems in targets.items():
        protocols[_render_systems([source]), VERBS[kind], _render_systems(systems)].append(protocol)
    return [
        f'{" ".join(sentence)} <span class="small soft">{escape(", ".join(filter(None, names)))}</span>'
        for sentence, names in protocols.items()
    ]


def _trace(link: Link) -> tuple[Flow, str]:
    if link.section in ("events", "topics"):
        return trace_message(link.provider, link.consumer), "Events"
    flow = trace_flow(link.protocol, link.consumer, link.provider, link.written_by)
    return flow, "Saga" if link.section == "saga" else labels.name_protocol(link.protocol, link.protocol_name)


def _render_systems(names: list[str]) -> str:
    return join_words([f'<span class="side">{escape(name or "?")}</span>' for name in dict.fromkeys(names)])
