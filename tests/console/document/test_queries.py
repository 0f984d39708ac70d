"""The queries of the document don't grow with its rows and comments."""

import pytest
from model_bakery import baker

from registry.authoring import integrations
from registry.models import System, Team
from registry.review import submitting, threads
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.document.blocks import OpenBlock
from tests.queries import QueryLimit

pytestmark = pytest.mark.long("document")


def create_draft(row_count, author, reviewer):
    document = sample_data.build_document()
    contract = document["contracts"][0]
    names = [f"row-{row_count}-{number}" for number in range(row_count)]
    for name in names:
        baker.make(System, slug=name, name=name.upper(), team=baker.make(Team, slug=name, name=name.upper()))
        document["parties"].append({"role": "consumer", "system": name, "team": name, "contact": "a@example.com"})
        contract["operations"].append(contract["operations"][0] | {"name": name, "path": f"/{name}"})
    draft = integrations.create(
        name=f"{row_count} rows", slug=f"rows-{row_count}", document=document, by=author
    ).current
    assert draft
    for name in names:
        thread = threads.open_thread(
            draft, path=f"parties[{name}].team", text="Ours?", proposal="checkout", by=reviewer
        )
        threads.reply(thread, text="Perhaps.", by=author)
    return draft


def test_design_and_its_blocks(draft, ann, cora):
    reading, opening, saving = QueryLimit(40), QueryLimit(25), QueryLimit(50)
    for row_count in (1, 8):
        block = OpenBlock(ann, "parties", create_draft(row_count, ann, cora).integration.slug)
        with reading:
            assert block.client.get(block.url).status_code == 200
        with opening:
            assert block.post([], form="parties", blocks=["parties"]).status_code == 200
        block.type("parties.0.contact", "first@example.com")
        block.look()
        with saving:
            assert block.type("parties.0.contact", "b@example.com")["saved"]


def test_review(draft, ann, cora):
    client, limit = sign_in(cora), QueryLimit(50)
    for row_count in (1, 8):
        revision = create_draft(row_count, ann, cora)
        submitting.submit(revision, by=ann, if_match=revision.etag, change_note="First.", justification="As agreed.")
        with limit:
            assert client.get(f"/integrations/{revision.integration.slug}/review/").status_code == 200
