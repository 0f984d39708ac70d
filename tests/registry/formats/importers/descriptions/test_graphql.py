"""Import of GraphQL: every root field becomes an operation."""

import pytest

from registry.design.record.findings import InvalidRecord
from registry.formats.importers import read

from ..corpus import import_sample, list_left_out, read_sample


def test_queries_and_mutations_of_a_schema_are_operations() -> None:
    parsed = import_sample("shop.graphql")
    [contract] = parsed.document["contracts"]
    assert contract["definition"]["graphql"] == read_sample("shop.graphql").strip()
    assert [(operation["name"], operation["summary"]) for operation in contract["operations"]] == [
        ("products", "Find products."),
        ("product", "query product(id: ID!): Product"),
        ("put-in-basket", "mutation putInBasket(id: ID!): Basket!"),
        ("basket", "query basket: Basket"),
    ]
    assert list_left_out(parsed) == [(9, "The type Money is not declared in this file.")]


def test_a_document_of_operations_gives_their_names() -> None:
    [contract] = read("query FindOrder($id: ID!) {\n  order(id: $id) { id }\n}").document["contracts"]
    assert [operation["name"] for operation in contract["operations"]] == ["find-order"]


def test_root_fields_beyond_200_are_left_out() -> None:
    fields = "\n".join(f"  field{number}: Int" for number in range(203))
    imported = read(f"type Query {{\n{fields}\n}}")
    assert len(imported.document["contracts"][0]["operations"]) == 200
    [note] = imported.left_out
    assert (note.line, note.text.partition(":")[0]) == (202, "3 more operations are left out")


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("type Query {\n  a Int\n}", "line 2, column 5: expected “:”, found Name “Int”"),
        ("type Query { a: " + "[" * 61 + "Int", "line 1, column 76: is nested more than 60 levels deep"),
    ],
)
def test_syntax_errors_have_line_and_column(text: str, problem: str) -> None:
    with pytest.raises(InvalidRecord) as caught:
        read(text, "a.graphql")
    assert [actual.message for actual in caught.value.problems] == [problem]
