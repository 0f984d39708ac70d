import html
import json
import re

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from registry.document.text.highlight import highlight_code

VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | st.text(),
    lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner),
    max_leaves=8,
)


@pytest.mark.long("document")
@given(VALUES)
@example({'$:%s"': ["<b>true</b>", "\\", -1e-20, 1e30, False, None], "": {"100%": '": 1'}})
def test_json_is_marked_like_any_other_source(value):
    marked = highlight_code(json.dumps(value), "json")
    plain_text = html.unescape(re.sub("<[^>]*>", "", marked))
    assert json.loads(plain_text) == value
    assert marked == highlight_code(plain_text, "proto")


@pytest.mark.parametrize("text", ["[" * 5_000 + "]" * 5_000, r'"\ud800"', "{1: NaN}", "9" * 5_000], ids=range(4))
def test_unformattable_json_is_shown_verbatim(text):
    assert re.sub("<[^>]*>", "", highlight_code(text, "json")) == text


@pytest.mark.parametrize("number", ["19.90", "9999999999999999.99", "0.123456789012345678", "1E3", "-0", "1.0e-07"])
def test_numbers_keep_their_digits(number):
    assert highlight_code(f"[{number}]", "json") == f'[\n  <span class="n">{number}</span>\n]'
