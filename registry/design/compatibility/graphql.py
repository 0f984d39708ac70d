"""Compares two GraphQL schemas by the rules of the reference implementation."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from graphql import GraphQLError, GraphQLSchema, get_named_type, is_abstract_type
from graphql.language import DocumentNode, ExecutableDefinitionNode, print_ast
from graphql.utilities import BreakingChange, find_schema_changes
from graphql.utilities.sort_value_node import sort_value_node

from ..definitions import graphql
from .accounting import declarations
from .effects import Effect
from .reach import Reach
from .rest import compare_rest, judge_as

_COORDINATE = re.compile(r"(@?\w+)(?:\.(\w+))?")
REASON = "Queries that use it as before can fail"
_JUDGED = judge_as(object, "@oneOf @deprecated default")
_Facts = dict[str, dict[str, Any]]
"""What the library doesn't compare, by coordinates such as `Query.slots(dock:)`."""


@dataclass(frozen=True, slots=True)
class GraphqlApi:
    document: DocumentNode


def compare_graphql(old: GraphqlApi, new: GraphqlApi) -> list[Effect]:
    effects = list(_apply_rules(old, new))
    before, after = declarations.read_graphql(old.document), declarations.read_graphql(new.document)
    return effects + declarations.list_unjudged(before, after, effects)


def _apply_rules(old: GraphqlApi, new: GraphqlApi) -> Iterator[Effect]:
    try:
        before, after = graphql.build_schema(old.document), graphql.build_schema(new.document)
        changes = find_schema_changes(before, after) if before and after else []
    except (GraphQLError, TypeError, RecursionError) as error:
        reason = f"One version is not valid: {str(error).splitlines()[0][:200].rstrip('.')}"
        yield Effect("not_compared", "Schema", "the schema changed", reason)
        return
    if before and not after:
        yield Effect(
            "not_compared", "Schema", "the schema was replaced by queries", "There is nothing to compare it with"
        )
        return
    yield from _compare_queries(old.document, new.document)
    if not before or not after:
        yield from [Effect("harmless", "Schema", "the schema is new")] if after else []
        return
    usage = _Usage(before)
    for change in changes:
        if (
            change.description.split()[0] in ("Standard", *graphql.BUILT_IN)
            or change.type.name == "DESCRIPTION_CHANGED"
        ):
            continue
        subject, reaches = usage.locate(change.description)
        effect = Effect("breaking", subject, change.description.rstrip("."), REASON, reaches)
        is_breaking = isinstance(change, BreakingChange) or change.type.name == "ARG_DEFAULT_VALUE_CHANGE"
        yield effect if is_breaking else effect.to_harmless()
    old_facts, new_facts = _list_facts(old.document, before), _list_facts(new.document, after)
    yield from _compare_roots(before, after)
    for coordinate, facts in old_facts.items():
        if new_facts.get(coordinate, facts) != facts:
            yield from _compare_facts(coordinate, facts, new_facts[coordinate], *usage.locate(coordinate))


def _compare_roots(old: GraphQLSchema, new: GraphQLSchema) -> Iterator[Effect]:
    for kind in graphql.ROOTS:
        old_root, new_root = getattr(old, f"{kind}_type"), getattr(new, f"{kind}_type")
        if old_root and not new_root:
            yield Effect("breaking", "Schema", f"the {kind} type was removed", REASON)
        elif old_root and old_root.name != new_root.name:
            for name in sorted(old_root.fields.keys() - new_root.fields.keys()):
                yield Effect("breaking", "Schema", f"the new {kind} type has no field {name}", REASON, (name,))


def _compare_facts(
    coordinate: str, old: dict[str, Any], new: dict[str, Any], subject: str, reaches: tuple[str, ...]
) -> Iterator[Effect]:
    """Judge the differences in what the library doesn't compare, such as directives."""
    if old.get("default") != new.get("default"):
        what = f"now has the default {new['default']}" if "default" in new else "no longer has a default"
        effect = Effect("breaking", subject, f"{coordinate} {what}", REASON, reaches)
        yield effect if "default" in old else effect.to_harmless()
    if "@oneOf" in new.keys() - old.keys():
        yield Effect("breaking", subject, f"{coordinate} now takes exactly one field", REASON, reaches)
    elif "@oneOf" in old.keys() - new.keys():
        yield Effect("harmless", subject, f"{coordinate} now takes several fields", "", reaches)
    yield from compare_rest((old, new), subject, coordinate, reaches, _JUDGED)


def _list_facts(document: DocumentNode, schema: GraphQLSchema) -> _Facts:
    roots = {"query": schema.query_type, "mutation": schema.mutation_type, "subscription": schema.subscription_type}
    facts: _Facts = {"the schema": {}}
    facts |= {f"the {kind} type": {"its name": root.name} for kind, root in roots.items() if root}
    for node in document.definitions:
        if isinstance(node, ExecutableDefinitionNode):
            continue
        name = node.name.value if hasattr(node, "name") else "the schema"
        if node.kind.endswith("type_extension") and name not in schema.type_map:
            # The library drops the extension of a type that another file declares.
            facts["the schema"].setdefault(f"extension of {name}", []).append(print_ast(node))
        else:
            _add_facts(node, f"@{name}" if node.kind == "directive_definition" else name, facts)
    return facts


def _add_facts(node: Any, coordinate: str, facts: _Facts) -> None:
    own = facts.setdefault(coordinate, {})
    for directive in getattr(node, "directives", None) or ():
        arguments = [f"{entry.name.value}: {_format_value(entry.value)}" for entry in directive.arguments or ()]
        own.setdefault(f"@{directive.name.value}", []).append(sorted(arguments))
    # The library compares the defaults of arguments, but not those of input fields.
    if getattr(node, "default_value", None) and not coordinate.endswith(")"):
        own["default"] = _format_value(node.default_value)
    for member in getattr(node, "fields", None) or getattr(node, "values", None) or ():
        _add_facts(member, f"{coordinate}.{member.name.value}", facts)
    for argument in getattr(node, "arguments", None) or ():
        _add_facts(argument, f"{coordinate}({argument.name.value}:)", facts)


def _format_value(node: Any) -> str:
    return print_ast(sort_value_node(node))


def _compare_queries(old: DocumentNode, new: DocumentNode) -> Iterator[Effect]:
    """Compare the operations and fragments that a consumer has written out. They break no one."""
    before, after = _index_queries(old), _index_queries(new)
    for name in before | after:
        if name not in before:
            yield Effect("harmless", name, "the operation is new", reaches=(name,))
        elif before[name] != after.get(name):
            what = "changed" if name in after else "is no longer used"
            yield Effect("harmless", name, f"the operation {what}", reaches=(name,))


def _index_queries(document: DocumentNode) -> dict[str, str]:
    nodes = [node for node in document.definitions if isinstance(node, ExecutableDefinitionNode)]
    return {node.name.value if node.name else "query": print_ast(node) for node in nodes}


class _Usage:
    """Finds the queries, mutations and subscriptions that lead to a type."""

    def __init__(self, schema: GraphQLSchema) -> None:
        self.schema = schema
        self.roots = {root.name for root in (schema.query_type, schema.mutation_type, schema.subscription_type) if root}
        types_by_operation: dict[str, list[str]] = {}
        for root in self.roots:
            for name, field in getattr(schema.type_map[root], "fields", {}).items():
                types_by_operation.setdefault(name, []).extend(_list_type_names(field))
        self.reach = Reach(dict(sorted(types_by_operation.items())), self._list_inner)

    def _list_inner(self, name: str) -> Iterator[str]:
        declared = self.schema.type_map.get(name)
        for field in getattr(declared, "fields", {}).values() if name not in self.roots else ():
            yield from _list_type_names(field)
        if is_abstract_type(declared):
            yield from (subtype.name for subtype in self.schema.get_possible_types(declared))

    def locate(self, description: str) -> tuple[str, tuple[str, ...]]:
        """Return the type that a description of the library is about, and the operations that use it."""
        coordinates = [match for match in _COORDINATE.finditer(description) if match[1] in self.schema.type_map]
        if not coordinates:
            return "Schema", ()
        is_member = " union type " in description or " enum type " in description or " input type " in description
        match = next((match for match in coordinates if match[2]), coordinates[-1 if is_member else 0])
        if match[1] in self.roots:
            return match[1], (match[2],) if match[2] else ()
        return match[1], self.reach.list_users(match[1])


def _list_type_names(field: Any) -> list[str]:
    return [get_named_type(holder.type).name for holder in (field, *getattr(field, "args", {}).values())]
