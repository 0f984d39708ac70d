"""Whole documents are imported, and what is left out is named. Public ones are read too if they are available."""

import json

import pytest

from registry.importers import ImportOptions, ImportResult, read
from registry.record import documents

from .corpus import LARGE_API, PUBLIC, if_public, left, sample

Counts = tuple[str, int, int, int, int]
"""The format, and the numbers of operations, frames, events and topics."""

FLAGSMITH = "openapi3-flagsmith-800kB.yaml"
OWN_COUNTS: dict[str, Counts] = {
    LARGE_API: ("openapi", 200, 0, 0, 0),
    "lockers.openapi.yaml": ("openapi", 1, 0, 0, 0),
    "lockers.asyncapi.yaml": ("asyncapi", 0, 0, 4, 4),
    "members.asyncapi.yaml": ("asyncapi", 0, 0, 1, 1),
}
PUBLIC_COUNTS: dict[str, Counts] = {
    "asyncapi2-spring-cloud-stream-nulls.yaml": ("asyncapi", 0, 0, 3, 2),
    "asyncapi2-streetlights.json": ("asyncapi", 0, 0, 3, 4),
    "asyncapi2-user-signedup-avro.yaml": ("asyncapi", 0, 0, 1, 1),
    "asyncapi3-adeo-kafka-request-reply.yml": ("asyncapi", 0, 0, 2, 2),
    "asyncapi3-gitter-streaming.yml": ("asyncapi", 0, 2, 0, 0),
    "asyncapi3-slack-rtm.yml": ("asyncapi", 0, 47, 0, 0),
    "asyncapi3-streetlights-kafka.yml": ("asyncapi", 0, 0, 3, 4),
    "graphql-payment-service.graphql": ("graphql", 21, 0, 0, 0),
    "openapi-invalid-single-error.json": ("openapi", 2, 0, 0, 0),
    "openapi3-flagsmith-800kB.yaml": ("openapi", 200, 0, 0, 0),
    "openapi3-microcks.yaml": ("openapi", 50, 0, 0, 0),
    "openapi3-schema-registry-v7.json": ("openapi", 42, 0, 0, 0),
    "openapi30-petstore.json": ("openapi", 3, 0, 0, 0),
    "openapi31-ofrep.yaml": ("openapi", 2, 0, 0, 0),
    "proto-etcd-kv.proto": ("proto", 0, 0, 0, 0),
    "proto-etcd-rpc.proto": ("proto", 42, 0, 0, 0),
}
EXPECTED = OWN_COUNTS | (PUBLIC_COUNTS if PUBLIC else {})


@pytest.mark.parametrize("name", EXPECTED)
def test_document_is_imported_with_all_its_parts(name: str) -> None:
    found = read(sample(name), name)
    assert counts(found) == EXPECTED[name]
    documents.parse(found.document)


def counts(found: ImportResult) -> Counts:
    contracts = found.document.get("contracts", [])
    operations = sum(len(each.get("operations", [])) for each in contracts)
    frames = sum(len(each.get("definition", {}).get("frames", [])) for each in contracts)
    return (
        found.format,
        operations,
        frames,
        len(found.document.get("events", [])),
        len(found.document.get("topics", [])),
    )


@pytest.mark.parametrize("name", [LARGE_API, *if_public(FLAGSMITH)])
def test_of_604_operations_the_first_200_are_taken_and_404_listed_as_left_out(name: str) -> None:
    found = read(sample(name))
    beyond = [note for note in found.left_out if "A contract has at most 200 operations" in note.text]
    assert len(beyond) == 404
    assert beyond[0].path_in_source.startswith("/paths/")


@pytest.mark.parametrize(("name", "count"), [(LARGE_API, 104), *if_public((FLAGSMITH, 158))])
def test_a_selection_by_path_takes_only_what_begins_so(name: str, count: int) -> None:
    found = read(sample(name), options=ImportOptions(only=("/api/v1/organisations/",)))
    paths = [each["path"] for each in found.document["contracts"][0]["operations"]]
    assert len(paths) == count
    assert all(each.startswith("/api/v1/organisations/") for each in paths)


@pytest.mark.parametrize(
    ("name", "line"), [("lockers.openapi.yaml", 13), *if_public(("openapi-invalid-single-error.json", 17))]
)
def test_the_invalid_document_says_which_reference_leads_nowhere_and_on_which_line(name: str, line: int) -> None:
    found = read(sample(name))
    broken = "#/components/schemas/Widget is not in this file: add it, or remove the reference."
    assert (line, broken) in left(found)


OPEN: dict[str, list[tuple[int, str]]] = {
    "lockers.asyncapi.yaml": [],
    "lockers.openapi.yaml": [(13, "#/components/schemas/Widget is not in this file")],
    "asyncapi2-streetlights.json": [],
    "asyncapi2-user-signedup-avro.yaml": [(25, "The file describes the key as")],
    "asyncapi3-adeo-kafka-request-reply.yml": [
        (14, "On 3 servers: enter the broker's name yourself."),
        (14, "On 3 servers: enter the broker's name yourself."),
        (70, "costingResponseChannel has no address: its name is used instead."),
        (115, "The reply address is set at run time, in $message.header#/REPLY_TOPIC: add it to the notes."),
        (173, "https://www.asyncapi.com/resources/casestudies/adeo/CostingRequestPayload.avsc is in another file"),
        (203, "https://www.asyncapi.com/resources/casestudies/adeo/CostingResponsePayload.avsc is in another file"),
    ],
    "asyncapi3-gitter-streaming.yml": [],
    "asyncapi3-streetlights-kafka.yml": [],
    "openapi30-petstore.json": [(3, "Authentication is not described.")],
    "openapi31-ofrep.yaml": [
        (3, "This server has no complete URL (https://…): enter the base URLs yourself."),
        (77, "Example does not match its schema: $"),
        (180, "Example does not match its schema: $.flags[0]"),
        (239, "A contract has one way to authenticate."),
    ],
}


@pytest.mark.parametrize("name", [name for name in OPEN if name in EXPECTED])
def test_what_somebody_must_look_at_is_said_by_line(name: str) -> None:
    found = [(each.line, each.text) for each in read(sample(name), name).left_out if each.kind == "left"]
    assert [line for line, _ in found] == [line for line, _ in OPEN[name]]
    assert all(said.startswith(begins) for (_, said), (_, begins) in zip(found, OPEN[name], strict=True))


@pytest.mark.parametrize(
    ("name", "full_name"),
    [("members.asyncapi.yaml", "Mia Marsh"), *if_public(("asyncapi2-user-signedup-avro.yaml", "Laurent Broudoux"))],
)
def test_an_avro_payload_gives_a_schema_and_the_examples_of_old_files_are_found(name: str, full_name: str) -> None:
    [event] = read(sample(name), name, options=ImportOptions(domain="com.example")).document["events"]
    assert list(json.loads(event["data_schema"])["properties"]) == ["fullName", "email", "age"]
    assert json.loads(event["example"])["data"]["fullName"] == full_name


@pytest.mark.parametrize("name", ["lockers.openapi.yaml", *if_public("openapi31-ofrep.yaml")])
def test_an_answer_that_says_when_to_come_back_says_so_in_the_error_table(name: str) -> None:
    [contract] = read(sample(name)).document["contracts"]
    rows = {each["status"]: (each["action"], each.get("notes", "")) for each in contract["errors"]}
    assert rows["401"][0] == "alert_and_stop"
    assert rows["429"][0] == "back_off_retry_after"
    assert rows["429"][1].endswith("Retry-After says how long to wait.")


@pytest.mark.parametrize("name", [LARGE_API, *if_public(FLAGSMITH)])
def test_the_tags_of_a_large_api_can_be_chosen_among(name: str) -> None:
    groups = {each.name: each.count for each in read(sample(name)).groups}
    assert len(groups) == 22
    assert groups["Organisations"] == 104
