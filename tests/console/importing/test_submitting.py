"""An imported description can be submitted without typing, and importing it again breaks nothing."""

import copy
import json
from dataclasses import replace

import pytest

from registry.authoring import descriptions, revisions, verdicts
from registry.design.record import addresses, documents
from registry.models import Description, Integration, Review
from registry.review import submitting
from tests.console.browsing import sign_in
from tests.console.document.blocks import PlainForm, insert_usual
from tests.registry.importers.corpus import LARGE_API, sample
from tests.registry.importers.described_calls import KEY, READ, WRITE, describe_calls, describe_place
from tests.registry.importers.public_files import EXPECTED

from .imported import get_current_draft
from .previews import resubmit, upload_file

pytestmark = pytest.mark.slow
IMPORT = "/integrations/slots/import/"
ANSWERS = {
    "name": "Slots",
    "criticality": "low",
    "purpose": "Book",
    "provider": "payment-service",
    "consumer": "order-service",
}


def import_draft(person, content, name, **answers):
    browser = sign_in(person)
    page = resubmit(browser, upload_file(browser, content, name), **ANSWERS)
    asked = {question: answer for question, answer in answers.items() if f'name="{question}"' in page.text}
    urls = page.context["preview"].urls
    free = iter({"production"} - {placed.environment for placed in urls})
    asked |= {f"url:{placed.key}": next(free, "-") for placed in urls if not placed.environment}
    assert resubmit(browser, page, create="1", **asked).status_code == 302
    return get_current_draft("slots")


@pytest.mark.parametrize("name", [name for name in EXPECTED if name != LARGE_API])
def test_a_description_only_needs_the_actions_of_its_errors(catalog, ann, name):
    only = ["Audit"] if "flagsmith" in name else []
    draft = import_draft(ann, sample(name), name, topic="slots", envelope="none", only=only)
    for contract in draft.record.contracts:
        if contract.protocol is None:
            # The file sends its messages over HTTP.
            assert contract.definition.frames[0].name in sign_in(ann).get("/integrations/slots/design/").text
            chosen = addresses.replace(draft.record, "contracts.0.protocol", "websocket")
            revisions.save(draft, documents.dump(chosen), by=ann, if_match=draft.etag)
        if contract.errors:
            pointer, client = f"contracts[{contract.name}].errors", sign_in(ann)
            assert (
                f"Error handling, Error {contract.errors[0].status}" in client.get("/integrations/slots/submit/").text
            )
            assert PlainForm(ann, pointer, "slots").html.select_one(".is-open .offer")
            insert_usual(client, pointer, "slots")
    assert submit(get_current_draft("slots"), ann).state == Review.State.OPEN


@pytest.mark.parametrize("envelope", ["none", "cloudevents"])
def test_the_preview_asks_for_what_a_schema_does_not_state(catalog, ann, envelope):
    schema = describe_place("#Place", **{"$id": "#Place"})
    del schema["$id"]
    draft = import_draft(ann, json.dumps(schema), "slot.json", topic="slots.booked", envelope=envelope)
    [event] = draft.record.events
    assert (event.topic, event.envelope) == ("slots.booked", envelope)
    errors = [finding.path for finding in revisions.list_findings(draft) if finding.severity == "error"]
    assert sorted(path.rpartition(".")[2] for path in errors) == (
        ["source", "type"] if envelope == "cloudevents" else []
    )


@pytest.mark.long("importing")
@pytest.mark.parametrize("side", ["mine", "theirs"])
def test_correcting_an_earlier_import_is_not_a_breaking_change(catalog, ann, sign, side):
    def read_as_before(document):
        earlier = copy.deepcopy(document)
        earlier["contracts"][0]["authentication"] |= {"scopes": ["read"], "second_type": None, "details": None}
        return documents.dump(documents.parse(earlier))

    operations = {"get": {"security": [READ | KEY]}, "put": {"security": [WRITE | KEY]}}
    content = json.dumps(describe_calls({"/slots": operations}))
    draft = import_draft(ann, content, "slots.json")
    browser = sign_in(ann)
    [description] = upload_file(browser, content, "slots.json", IMPORT).context["preview"].descriptions
    descriptions.remove(draft, description.name, by=ann)
    descriptions.save(draft, replace(description, document=read_as_before(description.document)), by=ann)
    approved = revisions.save(draft, read_as_before(draft.document), by=ann, if_match=draft.etag)
    sign(submit(approved, ann))
    revisions.start_draft(Integration.objects.get(), by=ann)
    resubmit(browser, upload_file(browser, content, "slots.json", IMPORT), create="1", all=side)
    draft = get_current_draft("slots")
    assert draft.record.contracts[0].authentication.second_type == "api_key"
    assert verdicts.judge_draft(draft.based_on, draft).effects == []


@pytest.mark.parametrize("name", ["orders.openapi.yaml", "van-positions.asyncapi3.yaml"])
def test_the_same_file_is_not_saved_twice(catalog, ann, name):
    import_draft(ann, sample(name), name)
    stored = Description.objects.get()
    browser = sign_in(ann)
    assert resubmit(browser, upload_file(browser, sample(name), name, IMPORT), create="1").status_code == 302
    assert Description.objects.get() == stored


def submit(draft, person):
    return submitting.submit(draft, by=person, if_match=draft.etag, change_note="First", justification="As described")
