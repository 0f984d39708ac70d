"""Reads the names in the template's two diagrams, and tells whether anything else in them was changed."""

import re

from .blanks import has_blank, is_template_text

NODES = {
    "c_svc": "consumer_service",
    "p_svc": "provider_service",
    "gw": "gateway",
    "q": "queue",
    "dlq": "dead_letter_queue",
    "p_db": "provider_store",
    "p_worker": "worker",
    "alertsystem": "alert_system",
}
_NODE = re.compile(r"\b(\w{1,40})\[\(?([^\[\]()]{1,300})\)?\]")
_PARTICIPANT = re.compile(r"participant S\d as (.{1,300})")
_NAMING_LINE = re.compile(
    rf"(?i)(?:DLQ -->\|Alert\| |subgraph )?(?:{'|'.join(NODES)}|ConsumerSide|ProviderSide)\[[^\[\]]*\]"
    rf"|{_PARTICIPANT.pattern}"
)


def read_topology(source: str) -> dict[str, str]:
    names: dict[str, str] = {}
    for node, text in _NODE.findall(re.sub("%%.*", "", source)):
        name = text.split("\\n")[-1].strip(' "')
        if node.lower() in NODES and name and not has_blank(name):
            names.setdefault(NODES[node.lower()], name)
    return names


def list_participants(source: str) -> list[str]:
    return [name.strip() for name in _PARTICIPANT.findall(source) if not has_blank(name)]


def differs_only_in_names(source: str) -> bool:
    return all(is_template_text(line) or _NAMING_LINE.fullmatch(line.strip()) for line in source.split("\n"))
