"""Comparison of words in the search."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.search import words


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("payments-api", "payments api"),
        ("createPayment", "create payment"),
        ("HTTPServer_v2.orderID", "http server v2 order id"),
        ("POST /payments/{paymentId}", "post payments payment id"),
        ("VALIDATION_ERROR", "validation error"),
        ("com.example.Order.PLACED.v1", "com example order placed v1"),
        ("Crème brûlée, Ångström, Łódź, Straße", "creme brulee angstrom lodz strasse"),
        ("cafe\u0301", "cafe"),
        ("支付 接口", "支 付 接 口"),
        ("הזמנות العُملاء", "הזמנות العملاء"),
        ("ﷺ ½ Ⅷ", "صلىاللهعليهوسلم 12 viii"),
        ("💥 --- '\"\\ :* & | ! <->", ""),
        ("x" * 500, "x" * 60),
    ],
)
def test_words_are_lowercased_unaccented_and_split(text: str, expected: str) -> None:
    assert " ".join(words.tokenize(text)) == expected


def test_vector_records_word_positions() -> None:
    assert words.build_vector("POST /payments", ["createPayment"], context="Orders", marks=["@in=operation"]) == (
        "'post':1A '^post':1A 'payments':2A '^payments':2A 'create':13 'payment':14 '+createpayment':13 '~orders':25"
        " '=post payments' '@in=operation'"
    )


@given(st.text(), st.lists(st.text()))
def test_text_cannot_inject_vector_syntax(title: str, texts: list[str]) -> None:
    vector = words.build_vector(title, texts, context=title)
    assert "@" not in vector
    assert "\\" not in vector
    assert vector.count("'") % 2 == 0


def test_a_long_text_has_all_words_but_only_the_first_positions() -> None:
    vector = words.build_vector("", [" ".join(f"w{n}" for n in range(10_000))], context="Orders")
    assert {"'w3000':3011", "'w9000'", "'~orders':1", "'@long'"} <= set(vector.split())


def test_known_words_contain_only_letters() -> None:
    assert words.extract_dictionary_words(
        words.build_vector("POST /payments pay_1", ["a1b2c3d4 reconciliation"], context="Orders")
    ) == [
        "post",
        "payments",
        "pay",
        "reconciliation",
    ]
