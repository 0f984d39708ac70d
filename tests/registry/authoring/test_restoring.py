"""Restoring an older version into a draft: only by users who may edit it, and without losing other changes."""

import re
from collections.abc import Callable
from typing import Any

import pytest

from registry.authoring import lifecycle, revisions
from registry.design.record import upgrades
from registry.design.record.upgrades import FORMAT
from registry.models import Contribution, Event, Integration, Person, Review, Revision, Version, find_version
from registry.review import reviews, submitting
from registry.support.errors import Conflict, Invalid, NotAllowed, Stale
from tests import sample_data
from tests.states import shared_fixture

Signs = Callable[..., None]
RENAMED = {"overview": {"purpose": "Something else."}, "sla": {"rto": "PT4H"}}


def get_version(integration: Integration, name: str) -> Version:
    match = find_version(Integration.objects.get(pk=integration.pk), name)
    assert match is not None
    return match


def create_draft(integration: Integration, *, by: Person, **sections: Any) -> Revision:
    """Create the next draft with these sections."""
    draft = revisions.start_draft(integration, by=by)
    return revisions.save(draft, sample_data.build_document(**sections), by=by, if_match=draft.etag)


@shared_fixture
def second(approved: Integration, ann: Person, sign: Signs) -> Integration:
    """An integration with 1.1 in force, whose content differs from 1.0."""
    draft = create_draft(approved, by=ann, overview=sample_data.DOCUMENT["overview"] | {"purpose": "Something else."})
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Other words"))
    return Integration.objects.select_related("current", "in_force").get(pk=approved.pk)


@pytest.mark.long("authoring")
def test_restoring_starts_a_draft_with_the_old_content(second: Integration, ann: Person) -> None:
    old = get_version(second, "1.0")
    draft = revisions.restore(second, old, by=ann)
    assert (draft.version, draft.state, draft.based_on) == ("1.2", "draft", second.in_force)
    assert draft.content_hash == old.content_hash
    assert Contribution.objects.filter(revision=draft, person=ann).exists()
    event = Event.objects.filter(chain=second.slug).latest("id")
    assert (event.kind, event.subject) == ("revision.restored", f"integration/{second.slug}/1.2")
    assert {name: event.details[name] for name in ("restored", "based_on")} == {"restored": "1.0", "based_on": "1.1"}
    assert [change["path"] for change in event.details["changes"]] == ["overview.purpose"]


@pytest.mark.slow
def test_only_the_sections_asked_for_are_restored(second: Integration, ann: Person) -> None:
    draft = create_draft(second, by=ann, **RENAMED)
    restored = revisions.restore(second, get_version(second, "1.0"), by=ann, sections=["sla"], if_match=draft.etag)
    assert restored.document == sample_data.build_document(overview=RENAMED["overview"])
    event = Event.objects.filter(chain=second.slug).latest("id")
    assert (event.kind, event.details["sections"]) == ("revision.restored", ["sla"])
    assert event.details["before"]["etag"] == draft.etag


def test_open_draft_is_only_overwritten_with_its_etag(second: Integration, ann: Person) -> None:
    draft = create_draft(second, by=ann, **RENAMED)
    for etag in ("", '"1-0000000000000000"'):
        with pytest.raises(Stale):
            revisions.restore(second, get_version(second, "1.0"), by=ann, if_match=etag)
    assert Revision.objects.get(pk=draft.pk).content_hash == draft.content_hash


def test_restoring_identical_content_adds_no_event(second: Integration, ann: Person) -> None:
    draft = revisions.restore(second, get_version(second, "1.0"), by=ann)
    events = Event.objects.count()
    again = revisions.restore(second, get_version(second, "1.0"), by=ann, if_match=draft.etag)
    assert (again.etag, Event.objects.count()) == (draft.etag, events)


def test_version_in_force_cannot_be_restored(second: Integration, ann: Person) -> None:
    with pytest.raises(Conflict, match=re.escape("The approved version 1.1 is identical")):
        revisions.restore(second, get_version(second, "in-force"), by=ann)
    assert Revision.objects.filter(integration=second).count() == 2


@pytest.mark.slow
def test_withdrawn_and_edited_version_can_be_restored(review: Review, ann: Person) -> None:
    integration = review.integration
    reviews.withdraw(review, by=ann, reason="Too early")
    draft = Revision.objects.get(pk=review.revision_id)
    draft = revisions.save(draft, RENAMED, by=ann, if_match=draft.etag)
    restored = revisions.restore(integration, get_version(integration, "0.1"), by=ann, if_match=draft.etag)
    assert (restored.version, restored.content_hash) == ("0.2", review.content_hash)


@pytest.mark.slow
def test_restoring_is_refused_in_review_and_after_retirement(second: Integration, ann: Person) -> None:
    draft = create_draft(second, by=ann)
    draft = revisions.save(draft, sample_data.build_document(), by=ann, if_match=draft.etag)
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Back")
    with pytest.raises(Conflict, match="in review"):
        revisions.restore(second, get_version(second, "1.0"), by=ann, if_match=draft.etag)
    reviews.withdraw(review, by=ann, reason="No")
    lifecycle.retire(second, by=ann, reason="Replaced")
    with pytest.raises(Conflict, match="retired"):
        revisions.restore(second, get_version(second, "1.0"), by=ann, if_match=draft.etag)


def test_restoring_needs_permission_and_known_sections(second: Integration, ann: Person, zoe: Person) -> None:
    with pytest.raises(NotAllowed):
        revisions.restore(second, get_version(second, "1.0"), by=zoe)
    with pytest.raises(Invalid) as raised:
        revisions.restore(second, get_version(second, "1.0"), by=ann, sections=["contracts", "nothing"])
    assert [problem.path for problem in raised.value.problems] == ["sections"]


def test_old_document_format_is_upgraded_on_restore(
    second: Integration, ann: Person, without_triggers: Callable[[str], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    without_triggers("UPDATE registry_revision SET format = 0 WHERE major = 1 AND minor = 0")
    monkeypatch.setitem(upgrades.UPGRADES, 0, lambda old: old | {"sla": {"rto": "PT8H"}})
    draft = revisions.restore(second, get_version(second, "1.0"), by=ann)
    assert (draft.format, draft.document["sla"]) == (FORMAT, {"rto": "PT8H"})
