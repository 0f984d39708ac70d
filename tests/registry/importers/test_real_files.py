"""Whole documents are imported, and what is left out is named. Public ones are read too if they are available."""

import json

import pytest

from registry.design.record import documents
from registry.importers import ImportOptions, ImportResult, read

from .corpus import LARGE_API, if_public, list_left_out, sample
from .public_files import EXPECTED, Counts

FLAGSMITH = "openapi3-flagsmith-800kB.yaml"


@pytest.mark.parametrize("name", EXPECTED)
def test_document_is_imported_with_all_its_parts(name: str) -> None:
    imported = read(sample(name), name)
    assert count_parts(imported) == EXPECTED[name]
    documents.parse(imported.document)


def count_parts(imported: ImportResult) -> Counts:
    contracts = imported.document.get("contracts", [])
    operations = sum(len(contract.get("operations", [])) for contract in contracts)
    frames = sum(len(contract.get("definition", {}).get("frames", [])) for contract in contracts)
    return (
        imported.format,
        operations,
        frames,
        len(imported.document.get("events", [])),
        len(imported.document.get("topics", [])),
    )


@pytest.mark.parametrize("name", [LARGE_API, *if_public(FLAGSMITH)])
def test_operations_beyond_200_are_listed_as_left_out(name: str) -> None:
    imported = read(sample(name))
    beyond = [note for note in imported.left_out if "A contract has at most 200 operations" in note.text]
    assert len(beyond) == 404
    assert beyond[0].path_in_source.startswith("/paths/")


@pytest.mark.parametrize(("name", "count"), [(LARGE_API, 104), *if_public((FLAGSMITH, 158))])
def test_selection_by_path_imports_only_that_prefix(name: str, count: int) -> None:
    imported = read(sample(name), options=ImportOptions(only=("/api/v1/organisations/",)))
    paths = [operation["path"] for operation in imported.document["contracts"][0]["operations"]]
    assert len(paths) == count
    assert all(path.startswith("/api/v1/organisations/") for path in paths)


@pytest.mark.parametrize(
    ("name", "line"), [("lockers.openapi.yaml", 13), *if_public(("openapi-invalid-single-error.json", 17))]
)
def test_broken_reference_is_reported_with_its_line(name: str, line: int) -> None:
    imported = read(sample(name))
    broken = "#/components/schemas/Widget is not in this file: add it, or remove the reference."
    assert (line, broken) in list_left_out(imported)


OPEN: dict[str, list[tuple[int, str]]] = {
    "lockers.asyncapi.yaml": [],
    "lockers.openapi.yaml": [(13, "#/components/schemas/Widget is not in this file")],
    "asyncapi2-streetlights.json": [(137, "turnOnOff names no topic")],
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
    "asyncapi3-streetlights-kafka.yml": [(122, "turnOnOff names no topic")],
    "openapi30-petstore.json": [(3, "Authentication is not described.")],
    "openapi31-ofrep.yaml": [
        (3, "This server has no complete URL (https://…): enter the base URLs yourself."),
        (77, "Example does not match its schema: $"),
        (180, "Example does not match its schema: $.flags[0]"),
        (239, "A contract has one way to authenticate."),
    ],
}


@pytest.mark.parametrize("name", [name for name in OPEN if name in EXPECTED])
def test_notes_that_need_review_are_listed_by_line(name: str) -> None:
    notes = [(note.line, note.text) for note in read(sample(name), name).left_out if note.kind == "left"]
    assert [line for line, _ in notes] == [line for line, _ in OPEN[name]]
    assert all(text.startswith(prefix) for (_, text), (_, prefix) in zip(notes, OPEN[name], strict=True))


@pytest.mark.parametrize(
    ("name", "full_name"),
    [("members.asyncapi.yaml", "Mia Marsh"), *if_public(("asyncapi2-user-signedup-avro.yaml", "Laurent Broudoux"))],
)
def test_avro_payload_and_legacy_examples_are_imported(name: str, full_name: str) -> None:
    [event] = read(sample(name), name).document["events"]
    assert list(json.loads(event["data_schema"])["properties"]) == ["fullName", "email", "age"]
    assert json.loads(event["example"])["fullName"] == full_name


@pytest.mark.parametrize("name", ["lockers.openapi.yaml", *if_public("openapi31-ofrep.yaml")])
def test_retry_after_header_appears_in_the_error_table(name: str) -> None:
    [contract] = read(sample(name)).document["contracts"]
    rows = {error["status"]: error.get("notes", "") for error in contract["errors"]}
    assert rows["429"].endswith("Retry-After says how long to wait.")


@pytest.mark.parametrize("name", [LARGE_API, *if_public(FLAGSMITH)])
def test_tags_of_a_large_api_are_selectable(name: str) -> None:
    groups = {group.name: group.count for group in read(sample(name)).groups}
    assert len(groups) == 22
    assert groups["Organisations"] == 104
