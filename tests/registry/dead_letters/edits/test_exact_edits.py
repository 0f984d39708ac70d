"""An edit changes only what was edited, and numbers keep their digits."""

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.dead_letters.content import masking
from registry.dead_letters.content.content_matching import ContentMatcher
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.decoding import DecodedPayload
from registry.dead_letters.edits import edit_diff, validation
from registry.support import exact_json
from registry.support.errors import Invalid
from registry.support.validation import Validator

NUMBERS = ("12345678901234567.89", "19.90", "1.234567890123456789", "1E+2", "-0", "1e-400", "18446744073709551615")
BODY = (
    '\ufeff {"n" :[' + " ,".join(NUMBERS) + '],\r\n\t"url":"a\\/\\u00e9","card":4111111111111111.10,"status":"NEW"}\n'
).encode()
VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | st.text('a",: é\\'),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text('ab":', max_size=2), inner, max_size=4),
    max_leaves=12,
)


def edit(before: bytes, old: str, new: str, *masked: str) -> bytes:
    displayed, validator = masking.mask_payload(PlainPayload(before), masked).body, Validator()
    assert old in displayed
    after = validation.clean_body(validator, before, displayed.replace(old, new), Mask(masked), False)
    validator.raise_if_invalid()
    return after


@pytest.mark.parametrize("masked", [(), ("card",)])
def test_editing_one_field_keeps_every_other_byte(masked: tuple[str, ...]) -> None:
    assert edit(BODY, "NEW", "PAID", *masked) == BODY.replace(b"NEW", b"PAID")


def test_numbers_are_displayed_and_revealed_as_they_were_written() -> None:
    displayed = masking.mask_payload(PlainPayload(BODY), ["card"]).body
    assert [line.strip(" ,") for line in displayed.splitlines()[2:9]] == list(NUMBERS)
    assert masking.get_value_at(PlainPayload(BODY), "body/card") == "4111111111111111.10"


def test_the_comparison_shows_a_change_in_the_last_digit() -> None:
    after = edit(BODY, "567.89", "567.88")
    diff = edit_diff.compare(PlainPayload(BODY), PlainPayload(after), ())
    assert set(diff.after.splitlines()) - set(diff.before.splitlines()) == {"    12345678901234567.88,"}
    hidden_diff = edit_diff.compare(PlainPayload(BODY), PlainPayload(BODY.replace(b"11.10", b"11.11")), ["card"])
    assert hidden_diff.hidden == ("body/card",)


@pytest.mark.parametrize(
    ("old", "new", "after"),
    [
        ('"a": 1.0,', "", b'{"b":[1.10,"\\/",3.30]}'),
        ('"a": 1.0,', '"a": 1.0, "new": "é",', b'{"a":1.0,"new":"\\u00e9","b":[1.10,"\\/",3.30]}'),
        ("1.10,", "", b'{"a":1.0,"b":["\\/",3.30]}'),
        ("1.0,", "1.00,", b'{"a":1.00,"b":[1.10,"\\/",3.30]}'),
    ],
)
def test_added_and_removed_fields_leave_their_neighbours_alone(old: str, new: str, after: bytes) -> None:
    assert edit(b'{"a":1.0,"b":[1.10,"\\/",3.30]}', old, new) == after


def test_a_new_event_only_gets_a_new_id() -> None:
    event = b'{"specversion":"1.0","id":"1","data":{"price":19.90}}'
    assert validation.set_event_id(DecodedPayload(event), "2").body == event.replace(b'"1"', b'"2"')


@given(VALUES, VALUES, st.sampled_from([None, 0, 3]))
def test_a_rewritten_body_has_the_new_value(old: Any, new: Any, indent: int | None) -> None:
    original = json.dumps(old, indent=indent).encode()
    assert exact_json.rewrite(original, exact_json.parse(original, max_bytes=100_000)) == original
    assert json.dumps(json.loads(exact_json.rewrite(original, new))) == json.dumps(new)
    assert exact_json.dump(new, indent=2) == json.dumps(new, indent=2, ensure_ascii=False)


def test_json_in_a_string_is_masked_searched_and_edited_field_by_field() -> None:
    body = rb'{"Message":"{\"order\":1042,\"card\":\"4111\",\"status\":\"NEW\"}","n":2}'
    shown = masking.mask_payload(PlainPayload(body), ["card"])
    assert json.loads(json.loads(shown.body)["Message"]) == {"order": 1042, "card": masking.HIDDEN, "status": "NEW"}
    assert [masking.get_value_at(PlainPayload(body), path) for path in shown.hidden] == ["4111"]
    assert edit(body, "NEW", "PAID", "card") == body.replace(b"NEW", b"PAID")
    with pytest.raises(Invalid):
        edit(body, '"Message"', '"Moved"', "card")
    searches = ("order=1042", "1042", '"n": 2', '"n": 3', "card=4111", "4111")
    matches = [text for text in searches if ContentMatcher(text, Mask(["card"])).matches(DecodedPayload(body))]
    assert matches == ["order=1042", "1042", '"n": 2']
