"""Fills the fields that the template has no label for, but states within other values."""

import re

from registry.design.definitions import schemas

from ..coercion import as_dict, make_unique, to_line, to_slug
from ..report import ImportReport
from .phrases import parse_system
from .template import Values

PARTITIONING = re.compile(r"(?i)(?:Kafka )?partition(?:ed)? by (\w+)\.?")


def add_implied_values(document: Values, report: ImportReport) -> None:
    parties = document.get("parties", [])
    sides = {party.get("role"): party.get("system") for party in parties}
    for contract in document.get("contracts", []):
        if len(parties) == 2 and sides.keys() == {"consumer", "provider"} and sides.keys().isdisjoint(contract):
            contract |= sides
        _complete_contract(contract, report)
    for event in document.get("events", []):
        envelope = as_dict(schemas.read(event.get("example", "{}")).value)
        for field in ("type", "source") if "specversion" in envelope else ():
            event.setdefault(field, to_line(envelope.get(field)))
    if document.get("deduplication", {}).get("strategy") == "processed_events":
        document["deduplication"].setdefault("store", "processed_events")
    _complete_topics(document, report)


def _complete_topics(document: Values, report: ImportReport) -> None:
    topology = document.get("topology", {})
    ordering_notes = {row.get("topic"): row.get("notes", "") for row in document.get("ordering", [])}
    systems = {party["system"] for party in document.get("parties", []) if "system" in party}
    for topic in document.get("topics", []):
        if (producer := parse_system(topic.get("producer"))) in systems:
            topic["producer"] = producer
        if topic.get("partitions", 1) > 1 and "kind" not in topic:
            topic["kind"] = "topic"
            report.note_guessed((), "topics", f"{topic.get('name')} is a topic, because it has partitions.")
        if key := PARTITIONING.fullmatch(ordering_notes.get(topic.get("name"), "")):
            topic.setdefault("key", key[1])
        if topic.get("name") == topology.get("queue", ""):
            topic.setdefault("dead_letter", topology.get("dead_letter_queue"))


def _complete_contract(contract: Values, report: ImportReport) -> None:
    base_urls = contract.setdefault("base_urls", [])
    names = {operation.get("name") for operation in contract.get("operations", [])}
    unticked_rows: list[Values] = []
    for operation in sorted(contract.get("operations", []), key=lambda operation: "unticked_url" in operation):
        if host := re.match(r"https?://[^/\s]+", address := operation.get("path", operation.pop("unticked_url", ""))):
            # An unticked URL gives its path, but no base URL.
            rows = base_urls if base_urls or "path" in operation else unticked_rows
            rows += [] if rows else [{"url": host[0]}]
            stated_urls = (row["url"].rstrip("/") for row in rows if "url" in row)
            if base_url := next((url for url in stated_urls if f"{address}/".startswith(f"{url}/")), None):
                operation["path"] = address.removeprefix(base_url) or "/"
            else:
                report.note_left_out((), f"{address} is not below its contract's base URL. Correct its path.")
        if {"method", "path"} <= operation.keys() and "name" not in operation:
            operation["name"] = make_unique(to_slug(f"{operation['method']} {operation['path']}") or "", names)
