"""A newer file changes a schema that was edited by hand. The pages say what became of the edit."""

import json

import pytest

from registry.authoring import revisions
from registry.design.record import documents
from tests import states
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import parse
from tests.console.importing.imported import get_current_draft
from tests.console.importing.previews import IMPORT_INTO_DRAFT, choose_environment, resubmit, upload_file
from tests.registry.authoring.described_api import submit

pytestmark = pytest.mark.slow

SLUG = "orders-to-payments"
OPERATION = "contracts[pets].operations[add-pet]"
SCHEMA = f"{OPERATION}.request_schema"
FIRST = {"type": "string", "enum": ["NO", "SE"]}
EDITED = FIRST | {"enum": ["NO", "SE", "FI"]}
NEWER = FIRST | {"description": "A country"}
DIFFERS = "differs from the API description"


def import_schema(browser, schema, **answers):
    body = {"content": {"application/json": {"schema": schema}}}
    operation = {"operationId": "addPet", "requestBody": body, "responses": {"204": {"description": "Added"}}}
    api = {"openapi": "3.0.3", "info": {"title": "Pets"}, "paths": {"/pets": {"post": operation}}}
    page = upload_file(browser, json.dumps(api), "pets.json", url=IMPORT_INTO_DRAFT)
    saved = resubmit(browser, page, create="1", contract="pets", **choose_environment(page, "-"), **answers)
    assert saved.status_code == 302


def edit(pointer, value, *, by):
    draft = get_current_draft(SLUG)
    record = documents.replace_value(draft.record, pointer, value)
    revisions.save(draft, documents.dump(record), by=by, if_match=draft.etag)


@pytest.fixture
def browser(integration, ann, sign, monkeypatch):
    """Ann's browser. The approved version has an edited schema, and a draft is open."""
    # The findings of an imported contract are not the subject here.
    monkeypatch.setattr("registry.review.obstacles.refuse_obstacles", lambda record, findings: None)
    browser = sign_in(ann)
    import_schema(browser, FIRST)
    edit(SCHEMA, json.dumps(EDITED), by=ann)
    revisions.start_draft(states.approve(submit(get_current_draft(SLUG), ann), sign), by=ann)
    return browser


@pytest.mark.long("importing")
@pytest.mark.parametrize(
    ("side", "later_edits", "is_replaced"),
    [
        ("mine", {}, False),
        ("mine", {SCHEMA: json.dumps(NEWER | EDITED)}, False),
        ("mine", {f"{OPERATION}.name": "create-pet"}, False),
        ("theirs", {}, True),
        ("theirs", {f"{OPERATION}.name": "create-pet"}, True),
    ],
    ids=["kept", "merged by hand", "kept and renamed", "replaced", "replaced and renamed"],
)
def test_review_says_whether_the_edit_was_replaced(browser, ann, side, later_edits, is_replaced):
    import_schema(browser, NEWER, all=side)
    for pointer, value in later_edits.items():
        edit(pointer, value, by=ann)
    submit(get_current_draft(SLUG), ann)
    review = text(browser.get(f"/integrations/{SLUG}/review/"))
    assert ("was replaced" in review, DIFFERS in review) == (is_replaced, not is_replaced)


def read_notes(browser):
    [notes] = parse(browser.get(f"/integrations/{SLUG}/design/").content).select(".descriptions .ledger details")
    return " ".join(notes.text.split())


@pytest.mark.long("importing")
def test_notes_of_a_description_name_a_schema_for_as_long_as_it_differs(browser, ann):
    import_schema(browser, NEWER, all="mine")
    assert f"pets, Operation add-pet, Request schema {DIFFERS}." in read_notes(browser)
    edit(SCHEMA, json.dumps(NEWER, indent=7), by=ann)
    assert DIFFERS not in read_notes(browser)
    # Other differences, such as the limits of parameters, aren't listed, so the heading doesn't promise them.
    assert read_notes(browser).startswith("Import notes (1)")
