"""The definitions of each protocol are shown as tables and text and checked while typing, but never prevent saving."""

import json
import re
from typing import Any

import pytest
from django.test import Client

from registry.authoring import revisions
from registry.models import Integration, Person, Revision
from tests.console import browsing
from tests.console.authoring.samples import PROTO, SCHEMA
from tests.console.document.blocks import OpenBlock, PlainForm, load_revision
from tests.registry.design.definitions import graphql_samples, proto_samples

DOCUMENT = "/integrations/orders-to-payments/design/"


@pytest.fixture
def browser(client: Client, ann: Person, integration: Integration) -> Client:
    """Ann's browser."""
    client.force_login(ann)
    return client


@pytest.fixture
def write(draft: Revision, ann: Person) -> Any:
    """Writes one contract, and events, into the draft."""

    def save(contract: dict[str, Any], events: list[dict[str, Any]] | None = None) -> None:
        current = Revision.objects.get(pk=draft.pk)
        document = {"contracts": [{"name": "api", **contract}], "events": events or []}
        revisions.save(current, document, by=ann, if_match=current.etag)

    return save


def read(client: Client) -> str:
    """Return the text of the document page."""
    page = client.get(DOCUMENT)
    assert page.status_code == 200
    return browsing.text(page)


@pytest.mark.long("authoring")
def test_a_proto_source_is_shown_as_methods_and_types(browser: Client, write: Any) -> None:
    write({"protocol": "grpc", "definition": {"proto": PROTO}})
    page_text = read(browser)
    assert "Service Stock Keeps the shelves. Method Takes Returns How" in page_text
    assert "Reserve Ten minutes. ReserveRequest Reservation One answer" in page_text
    assert "Watch stream ReserveRequest stream Reservation Both stream" in page_text
    assert "1 lines map<string, Line >" in page_text.replace("Line>", "Line >")
    assert "2 at google.protobuf.Timestamp one of until 3 never bool one of until, deprecated" in page_text
    assert "enum State 0 OPEN 1 TAKEN" in page_text
    page = browser.get(DOCUMENT).content.decode()
    assert 'id="contract-1-type-ReserveRequest-Line"' in page
    assert '<a href="#contract-1-type-ReserveRequest-Line">Line</a>' in page


def test_unparsable_proto_source_is_shown_verbatim(browser: Client, write: Any) -> None:
    write({"protocol": "grpc", "definition": {"proto": "message {"}})
    assert "This source has errors. The findings show where. Source message {" in read(browser)


def test_graphql_is_shown_as_operations_and_types(browser: Client, write: Any) -> None:
    write({"protocol": "graphql", "definition": {"graphql": graphql_samples.SHOP}})
    page_text = read(browser)
    assert "Query article id: ID! region: Region = WEST Article One article. old deprecated — Int" in page_text
    assert "Mutation rate id: ID! stars: Int! Article!" in page_text
    assert "type Article What is sold. id ID! variants [Article!]! Takes first: Int = 3" in page_text


def test_frames_name_their_sender(browser: Client, write: Any) -> None:
    frames = [
        {"name": "moved", "sent_by": "provider", "body_schema": SCHEMA, "example": '{"id": 3}'},
        {"name": "watch", "sent_by": "consumer"},
        {"name": "odd"},
    ]
    write({"protocol": "websocket", "consumer": "web-shop", "definition": {"frames": frames}})
    page_text = read(browser)
    assert re.search(
        "Frame moved Sent by: Provider .*Frame watch Sent by: Consumer .*Frame odd Sent by: consumer or provider",
        page_text,
    )
    assert "id required integer At least 3" in page_text
    assert 'id="contract-1-frame-1"' in browser.get(DOCUMENT).content.decode()


def test_exchange_explains_its_routing_pattern(browser: Client, write: Any) -> None:
    definition = {"exchange": "orders", "exchange_type": "topic", "routing_key": "order.*",
                  "message_headers": [{"name": "x-region", "value": "eu", "required": True}]}  # fmt: skip
    write({"protocol": "amqp", "definition": definition})
    page_text = read(browser)
    assert "order.* matches keys of the form order.<one word> Matches: order.a" in page_text
    assert "Message headers Name Value Required Actions x-region eu Yes" in page_text


def test_file_definition_shows_example_names_and_next_runs(browser: Client, write: Any) -> None:
    definition = {"file_pattern": "settlement-{seq:04}.csv", "file_format": "csv", "file_encoding": "UTF-8",
                  "delimiter": "tab", "schedule": "30 2 * * * Europe/Amsterdam"}  # fmt: skip
    write({"protocol": "file", "definition": definition})
    page_text = read(browser)
    assert "For example: settlement-0001.csv and settlement-0002.csv" in page_text
    assert "Format CSV" in page_text
    assert "File encoding UTF-8 Delimiter Tab" in page_text
    assert "30 2 * * * Europe/Amsterdam At 02:30, every day" in page_text
    assert re.search(
        r"Next runs \(Europe/Amsterdam\) Example name (\w{3} \d+ \w{3} \d+, 0[23]:30 settlement-0001.csv ){5}",
        page_text,
    )


@pytest.mark.parametrize(
    ("schedule", "is_overnight"),
    [("daily at 23:00 UTC", True), ("daily at 02:00 UTC", False), ("every morning", False), (None, False)],
)
def test_next_runs_show_an_overnight_deadline_on_the_next_day(
    browser: Client, write: Any, schedule: str | None, is_overnight: bool
) -> None:
    write({"protocol": "file", "definition": {"schedule": schedule, "deadline": "04:00 UTC"}})
    days = re.findall(r"(\w{3}) \d+ \w{3} \d{4}(?:, \d\d:\d\d)? (\w{3}) \d+ \w{3}, ", read(browser))
    assert sum(run_day != due_day for run_day, due_day in days) == (5 if is_overnight else 0)


@pytest.mark.parametrize(("clock", "is_late"), [("04:00", False), ("04:30", True), ("05:00", True), ("05:30", False)])
def test_a_deadline_that_no_file_can_meet_is_pointed_out(browser, write, clock, is_late):
    write({"protocol": "file", "definition": {"schedule": f"daily at {clock} UTC", "deadline": "04:00 UTC"}})
    assert ("the file would be late" in read(browser)) == is_late


DOUBLING = {f"d{n}": {"anyOf": [{"$ref": f"#/$defs/d{n + 1}"}] * 2} for n in range(40)}
SCHEMAS = {
    "deep": ('{"properties":' * 50 + "{}" + "}" * 50, "[" * 5_000),
    "doubling": (json.dumps({"$ref": "#/$defs/d0", "$defs": DOUBLING}), "1"),
    "pattern": ('{"pattern": "(a+)+$"}', '"' + "a" * 200 + '!"'),
}
MARKUP = "<img src=x>"
HOSTILE: dict[str, dict[str, Any]] = {
    # Browsers never send invalid UTF-8.
    **{f"proto: {name}": {"proto": source} for name, source in proto_samples.HOSTILE.items() if "\ud800" not in source},
    **{
        f"graphql: {name}": {"graphql": source}
        for name, source in graphql_samples.HOSTILE.items()
        if "\ud800" not in source
    },
    **{
        f"schema: {name}": {"frames": [{"name": "a", "body_schema": schema, "example": example}]}
        for name, (schema, example) in SCHEMAS.items()
    },
    "names": {"file_pattern": "{" * 299, "schedule": "1," * 140 + "1 * * * *", "routing_key": "#." * 140 + "#"},
    "markup in a proto": {"proto": f'syntax = "proto3"; // {MARKUP}\nmessage A {{ string a = 1; /* {MARKUP} */ }}'},
    "markup": {
        "graphql": f'type Query {{ "{MARKUP}" a: Int }}',
        **dict.fromkeys(("exchange", "routing_key", "file_pattern", "schedule"), MARKUP),
    },
}


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("name", HOSTILE)
def test_hostile_definitions_break_no_page(browser: Client, ann: Person, write: Any, name: str) -> None:
    texts = {field: text for field, text in HOSTILE[name].items() if isinstance(text, str)}
    fields = {f"contracts.0.definition.{field}": text for field, text in texts.items()}
    assert PlainForm(ann, "contracts[payments-api].definition").save(fields).status in (200, 400)
    if all(0 < len(text) <= 200_000 and text.isascii() and "\x00" not in text for text in texts.values()):
        write({"protocol": "grpc", "definition": HOSTILE[name]})
        page = browser.get(DOCUMENT)
        assert page.status_code == 200
        assert b"<img src=x" not in page.content
        assert len(page.content) < 3_000_000


# --- the editor -------------------------------------------------------------------------------------------------------


@pytest.mark.long("authoring")
def test_syntax_problem_appears_beside_the_field_with_a_position_link(ann: Person, write: Any) -> None:
    write({"protocol": "grpc"})
    block = OpenBlock(ann, "contracts[api].definition")
    block.save({"contracts.0.definition.proto": PROTO.replace("uint32 count", "Uint count")})
    assert "Line 9, column 70: “Uint” is not declared. Declare it, or correct the name. Why?" in block.margin
    assert block.element.select_one("[data-at='9:70']").text == "Line 9, column 70"


@pytest.mark.long("authoring")
def test_example_is_validated_when_example_or_schema_changes(ann: Person, write: Any) -> None:
    write({"protocol": "rest", "operations": [{"name": "a", "request_schema": SCHEMA, "request_example": '{"id": 3}'}]})
    block = OpenBlock(ann, "contracts[api].operations[a]")
    for field, typed in (("request_example", '{"id": 2}'), ("request_schema", SCHEMA.replace("3", "4"))):
        address = f"contracts.0.operations.0.{field}"
        valid_text = block.fields[address]
        assert "is less than the minimum of" in block.save({address: typed}).margin
        assert "is less than the minimum of" not in block.save({address: valid_text}).margin


@pytest.mark.long("authoring")
@pytest.mark.parametrize("open_block", [OpenBlock, PlainForm])
def test_an_example_is_made_from_the_schema_with_and_without_javascript(ann, write, open_block):
    write({"protocol": "rest"}, [{"name": "order.PLACED", "type": "com.example.a.b", "data_schema": SCHEMA}])
    block = open_block(ann, "events[order.PLACED]")
    block.save(act=block.html.find("button", string="Derive an example")["value"])
    example = json.loads(load_revision().record.events[0].example)
    assert (example["type"], example["data"]) == ("com.example.a.b", {"id": 3})
    assert "Derive an example" not in block.text


@pytest.mark.long("authoring")
def test_failed_example_generation_keeps_the_input(ann: Person, write: Any) -> None:
    write({"protocol": "rest"}, [{"name": "order.PLACED", "data_schema": SCHEMA}])
    block = OpenBlock(ann, "events[order.PLACED]")
    for address in ("events.~7", "events.0.name", "", "events.~x.y.z"):
        assert block.save(act=f"example:{address}").fields["events.0.example"] == ""
    assert block.save({"events.0.example": "mine"}, act="example:events.0").fields["events.0.example"] == "mine"
    block.save({"events.0.example": "", "events.0.data_schema": "{"}, act="example:events.0")
    assert "The schema has to be valid first" in block.text
    assert block.fields["events.0.data_schema"] == "{"


@pytest.mark.parametrize(
    ("location", "is_asked"), [("sftp.bank.example/in", True), ("sftp://bank.example/in", False), ("/mnt/in.d", False)]
)
def test_a_host_without_a_protocol_is_pointed_out(browser, write, location, is_asked):
    write({"protocol": "file", "definition": {"location": location}})
    assert ("Begin with the protocol" in read(browser)) == is_asked


@pytest.mark.parametrize(("schedule", "is_checked"), [("nightly at 2am Amsterdam time", False), ("Mon-Fri", True)])
def test_a_deadline_that_cannot_be_checked_says_so(browser, write, schedule, is_checked):
    write({"protocol": "file", "definition": {"schedule": schedule, "deadline": "04:00 UTC"}})
    assert ("Late files won't be noticed" not in read(browser)) == is_checked
