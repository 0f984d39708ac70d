"""The small jobs of wording."""

import pytest

from registry.design.phrases import join_first, keep_first, shorten_text


@pytest.mark.parametrize(
    ("names", "total", "text"),
    [
        ("", None, ""),
        ("AB", None, "A, B"),
        ("ABC", None, "A, B and 1 more"),
        ("A", 1, "A"),
        ("A", 1_201, "A and 1,200 more"),
    ],
)
def test_a_list_counts_the_names_that_it_leaves_out(names, total, text):
    assert join_first(list(names), 2, total=total) == text


def test_braces_in_a_text_stay_text():
    assert keep_first(["{0}", "b", "c"], 1, "And {} more.") == ["{0}", "And 2 more."]


def test_a_shortened_text_keeps_its_limit():
    assert [shorten_text(text, 3) for text in ("abc", "abcd")] == ["abc", "ab…"]
