"""From an empty registry and an OpenAPI file to a submitted record, counting screens and answers."""

from dataclasses import dataclass, field
from typing import Any

import pytest
from bs4 import BeautifulSoup
from django.core.files.uploadedfile import SimpleUploadedFile
from django.test import Client

from registry.models import Person, Review, Revision, System
from registry.set_up import organisation
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import insert_usual

pytestmark = pytest.mark.slow
MAX_SCREENS = 4
PAYMENTS = b"""
openapi: 3.1.0
info: {title: Payments API, version: "1", description: Takes and refunds payments.}
servers: [{url: "https://pay.example.com/v1", description: Production}]
components: {securitySchemes: {token: {type: http, scheme: bearer}}}
security: [{token: []}]
paths:
  /payments/{id}:
    get:
      operationId: getPayment
      parameters: [{name: id, in: path, required: true, schema: {type: string}}]
      responses:
        "200": {description: Found, content: {application/json: {schema: {type: object}}}}
        "404": {description: Unknown}
"""
ANSWERS = {
    "consumer": "Web shop",
    "consumer_team": "Shop",
    "provider": "Payments",
    "purpose": "Show whether an order is paid.",
    "criticality": "low",
}


@dataclass
class Walk:
    browser: Client
    page: Any = None
    screens: list[str] = field(default_factory=list)
    typed: list[str] = field(default_factory=list)

    def open(self, url: str) -> None:
        self._arrive(self.browser.get(url, follow=True))

    def send(self, answers: dict[str, Any], *, form_id: str = "", **button: str) -> None:
        self.typed += answers
        self._arrive(self.browser.post(self.screens[-1], form(self.page, form_id) | answers | button, follow=True))

    def list_questions(self) -> set[str]:
        """Return the names of the controls that are in sight."""
        html = BeautifulSoup(self.page.content, "lxml")
        controls = html.select("main :is(input, select, textarea)[name]:not([type=hidden], details:not([open]) *)")
        return {str(control["name"]) for control in controls}

    def _arrive(self, page: Any) -> None:
        assert page.status_code == 200, text(page)
        self.page = page
        self.screens.append(page.request["PATH_INFO"])


@pytest.mark.slow
@pytest.mark.parametrize("provider", [{"provider_team": "Treasury"}, {"is_external": "on"}], ids=["own", "vendor"])
@pytest.mark.parametrize("review_mode", ["alone", "one_approver"])
def test_an_openapi_file_is_submitted_in_four_screens_with_nothing_typed_twice(db, review_mode, provider):
    organisation.invite_first_administrator()
    walk = Walk(sign_in(Person.objects.get()))
    set_up = {"name": "Acme", "own_name": "Ada Adams", "environments": "Test, Production", "review_mode": review_mode}
    walk.browser.post("/set-up/", set_up)
    if review_mode != "alone":
        sample_data.create_person("cora", "Cora Lind", group="approvers")

    walk.open("/integrations/new/")
    walk.send(ANSWERS | provider | {"file": SimpleUploadedFile("payments.yaml", PAYMENTS)}, form_id="begin")
    questions = walk.list_questions()
    assert not questions & {*walk.typed, "name", "slug"}
    assert not [name for name in questions if name.startswith(("team:", "external"))]
    walk.send({}, create="1")
    slug = "web-shop-to-payments"
    if walk.screens[-1] == f"/integrations/{slug}/design/":
        insert_usual(walk.browser, "contracts[payments-api].errors", slug)
        walk.open(f"/integrations/{slug}/submit/")
    assert "too few people" not in text(walk.page)
    assert not walk.list_questions() & set(walk.typed)
    submitted = walk.browser.post(walk.screens[-1], form(walk.page, "submit") | {"later": "1"})

    assert submitted.status_code == 302, text(submitted)
    assert Review.objects.get().state == Review.State.OPEN
    assert len(walk.screens) <= MAX_SCREENS
    assert len(walk.typed) == len(set(walk.typed)) == 7
    record = Revision.objects.get().record
    assert (record.overview.purpose, record.overview.criticality) == (ANSWERS["purpose"], "low")
    assert {(party.role, party.system, party.team) for party in record.parties} == {
        ("consumer", "web-shop", "shop"),
        ("provider", "payments", "treasury" if "provider_team" in provider else None),
    }
    assert System.objects.get(slug="payments").is_external == ("is_external" in provider)
