"""The same change through the console, the API and `apply` gives the same record, signers and verdict."""

import json

import pytest

from registry.accounts import tokens
from registry.authoring import corrections, revisions
from registry.design.record import addresses, documents
from registry.design.record.base import Part, holds_parts
from registry.models import Integration, Review, Revision
from registry.review import reviews
from registry.set_up import organisation
from tests.api.conftest import make_token_client
from tests.involved_systems.console_steps import submit_in_console
from tests.involved_systems.records import ZEBRA, build_document, build_saga
from tests.registry.review.signing_steps import sign_as, submit
from tests.sample_data import DOCUMENT

FIRST_VERSION = build_document(
    parties=[*DOCUMENT["parties"], ZEBRA],
    saga=build_saga(service="zebra", notes="In cents"),
    notes=[
        {"title": f"Units of {section}", "section": section, "text": "In cents"} for section in ("events", "overview")
    ],
)
FREE_TEXTS = {"purpose", "impact_if_down", "notes", "text", "title", "compensation", "description", "contact"}


def list_texts(part: Part, address=""):
    """Return the address of each free text that the record has."""
    text_addresses = []
    for name, field in part:
        if isinstance(field, Part):
            text_addresses += list_texts(field, addresses.join(address, name))
        elif isinstance(field, tuple) and holds_parts(field):
            for index, row in enumerate(field):
                text_addresses += list_texts(row, addresses.join(address, f"{name}.{index}"))
        elif isinstance(field, str) and name in FREE_TEXTS:
            text_addresses.append(addresses.join(address, name))
    return text_addresses


def submit_by_person(client, author, integration, document, claims):
    submit_in_console(author, document, **{name: "on" if said is True else said for name, said in claims.items()})


def submit_by_api(client, author, integration, document, claims):
    draft = revisions.start_draft(integration, by=author)
    draft = revisions.save(draft, document, by=author, if_match=draft.etag)
    body = {"change_note": "Why", "justification": "Agreed"} | claims
    url = f"/api/v1/integrations/{integration.slug}/revisions/draft/submit"
    response = client.post(url, body, content_type="application/json", headers={"if-match": draft.etag})
    assert response.status_code == 201, response.text


def submit_by_apply(client, author, integration, document, claims):
    body = {"files": {f"{integration.slug}.json": json.dumps(document)}, "submit": True, "change_note": "Why"} | claims
    response = client.post("/api/v1/apply", body, content_type="application/json")
    assert response.status_code == 200, response.text


@pytest.mark.long("review")
@pytest.mark.parametrize("claims", [{}, {"same_meaning": True}], ids=["no claim", "same meaning"])
@pytest.mark.parametrize("address", list_texts(documents.parse(FIRST_VERSION)))
def test_each_route_asks_the_same_signers(draft, kim, ann, ada, sign, address, claims):
    review = submit(ann, **FIRST_VERSION)
    sign(review)
    sign_as(review, "provider_lead", kim)
    organisation.set_rules(**organisation.FIRST_RULES, by=ada)
    text = "euros@example.com" if address.endswith("contact") else "In euros"
    document = documents.dump(addresses.replace(review.record, address, text))
    client = make_token_client(tokens.issue_personal(name="ci", person=ann, by=ann)[1])
    outcomes = []
    for submit_by in (submit_by_person, submit_by_api, submit_by_apply):
        submit_by(client, ann, Integration.objects.get(), document, claims)
        review = Review.objects.open().get()
        outcomes.append((review.content_hash, review.requirement, review.is_breaking, review.is_fully_compared))
        corrections.discard_draft(reviews.withdraw(review, by=ann, reason="Next route").revision, by=ann)
    assert outcomes == [outcomes[0]] * 3


@pytest.mark.long("review")
@pytest.mark.parametrize("submit_by", [submit_by_person, submit_by_api, submit_by_apply])
def test_each_route_can_dispute_a_verdict(draft, ann, sign, submit_by):
    sign(submit(ann, **build_document()))
    integration = Integration.objects.get()
    document = documents.dump(addresses.replace(Revision.objects.get().record, "contracts.0.operations.0.path", "/new"))
    client = make_token_client(tokens.issue_personal(name="ci", person=ann, by=ann)[1])
    submit_by(client, ann, integration, document, {"dispute": "Nobody calls it yet."})
    assert Review.objects.open().get().dispute == "Nobody calls it yet."
