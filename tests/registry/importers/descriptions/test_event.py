"""A single schema or event is imported as an event of a design record."""

import json

import pytest

from registry.design.record.findings import InvalidRecord
from registry.importers import ImportOptions, Sides, apply_sides, guess_sides, read

AVRO = {
    "fields": [{"name": "id", "type": "string"}],
    "name": "ReturnBooked",
    "namespace": "com.example.returns.v1",
    "type": "record",
}
SCHEMA = {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "Return booked", "type": "object"}
EVENT = {
    "id": "1",
    "source": "https://returns.example.com/desk",
    "specversion": "1.0",
    "type": "com.example.returns.return.booked.v1",
    "data": {"id": "r-1"},
}


def test_an_avro_record_is_an_event_with_the_same_fields() -> None:
    imported = read(json.dumps(AVRO), "return.avsc")
    [event] = imported.document["events"]
    assert (event["name"], event["published_by"]) == ("ReturnBooked", "returns")
    assert json.loads(event["data_schema"])["properties"] == {"id": {"type": "string"}}
    assert event.keys().isdisjoint({"type", "source", "envelope", "example"})


def test_several_avro_records_are_several_events() -> None:
    needing = {"type": "record", "name": "Closed", "fields": [{"name": "by", "type": "com.example.Other"}]}
    imported = read(json.dumps([AVRO, needing, {**AVRO, "name": "ReturnSent"}]))
    assert [event["name"] for event in imported.document["events"]] == ["ReturnBooked", "ReturnSent"]
    assert [note.path_in_source for note in imported.left_out if note.kind == "left"] == ["/1"]


def test_a_json_schema_is_the_data_of_an_event() -> None:
    [event] = read(json.dumps(SCHEMA)).document["events"]
    assert event["name"] == "Return booked"
    assert json.loads(event["data_schema"])["type"] == "object"


def test_cloudevents_give_one_example_per_type() -> None:
    other = {**EVENT, "type": "com.example.returns.return.closed"}
    events = read(json.dumps([EVENT, {**EVENT, "id": "2"}, other])).document["events"]
    assert [event["name"] for event in events] == ["return.booked", "return.closed"]
    assert json.loads(events[0]["example"]) == EVENT
    assert {event["published_by"] for event in events} == {"returns"}


@pytest.mark.parametrize("text", [json.dumps(SCHEMA), json.dumps(AVRO)])
def test_chosen_sides_set_publisher_and_consumer(text: str) -> None:
    for sides in (Sides("desk", "stock", "provider"), Sides("desk", "stock", "consumer")):
        imported = read(text, options=ImportOptions(sides=sides))
        guessed = guess_sides(imported)
        assert guessed is not None
        [event] = apply_sides(imported.document, guessed, sides, {})["events"]
        assert (event["published_by"], event["consumed_by"]) == ("desk", ["stock"])


@pytest.mark.parametrize(
    "text",
    [
        '{"type": "record", "name": "A", "fields": [{"name": "b", "type": "com.example.Other"}]}',
        '{"$schema": "https://example.com/settings.json", "colour": "blue"}',
    ],
)
def test_unusable_schema_is_refused(text: str) -> None:
    with pytest.raises(InvalidRecord):
        read(text)
