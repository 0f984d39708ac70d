"""The changes of an edit are shown without masked values."""

import json
from typing import Any

import pytest

from registry.dead_letters.content.masking import HIDDEN, MaskedHeader, MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.edits import edit_diff
from registry.dead_letters.edits.edit_diff import EditDiff, HeaderChange

SECRET, OTHER = "ann@example.com", "cora@example.com"


def compare(before: Any, after: Any, masked: Any = ("email",), headers: Any = ((), ())) -> EditDiff:
    old, new = (payload if isinstance(payload, bytes) else json.dumps(payload).encode() for payload in (before, after))
    return edit_diff.compare(PlainPayload(old, headers[0]), PlainPayload(new, headers[1]), masked)


def test_headers_are_added_removed_and_changed() -> None:
    before = (("tenant", "blue"), ("tenant", "red"), ("old", "1"), ("n", 3), ("same", b"x"))
    after = (("tenant", "red"), ("tenant", "green"), ("new", "2"), ("n", "3"), ("same", b"x"))
    diff = compare({}, {}, headers=(before, after))
    assert diff == EditDiff(
        (
            HeaderChange("tenant", "blue", "green"),
            HeaderChange("new", None, "2"),
            HeaderChange("old", "1", None),
        ),
        "same",
    )
    assert [change.kind for change in diff.headers] == ["changed", "added", "removed"]
    assert diff.summary == "headers tenant, new, old"


def test_a_body_is_compared_as_it_is_shown() -> None:
    diff = compare({"email": SECRET, "total": 1}, {"email": SECRET, "total": 2})
    template = '{\n  "email": "•••••",\n  "total": %d\n}'
    assert diff == EditDiff((), "changed", template % 1, template % 2, "json")
    assert diff.summary == "body"


@pytest.mark.parametrize(
    ("before", "after", "body", "hidden"),
    [
        ({"email": SECRET, "n": 1}, {"email": OTHER, "n": 1}, "same", ("body/email",)),
        ({"email": SECRET, "n": 1}, {"email": OTHER, "n": 2}, "changed", ("body/email",)),
        ({"email": SECRET, "n": 1}, {"n": 1}, "changed", ()),
        ({"n": 1}, {"n": 1, "email": SECRET}, "changed", ()),
        ({"a": {"email": [SECRET, 1]}}, {"a": {"email": {"x": OTHER}}}, "same", ("body/a/email",)),
        ({"note": f'{{"email": "{SECRET}"}}'}, {"note": f'{{"email": "{OTHER}"}}'}, "same", ("body/note/email",)),
        (f"<a>{SECRET}".encode(), f"<b>{OTHER}".encode(), "hidden", ()),
        (f"<a>{SECRET}".encode(), b'{"n": 1}', "hidden", ()),
        (f"<a><email>{SECRET}</email></a>".encode(), b'{"n": 1}', "changed", ()),
        (f"\xff{SECRET}".encode("latin-1"), b"x", "hidden", ()),
        (json.dumps(SECRET).encode(), json.dumps(OTHER).encode(), "hidden", ()),
        ({"n": 1, "email": SECRET}, b'{"n":1,\n"email":"ann@example.com"}', "laid out", ()),
    ],
)
def test_masked_values_never_appear_in_the_diff(before: Any, after: Any, body: str, hidden: Any) -> None:
    headers = ((("email", SECRET), ("t", {"email": SECRET})), (("email", OTHER), ("t", {"email": OTHER})))
    diff = compare(before, after, headers=headers)
    assert (diff.body, diff.hidden) == (body, hidden)
    assert SECRET not in repr(diff)
    assert OTHER not in repr(diff)
    assert [(change.name, change.kind, change.is_hidden) for change in diff.headers] == [
        ("email", "changed", True),
        ("t", "changed", True),
    ]


def test_current_masks_apply_to_older_edits() -> None:
    diff = compare({"email": SECRET, "n": 1}, {"email": OTHER, "n": 2}, masked=("email", "n"))
    assert (diff.body, diff.hidden) == ("same", ("body/email", "body/n"))


def test_equal_messages_have_no_difference() -> None:
    assert not compare({"email": SECRET}, {"email": SECRET}, headers=((("email", 1),), (("email", 1),)))
    assert compare({}, {}).summary == "nothing"


@pytest.mark.parametrize("long", [b"x" * 50_001, b"x\n" * 1_001, b'{"a": [' + b"1, " * 3_000 + b"1]}"])
def test_a_long_body_is_not_compared(long: bytes) -> None:
    assert compare(long, b"x", masked=()).body == "long"


def test_bytes_are_not_compared() -> None:
    assert compare(b"\xff\xfe", b"x", masked=()).body == "bytes"


def test_a_summary_is_short() -> None:
    headers = tuple((f"{'x' * 200}{place}", "1") for place in range(20))
    assert len(compare({}, {"n": 1}, headers=((), headers)).summary) <= edit_diff.MAX_SUMMARY_LENGTH


def test_typed_text_is_compared_with_a_concurrent_edit() -> None:
    theirs = MaskedPayload(
        "one\ntwo", "text", (MaskedHeader("tenant", "blue"), MaskedHeader("user", HIDDEN, is_hidden=True))
    )
    diff = edit_diff.compare_input(theirs, "one\n2", [("tenant", "red"), ("user", HIDDEN)])
    assert diff == EditDiff((HeaderChange("tenant", "blue", "red"),), "changed", "one\ntwo", "one\n2")
    assert not edit_diff.compare_input(theirs, None, [("tenant", "blue"), ("user", HIDDEN)])
