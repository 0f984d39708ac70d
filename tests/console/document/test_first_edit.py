"""The edit that starts a draft isn't held up by the history of the approved version. The judge is a started draft."""

import pytest
from django.db import transaction

from registry.authoring import revisions
from registry.models import Organisation
from registry.review import submitting
from tests import states
from tests.console.browsing import read_fragment_form, sign_in
from tests.console.document.blocks import Window, load_revision, parse, store
from tests.console.document.sheets import name_columns

pytestmark = pytest.mark.slow
COLUMNS = "contracts.1.definition.columns"
EDITS = [
    ("paste", f"{COLUMNS}.0.name", "Name\tType\nsum\tdecimal\nid\tstring"),
    ("paste", f"{COLUMNS}.0.name", "Zone\tGenre\nsum\tdecimal\nid\tstring"),
    ("paste", f"{COLUMNS}.0.name", "key\namount"),
    ("delete", "contracts.1", ""),
]


def press(window, verb, address, text):
    outcome = window.press(verb, address, text=text)
    if dialog := outcome.get("dialog"):
        answers = read_fragment_form(parse(dialog).form.decode_contents()) | name_columns(("name", "type"))
        outcome = window.press(verb, address, text=text, answers=answers | {"paste-headings": "1"})
    return outcome["refusal"]


def store_columns(names, by):
    document = load_revision().document
    contract = document["contracts"][0]
    columns = [{"name": name, "type": "string"} for name in names]
    definition = {"file_format": "csv", "columns": columns}
    export = {"name": "export", "protocol": "file", "consumer": contract["consumer"], "provider": contract["provider"]}
    store(document | {"contracts": [contract, export | {"definition": definition}]}, by)


def approve(ann, sign):
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})
    draft = load_revision()
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First", justification="Agreed")
    return states.approve(review, sign)


@pytest.mark.long("document")
def test_the_first_edit_of_an_approved_version_does_what_it_does_in_a_new_draft(draft, ann, sign):
    store_columns(["id"], ann)
    store_columns(["id", "sum"], ann)
    integration, client = approve(ann, sign), sign_in(ann)
    refusals = []
    for edit in EDITS:
        documents = []
        for has_draft in (True, False):
            with transaction.atomic():
                if has_draft:
                    revisions.start_draft(integration, by=ann)
                window = Window(client)
                window.seen_edits = 0
                refusals.append(press(window, *edit))
                documents.append(load_revision().document)
                transaction.set_rollback(True)
        assert any(refusals) or documents[0] == documents[1] != integration.current.document
    assert list(filter(None, refusals)) == []


@pytest.mark.long("document")
def test_a_page_from_before_the_approval_is_still_told_what_it_missed(draft, ann, sign):
    store_columns(["id", "sum"], ann)
    window = Window(sign_in(ann))
    store_columns(["id", "sum", "day"], ann)
    approve(ann, sign)
    assert "meanwhile" in press(window, *EDITS[0])
