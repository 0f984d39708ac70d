"""Compares two GraphQL schemas by the rules of the reference implementation."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from graphql import GraphQLError, GraphQLSchema, get_named_type, is_abstract_type
from graphql.language import DocumentNode
from graphql.utilities import BreakingChange, find_schema_changes

from ..definitions import graphql
from .effects import Effect

_COORDINATE = re.compile(r"(@?\w+)(?:\.(\w+))?")
REASON = "Queries that use it as before can fail"


@dataclass(frozen=True, slots=True)
class GraphqlApi:
    document: DocumentNode


def compare_graphql(old: GraphqlApi, new: GraphqlApi) -> Iterator[Effect]:
    try:
        before, after = graphql.build_schema(old.document), graphql.build_schema(new.document)
        changes = find_schema_changes(before, after) if before and after else []
    except (GraphQLError, TypeError, RecursionError) as error:
        reason = f"One version is not valid: {str(error).splitlines()[0][:200].rstrip('.')}"
        yield Effect("not_compared", "Schema", "the schema changed", reason)
        return
    if before is None or after is None:
        yield from _compare_queries(old.document, new.document, had_schema=before is not None)
        return
    usage = _Usage(before)
    for change in changes:
        is_noise = (
            change.description.split()[0] in ("Standard", *graphql.BUILT_IN)
            or change.type.name == "DESCRIPTION_CHANGED"
        )
        if not is_noise:
            subject, reaches = usage.locate(change.description)
            is_breaking = isinstance(change, BreakingChange) or change.type.name == "ARG_DEFAULT_VALUE_CHANGE"
            what = change.description.rstrip(".")
            yield (
                Effect("breaking", subject, what, REASON, reaches)
                if is_breaking
                else Effect("harmless", subject, what, "", reaches)
            )


def _compare_queries(old: DocumentNode, new: DocumentNode, *, had_schema: bool) -> Iterator[Effect]:
    """Compare the operations that a consumer has written out. They break no one."""
    if had_schema:
        yield Effect(
            "not_compared", "Schema", "the schema was replaced by queries", "There is nothing to compare it with"
        )
        return
    before, after = (
        {operation.name: graphql.format_signature(operation) for operation in graphql.iter_operations(document)}
        for document in (old, new)
    )
    for name in before | after:
        if before.get(name) != after.get(name):
            what = f"the operation is now {after[name]}" if name in after else "the operation is no longer used"
            yield Effect("harmless", name, what, reaches=(name,))


class _Usage:
    """Finds the queries, mutations and subscriptions that lead to a type."""

    def __init__(self, schema: GraphQLSchema) -> None:
        self.schema = schema
        self.roots = {root.name for root in (schema.query_type, schema.mutation_type, schema.subscription_type) if root}
        self.parents: dict[str, set[str]] = {}
        self.operations: dict[str, set[str]] = {}
        self.reaches: dict[str, tuple[str, ...]] = {}
        for name, declared in schema.type_map.items():
            for field_name, field in getattr(declared, "fields", {}).items():
                for inner in _list_type_names(field):
                    users, user = (self.operations, field_name) if name in self.roots else (self.parents, name)
                    users.setdefault(inner, set()).add(user)
            for subtype in schema.get_possible_types(declared) if is_abstract_type(declared) else ():
                self.parents.setdefault(subtype.name, set()).add(name)

    def locate(self, description: str) -> tuple[str, tuple[str, ...]]:
        """Return the type that a description of the library is about, and the operations that use it."""
        coordinates = [match for match in _COORDINATE.finditer(description) if match[1] in self.schema.type_map]
        if not coordinates:
            return "Schema", ()
        is_member = " union type " in description or " enum type " in description or " input type " in description
        match = next((match for match in coordinates if match[2]), coordinates[-1 if is_member else 0])
        if match[1] in self.roots:
            return match[1], (match[2],) if match[2] else ()
        return match[1], self._find_operations(match[1])

    def _find_operations(self, name: str) -> tuple[str, ...]:
        if name not in self.reaches:
            types, seen = [name], {name}
            for current in types:
                unseen = self.parents.get(current, set()) - seen
                seen |= unseen
                types += unseen
            self.reaches[name] = tuple(sorted(set().union(*(self.operations.get(current, ()) for current in types))))
        return self.reaches[name]


def _list_type_names(field: Any) -> list[str]:
    return [get_named_type(holder.type).name for holder in (field, *getattr(field, "args", {}).values())]
