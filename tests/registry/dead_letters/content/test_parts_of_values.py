"""No telling part of a masked value shows after real libraries have split, wrapped or shortened it."""

import email.utils
import json
import pprint
import random
import re
import reprlib
import textwrap
from urllib.parse import urlencode

import jsonschema
import pydantic
import pytest
import yaml

from registry.dead_letters.content.masking import HIDDEN, Mask, mask_payload
from registry.dead_letters.content.payloads import PlainPayload

SHAPES = ("W W", "W-W, W", "W W <W.W@example.com>", "W@example.com; W_W@example.org", "Flat 1, W W\nW upon W W W\nN W")
NUMBERS = ("+44 20 N N", "(020) N-N", "NN", "GB29 N N N")
SECRET = re.compile("[qxzjžø]{3}|[6-9]{4}", re.IGNORECASE)
"""Only the generated words and numbers have these characters in a row."""


def validate_with_pydantic(value):
    with pytest.raises(pydantic.ValidationError) as raised:
        pydantic.TypeAdapter(int).validate_python({"first": value, "plan": "monthly", "last": value})
    return str(raised.value)


WRITERS = {
    "pydantic": validate_with_pydantic,
    "jsonschema": lambda value: str(next(jsonschema.Draft7Validator({"type": "array"}).iter_errors({"to": value}))),
    "pprint": lambda value: pprint.pformat(value, width=20),
    "reprlib": reprlib.repr,
    "shorten": lambda value: textwrap.shorten(value, 22),
    "yaml": lambda value: yaml.safe_dump({"to": value}, width=20, allow_unicode=True),
    "mailboxes": lambda value: repr(email.utils.getaddresses([value])),
    "columns": lambda value: json.dumps(value.upper().split()),
    "query": lambda value: urlencode({"word": value.split()}, doseq=True),
    "slug": lambda value: re.sub(r"\W+", "_", value.lower()),
    "digits": lambda value: "+" + re.sub(r"\D", "", value)[-10:].lstrip("1"),
}


def generate(shape, chance):
    value = re.sub("W", lambda _: "".join(chance.choices("qxzjžø", k=chance.randint(4, 12))).title(), shape)
    return re.sub("N", lambda _: "".join(chance.choices("6789", k=4)), value)


def redact(value, error):
    return Mask(["to"]).bind(PlainPayload(json.dumps({"to": value}).encode())).redact(error)


@pytest.mark.parametrize("writer", WRITERS)
def test_no_part_shows(writer):
    chance = random.Random(80)
    for shape in (*SHAPES, *NUMBERS) * 5:
        value = generate(shape, chance)
        error = redact(value, f"Cannot deliver: {WRITERS[writer](value)} (status 550)")
        assert not SECRET.search(error), value
        assert error.startswith("Cannot deliver: ") and error.endswith(" (status 550)")


@pytest.mark.parametrize(
    ("value", "error", "expected"),
    [
        ("+442079460123", "Cannot call 020 7946 0123 today", "Cannot call * today"),
        ("Kim Lee", "No customer Lee in fleet", "No customer * in fleet"),
        ("山田 太郎", "顧客山田が見つかりません", "顧客*が見つかりません"),
        ("Mill Street 5", "InvalidStreetError in line 5", "InvalidStreetError in line 5"),
        ("kim@example.com", "crm.example.com has no kim", "crm.example.com has no *"),
        ("2026-03-02", "Failed on 2026-11-30", "Failed on 2026-11-30"),
        ("Leave it with the porter", "Failed with the status 500", "Failed with the status 500"),
    ],
)
def test_the_rest_of_an_error_stays_readable(value, error, expected):
    assert redact(value, error) == expected.replace("*", HIDDEN)


def test_a_shared_word_does_not_hide_another_field():
    body = json.dumps({"to": "Mill Street 5", "article": "Pepper mill"}).encode()
    assert json.loads(mask_payload(PlainPayload(body), ["to"]).body) == {"to": HIDDEN, "article": "Pepper mill"}
