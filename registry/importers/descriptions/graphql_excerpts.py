"""Cuts a GraphQL schema down to the operations in use and their types.

A stub is a scalar that stands in for a type which the excerpt has no room for.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import Any

from graphql import language as ast
from graphql.language import DocumentNode, print_ast

from registry.design.definitions import graphql

MAX_TYPES_LENGTH = 12_000
"""Further types are only named. In a large schema, nearly every type leads to all others."""
STUBS_PER_LINE = 3
COMMENT = "# An excerpt: the operations in use, and their types."
STUBS_COMMENT = "# These stand for types that the API description declares in full."


def write_used_part(document: DocumentNode, selected: Collection[tuple[str, str]]) -> str:
    """Return a valid schema. `selected` has the kind and the name of each operation."""
    root_names = graphql.get_root_names(document)
    fields_by_kind = defaultdict(list)
    for kind, field in graphql.iter_root_fields(document):
        if (kind, field.name.value) in selected:
            fields_by_kind[kind].append(field)
    declarations = _index_types(document)
    for name in root_names.values():
        declarations.pop(name, None)
    roots = {kind: root_names[kind] for kind in fields_by_kind}
    for kind, name in roots.items():
        root = ast.ObjectTypeDefinitionNode(name=ast.NameNode(value=name), fields=tuple(fields_by_kind[kind]))
        declarations[name] = [root]
    is_short = document.loc is not None and document.loc.end <= MAX_TYPES_LENGTH
    kept_types, stubs = _collect_types(declarations, list(roots.values()), keeps_descriptions=is_short)
    texts = [COMMENT]
    implied_roots = {kind: name for kind, name in graphql.ROOTS.items() if name in kept_types or name in stubs}
    if roots != implied_roots:
        texts.append("schema {\n" + "".join(f"  {kind}: {name}\n" for kind, name in roots.items()) + "}")
    for nodes in kept_types.values():
        # A stub can't stand in for the type of a field that an interface demands.
        texts += [print_ast(_keep_interfaces(node, () if stubs else kept_types)) for node in nodes]
    if stubs:
        scalars = [f"scalar {name}" for name in sorted(stubs)]
        lines = ["  ".join(scalars[start : start + STUBS_PER_LINE]) for start in range(0, len(scalars), STUBS_PER_LINE)]
        texts.append("\n".join([STUBS_COMMENT, *lines]))
    return "\n\n".join(texts)


def _index_types(document: DocumentNode) -> dict[str, list[Any]]:
    declarations: dict[str, list[Any]] = {}
    for node in document.definitions:
        if isinstance(node, ast.TypeDefinitionNode | ast.TypeExtensionNode):
            declarations.setdefault(node.name.value, []).append(node)
    return declarations


def _collect_types(
    declarations: dict[str, list[Any]], roots: list[str], *, keeps_descriptions: bool
) -> tuple[dict[str, list[Any]], set[str]]:
    """Return the types that are nearest to the roots, and the names of the others that these refer to."""
    implementers = defaultdict(list)
    for name, nodes in declarations.items():
        for interface in _iter_names(nodes, "interfaces"):
            implementers[interface].append(name)
    kept_types: dict[str, list[Any]] = {}
    queue, room = list(roots), MAX_TYPES_LENGTH
    for name in queue:
        if name in kept_types or name not in declarations or room <= 0:
            continue
        nodes = declarations[name]
        kept_types[name] = nodes if keeps_descriptions else [_drop_descriptions(node) for node in nodes]
        if name not in roots:
            room -= sum(len(print_ast(node)) for node in kept_types[name])
        queue += [*_iter_field_types(nodes), *_iter_names(nodes, "types"), *implementers[name]]
    # A union can't have a stub as a member.
    kept_types = {
        name: nodes for name, nodes in kept_types.items() if set(_iter_names(nodes, "types")) <= kept_types.keys()
    }
    referred: set[str] = set().union(*map(_iter_field_types, kept_types.values()))
    return kept_types, referred - kept_types.keys() - graphql.BUILT_IN


def _iter_names(nodes: list[Any], attribute: str) -> Iterator[str]:
    for node in nodes:
        yield from (named.name.value for named in getattr(node, attribute, None) or ())


def _iter_field_types(nodes: list[Any]) -> Iterator[str]:
    for node in nodes:
        for field in getattr(node, "fields", None) or ():
            yield from list_type_names(field)


def list_type_names(field: Any) -> list[str]:
    return [graphql.get_type_name(holder.type) for holder in (field, *(getattr(field, "arguments", None) or ()))]


def _drop_descriptions(node: Any) -> Any:
    changes: dict[str, Any] = {"description": None} if hasattr(node, "description") else {}
    for attribute in ("fields", "arguments", "values"):
        if members := getattr(node, attribute, None):
            changes[attribute] = tuple(map(_drop_descriptions, members))
    return replace(node, **changes)


def _keep_interfaces(node: Any, names: Collection[str]) -> Any:
    if not getattr(node, "interfaces", None):
        return node
    return replace(node, interfaces=tuple(named for named in node.interfaces if named.name.value in names))
