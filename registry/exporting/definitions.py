"""Exports the definitions of gRPC and GraphQL contracts as they were written, with the preamble that protoc needs."""

from registry.design.definitions.proto import add_preamble
from registry.design.record import DesignRecord

from .base import CannotExport
from .markdown import Cover


def write_proto(record: DesignRecord, cover: Cover) -> str:
    contracts = [contract for contract in record.contracts if contract.protocol == "grpc"]
    return _get_single_source({add_preamble(contract.definition.proto or ""): contract.name for contract in contracts})


def write_graphql(record: DesignRecord, cover: Cover) -> str:
    return _get_single_source(
        {contract.definition.graphql: contract.name for contract in record.contracts if contract.protocol == "graphql"}
    )


def _get_single_source(names_by_source: dict[str | None, str | None]) -> str:
    sources = {source: name for source, name in names_by_source.items() if source}
    if len(sources) > 1:
        names = ", ".join(filter(None, sources.values()))
        raise CannotExport("Each contract has its own file.", f"Choose one with ?contract=. Valid values: {names}.")
    return "".join(f"{source.rstrip()}\n" for source in sources)
