"""No comment or edit lands on another row of a version that release 0.5.0 saved without its identities."""

from importlib import import_module

import pytest
from django.db import IntegrityError, transaction

from registry.audit import integrity
from registry.authoring import revisions
from registry.design.record import documents
from registry.models import PendingComment, Revision, Thread
from registry.review import pending, threads
from tests import database
from tests.console.browsing import sign_in
from tests.console.document.blocks import Window, load_revision

RENEW_IDENTITIES = import_module("registry.migrations.0169_renew_lost_identities").RENEW_IDENTITIES
COMMENTED = "contracts[payments-api].errors[401].code"


def migrate():
    with database.as_owner() as cursor:
        cursor.execute("SET CONSTRAINTS ALL IMMEDIATE")
        cursor.execute(RENEW_IDENTITIES)
        cursor.execute("SET CONSTRAINTS ALL DEFERRED")


def remember_hash():
    """Releases up to 0.11.0 stored the hash of the record with its identities."""
    draft = load_revision()
    Revision.objects.update(stored_identities=draft.stored_identities | {"hash": draft.content_hash})


@pytest.mark.slow
def test_edits_and_comments_keep_off_other_rows(draft, ann, cora):
    window = Window(sign_in(ann))
    window.type("sla.rto", "1 hour")
    threads.open_thread(draft, path=COMMENTED, text="Odd.", by=cora)
    pending.add(draft, path=COMMENTED, text="Later.", by=cora)
    remember_hash()
    document = load_revision().document
    del document["contracts"][0]["errors"][0]
    Revision.objects.update(document=document, content_hash=documents.hash_plain(document))

    migrate()

    assert window.type("contracts.0.errors.1.notes", "Mine")["unsaved"][0]["reason"] == "gone"
    window.look()
    window.type("contracts.0.name", "cards")
    for comment in (Thread.objects.get(), PendingComment.objects.get()):
        assert load_revision().find_pointer(comment.place, comment.path) == COMMENTED.replace("payments-api", "cards")
    assert [window.press("undo")["remarks"][0][:8] for _ in range(2)] == ["Undone: ", "You have"]
    assert load_revision().document == document


@pytest.mark.slow
def test_a_draft_with_its_identities_keeps_its_history(draft, ann):
    Window(sign_in(ann)).press("delete", "contracts.0.errors.0")
    remember_hash()
    identities = load_revision().identities
    migrate()
    assert (load_revision().identities, draft.edits.count()) == (identities, 1)


def test_an_approved_version_hands_on_no_lost_identities_and_stays_frozen(approved, ann):
    with database.without_triggers():
        Revision.objects.update(stored_identities={"hash": "0" * 64, "lists": {"contracts.~0.errors": ["~old"]}})
    migrate()
    approved.refresh_from_db()
    assert revisions.start_draft(approved, by=ann).find_place_id(COMMENTED)
    assert integrity.verify().is_intact
    with pytest.raises(IntegrityError, match="revision_approved_never_changes"), transaction.atomic():
        Revision.objects.filter(state="approved").update(change_note="Changed")
