"""Judges whether a new version of an API or event breaks those who rely on the old one. Pure functions."""

from collections.abc import Iterator
from typing import Any

from .accounting import trees
from .budget import TooComplex, limit_work
from .documents import Document
from .effects import Direction, Effect, find_worst, merge, to_key
from .graphql import GraphqlApi, compare_graphql
from .http import HttpApi, compare_http
from .messages import MessageApi, compare_messages
from .protobuf import ProtoApi, compare_proto
from .schemas import SchemaComparison

Interface = HttpApi | MessageApi | ProtoApi | GraphqlApi
OVER_BUDGET = Effect("not_compared", "Description", "more may have changed", "It is too complex to compare completely")


def compare(old: Interface, new: Interface) -> list[Effect]:
    """Return every change once, with its verdict and the operations or events that it reaches."""
    return merge(_collect(_compare_interfaces(old, new)))


def compare_schemas(old: Any, new: Any, directions: tuple[Direction, ...], subject: str, label: str) -> list[Effect]:
    """Compare two JSON Schemas that stand alone."""

    def list_effects() -> Iterator[Effect]:
        documents = Document(old), Document(new)
        comparison = SchemaComparison(*documents)
        for direction in directions:
            comparison.add(old, new, direction, subject, label)
        yield from comparison.list_effects()
        yield from trees.list_unjudged(*documents)

    return _collect(list_effects())


def _collect(effects: Iterator[Effect]) -> list[Effect]:
    """Keep what was found before the budget was used up."""
    collected: list[Effect] = []
    try:
        with limit_work():
            collected.extend(effects)
    except TooComplex:
        collected.append(OVER_BUDGET)
    return collected


def _compare_interfaces(old: Interface, new: Interface) -> Iterator[Effect]:
    if isinstance(old, HttpApi) and isinstance(new, HttpApi):
        yield from compare_http(old, new)
        yield from trees.list_unjudged(old.document, new.document)
    elif isinstance(old, MessageApi) and isinstance(new, MessageApi):
        yield from compare_messages(old, new)
        yield from trees.list_unjudged(old.document, new.document)
    elif isinstance(old, ProtoApi) and isinstance(new, ProtoApi):
        yield from compare_proto(old, new)
    elif isinstance(old, GraphqlApi) and isinstance(new, GraphqlApi):
        yield from compare_graphql(old, new)
    else:
        yield Effect("not_compared", "Description", "the format changed", "Different formats can't be compared")
