"""Submits and reads a review in the console."""

from registry.authoring import revisions
from registry.models import Integration, Notice, Review
from tests.console.browsing import form, sign_in, text


def open_submit_page(author, sections):
    integration = Integration.objects.get()
    draft = integration.revisions.filter(state="draft").first() or revisions.start_draft(integration, by=author)
    revisions.save(draft, draft.document | sections, by=author, if_match=draft.etag)
    return sign_in(author).get(f"/integrations/{integration.slug}/submit/")


def submit_in_console(author, sections, **typed):
    page = open_submit_page(author, sections)
    fields = form(page, "submit") | {"change_note": "Why", "justification": "Agreed", "later": "1"} | typed
    page.client.post(page.request["PATH_INFO"], fields)
    return Review.objects.open().get()


def read_review(person, **fields):
    url = f"/integrations/{Integration.objects.get().slug}/review/"
    return text(sign_in(person).post(url, fields, follow=True) if fields else sign_in(person).get(url))


def read_notice(person, kind="review.opened"):
    return Notice.objects.filter(person=person, kind=kind).latest("pk").text
