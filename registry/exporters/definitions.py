"""Exports the definitions of gRPC and GraphQL contracts as they were written."""

from ..record import DesignRecord
from .base import CannotExport
from .markdown import Cover


def proto(record: DesignRecord, cover: Cover) -> str:
    return _single({each.definition.proto: each.name for each in record.contracts if each.protocol == "grpc"})


def graphql(record: DesignRecord, cover: Cover) -> str:
    return _single({each.definition.graphql: each.name for each in record.contracts if each.protocol == "graphql"})


def _single(names_by_source: dict[str | None, str | None]) -> str:
    found = {source: name for source, name in names_by_source.items() if source}
    if len(found) > 1:
        names = ", ".join(filter(None, found.values()))
        raise CannotExport("Each contract has its own file.", f"Choose one with ?contract=. Valid values: {names}.")
    return "".join(f"{source.rstrip()}\n" for source in found)
