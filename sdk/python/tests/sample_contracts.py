"""Builds the settings of a contract."""

from typing import Any

from integration_registry.settings import Contract, parse
from sdk_contract.registry import Registry

REGISTRY = Registry()


def build_contract(**changes: Any) -> Contract:
    return parse(REGISTRY.release(1, **changes).body).contracts["payments-api"]
