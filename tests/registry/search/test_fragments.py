"""The part of a text that is shown in a search result."""

import pytest

from registry.search import fragments, question


def highlight(text: str, query: str, width: int = 0) -> str:
    match = fragments.match(text, question.parse(query).terms)
    return "".join(f"[{part}]" if hit else part for part, hit in fragments.highlight(text, match.spans, width=width))


@pytest.mark.parametrize(
    ("text", "query", "expected"),
    [
        ("POST /payments/{paymentId}", "payment", "POST /[payments]/{[payment]Id}"),
        ("VALIDATION_ERROR", "error validation", "[VALIDATION]_[ERROR]"),
        ("createPayment", "createpayment", "[createPayment]"),
        ("payment-service", "payments", "payment-service"),
        ("create one, then a payment", "createPayment", "create one, then a payment"),
        ("create a payment", '"create a"', "[create a] payment"),
        ("crème brûlée", "BRULEE", "crème [brûlée]"),
        ("<b>payment</b>", "payment", "<b>[payment]</b>"),
        ("nothing", "payment", "nothing"),
    ],
)
def test_matches_are_highlighted(text: str, query: str, expected: str) -> None:
    assert highlight(text, query) == expected


def test_long_text_is_cut_around_the_match() -> None:
    text = "word " * 200 + "refund the customer " + "word " * 200
    cut = highlight(text, "refund", width=80)
    assert cut.startswith("…word")
    assert "[refund] the customer" in cut
    assert cut.endswith("word…")
    assert len(cut) < 90


def test_text_without_spaces_is_also_cut() -> None:
    assert len(highlight("x" * 10_000, "payment", width=80)) < 90
