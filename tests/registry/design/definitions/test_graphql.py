"""GraphQL definitions are checked against the specification, within limits."""

import pytest

from registry.design.definitions import graphql
from tests.registry.design.definitions.graphql_samples import HOSTILE, SHOP
from tests.registry.importers.corpus import if_public, sample


def test_schema_yields_operations_and_types() -> None:
    parsed = graphql.read(SHOP)
    assert parsed.problems == ()
    assert [
        (operation.kind, graphql.format_signature(operation), operation.is_deprecated)
        for operation in parsed.operations
    ] == [
        ("query", "article(id: ID!, region: Region): Article", False),
        ("query", "old: Int", True),
        ("mutation", "rate(id: ID!, stars: Int!): Article!", False),
    ]
    assert [(argument.name, argument.is_required, argument.default) for argument in parsed.operations[0].arguments] == [
        ("id", True, ""),
        ("region", False, "WEST"),
    ]
    assert parsed.operations[0].doc == "One article."
    assert [(named_type.kind, named_type.name, named_type.values, named_type.doc) for named_type in parsed.types] == [
        ("enum", "Region", ("WEST", "EAST"), ""),
        ("type", "Article", (), "What is sold."),
    ]


def test_descriptions_of_operations_and_variables_are_read() -> None:
    """Descriptions in this place are allowed since the September 2025 edition of the specification."""
    schema = "type Query { stock(of: Int): Int }"
    text = f'{schema} """How many""" query Q("""the number""" $x: Int = 1) {{ stock(of: $x) }}'
    parsed = graphql.read(text)
    assert parsed.problems == ()
    assert (parsed.operations[-1].doc, parsed.operations[-1].arguments[0].doc) == ("How many", "the number")


def test_query_documents_yield_arguments_and_selections() -> None:
    text = "query Find($id: ID!, $deep: Boolean = false) { article(id: $id) { id @include(if: $deep) } }"
    [operation] = graphql.read(text).operations
    assert (operation.kind, operation.name, operation.returns) == ("query", "Find", "article")
    assert [(argument.name, argument.type, argument.default) for argument in operation.arguments] == [
        ("$id", "ID!", ""),
        ("$deep", "Boolean", "false"),
    ]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("type Query {\n  a: Nope\n}", ["line 2, column 6: unknown type “Nope”"]),
        ("type Query {\n  a: Int", ["line 2, column 9: expected Name, found <EOF>"]),
        ("type Query { a: Int a: Int }", ["line 1, column 14: field “Query.a” can only be defined once"]),
        ("query Q($a: Int) { x }", ["line 1, column 9: variable “$a” is never used in operation “Q”"]),
        ("{ a { ...F } } fragment F on X { ...F }", ["line 1, column 34: cannot spread fragment “F” within itself"]),
        ("extend type X { b: Int }", ["line 1, column 13: cannot extend type “X” because it is not defined"]),
        (
            "type Query { a: Int } query Q { b }",
            ["line 1, column 33: cannot query field “b” on type “Query”. Did you mean “a”?"],
        ),
        ("type A @key(fields: \"id\") { id: ID! }", []),
        ("type Mutation { pay: Int }", []),
    ],
)  # fmt: skip
def test_problems_have_line_and_column(text: str, expected: list[str]) -> None:
    assert [str(problem) for problem in graphql.read(text).problems] == expected


@pytest.mark.parametrize(
    ("name", "operations", "types", "problems"),
    [("shop.graphql", 4, 3, ["unknown type “Money”"]), *if_public(("graphql-payment-service.graphql", 21, 27, []))],
)
def test_whole_schema_is_read(name: str, operations: int, types: int, problems: list[str]) -> None:
    schema = graphql.read(sample(name))
    assert (len(schema.operations), len(schema.types)) == (operations, types)
    assert [problem.message for problem in schema.problems] == problems


@pytest.mark.slow
@pytest.mark.parametrize("name", HOSTILE)
@pytest.mark.large_input
def test_hostile_source_is_parsed_within_limits(name: str) -> None:
    parsed = graphql.read(HOSTILE[name])
    assert all(len(str(problem)) < 400 for problem in parsed.problems)
