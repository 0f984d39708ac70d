"""Marking an integration as running: by a tick, through the API, and from a sheet."""

import pytest

from registry.accounts import tokens
from registry.authoring import labels, lifecycle
from registry.inbox import announcing
from registry.models import Event, Integration, Notice, Person, Release
from registry.review import threads
from registry.support.errors import NotAllowed
from tests import states
from tests.api.conftest import make_token_client
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import parse
from tests.inventory.sheet import import_sheet

pytestmark = pytest.mark.quick

SHEET = b"""ID,Consumer,Provider,Protocol,Status
IF-1,Order Service,Payment Service,REST,Live
IF-2,Shop,Payment Service,REST,pilot
17,Shop,Order Service,REST,Idea
"""


def read_stages():
    return {integration.sheet_id: integration.stage for integration in Integration.objects.with_stage()}


def patch(person, slug, **body):
    client = make_token_client(tokens.issue_personal(name="script", person=person, by=person)[1])
    return client.patch(f"/api/v1/integrations/{slug}", body, "application/json")


def test_a_tick_is_logged_and_is_no_edit_of_the_draft(draft, ann):
    browser, slug = sign_in(ann), draft.integration.slug
    for is_running in (True, False):
        page = browser.get("/lists/integrations/labels/", {"act": "running", "chosen": slug})
        fields = form(page)
        if not is_running:
            del fields["is_running"]
        listed = parse(browser.post(page.request["PATH_INFO"], fields, follow=True).content)
        assert ("Runs, unsigned" in listed.select_one("tbody").text) == is_running
    logged = [event.details["after"] for event in Event.objects.filter(kind="integration.running_set").order_by("pk")]
    assert logged == [{"is_running": True}, {"is_running": False}]
    integration = Integration.objects.get()
    assert (integration.revisions.get().etag, integration.updated_at) == (draft.etag, draft.integration.updated_at)
    assert not Release.objects.exists()


def test_only_an_editor_marks_and_nobody_marks_what_is_retired(draft, ann, zoe):
    slug = draft.integration.slug
    assert patch(zoe, slug, is_running=True).status_code == 403
    assert patch(ann, slug, is_running=True).json()["stage"] == "unsigned"
    lifecycle.retire(draft.integration, by=ann, reason="Switched off")
    assert "is retired" in patch(ann, slug, is_running=False).json()["detail"]
    assert read_stages() == {"": "retired"}


def test_what_is_signed_and_live_cannot_be_unmarked(approved, ann):
    assert patch(ann, approved.slug, is_running=True).json()["stage"] == "signed"
    response = patch(ann, approved.slug, is_running=False, name="Other")
    assert (response.status_code, Integration.objects.get().name) == (409, approved.name)


@pytest.mark.slow
def test_a_sheet_asks_once_for_each_status_and_keeps_its_ids(catalog, ann):
    browser = sign_in(ann)
    page = browser.post("/landscape/import/", {"text": SHEET.decode()}, follow=True)
    assert "runs in production? Live (1) pilot (1) Idea (1)" in text(page)
    fields = form(page, "assignments") | {"means:status:pilot": ["no", "running"]}
    browser.post(page.request["PATH_INFO"], fields)
    assert read_stages() == {"IF-1": "unsigned", "IF-2": "unsigned", "17": "planned"}
    assert "Status: pilot" in str(Integration.objects.get(slug="if-2").revisions.get().document)
    assert "IF-2" in text(browser.get("/integrations/", {"columns": "id"}))
    assert [row.slug for row in browser.get("/integrations/", {"q": "17"}).context["page"].rows] == [
        "shop-to-order-service"
    ]


@pytest.mark.slow
def test_a_later_sheet_only_changes_marks_when_asked(catalog, ann):
    import_sheet(SHEET, ann)
    later = SHEET.replace(b"Live", b"Stopped").replace(b"pilot", b"In production")
    assert len(import_sheet(later, ann).new_marks) == 2
    assert read_stages() == {"IF-1": "unsigned", "IF-2": "planned", "17": "planned"}
    import_sheet(later, ann, corrects=True)
    assert read_stages() == {"IF-1": "planned", "IF-2": "unsigned", "17": "planned"}


def test_a_sheet_leaves_a_mark_that_was_set_by_hand_and_says_so(catalog, ann):
    import_sheet(SHEET, ann)
    labels.mark_running([Integration.objects.get(slug="if-2").pk], is_running=True, by=ann)
    plan = import_sheet(SHEET.replace(b"Live", b"Stopped"), ann, corrects=True)
    assert read_stages() == {"IF-1": "planned", "IF-2": "unsigned", "17": "planned"}
    assert {row.slug: list(row.differences) for row in plan.integrations}["if-2"] == ["Whether it runs"]


@pytest.mark.slow
def test_a_party_that_a_row_has_lost_is_a_difference(catalog, ann):
    import_sheet(SHEET.replace(b"IF-2,Shop,", b"IF-2,Shop;Wallet,"), ann)
    differences = {row.slug: list(row.differences) for row in import_sheet(SHEET, ann).integrations}
    assert differences["if-2"] == ["Party wallet, which the row lacks"]


@pytest.mark.slow
def test_a_row_without_sides_is_a_doubt_and_never_nothing(catalog, ann):
    import_sheet(b"Source,Target,Status\nOrder Service,Payment Service,Live\n", ann)
    words = text(sign_in(ann).get("/systems/payment-service/down/"))
    assert "don't say for certain" in words and "which of its systems is the provider" in words


@pytest.mark.long("importing")
def test_a_lead_has_one_row_and_gets_no_mail(draft, ann, paul):
    announcing.announce()
    labels.mark_running([draft.integration_id], is_running=True, by=ann)
    announcing.announce()
    browser = sign_in(paul)
    assert "1 integration of yours runs unsigned" in text(browser.get("/"))
    assert draft.integration.name in text(browser.get("/integrations/?stage=unsigned&provided_by=~me"))
    assert draft.integration.name not in text(sign_in(ann).get("/integrations/?stage=unsigned&provided_by=~me"))
    assert not Notice.objects.filter(person=paul).exists()


@pytest.mark.slow
def test_the_row_without_a_time_follows_a_comment(draft, ann, paul):
    labels.mark_running([draft.integration_id], is_running=True, by=ann)
    thread = threads.open_thread(draft, path="", text="Why?", by=paul)
    threads.reply(thread, text="It is cheaper.", by=ann)
    words = text(sign_in(paul).get("/"))
    assert words.index("It is cheaper.") < words.index("1 integration of yours runs unsigned")


@pytest.mark.slow
def test_an_external_person_only_counts_their_own(catalog, ann, paul):
    import_sheet(SHEET.replace(b"Idea", b"Live"), ann)
    Person.objects.filter(pk=paul.pk).update(is_external=True)
    assert "0 of 2 running" in text(sign_in(ann).get("/teams/"))
    assert "0 of 1 running" in text(sign_in(Person.objects.get(pk=paul.pk)).get("/teams/"))


def test_an_empty_registry_begins_with_a_spreadsheet(catalog, ann):
    assert 'action="/landscape/import/"' in sign_in(ann).get("/").text


@pytest.mark.long("importing")
def test_a_record_with_nothing_to_measure_opens_on_its_design(draft, ann, sign):
    browser, url = sign_in(ann), f"/integrations/{draft.integration.slug}/"
    page = browser.get(url, follow=True)
    assert page.request["PATH_INFO"] == f"{url}design/"
    assert browser.get(page.context["tabs"][0].url).context["tab"] == "overview"
    sign(states.submit(draft, by=ann))
    assert "Signed by" in text(browser.get(url))


def test_only_an_architect_says_what_runs(draft, mallory):
    with pytest.raises(NotAllowed, match="Only architects"):
        labels.mark_running([draft.integration_id], is_running=True, by=mallory)
