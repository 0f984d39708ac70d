"""A value ends the answer in its place, on each way that a person writes one."""

import pytest
from django.test import Client

from registry.accounts import tokens
from registry.authoring import revisions
from registry.models import Revision
from registry.review import proposals, submitting, threads
from tests.console.browsing import form, sign_in
from tests.console.document.blocks import load_revision

POINTER = "contracts[payments-api].policy.timeouts.connect_ms"
OTHER_ANSWER = {"about": "deduplication", "kind": "none"}


@pytest.fixture
def answered(draft, ann):
    document = draft.document | {"answers": [{"about": POINTER, "kind": "not_known"}, OTHER_ANSWER]}
    del document["contracts"][0]["policy"]["timeouts"]["connect_ms"]
    document.pop("deduplication", None)
    return revisions.save(draft, document, by=ann, if_match=draft.etag)


def state_value(document):
    document["contracts"][0]["policy"]["timeouts"]["connect_ms"] = 321
    return document


def require_ended():
    newest = Revision.objects.latest("number")
    assert newest.record.contracts[0].policy.timeouts.connect_ms == 321
    assert newest.document["answers"] == [OTHER_ANSWER]


def test_an_applied_suggestion_ends_it(answered, ann, cora):
    thread = threads.open_thread(answered, path=POINTER, text="", proposal=321, by=cora)
    proposals.accept(thread.comments.get(), by=ann)
    require_ended()


def test_an_import_or_the_yaml_editor_ends_it(answered, ann):
    revisions.save(answered, state_value(answered.document), by=ann, if_match=answered.etag)
    require_ended()


@pytest.mark.long("document")
def test_a_quick_change_ends_it(answered, ann, sign):
    sign(submitting.submit(answered, by=ann, if_match=answered.etag, change_note="New", justification="Yes"))
    client, url = sign_in(ann), "/integrations/orders-to-payments/live/change/?environment=production"
    typed = {"timeouts.connect_ms": "321", "change_note": "Now known", "password": "ann"}
    client.post(url, form(client.get(url)) | typed)
    require_ended()


def test_a_program_gets_back_what_it_saved(answered, ann):
    document = state_value(answered.document)
    url = "/api/v1/integrations/orders-to-payments/revisions/draft"
    _, secret = tokens.issue_personal(name="script", person=ann, by=ann)
    headers = {"Authorization": f"Bearer {secret}", "If-Match": answered.etag}
    Client().put(url, document, "application/json", headers=headers)
    assert load_revision().document == document
