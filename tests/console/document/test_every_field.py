"""The document shows each field of the record, and can edit it."""

from typing import get_args

import pytest
from model_bakery import baker

from registry.design.record import SECTIONS, documents
from registry.design.record.protocols import Protocol
from registry.models import System, Team
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, OpenBlock, PlainForm, load_revision, parse, read_text, store
from tests.record_fields import build_full_document, list_cases

pytestmark = pytest.mark.long("sweeps")

HASH = "attachments.0.sha256"
"""It follows from its file, and only exports show it."""
NOT_TYPED = {
    "overview.custom_fields.0.name",
    "contracts.0.idempotent_by_nature",
    "contracts.0.retries_only_queries",
}
"""A custom field's name follows from its definition, and the last two from *Idempotent*."""


def read_value(page, address):
    if address == "notes.0.section":
        return page.find(id="note-1").find_parent("section")["data-chapter"].capitalize()
    if address == "overview.custom_fields.0.name":
        return read_text(page.find(id="block-overview.custom_fields").dt)
    [value] = page.find_all(class_="value", attrs={"data-address": address})
    assert value["id"]
    return read_text(value)


def read_stored(address):
    content = load_revision().document
    for step in address.split("."):
        content = content[int(step) if step.isdigit() else step]
    return content


@pytest.mark.slow
@pytest.mark.parametrize("section", SECTIONS)
def test_each_field_can_be_changed_and_is_shown(section, draft, ann):
    for model in (System, Team):
        baker.make(model, slug="omega-two", name="omega-two")
    client = sign_in(ann)
    for case in list_cases():
        if case.address.partition(".")[0] != section or case.address == HASH:
            continue
        store(case.build_document(case.new if case.address in NOT_TYPED else case.old), ann)
        if case.address not in NOT_TYPED:
            block = open_block_with(case.address, parse(client.get(DESIGN).content), ann)
            control = block.html.find(attrs={"name": case.address})
            assert control, case
            block.save(
                {case.address: control.find(string=case.words).parent["value"] if control.option else case.words}
            )
            if case.words == "49.90" and control.name == "textarea":
                block.save({case.address: case.new})
            assert read_stored(case.address) == case.new, case
        assert case.document_words in read_value(parse(client.get(DESIGN).content), case.address), case


def open_block_with(address, page, person):
    while not (block := page.find(id=f"block-{address}")):
        address = address.rpartition(".")[0]
        assert address
    return OpenBlock(person, block["data-pointer"])


@pytest.mark.slow
@pytest.mark.parametrize("protocol", get_args(Protocol))
def test_no_protocol_hides_a_value_from_a_reader(protocol, draft, ann, cora):
    cases = [case for case in list_cases() if case.address not in ("contracts.0.protocol", HASH)]
    document = {"contracts": [{"protocol": protocol}]}
    for case in cases:
        case.build_document(case.new, document)
    store(document, ann)
    page = parse(sign_in(cora).get(DESIGN).content)
    words = {value["data-address"]: read_text(value) for value in page.find_all(class_="value")}
    assert [
        case for case in cases if case.document_words not in (words.get(case.address) or read_value(page, case.address))
    ] == []
    ids = [element["id"] for element in page.find_all(id=True)]
    assert sorted(ids) == sorted(set(ids))


@pytest.mark.slow
def test_saving_any_block_unchanged_keeps_the_hash(draft, ann):
    document = build_full_document()
    document["sla"]["rto"] = "PT90M"
    document["topics"][0]["consumer_groups"] = ["a,b", "c;d"]
    document["ordering"].append({})
    store(document, ann)
    before = load_revision()
    for link in parse(sign_in(ann).get(DESIGN).content).select(".edit-link"):
        assert PlainForm(ann, link.find_parent(class_="doc-block")["data-pointer"]).save(act="done").status == 302
    assert load_revision().etag == before.etag
    assert before.content_hash == documents.hash_content(documents.parse(document))
