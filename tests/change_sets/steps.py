"""What the tests of change sets do as users."""

import re
from datetime import timedelta

from django.core import mail
from django.db.models import F

from registry.authoring import integrations, revisions
from registry.change_sets import runs, starting
from registry.models import ChangeSet, ChangeSetRun, Integration, OutboxMessage
from registry.notifications import outbox
from registry.review import submitting
from tests import sample_data
from tests.console.browsing import form, markup, sign_in

URL = "contracts[*].base_urls[production].url"
NEW_URL = "https://pay.example.org/v1"


def submit_alone(draft, by, **options):
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="Why", justification="Agreed", **options)


def add_approved(slug, by, sign, document=None):
    integration = integrations.create(name=slug, slug=slug, document=document or sample_data.build_document(), by=by)
    sign(submit_alone(integration.current, by))
    return Integration.objects.get(slug=slug)


def edit(slug, change, by):
    draft = revisions.start_draft(Integration.objects.get(slug=slug), by=by)
    change(draft.document)
    return revisions.save(draft, draft.document, by=by, if_match=draft.etag)


def work() -> None:
    while ChangeSetRun.objects.filter(finished_at=None).exists():
        runs.continue_all()


def start(by, **source):
    change_set = starting.start_from(starting.Source(**source or {"values": {URL: NEW_URL}}), by=by)
    work()
    return change_set


def open_page(person, suffix: str = ""):
    return sign_in(person).get(f"/change-sets/{ChangeSet.objects.latest('pk').pk}/{suffix}")


def list_boxes(page, *, only_ticked: bool = True):
    boxes = re.findall(r'<input type="checkbox" name="chosen" value="([^"]*)"([^>]*)>', markup(page))
    return [value for value, rest in boxes if "checked" in rest or not only_ticked]


def post(person, action: str, fields):
    url = f"/change-sets/{ChangeSet.objects.latest('pk').pk}/{action}"
    return sign_in(person).post(url, {"password": person.username} | fields, follow=True)


def send_preview(person, action: str = "submit/", **typed):
    page = open_page(person)
    fields = form(page, "preview") | {"chosen": list_boxes(page), "reason": "It moves.", "password": person.username}
    fields |= {name: "Agreed" for name in fields if name.startswith("why-")}
    return post(person, action, fields | typed)


def sign_all(*people) -> None:
    for person in people:
        if chosen := list_boxes(open_page(person), only_ticked=False):
            post(person, "sign/", {"chosen": chosen})
            work()


def deliver_mails(after=timedelta(minutes=1)):
    """Return the mails that are sent once this time has passed."""
    OutboxMessage.objects.update(created_at=F("created_at") - after, next_attempt_at=F("next_attempt_at") - after)
    mail.outbox = []
    outbox.deliver()
    return mail.outbox
