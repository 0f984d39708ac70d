"""Import of GraphQL: every root field becomes an operation."""

import random

import pytest
from graphql import build_schema, validate_schema

from registry.design.record.findings import InvalidRecord
from registry.importers import ImportOptions, read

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


def write_schema(chance: random.Random, size: int) -> str:
    query = chance.choice(["Query", "Root"])
    lines = [f"schema {{ query: {query} mutation: Mutation }}", "interface Node { next: Node }", "enum Way { UP }"]
    for number in range(size):
        other, third = chance.sample(range(size), 2)
        lines += [
            f'"Text." type T{number} implements Node {{ next: T{other} any: U{third} root: {query} }}',
            f"extend type T{number} {{ more(by: I{other} = {{way: UP}}): Int }}",
            f"union U{number} = T{other} | T{third}",
            f"input I{number} {{ way: Way = UP inner: I{third} }}",
        ]
    fields = "{ card(by: I0): T0 cards: Node }"
    return "\n".join([*lines, f"type {query} {fields}", f"type Mutation {fields}"])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(8))
def test_the_excerpt_is_a_valid_schema_with_the_ticked_operation_and_its_types(seed: int) -> None:
    text = write_schema(random.Random(seed), 120 if seed % 2 else 3)
    kind = "query" if seed < 4 else "mutation"
    [contract] = read(text, "a.graphql", options=ImportOptions(only=(f"{kind} card",))).document["contracts"]
    assert [(row["graphql_type"], row["operation_id"]) for row in contract["operations"]] == [(kind, "card")]
    excerpt = build_schema(contract["definition"]["graphql"])
    assert {error.message for error in validate_schema(excerpt)} <= {"Query root type must be provided."}
    [field] = getattr(excerpt, f"{kind}_type").fields.values()
    assert [*field.type.fields, *field.args["by"].type.fields] == ["next", "any", "root", "more", "way", "inner"]


def test_a_ticked_query_uses_the_root_fields_that_it_names() -> None:
    text = "type Query { card: ID audit: ID } query Find { ...Card } fragment Card on Query { card }"
    imported = read(text, "a.graphql", options=ImportOptions(only=("query Find",)))
    assert imported.build_api and imported.build_api().unselected == {"audit"}
