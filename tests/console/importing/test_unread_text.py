"""From a document to Submit, its author sees each live setting that the document doesn't state."""

import pytest
from django.urls import reverse

from registry.models import Revision
from tests.console.browsing import text as read_page
from tests.console.importing.imported import LIMITED
from tests.console.importing.previews import IMPORT_INTO_DRAFT, resubmit, upload_file
from tests.console.marks import select
from tests.registry.importers.documents.document_shapes import CONTRACT

OVERVIEW = "\n\n## 1. Overview\n\nType: Synchronous\n\nCriticality: Low\n\nRTO: 2h"
ANSWERS = {"create": "1", "name": "Refunds", "provider": "payment-service", "consumer": "order-service"}


def import_document(client, person, retry):
    """Return the text of the preview, of the next page, and of Submit."""
    client.force_login(person)
    text = f"{CONTRACT}#### Retry Policy\n\n{retry}{OVERVIEW}"
    url = client.post("/integrations/new/", {"text": text})["Location"]
    pages = client.get(url), client.post(url, ANSWERS, follow=True), client.get(reverse("submit", args=["refunds"]))
    return [" ".join(page.text.split()) for page in pages]


@pytest.mark.long("importing")
def test_unread_text_is_quoted_instead_of_overruled(catalog, client, ann):
    preview, draft, submit = import_document(client, ann, "A refund goes out once.")
    assert "How long may an outage last?" not in preview and "How much data may be lost?" in preview
    assert "policy" not in Revision.objects.get().document["contracts"][0]
    assert "says: “A refund goes out once.”" in draft
    assert "says: “A refund goes out once.”" in submit
    assert '<details class="fold" id="could-add" open>' in submit
    assert "Without a number here, each service decides." in draft


@pytest.mark.long("importing")
def test_only_a_ticked_value_is_taken_and_its_words_become_the_paragraph(catalog, client, ann):
    client.force_login(ann)
    page = upload_file(client, f"{LIMITED}{OVERVIEW}\n\nPurpose: Pay back.", "a.md")
    settings = read_page(page).partition("Questions")[0]
    assert "Total timeout: 50 s Total timeout: 50s The total is not agreed." in settings
    assert not select(page, "#purpose")
    assert select(upload_file(client, f"{LIMITED}{OVERVIEW}", "b.md"), "#purpose")
    draft = client.post(page.request["PATH_INFO"], ANSWERS | {"setting": ["11", "x"]}, follow=True)
    document = Revision.objects.get().document
    assert document["overview"]["purpose"] == "Pay back."
    assert document["contracts"][0]["policy"] == {"timeouts": {"read_ms": 9_000}}
    assert [note["about"] for note in document["notes"]] == ["contracts[refunds].policy.timeouts"]
    assert "Total timeout: 50s The total is not agreed." in read_page(draft)
    assert "Check that the values agree" not in draft.text


def test_the_paragraph_follows_the_contract_of_a_draft(draft, client, ann):
    client.force_login(ann)
    resubmit(client, upload_file(client, LIMITED, "a.md", IMPORT_INTO_DRAFT), create="1")
    record = Revision.objects.get().record
    assert record.notes[-1].about == f"contracts[{draft.record.contracts[0].name}].policy.timeouts"
