"""A list becomes a true inventory through the answers that its pages ask for."""

from importlib import import_module

import pytest
from django.db import connection

from registry.authoring import labels, revisions
from registry.models import Event, Integration, Organisation, Revision, System, inbox
from registry.review import reviews, submitting
from tests import sample_data
from tests.change_sets import steps
from tests.console.browsing import form, text
from tests.console.visitors import Visitor
from tests.inventory.sheet import SYSTEMS, build_rows, find_dependents, format_sheet, import_sheet, load_documents

pytestmark = pytest.mark.usefixtures("catalog")
SHEET = b"ID,Consumer,Provider,Protocol\nIF-1,Shop,Ledger,REST\nIF-2,Shop,Stock,REST\n"
RETRIES = b"""ID,Consumer,Provider,Protocol,Criticality,Consumer team,Provider team,Retries,Retry on network errors
IF-1,Shop,Ledger,REST,Critical,Checkout,Payments,1,
IF-2,Shop,Stock,REST,High,Checkout,Payments,2,No
IF-3,Till,Stock,REST,Low,Checkout,Payments,3,
IF-4,Till,Ledger,REST,High,Checkout,Payments,0,
"""


def list_running():
    return sorted(Integration.objects.filter(is_marked_running=True).values_list("slug", flat=True))


def list_drafts(person):
    return sorted(row.slug for row in inbox.select_drafts(person))


def edit(slug, by):
    draft = Revision.objects.get(integration__slug=slug)
    revisions.save(draft, draft.document | {"overview": {"purpose": "Book"}}, by=by, if_match=draft.etag)


def open_submission(person):
    visitor = Visitor(person, [])
    visitor.open("/integrations/")
    visitor.press("Submit…", {"all": "on", "query": ""})
    return visitor


def answer_for_all(visitor, answers, status=200):
    fields = form(visitor.page, "preview") | {"chosen": steps.list_boxes(visitor.page)}
    for name, answer in answers.items():
        [control] = visitor.html.select(f'[name$=".{name}-all"]')
        fields[control["name"]] = answer
    visitor.press("Save in the drafts", fields, status)


@pytest.mark.long("importing")
@pytest.mark.parametrize(("button", "stage"), [("Import as running", "unsigned"), ("Import as planned", "planned")])
def test_a_list_without_a_status_gives_the_graph_of_its_rows(ann, button, stage):
    rows = build_rows(1, 12)
    for row in rows:
        row.stage = stage
    lines = [line.rpartition(",")[0] for line in format_sheet(rows).decode().splitlines()]
    visitor = Visitor(ann, [])
    visitor.send({"text": "\n".join(lines)}, "/landscape/import/")
    assert visitor.html.select("#assignments .is-main")[0].text == "Import as running"
    visitor.press(button, form(visitor.page, "assignments"))
    assert [integration.stage for integration in Integration.objects.with_stage()] == [stage] * 12
    for system in System.objects.filter(slug__in=SYSTEMS):
        hits = visitor.browser.get(f"/systems/{system.slug}/down/").context["hits"]
        assert {hit.system for hit in hits} == find_dependents(rows, system.slug)[1]
    assert "My drafts" not in text(visitor.browser.get("/"))


@pytest.mark.parametrize(
    ("answers", "slugs"), [({}, []), ({"status": "running"}, []), ({"no-status": "running"}, ["if-1", "if-2"])]
)
def test_a_program_has_to_say_that_rows_without_a_status_run(ann, answers, slugs):
    import_sheet(SHEET, ann, answers)
    assert list_running() == slugs


def test_the_answer_leaves_stated_statuses_and_existing_rows_alone(ann):
    import_sheet(SHEET, ann)
    later = SHEET.replace(b"Protocol", b"Protocol,Status") + b"IF-3,Till,Stock,REST,Idea\nIF-4,Till,Ledger,REST,\n"
    assert import_sheet(later, ann, {"no-status": "running"}, corrects=True).statusless_count == 1
    assert list_running() == ["if-4"]


def test_a_row_is_a_draft_of_mine_once_someone_has_edited_it(ann):
    import_sheet(SHEET, ann)
    assert import_sheet(SHEET.replace(b"REST", b"SOAP"), ann, corrects=True).corrections
    labels.tag(Integration.objects.values_list("pk", flat=True), ["pci"], by=ann)
    assert list_drafts(ann) == []
    edit("if-2", ann)
    assert list_drafts(ann) == ["if-2"]


@pytest.mark.long("review")
def test_a_row_that_was_submitted_is_a_draft_of_mine(ann):
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})
    import_sheet(RETRIES, ann)
    draft = Revision.objects.get(integration__slug="if-4")
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First", justification="It runs")
    reviews.withdraw(review, by=ann, reason="Too early")
    assert list_drafts(ann) == ["if-4"]


def test_the_migration_finds_the_untouched_rows_of_earlier_imports(ann, draft):
    import_sheet(SHEET, ann)
    edit("if-2", ann)
    Revision.objects.update(sheet_hash="")
    with connection.cursor() as cursor:
        cursor.execute(import_module("registry.migrations.0203_sheet_hashes").SQL.partition(";")[2])
    assert list_drafts(ann) == sorted(["if-2", draft.integration.slug])


@pytest.mark.parametrize("group", ["administrators", "architects"])
def test_the_team_of_a_system_is_asked_for_once(ann, group):
    import_sheet(SHEET, ann)
    person = sample_data.create_person("pat", "Pat", group="architects")
    if group == "administrators":
        person.groups.add(*sample_data.create_person("root", "Root", group=group).groups.all())
    visitor = Visitor(person, [])
    fields = {"start": "rest", "consumer": "Shop", "provider": "payment-service"}
    visitor.send(fields | {"consumer_team": "Checkout"}, "/integrations/new/")
    is_kept = group == "administrators"
    assert System.objects.filter(slug="shop", team__slug="checkout").exists() == is_kept
    assert Event.objects.filter(kind="system.changed", actor=person).exists() == is_kept
    visitor.open("/integrations/new/?consumer=Shop")
    assert ("Who runs it?" in text(visitor.page)) != is_kept
    proposal = {box["name"]: box["value"] for box in visitor.html.select(".owner [checked]")}
    visitor.send(fields | proposal | {"name": "Second"}, "/integrations/new/")
    assert load_documents()["second"]["parties"][0]["team"] == "checkout"
    # The proposal was for another system than the one that is sent.
    visitor.send(fields | proposal | {"name": "Third", "consumer": "Stock"}, "/integrations/new/")
    assert "team" not in load_documents()["third"]["parties"][0]


@pytest.mark.long("review")
def test_the_page_that_submits_many_proposes_a_team_and_keeps_the_answer(ann):
    import_sheet(SHEET, ann)
    admin = sample_data.create_person("root", "Root", group="administrators")
    admin.groups.add(*ann.groups.all())
    import_sheet(b"ID,Consumer,Provider,Provider team\nIF-3,Shop,Ledger,Payments\n", ann)
    visitor = open_submission(admin)
    visitor.press("Save in the drafts", form(visitor.page, "preview") | {"team-of-shop": "Checkout"})
    teams = dict(System.objects.filter(slug__in=("shop", "ledger", "stock")).values_list("slug", "team__slug"))
    assert teams == {"shop": "checkout", "ledger": "payments", "stock": None}


@pytest.mark.long("review")
def test_what_a_column_of_retries_leaves_open_is_stated_once(ann):
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})
    import_sheet(RETRIES, ann)
    visitor = open_submission(ann)
    assert "2 are left out" in text(visitor.page)
    before = load_documents()
    answer_for_all(visitor, {"retry_on_network_errors": "yes", "retry_on_statuses": "502, soon"}, status=400)
    assert "Statuses to retry" in visitor.html.select("[role=alert]")[0].text and load_documents() == before
    answer_for_all(visitor, {"retry_on_statuses": "502, 503"})
    # The rules only ask how long to wait once something is retried.
    answer_for_all(visitor, {"strategy": "fixed", "jitter": "full"})
    answer_for_all(visitor, {"base_delay_ms": "0.2 s"})
    assert "4 drafts are ready" in text(visitor.page), text(visitor.page)
    retries = {}
    for draft in Revision.objects.select_related("integration"):
        retry = draft.record.contracts[0].policy.retry
        retries[draft.integration.slug] = retry.retry_on_statuses, retry.retry_on_network_errors, retry.base_delay_ms
    stated = (502, 503)
    assert retries == {
        "if-1": (stated, True, 200),
        "if-2": (stated, False, 200),
        "if-3": (stated, True, 200),
        "if-4": ((), None, None),
    }
