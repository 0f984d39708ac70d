"""Contracts with their addresses. If providers share a host, meshes and gateways distinguish them by port and path."""

from collections.abc import Callable, Iterable

from registry.design.record.findings import Severity

from .base import Address, Contract, Loss, Rendering, Settings, build_rendering, parse_address, split_supported

type Target = tuple[Contract, Address]


def split_by_address(contracts: Iterable[Contract], *, by_port: bool) -> tuple[list[Target], list[Loss]]:
    """Return the contracts that can be distinguished, by host and with the longest path first, and a loss for each
    other one.
    """
    targets: dict[tuple[object, ...], Target] = {}
    losses: list[Loss] = []
    for contract in contracts:
        provider = parse_address(contract)
        if provider is None:
            losses += contract.losses
            continue
        key = (provider.host, provider.port if by_port else None, provider.path)
        first_contract, _ = targets.setdefault(key, (contract, provider))
        if first_contract is not contract:
            first_contract.shadowed.append(contract)
            instead = f"Uses the same address as {first_contract.name}, whose policy applies to both."
            losses.append(Loss(contract.pointer, provider.url, instead, Severity.WARNING))
    return sorted(targets.values(), key=_order_longest_path_first), losses


def make_proxy_writer(library: str, render: Callable[[list[Target]], str]) -> Callable[[Settings], Rendering]:
    """Return the `write` of a proxy that has a route for each HTTP contract with an endpoint."""

    def write(settings: Settings) -> Rendering:
        contracts, skipped = split_supported(settings, library)
        targets = [(contract, provider) for contract in contracts if (provider := parse_address(contract))]
        skipped += [loss for contract in contracts for loss in contract.losses]
        return build_rendering(render(targets), settings, library, [contract for contract, _ in targets], skipped)

    return write


def _order_longest_path_first(target: Target) -> tuple[str, int, str]:
    contract, provider = target
    return provider.host, -len(provider.path), contract.name
