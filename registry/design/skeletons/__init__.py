"""The kinds of integration that a new record can start as. It then holds only what its kind means (ADR 55)."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from ..record.protocols import get_traits
from ..writing.grpc import respell_grpc_address
from ..writing.new_items import name_contract


@dataclass(frozen=True, slots=True)
class ContractDetails:
    """What only some kinds ask for. The others ignore it."""

    written_by: str = ""
    protocol_name: str = ""


NO_DETAILS = ContractDetails()


@dataclass(frozen=True, slots=True)
class Template:
    name: str
    title: str
    type: str
    """Empty if the kind doesn't decide it."""
    protocols: tuple[str, ...] = ()
    """One for each contract."""

    def build_document(
        self,
        slug: str,
        *,
        parties: Sequence[Mapping[str, str]] = (),
        environment: str = "",
        address: str = "",
        details: ContractDetails = NO_DETAILS,
    ) -> dict[str, Any]:
        """Return the record for an integration with this slug, and the provider's address in one environment."""
        parties = parties or ({"role": "consumer"}, {"role": "provider"})
        sides = {party["role"]: party["system"] for party in parties if "system" in party}
        contracts: list[dict[str, Any]] = []
        for protocol in self.protocols:
            contracts.append({"name": name_contract(slug, protocol), "protocol": protocol, **sides})
        if self.name == "two-way":
            outward, back = contracts
            outward.update(name=name_contract(slug, "out"))
            back.update(
                name=name_contract(slug, "back"), consumer=sides.get("provider"), provider=sides.get("consumer")
            )
        for contract in contracts:
            if contract["protocol"] == "other":
                contract["protocol_name"] = details.protocol_name
            elif self.protocols == ("file",):
                contract["definition"] = {"written_by": details.written_by}
        if address:
            place_address(contracts[0], environment, address)
        document: dict[str, Any] = {"parties": [dict(party) for party in parties], "contracts": contracts}
        if self.name == "saga":
            document["saga"] = {"orchestrator": sides.get("consumer")}
        return {"overview": {"type": self.type} if self.type else {}} | document


TEMPLATES = (
    Template("rest", "REST", "synchronous", ("rest",)),
    Template("graphql", "GraphQL", "synchronous", ("graphql",)),
    Template("grpc", "gRPC", "synchronous", ("grpc",)),
    Template("websocket", "WebSocket", "bidirectional", ("websocket",)),
    Template("events", "Events", "asynchronous"),
    Template("amqp", "AMQP", "asynchronous", ("amqp",)),
    Template("files", "Files", "file_based", ("file",)),
    Template("saga", "Saga", ""),
    Template("webhooks", "REST, webhooks back", "bidirectional", ("rest",)),
    Template("bidirectional", "REST, events back", "bidirectional", ("rest",)),
    Template("other", "Another protocol", "", ("other",)),
    Template("two-way", "Another, both ways", "bidirectional", ("other", "other")),
    Template("complete", "REST, gRPC and events", "bidirectional", ("rest", "grpc")),
)


def place_address(contract: dict[str, Any], environment: str, address: str) -> None:
    """Put the provider's address where the contract's protocol has it."""
    traits = get_traits(contract.get("protocol"))
    if traits.operation == "file":
        contract["definition"] = contract.get("definition", {}) | {"location": address}
    elif traits.is_free_form:
        contract["address"] = address
    else:
        url = respell_grpc_address(address) if contract.get("protocol") == "grpc" else address
        contract["base_urls"] = [{"environment": environment, "url": url}]


def find_template(name: str) -> Template | None:
    return next((template for template in TEMPLATES if template.name == name), None)


def read_yaml(path: Path) -> dict[str, Any]:
    # The C parser is ten times as fast, but not always available.
    parsed: dict[str, Any] = yaml.load(path.read_text(encoding="utf-8"), getattr(yaml, "CSafeLoader", yaml.SafeLoader))  # noqa: S506
    return parsed
