"""The effects of a changed GraphQL source on clients that use the old one."""

from collections.abc import Iterator

from graphql import GraphQLSchema
from graphql.utilities import find_breaking_changes, find_dangerous_changes

from . import graphql
from .effects import Effect


def list_effects(old: str, new: str) -> list[Effect] | None:
    """Return the relevant differences, or None if one of the sources is invalid."""
    if any(graphql.read(source).problems for source in (old, new)):
        return None
    before, after = graphql.build_schema(old), graphql.build_schema(new)
    schema_effects = list(_compare_schemas(before, after)) if before is not None and after is not None else []
    return [*schema_effects, *_compare_operations(graphql.read(old), graphql.read(new))]


def _compare_schemas(old: GraphQLSchema, new: GraphQLSchema) -> Iterator[Effect]:
    for change in find_breaking_changes(old, new):
        # Changes to the use of standard types follow from those of the fields.
        if not change.description.startswith("Standard scalar"):
            yield Effect(_format_description(change.description), True)
    yield from (Effect(_format_description(change.description)) for change in find_dangerous_changes(old, new))


def _format_description(description: str) -> str:
    return (description[:1].lower() + description[1:]).rstrip(".").replace("'", "")


def _compare_operations(old: graphql.ParseResult, new: graphql.ParseResult) -> Iterator[Effect]:
    """Yield new operations of the schema, and changes to operations that the consumer has written out."""
    before = {(operation.kind, operation.name): operation for operation in old.operations}
    after = {(operation.kind, operation.name): operation for operation in new.operations}
    has_schema = old.is_schema or new.is_schema
    for key, operation in after.items():
        if key not in before:
            yield Effect(f"the {operation.kind} {operation.name} is new")
        elif not has_schema and graphql.format_signature(operation) != graphql.format_signature(before[key]):
            yield Effect(f"{graphql.format_signature(before[key])} is now {graphql.format_signature(operation)}")
    if not has_schema:
        for key in [old_key for old_key in before if old_key not in after]:
            yield Effect(f"the {key[0]} {key[1]} is no longer asked")
