"""The reference of a GraphQL schema: operations and types."""

from collections.abc import Iterator

from graphql.language import DocumentNode

from ...definitions import graphql
from .entries import Entry, Row

__all__ = ["entries"]


def entries(document: DocumentNode) -> Iterator[Entry]:
    types = list(graphql.iter_types(document))
    names = {each.name for each in types}

    def row(name: str, kind: str, text: str = "", *, is_required: bool = False) -> Row:
        return Row(name, kind, text, is_required, kind.strip("[]!") if kind.strip("[]!") in names else "")

    for operation in graphql.iter_operations(document):
        arguments = [row(each.name, each.type, each.doc, is_required=each.is_required) for each in operation.arguments]
        tables = {"Arguments": arguments, "Result": [row(operation.name, operation.returns)]}
        tags = ("deprecated",) if operation.is_deprecated else ()
        yield Entry(operation.kind.capitalize(), operation.name, text=operation.doc, tables=tables, tags=tags)
    for declared in types:
        fields = [row(each.name, each.type, each.doc) for each in declared.fields]
        tables = {"Fields": fields, "Values": [Row(each) for each in declared.values]}
        yield Entry("Type", declared.name, text=declared.doc, tables=tables, tags=(declared.kind,))
