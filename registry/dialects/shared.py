"""Contracts with their addresses. If providers share a host, meshes and gateways distinguish them by port and path."""

from collections.abc import Callable, Iterable, Iterator
from itertools import groupby
from typing import TypeAlias

from ..record.findings import Severity
from .base import Address, Contract, Loss, Rendering, Settings, address, besides, rendered, speaking

Reached: TypeAlias = tuple[Contract, Address]


def apart(found: Iterable[Contract], *, by_port: bool) -> tuple[list[Reached], list[Loss]]:
    """Return the contracts that can be distinguished, by host and with the longest path first, and a loss for each
    other one.
    """
    first: dict[tuple[object, ...], Reached] = {}
    losses: list[Loss] = []
    for contract in found:
        there = address(contract)
        if there is None:
            losses += contract.losses
            continue
        place = (there.host, there.port if by_port else None, there.path)
        known, _ = first.setdefault(place, (contract, there))
        if known is not contract:
            instead = f"Uses the same address as {known.name}, whose policy applies to both."
            losses.append(Loss(contract.pointer, there.url, instead, Severity.WARNING))
    return sorted(first.values(), key=_from_the_longest), losses


def proxy(library: str, text_of: Callable[[list[Reached]], str]) -> Callable[[Settings], Rendering]:
    """Return the `write` of a proxy that has a route for each HTTP contract with an endpoint."""

    def write(settings: Settings) -> Rendering:
        found, left = speaking(settings, library, lambda each: each.speaks_http)
        reached = [(each, there) for each in found if (there := address(each))]
        left += [loss for each in found for loss in each.losses]
        text = text_of(reached)
        return rendered(text, [loss for each, _ in reached for loss in each.finish(library)], left, besides(settings))

    return write


def hosts(reached: Iterable[Reached]) -> Iterator[tuple[str, list[Reached]]]:
    """Group the contracts by host."""
    for host, group in groupby(reached, key=lambda each: each[1].host):
        yield host, list(group)


def _from_the_longest(reached: Reached) -> tuple[str, int, str]:
    contract, there = reached
    return there.host, -len(there.path), contract.name
