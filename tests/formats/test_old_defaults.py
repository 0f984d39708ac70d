"""Nobody signs the values that release 0.6.0 put into a draft without being told of them."""

import json
from importlib import import_module
from types import SimpleNamespace

import pytest
from django.apps import apps
from django.db import connection

from registry.audit import integrity
from registry.authoring import putting_aside, revisions, taking_up
from registry.models import DraftEdit, Person, Revision, Thread
from registry.review import reviews, submitting, threads
from tests import database, sample_data
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import DESIGN, SLUG, Window, load_revision
from tests.drafts import save_section

MIGRATION = import_module("registry.migrations.0170_comment_on_old_defaults")
ADDRESSES = [
    "overview.criticality",
    "contracts.0.idempotency_header",
    "contracts.0.errors.1.action",
    "contracts.7.name",
]
"""The last one has no value, as after a save by release 0.5.0."""


def migrate(addresses=ADDRESSES):
    with database.with_dropped_column("registry_revision", "defaults", f"jsonb DEFAULT '{json.dumps(addresses)}'"):
        MIGRATION.open_threads(apps, SimpleNamespace(connection=connection))


@pytest.mark.slow
def test_the_last_signature_waits_until_the_defaults_are_confirmed(draft, ann, cora, sign):
    migrate()

    assert Thread.objects.get().comments.get().text.splitlines()[2:] == [
        'contracts > payments-api > errors > 401: action = "refresh_credentials_and_retry_once"',
        'contracts > payments-api: idempotency header = "Idempotency-Key"',
        'overview: criticality = "low"',
    ]
    assert load_revision().etag == draft.etag and integrity.verify().is_intact
    assert 'header = "Idempotency-Key"' in text(sign_in(ann).get(DESIGN))
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First.", justification="As agreed.")
    assert 'header = "Idempotency-Key"' in text(sign_in(cora).get(f"/integrations/{SLUG}/review/"))
    sign(review, "author", "consumer_lead", "provider_lead", "platform")
    with pytest.raises(reviews.UnresolvedThreads):
        sign(review, "approver")
    threads.resolve(Thread.objects.get(), by=ann)
    sign(review, "approver")
    assert load_revision().state == Revision.State.APPROVED


def test_a_draft_that_was_put_aside_returns_with_the_thread(approved, ann):
    draft = revisions.start_draft(approved, by=ann)
    draft_aside = putting_aside.put_aside(draft, by=ann)
    migrate()
    assert taking_up.take_up(draft_aside, by=ann, seen_version="1.0", sides={}).threads.count() == 1


def test_an_author_who_is_still_here_can_resolve_the_thread(draft, ann):
    ben = sample_data.create_person("ben", "Ben Osei", group="lead-architects")
    save_section(draft, "consistency", {"model": "strong"}, by=ben, if_match=draft.etag)
    Person.objects.filter(pk=ann.pk).update(is_active=False)
    migrate()
    assert threads.resolve(Thread.objects.get(), by=ben).is_resolved


def test_a_draft_without_defaults_gets_no_thread(draft):
    migrate(addresses=[])
    assert not Thread.objects.exists()


@pytest.mark.slow
def test_an_edit_of_a_marked_value_can_be_undone(draft, ann):
    window = Window(sign_in(ann))
    window.type("overview.purpose", "Other words.")
    [change] = DraftEdit.objects.get().changes
    DraftEdit.objects.update(changes=[change | {"before": [change["before"][0], True]}])
    window.press("undo")
    assert load_revision().document == draft.document
