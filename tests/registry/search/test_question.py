"""Parsing of search queries."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.search import question
from registry.search.question import Term

pytestmark = pytest.mark.quick


def parse_terms(text: str) -> list[str]:
    return [" ".join(term.words) + ("" if term.is_exact else "*") for term in question.parse(text).terms]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("payment", ["payment*"]),
        ("orders  retry", ["orders*", "retry*"]),
        ("createPayment", ["create payment*"]),
        ('"refund order" now', ["refund order", "now*"]),
        ("“refund order", ["refund order"]),
        ("a", ["a"]),
        ("429", ["429*"]),
        ("https://example.com", ["https example com*"]),
        ("-", []),
        ("- & | ! ( ) :* <-> '", []),
        ("💥", []),
        ("", []),
        ("\x00a\x00b", ["a", "b"]),
        ("half \ud800", ["half*"]),
        (" ".join("abcdefghijklmnop"), list("abcdefghij")),
    ],
)
def test_words_and_phrases_are_parsed(text: str, expected: list[str]) -> None:
    assert parse_terms(text) == expected


def test_excluded_terms_match_whole_words() -> None:
    query = question.parse('orders -staging -"dead letter" -in-depth')
    assert [term.text for term in query.terms] == ["orders"]
    assert query.without == (
        Term("staging", (("staging",),), is_exact=True),
        Term("dead letter", (("dead", "letter"),), is_exact=True),
        Term("in-depth", (("in", "depth"),), is_exact=True),
    )


def test_filters_are_parsed() -> None:
    query = question.parse(
        "in:contracts in:topic type:file-based -criticality:low team:checkout system:order-service x"
    )
    assert query.kinds == ("contract", "topic")
    assert query.marks == ("@type=file_based", "@team=checkout", "@system=order-service")
    assert query.without_marks == ("@criticality=low",)
    assert query.problems == ()


@pytest.mark.parametrize(
    "text",
    ["in:nothing", "type:magic", "criticality:", "team:it's", 'team:"a b"', "-in:contracts", f"team:{'x' * 200}"],
)
def test_invalid_filter_is_reported_and_ignored(text: str) -> None:
    query = question.parse(f"{text} orders")
    assert (query.kinds, query.marks, query.without_marks) == ((), (), ())
    assert len(query.problems) == (0 if text == "criticality:" else 1)
    assert "orders" in [term.text for term in query.terms]


@given(st.text())
def test_any_text_can_be_parsed(text: str) -> None:
    query = question.parse(text)
    for term in (*query.terms, *query.without):
        assert all(word.isalnum() for word in term.words)
