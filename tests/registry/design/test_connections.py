"""What follows from the addresses and values of WebSockets, AMQP and streams."""

import pytest

from registry import importers
from registry.design import rules
from registry.design.record import documents
from registry.design.record.findings import InvalidRecord
from registry.design.synthetic_requests import build_synthetic_request
from registry.document.pictures.policy_picture import draw
from registry.exporting.asyncapi import write_asyncapi
from registry.exporting.markdown import Cover
from tests.streams import build_contract


def build_record(protocol, url=None, **fields):
    return documents.parse({"contracts": [build_contract(protocol, url, **fields)]})


def list_rules(protocol, url):
    return {finding.code for finding in rules.check(build_record(protocol, url)) if finding.path.endswith(".url")}


def export(protocol):
    return write_asyncapi(
        build_record(protocol), Cover(name="Prices", version="1.0", date="2027-01-01", author="Ann", status="Draft")
    )


@pytest.mark.parametrize(
    ("protocol", "url", "expected"),
    [
        ("websocket", "wss://a.example", set()),
        ("websocket", "https://a.example", set()),
        ("websocket", "ws://localhost:80", set()),
        ("amqp", "amqps://a.example/%2F", set()),
        ("websocket", "ws://a.example", {"plain-http"}),
        ("amqp", "amqp://a.example", {"plain-http"}),
        ("websocket", "amqps://a.example", {"base-url-form"}),
        ("rest", "wss://a.example", {"base-url-form"}),
        ("grpc", "amqps://a.example", {"base-url-form"}),
    ],
)
def test_a_scheme_has_to_fit_its_protocol(protocol, url, expected):
    assert list_rules(protocol, url) == expected


@pytest.mark.parametrize(("protocol", "scheme"), [("amqp", "amqps"), ("websocket", "wss")])
def test_a_password_is_found_as_in_an_https_address(protocol, scheme):
    address = "://shop:Zq81vv0pLm@a.example"
    assert list_rules(protocol, scheme + address) == list_rules("rest", "https" + address) != set()


@pytest.mark.parametrize("code", [404, "5000", "4004.5", True])
def test_a_close_code_has_four_digits(code):
    with pytest.raises(InvalidRecord):
        build_record("websocket", definition={"close_codes": [{"code": code}]})


def test_a_check_is_the_same_for_both_spellings_of_an_address():
    records = [build_record("websocket", f"{scheme}://a.example/feed") for scheme in ("wss", "https")]
    assert len({build_synthetic_request(record, "websocket", "production", "") for record in records}) == 1


@pytest.mark.parametrize("protocol", ["websocket", "amqp"])
def test_asyncapi_keeps_address_and_definition(protocol):
    [imported] = documents.parse(importers.read(export(protocol)).document).contracts
    [contract] = build_record(protocol).contracts
    assert (imported.base_urls, imported.definition) == (contract.base_urls, contract.definition)


@pytest.mark.parametrize("extension", ["7", "{close_codes: 7}", "{close_codes: [7, {x: 1}], resumption: [a]}"])
def test_another_tools_extension_does_not_stop_an_import(extension):
    source = export("websocket").replace("x-connection:", f"x-connection: {extension}\n    x-other:")
    assert documents.parse(importers.read(source).document).contracts[0].definition.frames


def test_a_stream_has_no_worst_case():
    watch, get = ({"name": name.lower(), "path": f"/shop.v1.Prices/{name}"} for name in ("Watch", "Get"))
    policy = {"timeouts": {"total_ms": 1_000}, "operations": [{"operation": "watch", "timeouts": {"total_ms": 9_000}}]}
    picture = draw(build_record("grpc", operations=[watch, get], policy=policy).contracts[0])
    assert picture
    assert [timeline.label for timeline in picture.timelines] == ["Other unary calls"]
    assert draw(build_record("grpc", operations=[watch], policy=policy).contracts[0]) is None
