"""Masked values are hidden wherever they occur in a message."""

import json
from typing import Any

import pytest

from registry.dead_letters.content import masking
from registry.dead_letters.content.masking import HIDDEN, Mask, MaskedHeader
from registry.dead_letters.content.payloads import PlainPayload

pytestmark = pytest.mark.quick

ORDER = {
    "id": 7,
    "customer": {"email": "ann@example.com", "name": "Ann"},
    "items": [{"card": "4111"}, {"card": "5500"}],
}
MASKED = ("customer.email", "$.items[*].card", "X-User")


def mask_message(body: Any, headers: Any = (), masked: Any = MASKED) -> masking.MaskedPayload:
    raw = body if isinstance(body, bytes) else json.dumps(body).encode()
    return masking.mask_payload(PlainPayload(raw, headers), masked)


def test_fields_and_headers_are_hidden_and_named() -> None:
    masked = mask_message(ORDER, (("x-user", "ann"), ("traceparent", "00-1")))
    assert json.loads(masked.body) == {
        "id": 7,
        "customer": {"email": HIDDEN, "name": "Ann"},
        "items": [{"card": HIDDEN}, {"card": HIDDEN}],
    }
    assert masked.hidden == ("body/customer/email", "body/items/0/card", "body/items/1/card", "headers/x-user")
    assert masked.headers == (MaskedHeader("x-user", HIDDEN, True), MaskedHeader("traceparent", "00-1"))


@pytest.mark.parametrize(
    "body",
    [
        {"data": {"customer": {"EMAIL": "ann@example.com"}}},
        [{"order": {"customer": {"email": ["ann@example.com"]}}}],
        {"customer": {"email": {"private": "ann@example.com"}}},
        {"payload": '{"customer": {"email": "ann@example.com"}}'},
        {"payload": ' <customer email="ann@example.com"/>'},
        {"data_base64": "YW5uQGV4YW1wbGUuY29t ann@example.com"},
        b"<customer><email>ann@example.com</email></customer>",
        b'{"customer": {"email": "x"}, "customer": {"email": "ann@example.com"}}',
        b'{"customer": {"email": "ann@example.com"}',
        b'"ann@example.com"',
        b"\xff\xfeann@example.com",
        b'{"a":' * 2_000 + b'{"customer": {"email": "ann@example.com"}}' + b"}" * 2_000,
    ],
)
def test_no_form_of_a_body_leaks(body: Any) -> None:
    masked = mask_message(body)
    assert "ann@example.com" not in masked.body
    assert masked.hidden


@pytest.mark.parametrize(
    "value",
    [
        '{"customer": {"email": "ann@example.com"}}',
        b' [{"customer": {"email": "ann@example.com"}}]',
        '<customer email="ann@example.com"/>',
        ["kept", b'{"customer": {"email": "ann@example.com"}}'],
    ],
)
def test_headers_with_embedded_json_or_xml_are_masked(value: Any) -> None:
    masked = mask_message({}, (("x-original-body", value), ("x-plain", "kept")))
    assert [header.is_hidden for header in masked.headers] == [True, False]
    assert "ann@example.com" not in str(masked.headers)
    assert masked.hidden == ("headers/x-original-body",)
    assert "ann@example.com" not in str(Mask(MASKED).apply_to_headers((("x-original-body", value),)))
    assert mask_message({}, (("x-original-body", value),), masked=()).headers[0].value == masking.format_header_value(
        value
    )


def test_empty_mask_shows_the_whole_body() -> None:
    assert mask_message(b"<a/>", masked=()) == masking.MaskedPayload("<a/>", "text")
    assert mask_message(b"\xff\x00", masked=()) == masking.MaskedPayload("ff 00", "bytes")
    assert mask_message({"a": "\u202e"}, masked=()).body == '{\n  "a": "\u202e"\n}'
    assert mask_message(b"", masked=MASKED) == masking.MaskedPayload("", "text")


def test_a_long_body_is_cut() -> None:
    masked = mask_message(b"x" * (masking.MAX_SHOWN_LENGTH + 1), masked=())
    assert (len(masked.body), masked.is_cut) == (masking.MAX_SHOWN_LENGTH, True)


def test_each_hidden_value_is_found_by_its_path() -> None:
    opened = PlainPayload(
        json.dumps({**ORDER, "a/b": {"~": {"secret": 1}}}).encode(), (("X-User", b"ann"), ("n", {"x": [1]}))
    )
    masked = masking.mask_payload(opened, ("secret", *MASKED, "n"))
    assert {path: masking.get_value_at(opened, path) for path in masked.hidden} == {
        "body/customer/email": "ann@example.com",
        "body/items/0/card": "4111",
        "body/items/1/card": "5500",
        "body/a~1b/~0/secret": "1",
        "headers/X-User": "ann",
        "headers/n": '{"x": [1]}',
    }
    for missing_path in ("body/nowhere", "body/items/9/card", "body/items/x", "headers/none"):
        assert masking.get_value_at(opened, missing_path) is None


def test_blank_mask_is_empty() -> None:
    assert not Mask(["", " "])
