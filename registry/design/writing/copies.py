"""Puts other systems into the copy of a record."""

from collections.abc import Sequence
from typing import Any

from ..record import DesignRecord, documents
from .renames import SYSTEM_REFERENCES, replace_names


def replace_parties(record: DesignRecord, new_parties: Sequence[dict[str, str]]) -> dict[str, Any]:
    """Each takes the place of the first party with its role. The addresses of a replaced system are left out, because
    services would otherwise call it.
    """
    parties = documents.dump(record).get("parties", [])
    roles = [party.get("role") for party in parties]
    new_slugs = {}
    for party in new_parties:
        if party["role"] not in roles:
            parties.append(party)
            continue
        index = roles.index(party["role"])
        old_slug = parties[index].get("system")
        if old_slug != party["system"]:
            parties[index] = party
            if old_slug:
                new_slugs[old_slug] = party["system"]
    document: dict[str, Any] = documents.dump(replace_names(record, SYSTEM_REFERENCES, new_slugs))
    main_provider = next((party.system for party in record.parties if party.role == "provider"), None)
    for original, contract in zip(record.contracts, document.get("contracts", ()), strict=True):
        if (original.provider or main_provider) in new_slugs:
            contract.pop("base_urls", None)
            contract.pop("address", None)
            contract.get("authentication", {}).pop("token_endpoint", None)
    if parties:
        document["parties"] = parties
    return document
