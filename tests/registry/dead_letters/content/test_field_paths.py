"""The header mapping reads JSON inside headers, and masks hold there. Origins keep digits that they share by chance."""

import json

import pytest

from registry.dead_letters.content import conventions, field_paths, suggestions
from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.dead_letters.content.visible_fields import VisibleFields
from registry.dead_letters.decoding import DecodedPayload
from registry.models import Broker, DeadLetterSource
from registry.models.dead_letters.sources import CONVENTIONS

STAMP = "X-Stamp-App\\Stamp\\ErrorDetailsStamp"
BODY = {"email": "c1000@example.com", "order": {"error": "Of the order", "failure": {"text": "Of the order"}}}
HEADERS = (
    ("x-failure", json.dumps({"type": "CardClosed", "message": "Closed for c1000@example.com", "tries": 3})),
    (STAMP, json.dumps([{"exceptionMessage": "First"}, {"exceptionMessage": "Last", "line": 7}]).encode()),
    ("acme.context", json.dumps({"from.queue": "refunds", "inner": json.dumps({"user": "Kim Lee"})})),
    ("table", {"list": [{"json": '{"Deep": "down"}'}]}),
)


def build_source(masked=(), **mapping):
    mapping = dict.fromkeys(CONVENTIONS, "") | mapping
    return DeadLetterSource(broker=Broker(kind="rabbitmq"), masked=list(masked), **mapping)


def build_payload(headers=HEADERS, body=BODY):
    return DecodedPayload(json.dumps(body).encode(), headers)


def read_error(path, masked=(), **parts):
    source = build_source(masked, error_message_header=path)
    payload = build_payload(**parts)
    return conventions.read_failure(source, payload, Mask(masked).bind(payload)).message


def test_the_mapping_reads_each_path_that_the_search_has():
    fields = VisibleFields(build_payload(body={}), Mask(()))
    values_by_path = {fields.names[path]: values for path, values in fields.values.items() if values}
    assert len(values_by_path) == 8
    for path, values in values_by_path.items():
        assert [read_error(spelling) for spelling in (path, path.upper(), f"$.{path}")] == [values[-1]] * 3


@pytest.mark.parametrize(
    ("path", "error"),
    [
        (f"{STAMP}.0.exceptionMessage", "First"),
        (f"{STAMP}.2.exceptionMessage", ""),
        ("x-failure.type.more", ""),
        ("x-failure.", ""),
        ("error", ""),
        ("failure.text", ""),
        ("message", ""),
    ],
)
def test_a_path_is_whole_and_may_pick_an_element(path, error):
    assert read_error(path) == error


def test_what_a_stored_mapping_read_comes_first():
    assert read_error("x-failure.type", body={"x-failure": {"type": "In the body"}}) == "In the body"
    assert read_error("x-failure.type", headers=(*HEADERS, ("x-failure.type", "A header"))) == "A header"


def test_deep_json_is_no_trouble():
    assert field_paths.find_in_headers((("x", "[" * 5_000 + "]" * 5_000),), "x.y") is None


@pytest.mark.parametrize(
    ("path", "masked", "error"),
    [
        ("x-failure.message", "email", f"Closed for {HIDDEN}"),
        ("x-failure.message", "message", HIDDEN),
        ("x-failure.message", "x-failure", HIDDEN),
        ("x-failure.message", "x-failure.message", HIDDEN),
        ("acme.context.inner.user", "user", HIDDEN),
        ("acme.context.inner.user", "inner", HIDDEN),
        ("acme.context.inner.user", "acme.context", HIDDEN),
        ("acme.context.inner", "user", json.dumps({"user": HIDDEN}, ensure_ascii=False, separators=(",", ":"))),
        (f"{STAMP}.0.exceptionMessage", "exceptionMessage", HIDDEN),
        (f"{STAMP}.exceptionMessage", STAMP, HIDDEN),
    ],
)
def test_masks_hold_inside_headers(path, masked, error):
    assert read_error(path, [masked]).replace(": ", ":") == error


@pytest.mark.parametrize(
    ("header", "expected"),
    [
        (HEADERS[0], {"error_message_header": "x-failure.message", "error_class_header": "x-failure.type"}),
        (HEADERS[1], {"error_message_header": f"{STAMP}.exceptionMessage"}),
    ],
)
def test_fields_inside_headers_are_suggested(header, expected):
    assert suggestions.suggest(build_source(), [build_payload((header,), {})]) == expected


@pytest.mark.parametrize(
    ("email", "queue", "origin"),
    [
        ("c1000@example.com", "delay_invoices_1000_retry", "delay_invoices_1000_retry"),
        ("c1000@example.com", "replies.c1000@example.com.1000", f"replies.{HIDDEN}.1000"),
        ("c1000@example.com", "replies.c1000", f"replies.{HIDDEN}"),
        ("kim.larsen@example.com", "replies.larsen", f"replies.{HIDDEN}"),
        ("4915112345678@example.com", "replies.4915112345678", f"replies.{HIDDEN}"),
        ("1000", "delay_1000_retry", f"delay_{HIDDEN}_retry"),
    ],
)
def test_an_origin_is_only_masked_for_more_than_a_few_digits(email, queue, origin):
    headers = (("x-death", [{"queue": queue, "reason": "rejected"}]), ("error", f"No mailbox {email}, id 1000"))
    failure = conventions.mask_with_failure(build_source(["email"]), build_payload(headers, {"email": email})).failure
    assert failure.origin == origin
    assert email not in failure.message and ("1000" in failure.message) == ("1000" not in email)


@pytest.mark.parametrize("masked", ["x-death", "queue"])
def test_an_origin_that_is_masked_by_name_stays_masked(masked):
    headers = (("x-death", [{"queue": "delay_1000", "reason": "rejected"}]),)
    failure = conventions.mask_with_failure(build_source(["email", masked]), build_payload(headers)).failure
    assert "1000" not in failure.origin and "delay" not in failure.origin
