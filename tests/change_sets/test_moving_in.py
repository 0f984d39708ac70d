"""A company moves its wiki and its sheet into an empty registry."""

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile

from registry.models import Integration, SignOff
from registry.set_up import organisation
from tests import sample_data
from tests.change_sets import steps
from tests.console.browsing import form, text
from tests.console.importing import wiki_pages
from tests.console.visitors import Visitor

pytestmark = [pytest.mark.slow, pytest.mark.django_db]
PAGE_COUNT, ROW_COUNT, MAX_SCREENS = 50, 5, 15


@pytest.mark.long("review")
def test_fifty_pages_and_a_sheet_are_approved_in_fifteen_screens():
    author = sample_data.create_person("author", "Ada Author", group="administrators")
    approver = sample_data.create_person("approver", "Abe Approver", group="approvers")
    environments = ["Staging", "Production"]
    organisation.set_up(
        name="Co", own_name=author.name, environments=environments, review_mode="one_approver", by=author
    )
    screens: list[str] = []
    ada = Visitor(author, screens)

    ada.open("/landscape/import/")
    ada.send({"file": SimpleUploadedFile("interfaces.csv", wiki_pages.SHEET.encode())})
    ada.send(form(ada.page, "assignments") | {"means:caller": "source"})

    ada.open("/integrations/new/")
    ada.send({"file": [SimpleUploadedFile(*wiki_pages.write_page(number)) for number in range(PAGE_COUNT)]})
    fields = form(ada.page, "documents")
    fields |= wiki_pages.answer_systems(fields) | {"protocol-all": "rest", "criticality-all": "medium"}
    ada.press("Import the documents", fields, status=400)
    assert "An integration already has the systems that you typed" in text(ada.page)
    fields = form(ada.page, "documents")
    ada.press("Import the documents", fields | {name: "~new" for name in fields if name.startswith("target-")})
    assert f"{PAGE_COUNT} integrations" in text(ada.page)

    ada.open("/integrations/")
    ada.press("Submit…", {"all": "on", "query": ""})
    fields = form(ada.page, "preview") | {"chosen": steps.list_boxes(ada.page)}
    fields |= {"protocol-all": "database", "criticality-all": "low", "team": "Operations"}
    fields |= {name: "customers.changed" for name in fields if name.startswith("topic-")}
    fields |= {name: "data-lake" for name in fields if name.startswith("consumer-")}
    ada.press("Save in the drafts", fields)
    assert f"{PAGE_COUNT + ROW_COUNT} drafts are ready" in text(ada.page), text(ada.page)[:3000]
    fields = form(ada.page, "preview") | {"chosen": steps.list_boxes(ada.page), "reason": "Moved", "password": "author"}
    ada.press("Sign and submit", fields | {name: "As it runs today" for name in fields if name.startswith("why-")})

    abe = Visitor(approver, screens)
    abe.open("/")
    abe.follow("Drafts for review")
    assert steps.list_boxes(abe.page) == []
    abe.follow("Select all")
    abe.press("Sign the ticked records", {"chosen": steps.list_boxes(abe.page), "password": "approver"})

    assert Integration.objects.exclude(in_force=None).count() == Integration.objects.count() == PAGE_COUNT + ROW_COUNT
    assert SignOff.objects.count() == 2 * (PAGE_COUNT + ROW_COUNT)
    assert len(screens) <= MAX_SCREENS, screens
