"""Nothing that is signed is hidden: the review marks each change, unfolded and in the document's words."""

import copy
from typing import Any

import pytest

from registry.authoring import descriptions, revisions
from registry.design.record import SECTIONS, documents
from registry.importers import Folder
from registry.importing import description_updates
from registry.review import submitting
from tests.console.browsing import sign_in
from tests.console.document.blocks import load_revision, parse, read_text
from tests.console.review.compared_pages import compare, read_marks, remove_folded
from tests.record_fields import list_cases
from tests.registry.design.diff.changed_fields import is_wording_change

pytestmark = [pytest.mark.django_db, pytest.mark.long("sweeps")]


@pytest.mark.slow
@pytest.mark.parametrize("section", SECTIONS)
def test_each_field_is_marked_when_it_is_changed_added_or_removed(section):
    for case in list_cases():
        if case.address.partition(".")[0] != section or case.address == "attachments.0.sha256":
            continue
        old, new, without = (case.build_document(content) for content in (case.old, case.new, None))
        for other in (old, without, dict[str, Any]()):
            assert case.document_words in read_marks(compare(other, new), "ins"), case
            assert case.document_words in read_marks(compare(new, other), "del"), case


def test_a_replaced_attachment_is_marked_without_its_hash():
    before, after = ({"attachments": [{"name": "flow.png", "sha256": digit * 64}]} for digit in "ab")
    page = compare(before, after)
    assert "flow.png another file" in read_text(page)
    assert read_marks(page, "ins") == "another file"
    assert "aaaa" not in read_text(page) and "bbbb" not in read_text(page)


def test_a_moved_item_of_each_list_is_named():
    first_fields: dict[str, Any] = {}
    for case in list_cases():
        if ".0." in case.address:
            first_fields.setdefault(case.address.rpartition(".0.")[0], case)
    for address, case in first_fields.items():
        before = case.build_document(case.old)
        find_list(before, address).extend(find_list(case.build_document(case.new), address))
        after = copy.deepcopy(before)
        find_list(after, address).reverse()
        assert "moved from place" in read_text(compare(before, after)), address
        assert not is_wording_change(documents.parse(before), documents.parse(after)), address


def find_list(document, address):
    for step in address.split("."):
        document = document[int(step) if step.isdigit() else step]
    return document


def test_a_changed_operation_of_a_long_list_is_unfolded():
    operations = [{"name": f"get-{number}", "method": "GET", "path": f"/things/{number}"} for number in range(200)]
    before: dict[str, Any] = {"contracts": [{"name": "api", "operations": operations}]}
    after = copy.deepcopy(before)
    after["contracts"][0]["operations"][150]["method"] = "DELETE"
    page = compare(before, after)
    assert (read_marks(page, "del"), read_marks(page, "ins")) == ("GET", "DELETE")
    assert "and 145 more: unchanged" in read_text(page)


@pytest.mark.parametrize(
    ("old", "new", "marked"),
    [
        ({"sla": {"rto": "PT90M"}}, {"sla": {"rto": "PT1H30M"}}, "1 h 30 min (PT1H30M)"),
        ({"events": [{"example": '{"a":1,"b":2}'}]}, {"events": [{"example": '{"b":2,"a":1}'}]}, '{"b":2,"a":1}'),
        ({"notes": [{"text": "[a](https://a.example)"}]}, {"notes": [{"text": "[a](https://b.example)"}]}, "b.example"),
        ({"notes": [{"text": "same\n" * 4_000 + "old"}]}, {"notes": [{"text": "same\n" * 4_000 + "new"}]}, "new"),
    ],
    ids=["spelling", "order of keys", "target of a link", "end of a long text"],
)
def test_a_change_that_reads_alike_is_marked(old, new, marked):
    assert marked in read_marks(compare(old, new), "ins")


DESCRIPTION = """openapi: 3.0.3
info:
  title: Payments
  version: '1'
  description: Refunds are free.
paths:
  /ping:
    get:
      parameters:
        - {name: depth, in: query, required: false, schema: {type: integer}}
"""


def import_description(content, author):
    integration, folder = load_revision().integration, Folder({"api.yaml": content.encode()})
    incoming = description_updates.read(integration, folder, description_updates.Selection("payments-api"))
    description_updates.apply(integration, incoming, by=author)


def submit(author):
    draft = load_revision()
    return submitting.submit(draft, by=author, if_match=draft.etag, change_note="The API.", justification="As agreed.")


def read_description_changes(reviewer):
    page = parse(sign_in(reviewer).get("/integrations/orders-to-payments/review/").content)
    return remove_folded(page).find(id="description-changes").parent


@pytest.fixture
def _described(draft, ann, sign):
    import_description(DESCRIPTION, ann)
    sign(submit(ann))
    revisions.start_draft(load_revision().integration, by=ann)


@pytest.mark.slow
@pytest.mark.usefixtures("_described")
@pytest.mark.parametrize(
    ("old", "new"),
    [("required: false", "required: true"), ("are free", "cost <b>5</b> euros")],
    ids=["contract", "documentation"],
)
def test_the_changed_lines_of_an_api_description_are_marked(ann, cora, old, new):
    import_description(DESCRIPTION.replace(old, new), ann)
    submit(ann)
    section = read_description_changes(cora)
    [line] = [line.strip() for line in DESCRIPTION.splitlines() if old in line]
    assert (read_marks(section, "del"), read_marks(section, "ins")) == (line, line.replace(old, new))


@pytest.mark.slow
@pytest.mark.parametrize("is_first_version", [True, False])
def test_an_added_api_description_is_linked(draft, ann, cora, sign, is_first_version):
    if not is_first_version:
        sign(submit(ann))
    import_description(DESCRIPTION, ann)
    submit(ann)
    section = read_description_changes(cora)
    assert "payments-api was added" in read_text(section)
    assert "/ping" in sign_in(cora).get(section.a["href"]).text


@pytest.mark.slow
@pytest.mark.usefixtures("_described")
def test_a_removed_api_description_is_marked(ann, cora):
    descriptions.remove(load_revision(), "payments-api", by=ann)
    submit(ann)
    assert read_marks(read_description_changes(cora), "del") == "payments-api"
