"""Unchanged parts of a message keep their exact bytes, and edited parts are validated."""

import json
from contextlib import suppress
from itertools import permutations
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.dead_letters.content import masking
from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.edits import validation
from registry.support.errors import Invalid
from registry.support.validation import Validator, normalize_like_browser

HOSTILE = st.text(st.sampled_from("ab \t\r\n\x00\x07\x0c\x1b\x7f\x85\u2028\u202e\ufeff\ufffd\U0001f600"), max_size=30)
VALUES = (
    HOSTILE | st.binary(max_size=8) | st.integers() | st.booleans() | st.lists(st.integers(), max_size=2) | st.none()
)


def validate_body(before: bytes, typed: str, *masked: str) -> bytes:
    validator = Validator()
    after = validation.clean_body(validator, before, validation.normalize_text(typed), Mask(masked), False)
    validator.raise_if_invalid()
    return after


def validate_headers(before: Any, typed: Any, *masked: str) -> Any:
    validator = Validator()
    after = validation.clean_headers(validator, tuple(before), typed, Mask(masked))
    validator.raise_if_invalid()
    return list(after)


def encode_like_browser(text: str) -> str:
    """Return a textarea's content as a browser sends it, with CRLF line endings."""
    return normalize_like_browser(text).replace("\n", "\r\n")


@pytest.mark.long("dead_letters")
@given(HOSTILE)
def test_untouched_body_keeps_its_bytes(text: str) -> None:
    before = text.encode()
    assert validate_body(before, encode_like_browser(masking.mask_payload(PlainPayload(before), ()).body)) == before


@given(st.lists(st.tuples(HOSTILE | st.just("email"), VALUES), max_size=6))
def test_untouched_headers_keep_their_values(before: list[tuple[str, Any]]) -> None:
    displayed = masking.mask_payload(PlainPayload(b"", tuple(before)), ["email"]).headers
    submitted = [(encode_like_browser(header.name), encode_like_browser(header.value)) for header in displayed]
    after = validate_headers(before, submitted, "email")
    assert sorted(map(repr, after)) == sorted(map(repr, before))


@pytest.mark.long("dead_letters")
@given(HOSTILE.map(lambda text: text.replace("\x00", "")), HOSTILE.map(lambda text: text.replace("\x00", "")))
def test_edited_text_matches_the_input(before: str, typed: str) -> None:
    assert normalize_like_browser(
        validate_body(before.encode(), encode_like_browser(typed)).decode()
    ) == normalize_like_browser(typed)


@pytest.mark.parametrize(
    ("before", "typed", "after"),
    [
        ("a\r\nb\r\nc", "a\nB\nc", "a\r\nB\r\nc"),
        ("a\nb\r\nc\nd", "a\nb\nC\nd", "a\nb\r\nC\nd"),
        ("a\r\nb\nc\r\nd", "a\nc\nd", "a\r\nc\r\nd"),
        ("a\rb", "a\nx\nb", "a\rx\rb"),
        ("one", "one\ntwo", "one\ntwo"),
        ("a\r\nb", "", ""),
    ],
)
def test_original_line_endings_are_preserved(before: str, typed: str, after: str) -> None:
    assert validate_body(before.encode(), encode_like_browser(typed)) == after.encode()


@pytest.mark.parametrize(
    ("before", "message"),
    [
        (b"\xff\xfe", "is not text"),
        (b"a\x00b", "is not text"),
        (b"x" * (masking.MAX_SHOWN_LENGTH + 1), "is too long to be changed here"),
    ],
)
def test_binary_or_oversized_body_cannot_be_edited(before: bytes, message: str) -> None:
    with pytest.raises(Invalid, match=f"body: {message}"):
        validate_body(before, "else")


ITEMS = [{"card": "4111", "n": 1}, {"card": "5500", "n": 2}, {"card": "6011", "n": 3}]
A, B, C = ({"card": HIDDEN, "n": number} for number in (1, 2, 3))


@pytest.mark.parametrize(
    ("typed", "cards"),
    [
        ([A, B, C], ["4111", "5500", "6011"]),
        ([B, C], ["5500", "6011"]),
        ([C, A, B], ["6011", "4111", "5500"]),
        ([A, {"card": "new", "n": 9}, B, C], ["4111", "new", "5500", "6011"]),
        ([A, {"card": HIDDEN, "n": 20}, C], ["4111", "5500", "6011"]),
    ],
)
def test_masked_value_moves_with_its_item(typed: Any, cards: list[str]) -> None:
    before = json.dumps({"items": ITEMS, "m": 1}).encode()
    after = json.loads(validate_body(before, json.dumps({"items": typed, "m": 2}), "card"))
    assert [entry["card"] for entry in after["items"]] == cards


@pytest.mark.parametrize(
    ("before", "typed", "lost"),
    [
        ({"items": ITEMS}, {"items": [{"card": HIDDEN, "n": 20}, C]}, ["body/items/0"]),
        ({"items": ITEMS}, {"items": [B, {"card": HIDDEN, "n": 20}, C]}, ["body/items/1"]),
        ({"items": [{"card": "1"}, {"card": "2"}]}, {"items": [{"card": HIDDEN}]}, ["body/items/0"]),
        ({"card": "1"}, {"kard": HIDDEN}, ["body/kard"]),
        ({"n": 1}, {"n": 1, "card": HIDDEN}, ["body/card"]),
        ({"a": {"card": "1"}}, {"b": {"card": HIDDEN}}, ["body/b/card"]),
        ({"a/b": {"card": "1"}}, {"a/b": {"": HIDDEN}}, ["body/a~1b/"]),
    ],
)
def test_mask_without_an_original_value_is_refused(before: Any, typed: Any, lost: list[str]) -> None:
    with pytest.raises(Invalid) as raised:
        validate_body(json.dumps(before).encode(), json.dumps(typed), "card")
    assert [problem.path for problem in raised.value.problems] == lost


def list_stops(order, *, is_renumbered, depot, has_text):
    """A person's edit, done on the real values. The judge of what the dots have to stand for."""
    stops = []
    for position, index in enumerate(order):
        parcel = {"id": f"P{index}"}
        number = position if is_renumbered else index
        stop = {"seq": number, "parcel": json.dumps(parcel) if has_text else parcel, "depot": depot}
        stops.append(stop | {"card": f"owner of parcel {index}"})
    return stops


@pytest.mark.parametrize("has_text", [False, True], ids=["fields", "JSON in a text"])
@pytest.mark.parametrize("depot", ["north", "south"])
@pytest.mark.parametrize("is_renumbered", [False, True])
def test_a_hidden_value_never_goes_to_another_item(is_renumbered, depot, has_text):
    before = json.dumps(list_stops(range(3), is_renumbered=False, depot="north", has_text=has_text)).encode()
    accepted = []
    for order in (*permutations(range(3)), *permutations(range(3), 2)):
        intended = list_stops(order, is_renumbered=is_renumbered, depot=depot, has_text=has_text)
        with suppress(Invalid):
            after = validate_body(before, json.dumps([stop | {"card": HIDDEN} for stop in intended]), "card")
            assert json.loads(after) == intended
            accepted.append(order)
    assert (0, 1, 2) in accepted


def test_literal_mask_characters_are_preserved() -> None:
    before = json.dumps({"note": HIDDEN, "n": 1}).encode()
    assert json.loads(validate_body(before, json.dumps({"note": HIDDEN, "n": 2}), "card")) == {"note": HIDDEN, "n": 2}


def test_edited_header_keeps_its_type() -> None:
    before = [("tenant", b"nl"), ("tries", 3), ("ok", True), ("at", "x")]
    typed = [("tenant", "be"), ("tries", "4"), ("ok", "false"), ("at", "5"), ("new", "6")]
    assert validate_headers(before, typed) == [
        ("tenant", b"be"),
        ("tries", 4),
        ("ok", False),
        ("at", "5"),
        ("new", "6"),
    ]
    assert validate_headers([("tries", 3)], [("tries", "many")]) == [("tries", "many")]


@pytest.mark.parametrize(
    ("before", "typed", "message"),
    [
        ([("raw", b"\xff")], [("raw", "fe")], "is not text"),
        ([("raw", "a\x00")], [("raw", "a")], "is not text"),
        ([("table", {"a": 1})], [("table", '{"a": 2}')], "is a table"),
        ([("table", {"email": "x", "n": 1})], [("table", '{"email": "•••••", "n": 2}')], "unclear which hidden value"),
        ([("email", "x")], [("mail", HIDDEN)], "unclear which hidden value"),
        ([], [("", "x")], "is missing"),
    ],
)
def test_a_header_that_cannot_be_typed_is_refused(before: Any, typed: Any, message: str) -> None:
    with pytest.raises(Invalid, match=message):
        validate_headers(before, typed, "email")


def test_a_header_that_is_no_text_may_be_left_out() -> None:
    assert validate_headers([("raw", b"\xff"), ("tenant", "nl")], [("tenant", "nl")]) == [("tenant", "nl")]


@pytest.mark.parametrize("typed", [f"{HIDDEN} Hinterhaus", f"+49 {HIDDEN}", f"{HIDDEN} ", HIDDEN[1:], HIDDEN * 2])
@pytest.mark.parametrize(
    "place",
    [
        lambda text: {"card": text},
        lambda text: {"card": "1", "note": text},
        lambda text: {"items": [{"card": text, "n": 1}, {"n": 2}]},
        lambda text: {"inner": json.dumps({"card": text}, ensure_ascii=False)},
    ],
    ids=["field", "other field", "list", "string"],
)
def test_the_dots_of_a_mask_never_reach_a_consumer(place: Any, typed: str) -> None:
    with pytest.raises(Invalid, match="has the dots of a hidden value, but they were changed or moved"):
        validate_body(json.dumps(place("4111")).encode(), json.dumps(place(typed)), "card")
    with pytest.raises(Invalid, match="unclear which hidden value"):
        validate_headers([("card", "4111")], [("card", typed)], "card")


@pytest.mark.parametrize("typed", [{"card": "•"}, {HIDDEN: 1}, {"items": [{"n": 2}, {"card": HIDDEN[1:]}]}])
def test_dots_that_remain_alone_as_a_name_or_in_a_changed_list_are_refused(typed: Any) -> None:
    with pytest.raises(Invalid):
        validate_body(json.dumps({"card": "4111", "items": ITEMS}).encode(), json.dumps(typed), "card")


def test_dots_that_the_message_has_itself_can_be_edited() -> None:
    before = json.dumps({"label": "•••• 4111", "note": "a"}).encode()
    after = {"label": "•••• 5500", "note": "• a • b"}
    assert json.loads(validate_body(before, json.dumps(after), "card")) == after
    assert validate_headers([("label", "•••• 4111")], [("label", "•••• 5500")], "card") == [("label", "•••• 5500")]
