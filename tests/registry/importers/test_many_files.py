"""Folders and archives, with references among their files."""

import io
import json
import zipfile

import pytest

from registry.design.definitions import proto
from registry.design.record.findings import InvalidRecord
from registry.importers import MAX_FILE_SIZE, Folder, ImportOptions, read_folder
from registry.importers.reading import archives

from .corpus import read_sample
from .samples import ADDRESS, ORDER, PAYMENTS, build_zip, edit_payments

PROTOS = {
    "src/shop/api.proto": 'syntax = "proto3"; package shop;\nimport "shop/order.proto";\n'
    "service Shop { rpc Get(Order) returns (Order); }",
    "src/shop/order.proto": 'syntax = "proto3"; package shop; option go_package = "a;b";\nimport "money.proto";\n'
    "message Order { option deprecated = true; money.Money total = 1; }",
    "src/money.proto": 'syntax = "proto3"; package money; message Money { int64 cents = 1; }',
}


def read(files, **options):
    return read_folder(Folder.from_upload(build_zip(files), "api.zip"), None, ImportOptions(**options))


def list_left_out(imported):
    return [(note.file, note.line, note.text) for note in imported.left_out if note.kind == "left"]


def test_references_lead_through_files_and_only_those_files_are_kept():
    imported = read(PAYMENTS | {".env": "SECRET=1", "README.md": "# Payments", "__MACOSX/._openapi.yaml": "\x00"})
    [operation] = imported.document["contracts"][0]["operations"]
    fields = json.loads(operation["responses"][0]["body_schema"])["properties"]
    assert fields == {
        "amount": {"type": "integer", "description": "Größe in cents"},
        "refundOf": {"$ref": "#/$defs/Payment"},
    }
    assert ("api/paths/payments.yaml", 1, "POST /payments") in [(n.file, n.line, n.text) for n in imported.understood]
    assert imported.descriptions[0].files == {path: text.encode() for path, text in PAYMENTS.items()}
    assert {note.file for note in imported.left_out if note.text.startswith("Not read")} == {".env", "README.md"}


def test_files_without_folders_are_matched_by_name_as_guesses():
    imported = read({path.rpartition("/")[2].capitalize(): text for path, text in PAYMENTS.items()})
    assert imported.document == read(PAYMENTS).document
    assert sum("has the same name" in note.text for note in imported.understood) == 2


def test_a_whole_section_may_be_in_another_file():
    files = edit_payments("\n  /payments: {$ref: paths/payments.yaml}", " {$ref: paths/index.yaml}")
    assert (
        read(files | {"api/paths/index.yaml": "/payments: {$ref: payments.yaml}"}).document == read(PAYMENTS).document
    )
    assert any("paths/index.yaml is in another file" in text for _, _, text in list_left_out(read(files)))


def test_a_reference_may_pass_through_another():
    send = "{action: send, channel: {$ref: '#/channels/a'}, messages: [{$ref: '#/channels/a/messages/m'}]}"
    main = f"asyncapi: 3.0.0\nchannels: {{a: {{$ref: a.yaml}}}}\noperations: {{send: {send}}}"
    imported = read(
        {"bus.yaml": main, "a.yaml": "address: a\nmessages: {m: {$ref: Paid.yaml}}", "Paid.yaml": "payload: {}"}
    )
    assert ([event["name"] for event in imported.document["events"]], list_left_out(imported)) == (["Paid"], [])


def test_a_missing_file_is_named_with_the_line_that_needs_it():
    imported = read(edit_payments("../schemas.yaml", "../gone.yaml"))
    assert imported.missing == (("api/paths/payments.yaml", 7, "../gone.yaml"),)
    assert ("api/paths/payments.yaml", 7) in [note[:2] for note in list_left_out(imported)]


@pytest.mark.parametrize(
    ("files", "file", "message"),
    [
        (edit_payments("  type: object", "\ttype: object"), "api/schemas.yaml", "line 2, column 2: a tab"),
        (
            PAYMENTS | {"api/paths/payments.yaml": "$ref: b.yaml", "api/paths/b.yaml": "$ref: payments.yaml"},
            "api/openapi.yaml",
            "line 4: $ref leads in a circle",
        ),
        (
            PROTOS | {"src/money.proto": '\nimport "shop/api.proto";'},
            "src/money.proto",
            "line 2: import leads in a circle",
        ),
        (PROTOS | {"src/money.proto": "\nmessage {"}, "src/money.proto", "line 2, column 9"),
        ({"a.graphql": "type Query { a: B }", "b.graphql": "\ntype {"}, "b.graphql", "line 2, column 6"),
        ({"a.txt": "a", "b.txt": "b"}, "", "contains no file in a supported format"),
        ({"[Content_Types].xml": "<a/>"}, "", "is an Office document"),
    ],
)
def test_error_names_file_line_and_fix(files, file, message):
    with pytest.raises(InvalidRecord) as caught:
        read(files)
    [problem] = caught.value.problems
    assert (problem.path, problem.message[: len(message)]) == (file, message)
    assert problem.fix


def test_damaged_and_oversized_archives_are_refused():
    large = io.BytesIO()
    with zipfile.ZipFile(large, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        archive.writestr("a.yaml", bytes(MAX_FILE_SIZE + 1))
    for content, message in (
        (large.getvalue(), "when unpacked"),
        (build_zip(PAYMENTS)[:200], "incomplete"),
        (build_zip(PAYMENTS).replace(b"Cents", b"Euros"), "api/schemas.yaml: is damaged"),
    ):
        with pytest.raises(InvalidRecord, match=message):
            archives.unpack(content)
    assert archives.clean_path("..\\..\\a/./b.yaml") == "a/b.yaml"


def test_proto_files_of_one_package_become_one_valid_source():
    imported = read(PROTOS)
    source = proto.read(imported.document["contracts"][0]["definition"]["proto"])
    assert source.file is not None and source.problems == ()
    assert [(message.name, len(message.options)) for message in source.file.messages] == [("Order", 1)]
    assert [proto_import.name for proto_import in source.file.imports] == ["money.proto"]
    entries = {entry.name: entry for entry in imported.descriptions[0].reference()}
    assert entries["shop.Order"].tables["Fields"][0].link == "money.Money"
    assert list_left_out(imported) == []


def test_graphql_files_are_one_schema_and_a_main_file_brings_its_imports():
    files = {"a.graphql": '#import "./b.gql"\ntype Query { a: B }', "b.gql": "\ntype B { c: C }", "c.gql": "scalar C"}
    assert list_left_out(read(files)) == []
    assert [note[:2] for note in list_left_out(read(files, main="a.graphql"))] == [("b.gql", 2)]


def test_an_avro_type_from_another_file_is_not_an_event_of_its_own():
    [event] = read({"common.avsc": ADDRESS, "order.avsc": ORDER}).document["events"]
    assert json.loads(event["data_schema"])["properties"]["to"]["required"] == ["zip"]


def test_several_descriptions_are_combined_unless_they_disagree():
    files = PAYMENTS | {
        "bus/a.yaml": read_sample("van-positions.asyncapi3.yaml"),
        "old/a.yaml": "openapi: 3.0.0\ninfo: {title: Payments}",
    }
    imported = read(files)
    assert [description.format for description in imported.descriptions] == ["openapi", "asyncapi"]
    assert imported.document["topics"][0]["producer"] == "payments"
    assert "another file describes payments differently" in list_left_out(imported)[-1][2]
    assert imported.descriptions[0].left_out[-1].file == "old/a.yaml"
    assert "operations" not in read(files, main="old/a.yaml").document["contracts"][0]


@pytest.mark.parametrize(
    ("name", "kinds"),
    [
        ("orders.openapi.yaml", {"Overview", "Operation", "Schema"}),
        ("van-positions.asyncapi3.yaml", {"Channel", "Message"}),
        ("shop.graphql", {"Query", "Type"}),
        ("stock.proto", {"Method", "Message"}),
    ],
)
def test_every_link_of_a_reference_leads_to_an_entry(name, kinds):
    entries = list(read({name: read_sample(name)}).descriptions[0].reference())
    links = {row.link for entry in entries for rows in entry.tables.values() for row in rows if row.link}
    assert links and links <= {entry.name for entry in entries}
    assert kinds <= {entry.kind for entry in entries}
