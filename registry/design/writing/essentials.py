"""The few values without which no draft can be submitted. They can be given for many drafts at once.

Here, an *answer* is what a person has chosen for one of these values, and not the record's "not known".
"""

import copy
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, get_args

from ..record import DesignRecord, documents, labels
from ..record.overview import Criticality, IntegrationType
from ..record.protocols import PROTOCOLS
from .deriving import find_system
from .new_items import name_contract, start_contract

EVENTS = "events"
"""A further choice among the protocols, for an integration that has events and no contract."""
_TYPES: dict[str, str] = {name: traits.usual_type or "" for name, traits in PROTOCOLS.items()}
_TYPES[EVENTS] = "asynchronous"
CHOICES = {
    "protocol": {name: labels.format_choice(name) for name in _TYPES},
    "type": {name: labels.format_choice(name) for name in get_args(IntegrationType)},
    "criticality": {name: labels.format_choice(name) for name in get_args(Criticality)},
}


@dataclass(frozen=True, slots=True, kw_only=True)
class Essentials:
    """What a person has answered. An empty text is no answer."""

    protocol: str = ""
    type: str = ""
    criticality: str = ""
    topic: str = ""
    consumer: str = ""
    """One of `list_sideless_systems`. The other one is then the provider."""
    teams: Mapping[str, str] = field(default_factory=dict)
    """The slug of each system's team."""


def list_open_choices(record: DesignRecord) -> list[str]:
    """Return the names of the `CHOICES` that the record doesn't answer."""
    names = []
    if _lacks_protocol(record):
        names.append("protocol")
    elif not record.overview.type:
        names.append("type")
    if not record.overview.criticality:
        names.append("criticality")
    return names


def list_sideless_systems(record: DesignRecord) -> list[str]:
    """Return both systems if their roles are open, as for a sheet's source and target without a protocol."""
    systems = [party.system for party in record.parties if party.system and not party.role]
    return systems if len(set(systems)) == len(record.parties) == 2 else []


def fill(record: DesignRecord, slug: str, answers: Essentials) -> dict[str, Any]:
    """Return the document with the answers in its blanks. No stated value is replaced."""
    if answers.consumer in list_sideless_systems(record):
        record = _assign_sides(record, answers.consumer)
    document = copy.deepcopy(dict(documents.dump(record)))
    overview = {"criticality": answers.criticality, "type": answers.type}
    if _lacks_protocol(record) and _fits_type(answers.protocol, record):
        overview["type"] = _TYPES[answers.protocol]
        _add_protocol(document, record, slug, answers.protocol)
    for name, answer in overview.items():
        if answer:
            document.setdefault("overview", {}).setdefault(name, answer)
    if answers.topic and not record.topics:
        document["topics"] = [{"name": answers.topic, "producer": find_system(record, "provider")}]
    for party in document.get("parties", ()):
        if team := answers.teams.get(party.get("system")):
            party.setdefault("team", team)
    return document


def _assign_sides(record: DesignRecord, consumer: str) -> DesignRecord:
    document = copy.deepcopy(dict(documents.dump(record)))
    for party in document["parties"]:
        party["role"] = "consumer" if party["system"] == consumer else "provider"
        for contract in document.get("contracts", ()):
            contract.setdefault(party["role"], party["system"])
    return documents.parse(document)


def _lacks_protocol(record: DesignRecord) -> bool:
    if record.contracts:
        return not all(contract.protocol for contract in record.contracts)
    if record.overview.type:
        return record.overview.type != "asynchronous"
    return not (record.topics or record.events)


def _fits_type(protocol: str, record: DesignRecord) -> bool:
    """An answer for all drafts skips those that state the opposite, such as REST for a file transfer."""
    if not protocol or (protocol == EVENTS and (record.contracts or record.overview.type)):
        return False
    return not _TYPES[protocol] or record.overview.type in (None, "bidirectional", _TYPES[protocol])


def _add_protocol(document: dict[str, Any], record: DesignRecord, slug: str, protocol: str) -> None:
    if protocol == EVENTS:
        return
    for contract in document.get("contracts", ()):
        contract.setdefault("protocol", protocol)
        contract.setdefault("name", name_contract(slug, protocol))
    if not record.contracts:
        document["contracts"] = [start_contract(record, slug, protocol)]
