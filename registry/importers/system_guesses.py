"""Guesses the systems on both sides of a described interface, and applies the user's correction. No I/O."""

from collections.abc import Iterator, Mapping
from typing import Any

from .base import OPPOSITE, ImportResult, Role, Sides

Values = dict[str, Any]
ONE_SIDED_FORMATS = ("openapi", "asyncapi", "postman", "proto", "graphql", "event")
"""Formats that describe only one side."""


def guess_sides(imported: ImportResult) -> Sides | None:
    """Return the sides as far as the file identifies them, or None if the format names both sides itself."""
    if imported.format not in ONE_SIDED_FORMATS:
        return None
    for party in imported.document.get("parties", []):
        role: Role = party["role"]
        return Sides(described=role, **{role: party["system"]})
    names = (contract.get("name", "") for contract in imported.document.get("contracts", []))
    return Sides(provider=next((name for name in names if name != "graphql-api"), ""), described="provider")


def apply_sides(
    document: Values,
    guessed: Sides,
    sides: Sides,
    system_details: Mapping[str, Mapping[str, str]],
) -> Values:
    """Replace the guessed systems in `document` with the chosen ones.

    `system_details` contains the team and contact of systems in the catalog.
    """
    is_swapped = guessed.described != sides.described
    contracts = [
        _update_contract(contract, guessed, sides, is_swapped=is_swapped) for contract in document.get("contracts", [])
    ]
    updated_document = document | {
        "parties": list(_build_parties(document, guessed, sides, system_details)),
        "contracts": contracts,
        "events": [_update_event(event, guessed, sides) for event in document.get("events", [])],
        "topics": [_update_topic(topic, guessed, sides) for topic in document.get("topics", [])],
    }
    return {name: value for name, value in updated_document.items() if value}


def _build_parties(
    document: Values, guessed: Sides, sides: Sides, system_details: Mapping[str, Mapping[str, str]]
) -> Iterator[Values]:
    contacts = {party.get("system"): party.get("contact") for party in reversed(document.get("parties", []))}
    for role, system in (("provider", sides.provider), ("consumer", sides.consumer)):
        party = {"role": role, "system": system}
        if role == sides.described and contacts.get(guessed.own):
            party["contact"] = contacts[guessed.own]
        if system:
            yield party | dict(system_details.get(system, {}))


def _update_contract(contract: Values, guessed: Sides, sides: Sides, *, is_swapped: bool) -> Values:
    """Set the sides of a contract. The file describes the provider, but for a WebSocket it can describe either side."""
    updated_contract = dict(contract)
    role: Role = "consumer" if contract.get("consumer") == guessed.own and guessed.own else "provider"
    if "frames" in contract.get("definition", {}) and is_swapped:
        role = OPPOSITE[role]
        frames = [
            frame | {"sent_by": OPPOSITE[frame["sent_by"]]}
            for frame in contract.get("definition", {}).get("frames", [])
        ]
        updated_contract["definition"] = {**contract.get("definition", {}), "frames": frames}
    updated_contract |= {role: sides.own, OPPOSITE[role]: sides.other}
    return {name: value for name, value in updated_contract.items() if value}


def _update_event(event: Values, guessed: Sides, sides: Sides) -> Values:
    updated_event = dict(event)
    if event.get("published_by", "") == guessed.own:
        updated_event["published_by"] = sides.own
    elif sides.other and event.get("consumed_by"):
        updated_event.setdefault("published_by", sides.other)
    readers = _replace_guess(event.get("consumed_by", []), guessed, sides)
    if not readers and sides.other and event.get("published_by"):
        readers = [sides.other]
    return {name: value for name, value in (updated_event | {"consumed_by": readers}).items() if value}


def _update_topic(topic: Values, guessed: Sides, sides: Sides) -> Values:
    if "producer" not in topic or topic["producer"] != guessed.own:
        return topic
    return {name: value for name, value in (topic | {"producer": sides.own}).items() if value}


def _replace_guess(names: list[str], guessed: Sides, sides: Sides) -> list[str]:
    """The guessed system is left out until one is chosen, as when the file's title gives no slug."""
    chosen_names = [sides.own if name == guessed.own else name for name in names]
    return [name for name in chosen_names if name]
