"""Recognizes the same API in the records of different consumers, each of which names its contract as it likes."""

import re
from dataclasses import dataclass

from ..record import DesignRecord, pointers
from ..record.contracts import Contract, Operation

_PARAMETER = re.compile(r"\{[^{}]*\}")
_OWN_MACHINE = re.compile(r"([a-z]+://)?(localhost|127\.)")


@dataclass(kw_only=True)
class ApiTraits:
    """What an API is recognized by: the names, base URLs and routes that the contracts for it have."""

    provider: str
    protocol: str
    names: list[str]
    urls: list[str]
    routes: list[str]

    @classmethod
    def of(cls, contract: Contract) -> ApiTraits:
        return cls(
            provider=contract.provider or "",
            protocol=contract.protocol or "",
            names=[contract.name or ""],
            urls=[row.url.rstrip("/") for row in contract.base_urls if row.url and not _OWN_MACHINE.match(row.url)],
            routes=[identify_route(operation) for operation in contract.operations],
        )

    def rate(self, contract: Contract) -> int:
        """Count the signs that a contract uses this API: its name, one of its URLs, or most of its operations."""
        other = ApiTraits.of(contract)
        if (self.provider, self.protocol) != (other.provider, other.protocol):
            return 0
        shared_routes = set(self.routes) & set(other.routes)
        signs = [
            other.names[0] in self.names,
            not set(self.urls).isdisjoint(other.urls),
            # More than half of the shorter list is shared.
            2 * len(shared_routes) > min(len(self.routes), len(other.routes)),
        ]
        return signs.count(True)

    def add(self, contract: Contract) -> None:
        other = ApiTraits.of(contract)
        self.names = sorted({*self.names, *other.names})
        self.urls = sorted({*self.urls, *other.urls})
        self.routes = sorted({*self.routes, *other.routes})

    def find_contracts(self, record: DesignRecord) -> dict[str, Contract]:
        """Return the contracts of a record that fit best, by pointer."""
        contracts = index_contracts(record)
        ratings = {path: self.rate(contract) for path, contract in contracts.items()}
        best_rating = max([1, *ratings.values()])
        return {path: contract for path, contract in contracts.items() if ratings[path] == best_rating}


def index_contracts(record: DesignRecord) -> dict[str, Contract]:
    steps = pointers.list_item_steps(record.contracts)
    return {f"contracts{step}": contract for step, contract in zip(steps, record.contracts, strict=True)}


def format_route(operation: Operation) -> str:
    if operation.path:
        return f"{operation.method or ''} {operation.path}".strip()
    return operation.webhook or operation.name or ""


def identify_route(operation: Operation) -> str:
    """Return an operation's route with {} for each parameter.

    Consumers may give the parameters in a path different names.
    """
    return _PARAMETER.sub("{}", format_route(operation))


def find_operation_step(contract: Contract, route: str) -> str | None:
    """Return the pointer's step, such as `[create-payment]`, of the operation with this route."""
    for step, operation in zip(pointers.list_item_steps(contract.operations), contract.operations, strict=True):
        if identify_route(operation) == route:
            return step
    return None
