"""Shows in a line or two who calls whom, or sends to whom, and by which protocol."""

from html import escape
from itertools import product

from django.utils.safestring import SafeString

from registry.design.flow_sentences import EVENTS, SAGA, FlowSentence, Route, describe_flows
from registry.design.flows import trace_flow, trace_message, trace_parties, trace_sideless
from registry.design.needs import POSSIBLE_READER
from registry.design.phrases import join_words
from registry.design.record import labels
from registry.document.templatetags.basics import NOT_STATED
from registry.models.authoring.integration_columns import Link

MAX_LINES = 3


def _describe(rows: list[list[str]]) -> tuple[list[FlowSentence], str]:
    """Return the sentences for the rows of `select_links`, and the parties' names, for when there is no sentence.

    Each row is a `Link` between two systems with the section that states it. If no section states a flow, the parties'
    roles stand in.
    """
    links = [Link(*row) for row in rows]
    if sentences := describe_flows(_build_route(link) for link in links if link.section != "parties"):
        return sentences, ""
    consumers = sorted({link.consumer for link in links} - {""})
    providers = sorted({link.provider for link in links} - {""})
    roleless = sorted({link.through for link in links} - {""})
    if not (consumers or providers) and (flow := trace_sideless(roleless)):
        return describe_flows([Route(flow)]), ""
    pairs = product(consumers, providers)
    sentences = describe_flows(Route(trace_parties(links[0].protocol, *pair)) for pair in pairs)
    return sentences, join_words(dict.fromkeys(consumers + providers + roleless))


def write_flows(rows: list[list[str]]) -> str:
    sentences, names = _describe(rows)
    texts = [f"{sentence.text} ({sentence.protocols})".removesuffix(" ()") for sentence in sentences]
    return "; ".join(texts) or names


def render_flows(rows: list[list[str]], *, separator: str = " <br>", max_lines: int = MAX_LINES) -> SafeString:
    sentences, names = _describe(rows)
    if not sentences:
        return SafeString(escape(names)) or NOT_STATED
    lines = [render_sentence(sentence) for sentence in sentences]
    if len(lines) > max_lines:
        lines[max_lines - 1 :] = [SafeString(f'<span class="meta">and {len(lines) - max_lines + 1} more</span>')]
    return SafeString(f"<span>{separator.join(lines)}</span>")


def render_sentence(sentence: FlowSentence) -> SafeString:
    return SafeString(f'{escape(sentence.text)} <span class="meta protocols">{escape(sentence.protocols)}</span>')


def _build_route(link: Link) -> Route:
    if link.section in ("events", "topics", POSSIBLE_READER):
        return Route(trace_message(link.provider, link.consumer), EVENTS, link.section != POSSIBLE_READER)
    flow = trace_flow(link.protocol, link.consumer, link.provider, link.written_by, link.through)
    if link.section in ("saga", "orchestrator"):
        return Route(flow, SAGA, is_stated=link.section == "orchestrator")
    return Route(flow, labels.name_protocol(link.protocol, link.protocol_name))
