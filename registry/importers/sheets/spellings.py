"""The words that people use in the headers and cells of their sheets."""

import re
from collections.abc import Sequence

from registry.design.record import protocols

from .model import normalize_name


def _index_by_word(words: dict[str, str]) -> dict[str, str]:
    return {
        normalize_name(word): meaning for meaning, synonyms in words.items() for word in (meaning, *synonyms.split(","))
    }


SIDES = _index_by_word(
    {
        "consumer": "consumers, consuming, consumed by, client, caller, calling, subscriber, subscribers, used by",
        "provider": "providers, providing, provided by, server, callee, called, producer, publisher",
        "source": "from, sender, sending, origin, src, Quelle, Quell, von",
        "target": "targets, to, receiver, receiving, recipient, destination, dest, Ziel, nach, Empfänger",
    }
)
COLUMNS = _index_by_word(
    {
        "name": "title, display name, Bezeichnung",
        "id": "slug, short name, key, ref, code, system id, application id, app id, integration id, interface id, "
        "Kürzel",
        "system": "systems, application, applications, app, service, component, Anwendung",
        "integration": "interface, flow, data flow, Schnittstelle",
        "team": "owner, owned by, owning team, owner team, responsible team, system owner, squad, Verantwortlich",
        "contact": "email, team contact, team email, contact email, Kontakt",
        "description": "purpose, business purpose, summary, Beschreibung, Zweck",
        "protocol": "technology, transport, mechanism, Protokoll, Technologie",
        "type": "integration type, interface type, pattern, style, mode, sync/async, Typ, Art",
        "criticality": "business criticality, priority, importance, tier, Kritikalität, Priorität",
        "project": "programme, program, Projekt",
        "topic": "queue, topic/queue",
    }
)
PROTOCOLS = _index_by_word(
    {
        "rest": "restful, http, https, openapi, odata, webhook",
        "grpc": "protobuf",
        "graphql": "gql",
        "websocket": "websockets, ws, wss",
        "amqp": "rabbitmq, rabbit",
        "file": "files, sftp, ftp, ftps, csv, s3, Datei",
        "soap": "wsdl",
        "database": "db, sql, jdbc, odbc, Datenbank",
        "other": "hl7, dicom, Sonstige",
        "events": "event, kafka, nats, sqs, sns, pubsub, mqtt, jms, mq, queue, messaging, asyncapi",
    }
)
TYPES = _index_by_word(
    {
        "synchronous": "sync, request/response, request/reply, synchron",
        "asynchronous": "async, event-driven, asynchron",
        "bidirectional": "two-way, both",
        "file_based": "batch, file transfer",
    }
)
CRITICALITIES = _index_by_word(
    {
        "critical": "very high, kritisch, sehr hoch",
        "high": "H, hoch",
        "medium": "M, med, moderate, normal, mittel",
        "low": "L, niedrig, gering",
    }
)
FIELD_NAMES = {"max_retries": ("Retries",), "through": ("Middleware",)}
"""Headings that are usual for a field, beside its label and its name."""
TYPE_OF_PROTOCOL: dict[str, str] = {
    **{name: traits.usual_type for name, traits in protocols.PROTOCOLS.items() if traits.usual_type},
    "events": "asynchronous",
}
FILLERS = {"api", "json", "apache", "aws", "business", "mission", "transfer", "topic", "over", "via", "based"}
"""Words that don't change the meaning of a choice, as in “REST API”."""
CARRIERS = ("http", "https")
_SIDE = re.compile(rf"({'|'.join(SIDES)})(?:systems?|applications?|apps?|services?)?(?:name)?(team|owner)?")


def identify_column(heading: str) -> str:
    """Return what a column contains, or "" if it is unknown."""
    word = normalize_name(re.sub(r"\(.*?\)", "", heading[:100]))
    if side := _SIDE.fullmatch(word):
        return SIDES[side[1]] + (" team" if side[2] else "")
    return COLUMNS.get(word) or COLUMNS.get(word.removesuffix("name"), "")


def score_header(cells: Sequence[str]) -> int:
    """Return the number of known columns, or 0 if a table can't have this header."""
    columns = set(map(identify_column, cells)) - {""}
    return len(columns) if columns & {"name", "system", "integration", *SIDES.values()} else 0


def _list_words(text: str) -> list[str]:
    words = map(normalize_name, re.findall(r"[^\W_]+", text))
    return [word for word in words if word not in FILLERS and not word.isdigit()]


def match_choice(text: str, meanings: dict[str, str]) -> str:
    """Return the meaning of a cell if all its words agree, as in “1 - High” or “HTTPS/REST”. Otherwise return ""."""
    matches = {meanings.get(word, "") for word in _list_words(text)}
    return meanings.get(normalize_name(text)) or (matches.pop() if len(matches) == 1 else "")


def propose_protocol(text: str) -> str:
    """Return the protocol that a cell begins with, as in “REST OAuth2”, unless a later word speaks against it.

    HTTP says nothing here, because it carries many protocols. A type may come first, as in “Batch File”.
    """
    words = [word for word in _list_words(text) if word not in CARRIERS]
    protocol = next((PROTOCOLS.get(word, "") for word in words if word not in TYPES), "")
    kind = TYPE_OF_PROTOCOL.get(protocol)
    agrees = all(PROTOCOLS.get(word, protocol) == protocol and TYPES.get(word, kind) == kind for word in words)
    return protocol if agrees else ""


def is_plain_protocol(cell: str, protocol: str) -> bool:
    """Whether the protocol's name says all that the cell says. “Kafka” says more than “events”."""
    return set(re.findall(r"[^\W_]+", cell.casefold())) <= {protocol, *CARRIERS, *FILLERS}


ENVIRONMENT_HEADINGS = ("environment", "environments", "env", "umgebung")
STATUS_HEADINGS = ("status", "state", "lifecycle", "lifecyclestatus", "lifecyclestate", "phase")
RUNNING_STATUSES = ("live", "production", "inproduction", "prod", "running", "inoperation", "operational")
"""They say in so many words that an integration runs in production."""
ENDED_STATUSES = ("decommissioned", "retired", "discontinued", "shutdown", "switchedoff", "removed", "cancelled")
