"""Limits the total length of a record's sources that are parsed."""

from ..record import DesignRecord
from ..record.contracts import Definition

MAX_LENGTH = 250_000
"""The maximum length, in characters, of all sources in a record. The longest real ones seen have 47,000."""


def is_within_limit(record: DesignRecord, definition: Definition) -> bool:
    """Whether the sources up to and including this one are within the limit."""
    remaining = MAX_LENGTH
    for contract in record.contracts:
        remaining -= len(contract.definition.proto or "") + len(contract.definition.graphql or "")
        if contract.definition is definition:
            break
    return remaining >= 0
