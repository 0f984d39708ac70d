"""Reads the operations of a contract's served settings."""

from collections.abc import Mapping
from typing import Any


def list_served_operations(contract: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return those with settings of their own, whether clients find them by a path or in a GraphQL request."""
    return [*contract.get("operations", ()), *contract.get("graphql", {}).get("operations", ())]
