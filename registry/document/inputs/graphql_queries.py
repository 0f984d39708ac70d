"""Reads GraphQL queries that were pasted where an operation's type and name are typed."""

from dataclasses import dataclass

from registry.design.definitions import graphql
from registry.design.definitions.syntax_problems import ParseError
from registry.document.pasted import UnreadableText


@dataclass(frozen=True, slots=True)
class PastedQueries:
    lines: list[str]
    """The type and the name of each operation, as a person would have typed them."""
    definition: str
    """The contract's definition, with the queries if they fit."""
    remark: str


def read_queries(text: str, definition: str) -> PastedQueries:
    try:
        document = graphql.parse_document(text)
    except ParseError as error:
        raise UnreadableText(f"The query can't be read: {error.problem}.") from None
    lines = []
    for operation in graphql.iter_operations(document):
        if operation.real_name is None:
            raise UnreadableText("The query needs a name, such as query Search { … }.")
        lines.append(f"{operation.kind} {operation.real_name}")
    if not lines:
        raise UnreadableText("The text has no query, mutation or subscription.")
    if text in definition:
        return PastedQueries(lines, definition, "")
    extended = f"{definition.rstrip()}\n\n{text}\n".lstrip()
    if problems := graphql.read(extended).problems:
        remark = f"Only the name was taken, because the query doesn't fit the definition: {problems[0].message}."
        return PastedQueries(lines, definition, remark)
    return PastedQueries(lines, extended, "The query's text is now under Definition.")
