"""The kinds of integration that a new record can start as. It then holds only what its kind means (ADR 55)."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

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
    summary: str
    type: str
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
            outward.update(name=name_contract(slug, "out"), address=address)
            back.update(
                name=name_contract(slug, "back"), consumer=sides.get("provider"), provider=sides.get("consumer")
            )
            outward["protocol_name"] = back["protocol_name"] = details.protocol_name
        elif self.protocols == ("file",):
            contracts[0]["definition"] = {"location": address, "written_by": details.written_by}
        elif address:
            if self.protocols[0] == "grpc":
                address = respell_grpc_address(address)
            contracts[0]["base_urls"] = [{"environment": environment, "url": address}]
        return {"overview": {"type": self.type}, "parties": [dict(party) for party in parties], "contracts": contracts}


TEMPLATES = (
    Template(
        "rest", "REST calls", "One system calls another over HTTPS and waits for the answer.", "synchronous", ("rest",)
    ),
    Template(
        "grpc",
        "gRPC calls",
        "One service calls another by a .proto definition, unary or streaming.",
        "synchronous",
        ("grpc",),
    ),
    Template("graphql", "GraphQL", "One system queries another's graph over HTTPS.", "synchronous", ("graphql",)),
    Template(
        "events", "Events", "One system publishes what happened; others read it when they are ready.", "asynchronous"
    ),
    Template(
        "bidirectional",
        "Calls one way, events back",
        "One system calls another and receives the result later as events.",
        "bidirectional",
        ("rest",),
    ),
    Template(
        "webhooks",
        "Calls one way, webhooks back",
        "One system calls an API, often a vendor's, and gets its events by webhook.",
        "bidirectional",
        ("rest",),
    ),
    Template(
        "websocket",
        "WebSocket",
        "A connection stays open; either side sends frames as things happen.",
        "bidirectional",
        ("websocket",),
    ),
    Template(
        "files", "Files", "One system connects to another, and uploads or fetches files.", "file_based", ("file",)
    ),
    Template(
        "two-way",
        "Both ways, any protocol",
        "Each system sends to the other, as with HL7.",
        "bidirectional",
        ("other", "other"),
    ),
    Template(
        "complete",
        "Other (full template)",
        "A REST and a gRPC contract, and events, as in the Integration Design Document.",
        "bidirectional",
        ("rest", "grpc"),
    ),
)


def find_template(name: str) -> Template | None:
    return next((template for template in TEMPLATES if template.name == name), None)


def read_yaml(path: Path) -> dict[str, Any]:
    # The C parser is ten times as fast, but not always available.
    parsed: dict[str, Any] = yaml.load(path.read_text(encoding="utf-8"), getattr(yaml, "CSafeLoader", yaml.SafeLoader))  # noqa: S506
    return parsed
