"""The direction of paragraphs, and the names of shared types."""

import io
import json
from dataclasses import replace

import docx
import pytest

from registry.design.definitions.named_types import NamedTypes
from registry.design.record import documents
from registry.exporting.printing.blocks import join_runs
from registry.exporting.printing.document import build_document
from registry.exporting.printing.word import write_word
from registry.importers.descriptions.type_names import index_type_names

from .samples import COVER

pytestmark = pytest.mark.django_db


@pytest.mark.slow
def test_word_sets_a_paragraph_in_the_direction_of_its_first_letter():
    record = documents.parse({"notes": [{"title": "Scope", "text": "يرسل Web Shop الطلب.\n\nThe word طلب."}]})
    paragraphs = docx.Document(io.BytesIO(write_word(record, COVER))).paragraphs
    [arabic] = [paragraph for paragraph in paragraphs if paragraph._p.xpath("w:pPr/w:bidi")]
    assert [(run.text, run.font.rtl) for run in arabic.runs] == [("يرسل ", True), ("Web Shop", None), (" الطلب.", True)]


def test_a_shared_type_has_its_name_from_the_api_description():
    link = {"type": "object", "properties": {"href": {"type": "string"}, "method": {"type": "string"}}}
    schema = json.dumps({"properties": {"first_page": link, "self": link}})
    description = json.dumps({"components": {"schemas": {"Link": link}}}).encode()
    cover = replace(COVER, load_type_names=lambda: index_type_names([description]))
    blocks = build_document(documents.parse({"events": [{"name": "a", "data_schema": schema}]}), cover).blocks
    assert ["self", "Link"] in [list(map(join_runs, row)) for block in blocks for row in block.rows]


def list_type_names(schema, schemas):
    description = json.dumps({"components": {"schemas": schemas}}).encode()
    types = NamedTypes([json.dumps(schema)], index_type_names([description]))
    types.build_table(json.dumps(schema), "the event a")
    return list(types.tables)


def build_object(*names):
    return {"properties": {name: {"type": "string"} for name in names}}


def test_a_type_that_extends_another_has_its_name_from_the_api_description():
    base = {"$ref": "#/components/schemas/Event"}
    schemas = {"Event": build_object("id", "at"), "Alias": {"allOf": [base]}, "Loop": {"allOf": [{"$ref": "#/x"}]}}
    schemas |= {name: {"allOf": [base, build_object("place")]} for name in ("Estimated", "Actual")}
    schemas["Planned"] = {"allOf": [base]} | build_object("plan")
    ways = [build_object("id", "at", *names) for names in ([], ["place"], ["plan"])]
    names = list_type_names({"properties": {"events": {"oneOf": ways * 2}}}, schemas)
    assert names == ["Event", "Estimated or Actual", "Planned"]


def test_a_type_without_a_name_is_named_after_its_place():
    first, second, third = ({"oneOf": [build_object("id", name)] * 2} for name in "abc")
    assert list_type_names(third | {"properties": {"stops": first, "scans": second}}, {}) == [
        "Form 1 of stops",
        "Form 1 of scans",
        "Form 1 of the event a",
    ]
    sender, payer = ({"properties": dict.fromkeys(("home", "work"), build_object("id", name))} for name in "ab")
    assert list_type_names({"properties": {"sender": sender, "payer": payer}}, {}) == ["Home", "Home of payer"]
