"""The document page has the structure and wording of the template."""

import re

from django.test import Client
from django.urls import reverse

from registry.models import Integration, Person, Release, Revision, System
from registry.services.authoring import revisions
from registry.services.catalog import entries as catalogs
from tests.console.browsing import browse, text

HEADINGS = """
Document history
1 Overview and context
Parties
2 Topology
3 Service contracts
3.1 payments-api
Retry policy
Circuit breaker configuration
Rate limiting
Timeout configuration
Authentication
Request contract
Error handling
4 Events
4.2 Topics / queues
5 Data consistency
5.1 Consistency model
6 Testing
6.2 Integration test environments
7 Monitoring and alerting
7.1 Key metrics
Approval
"""


def get_document_page(client: Client, by: Person, query: str = "") -> str:
    client.force_login(by)
    return client.get(reverse("design", args=["orders-to-payments"]) + query).content.decode()


def list_headings(page: str) -> list[str]:
    matches = re.findall(r"<h[234][^>]*>(.*?)</h[234]>", page[page.index("<article") :], re.DOTALL)
    numbered = (re.sub(r'<span class="section-number">(.*?)</span>', r"\1 ", markup) for markup in matches)
    return [" ".join(re.sub(r"<[^>]+>", "", heading).replace("&amp;", "&").split()) for heading in numbered]


def test_headings_follow_the_template_order_and_numbering(client: Client, ann: Person, draft: Revision) -> None:
    sections = {
        "topics": [{"name": "orders"}],
        "consistency": {"model": "eventual"},
        "testing": {"environments": [{"name": "staging"}]},
        "monitoring": {"metrics": [{"name": "calls_total"}]},
    }
    for section, value in sections.items():
        draft = revisions.save_section(draft, section, value, by=ann, if_match=draft.etag)
    assert list_headings(get_document_page(client, ann)) == HEADINGS.strip().splitlines() + ["Keyboard"]


def test_design_and_the_editor_list_the_same_chapters(client: Client, ann: Person, draft: Revision) -> None:
    contents = re.findall(r'<a href="#\w+">\d (.*?)</a>', get_document_page(client, ann))
    editor = client.get(reverse("edit", args=["orders-to-payments", "overview"])).text
    assert len(contents) == 7
    assert re.findall('<span class="name">(.*?)</span>', editor) == contents


def test_only_editors_can_add_what_is_unused(ann: Person, mallory: Person, approved: Integration) -> None:
    url = reverse("design", args=["orders-to-payments"])
    assert "Events Not used" in text(browse(mallory).get(url))
    assert "/edit/" not in browse(mallory).get(url).text
    client = browse(ann)
    assert "Events Add events" in text(client.get(url))
    offer = client.get(reverse("edit", args=["orders-to-payments", "events"]))
    [action] = re.findall(r'action="([^"]*/draft/[^"]*)"', offer.text)
    assert client.post(action)["Location"].endswith("/edit/events/")
    assert "Add events" not in text(client.get(f"{url}?revision=1.0"))


def test_systems_appear_by_their_current_names(client: Client, ann: Person, draft: Revision) -> None:
    saga = {"orchestrator": "order-service", "steps": [{"name": "Pay", "service": "payment-service"}]}
    draft = revisions.save_section(draft, "saga", saga, by=ann, if_match=draft.etag)
    events = [{"name": "order.paid", "published_by": "payment-service", "consumed_by": ["order-service", "stranger"]}]
    revisions.save_section(draft, "events", events, by=ann, if_match=draft.etag)
    get_document_page(client, ann)
    System.objects.filter(slug="order-service").update(name="Till")
    page_text = text(client.get(reverse("design", args=["orders-to-payments"])))
    document_text = page_text[page_text.index("Parties") :]
    assert "Till → Payment Service" in document_text
    assert "Till, stranger" in document_text
    assert re.findall(".{0,40}order-service.{0,20}", document_text) == []


def test_approved_document_names_all_five_signers(client: Client, ann: Person, approved: Integration) -> None:
    page = get_document_page(client, ann)
    approval = page[page.index('id="approval"') :]
    assert re.findall(r'<th scope="row">([^<]+)</th>\s*<td>\s*([^<]+?)\s*</td>', approval) == [
        ("Author", "Ann Archer"),
        ("Consumer team lead", "Cora Cole"),
        ("Provider team lead", "Paul Pratt"),
        ("Platform/infra", "Ivy Ives"),
        ("Approver", "Zoe Zimmer"),
    ]


def test_draft_marks_missing_values_and_signatures(client: Client, ann: Person, draft: Revision) -> None:
    page = get_document_page(client, ann)
    assert 'Not stated<span class="yet"> yet</span>' in page
    assert page.count("Not signed yet") == 5
    assert "finding" in page


def test_edit_button_is_shown_only_to_editors(client: Client, ann: Person, mallory: Person, draft: Revision) -> None:
    assert "Edit draft" in get_document_page(client, ann)
    assert "Edit draft" not in get_document_page(client, mallory)


def test_a_draft_is_started_from_the_page_of_an_approved_revision(
    client: Client, ann: Person, approved: Integration
) -> None:
    assert "Start draft" in get_document_page(client, ann)
    response = client.post(reverse("draft-new", args=["orders-to-payments"]))
    assert response["Location"] == reverse("edit", args=["orders-to-payments", "overview"])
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
    assert client.post(release, {"seen": "0"}).status_code == 403
    client.force_login(zoe)
    assert "Publish 1.0…" in client.get(live).content.decode()
    assert client.post(release, {"seen": "0"})["Location"] == live
    released = Release.objects.get(environment__slug="canary")
    assert (released.number, released.revision, released.released_by) == (1, approved.in_force, zoe)
    assert "Publish 1.0" not in client.get(live).content.decode()


def test_invalid_release_requests_publish_nothing(client: Client, approved: Integration, zoe: Person) -> None:
    client.force_login(zoe)
    release = reverse("release", args=[approved.slug])
    for query in ("", "?environment=%00", "?environment=staging&version=9.9", "?environment=staging&version=x"):
        assert client.post(release + query).status_code == 404
    assert client.post(f"{release}?environment=staging", {"seen": "7"}).status_code == 409
    assert Release.objects.count() == 3
