"""The document page has the structure and wording of the template."""

import re
from typing import get_args

import pytest
from django.test import Client
from django.urls import reverse

from registry.catalog import entries as catalogs
from registry.design.record import SECTIONS
from registry.design.record.notes import NoteSection
from registry.document.chapters import CHAPTERS
from registry.models import Integration, Person, Release, Revision, System
from tests.console.authoring.samples import get_document_page
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import DESIGN, parse, run_command
from tests.drafts import save_section

HEADINGS = """
Document history
1 Overview and context
Service levels
2 Topology
Components
3 Service contracts
3.1 Order Service calls Payment Service · REST · payments-api
Authentication
Operations 1
POST /payments
Error handling
Retries and timeouts
Retries
Timeouts
Circuit breaker
Rate limits
4 Events
Topics and queues
Ordering guarantees
Idempotency strategy
5 Data consistency
Consistency model
6 Testing
Contract testing
Test environments
Test scenarios
7 Monitoring and alerting
Key metrics
Distributed tracing
Alert routing
Approval
"""


def list_headings(page: str) -> list[str]:
    matches = re.findall(r"<h[234][^>]*>(.*?)</h[234]>", page[page.index("<article") :], re.DOTALL)
    numbered = (re.sub(r'<span class="section-number">(.*?)</span>', r"\1 ", markup) for markup in matches)
    return [" ".join(re.sub(r"<[^>]+>", "", heading).replace("&amp;", "&").split()) for heading in numbered]


@pytest.mark.long("authoring")
def test_headings_follow_the_template(client: Client, ann: Person, draft: Revision) -> None:
    sections = {
        "topics": [{"name": "orders"}],
        "consistency": {"model": "eventual"},
        "testing": {"environments": [{"name": "staging"}]},
        "monitoring": {"metrics": [{"name": "calls_total"}]},
    }
    for section, value in sections.items():
        draft = save_section(draft, section, value, by=ann, if_match=draft.etag)
    assert list_headings(get_document_page(client, ann)) == HEADINGS.strip().splitlines() + [
        "Keyboard",
        "In the document",
    ]


def test_chapters_cover_the_record_and_are_those_that_notes_name() -> None:
    assert sorted(section for chapter in CHAPTERS for section in chapter.sections) == sorted(SECTIONS)
    assert tuple(chapter.name for chapter in CHAPTERS) == get_args(NoteSection)


def test_only_editors_can_add_what_is_unused(ann: Person, mallory: Person, approved: Integration) -> None:
    add_line = "[data-command] [name=at][value=events]"
    page = sign_in(mallory).get(DESIGN)
    assert "Events Nothing stated" in text(page)
    assert not parse(page.content).select(add_line)
    client = sign_in(ann)
    assert parse(client.get(DESIGN).content).select(add_line)
    assert run_command(client, "add", "events", "paid")["opens"] == "events[paid]"
    assert not parse(client.get(DESIGN, {"revision": "1.0"}).content).select(add_line)


@pytest.mark.long("authoring")
def test_systems_appear_by_their_current_names(client: Client, ann: Person, draft: Revision) -> None:
    saga = {"orchestrator": "order-service", "steps": [{"name": "Pay", "service": "payment-service"}]}
    draft = save_section(draft, "saga", saga, by=ann, if_match=draft.etag)
    events = [{"name": "order.paid", "published_by": "payment-service", "consumed_by": ["order-service", "stranger"]}]
    save_section(draft, "events", events, by=ann, if_match=draft.etag)
    get_document_page(client, ann)
    System.objects.filter(slug="order-service").update(name="Till")
    page_text = text(client.get(reverse("design", args=["orders-to-payments"])))
    document_text = page_text[page_text.index("Document history") :]
    assert "Till calls Payment Service ·" in document_text
    assert "Till, stranger" in document_text
    assert re.findall(".{0,40}order-service.{0,20}", document_text) == []


def test_approved_document_names_all_five_signers(client: Client, ann: Person, approved: Integration) -> None:
    page = get_document_page(client, ann)
    assert [(row.dt.text, row.strong.text) for row in parse(page).select(".signatures dl > div")] == [
        ("Author", "Ann Archer"),
        ("Consumer team lead", "Cora Cole"),
        ("Provider team lead", "Paul Pratt"),
        ("Platform/infra", "Ivy Ives"),
        ("Approver", "Zoe Zimmer"),
    ]


@pytest.mark.long("authoring")
def test_draft_marks_missing_values_and_signatures(client: Client, ann: Person, draft: Revision) -> None:
    page = get_document_page(client, ann)
    assert parse(page).select(".is-blank")
    assert page.count("Not signed yet") == 5
    assert parse(page).select(".remark")


@pytest.mark.long("authoring")
def test_edit_button_is_shown_only_to_editors(client: Client, ann: Person, mallory: Person, draft: Revision) -> None:
    assert "?edit=" in get_document_page(client, ann)
    assert "?edit=" not in get_document_page(client, mallory)


@pytest.mark.long("authoring")
def test_a_draft_is_started_from_the_page_of_an_approved_revision(
    client: Client, ann: Person, approved: Integration
) -> None:
    assert "Your first edit starts a draft" in get_document_page(client, ann)
    response = client.post(reverse("draft-new", args=["orders-to-payments"]))
    assert response["Location"] == DESIGN
    assert "Document history" in get_document_page(client, ann)


def test_user_without_edit_rights_cannot_start_a_draft(client: Client, mallory: Person, approved: Integration) -> None:
    client.force_login(mallory)
    response = client.post(reverse("draft-new", args=["orders-to-payments"]))
    assert response.status_code == 403
    assert "You don't have permission" in text(response)


def test_second_draft_returns_409(client: Client, ann: Person, draft: Revision) -> None:
    client.force_login(ann)
    response = client.post(reverse("draft-new", args=["orders-to-payments"]))
    assert response.status_code == 409


def test_an_approver_publishes_in_an_environment_added_after_the_approval(
    client: Client, approved: Integration, ada: Person, zoe: Person, ann: Person
) -> None:
    catalogs.save_environment(slug="canary", name="Canary", by=ada)
    live = f"{reverse('live', args=[approved.slug])}?environment=canary"
    release = f"{reverse('release', args=[approved.slug])}?environment=canary"
    client.force_login(ann)
    assert "Publish 1.0" not in client.get(live).content.decode()
    assert client.post(release).status_code == 403
    client.force_login(zoe)
    assert "Publish 1.0…" in client.get(live).content.decode()
    assert client.post(release)["Location"] == live
    released = Release.objects.get(environment__slug="canary")
    assert (released.number, released.revision, released.released_by) == (1, approved.in_force, zoe)
    assert "Publish 1.0" not in client.get(live).content.decode()


@pytest.mark.long("authoring")
def test_invalid_release_requests_publish_nothing(client: Client, approved: Integration, zoe: Person) -> None:
    client.force_login(zoe)
    release = reverse("release", args=[approved.slug])
    for query in ("", "?environment=%00", "?environment=staging&version=9.9", "?environment=staging&version=x"):
        assert client.post(release + query).status_code == 404
    assert client.post(f"{release}?environment=staging", {"plan_now": "outdated"}).status_code == 409
    assert Release.objects.count() == 3


@pytest.mark.long("authoring")
def test_todays_contact_stands_beside_the_signed_one(client: Client, ann: Person, approved: Integration) -> None:
    System.objects.filter(slug="payment-service").update(contact="#new-channel")
    parties = parse(get_document_page(client, ann)).find(id="block-parties")
    assert "#new-channel" in parties.select_one(".block-margin").text
    assert "#new-channel" not in parties.table.text
