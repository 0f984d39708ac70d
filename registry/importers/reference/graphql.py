"""The reference of a GraphQL schema: operations and types."""

from collections.abc import Iterator

from graphql.language import DocumentNode

from registry.design.definitions import graphql

from .entries import Entry, Row


def iter_entries(document: DocumentNode) -> Iterator[Entry]:
    types = list(graphql.iter_types(document))
    names = {type_.name for type_ in types}

    def build_row(name: str, kind: str, text: str = "", *, is_required: bool = False) -> Row:
        return Row(name, kind, text, is_required, kind.strip("[]!") if kind.strip("[]!") in names else "")

    for operation in graphql.iter_operations(document):
        arguments = [
            build_row(argument.name, argument.type, argument.doc, is_required=argument.is_required)
            for argument in operation.arguments
        ]
        tables = {"Arguments": arguments, "Result": [build_row(operation.name, operation.returns)]}
        tags = ("deprecated",) if operation.is_deprecated else ()
        yield Entry(operation.kind.capitalize(), operation.name, text=operation.doc, tables=tables, tags=tags)
    for declared in types:
        fields = [build_row(field.name, field.type, field.doc) for field in declared.fields]
        tables = {"Fields": fields, "Values": [Row(value) for value in declared.values]}
        yield Entry("Type", declared.name, text=declared.doc, tables=tables, tags=(declared.kind,))
