"""The manual's table of protocols says what the code's table says."""

import re

import pytest

from registry.design.record import documents
from registry.design.record.protocols import PROTOCOLS
from registry.design.synthetic_requests import CannotCheck, build_synthetic_request
from server.places import PROJECT

OPERATIONS = {
    "route": ("operations with methods and paths", "operations and schemas"),
    "method": ("methods from a `.proto`", "the `.proto`"),
    "graphql": ("queries and mutations from a schema", "the schema"),
    "frame": ("frames and heartbeat", "the frames' schemas"),
    "message": ("the exchange and its messages", "the events' schemas"),
    "file": ("schedule and layout", "the layout"),
    "unread": ("notes and attachments", "no definition"),
}
APPLIED = {"apply": "by the SDKs", "apply_to_unary_calls": "by the SDKs, to unary calls", "hand_over": "by your code"}
TELEMETRY = {"http": "HTTP telemetry", "grpc": "gRPC telemetry"}


def read_table():
    page = (PROJECT / "docs/design/record.md").read_text("utf-8")
    return {name: cells.split(" | ") for name, cells in re.findall(r"^\| `(\w+)` \| (.*) \|$", page, re.MULTILINE)}


def has_synthetic_check(protocol):
    record = documents.parse({"contracts": [{"name": "api", "protocol": protocol}]})
    with pytest.raises(CannotCheck) as refusal:
        build_synthetic_request(record, "api", "production", "")
    return "no check for this protocol" not in str(refusal.value)


def test_the_table_has_each_protocol():
    assert list(read_table()) == list(PROTOCOLS)


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_a_row_says_what_the_code_does(protocol):
    traits = PROTOCOLS[protocol]
    written, compared = OPERATIONS[traits.operation]
    if traits.has_error_table:
        written += ", and an error table"
    sources = ["SDK reports", TELEMETRY[str(traits.telemetry)]] if traits.is_call else []
    if traits.operation == "file":
        sources.append("deliveries")
    if has_synthetic_check(protocol):
        sources.append("a synthetic check")
    assert read_table()[protocol] == [written, compared, APPLIED[traits.sdks], ", ".join(sources) or "nothing"]
