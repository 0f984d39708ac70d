"""Undoing mistakes: renaming, discarding a draft, deleting a proposal, and removing files that nothing names."""

from io import StringIO

import pytest
from django.core.management import call_command

from registry.authoring import attachments, corrections, descriptions, integrations, revisions, uploads
from registry.models import AttachedFile, Comment, Event, Integration, Notice, Release, Review, Revision, SignOff
from registry.review import reviews, threads
from registry.support.errors import Conflict, Invalid, NotAllowed, Stale
from tests import states
from tests.console.browsing import edit, form, sign_in, text
from tests.drafts import save_section

SLUG = "orders-to-payments"
API = f"/api/v1/integrations/{SLUG}"


def verify_everything():
    call_command("verify", "--all", stdout=StringIO())
    call_command("verify_trail", stdout=StringIO())


def start_edit(integration, by, project="Typo"):
    draft = revisions.start_draft(integration, by=by)
    overview = draft.document["overview"] | {"project": project}
    return save_section(draft, "overview", overview, by=by, if_match=draft.etag)


def test_renaming_keeps_slug_signatures_and_served_settings(approved, ann):
    served = list(Release.objects.values_list("sha256", flat=True))
    response = sign_in(ann).patch(API, {"name": " Zahlungen für Kunden "}, content_type="application/json")
    assert (response.json()["name"], response.json()["slug"]) == ("Zahlungen für Kunden", SLUG)
    assert list(Release.objects.values_list("sha256", flat=True)) == served
    assert "Zahlungen für Kunden" in text(sign_in(ann).get("/integrations/?q=kunden"))
    assert "Zahlungen für Kunden" in text(sign_in(ann).get("/search/?q=kunden"))
    assert Event.objects.get(kind="integration.renamed").details["before"] == {"name": "Orders to payments"}
    verify_everything()


@pytest.mark.parametrize("name", ["", " ", "x" * 201, "a\x00b"])
def test_a_name_is_one_short_line(approved, ann, name):
    with pytest.raises(Invalid):
        corrections.rename(approved, name, by=ann)


def test_only_writers_correct(draft, mallory):
    for correct in (
        lambda: corrections.rename(draft.integration, "Mine", by=mallory),
        lambda: corrections.discard_draft(draft, by=mallory),
        lambda: corrections.delete(draft.integration, by=mallory),
    ):
        with pytest.raises(NotAllowed):
            correct()


@pytest.mark.long("authoring")
def test_a_discarded_draft_leaves_nothing_but_its_events(approved, ann):
    start_edit(approved, ann)
    assert sign_in(ann).delete(f"{API}/revisions/draft").status_code == 204
    approved.refresh_from_db()
    assert (approved.current_id, approved.project != "Typo") == (approved.in_force_id, True)
    assert sign_in(ann).get(f"{API}/revisions/draft").status_code == 404
    assert sign_in(ann).delete(f"{API}/revisions/1.0").status_code == 409
    assert revisions.start_draft(approved, by=ann).version == "1.1"
    verify_everything()


@pytest.mark.long("authoring")
def test_a_draft_that_someone_saved_meanwhile_is_not_discarded(approved, ann):
    draft = revisions.start_draft(approved, by=ann)
    browser = sign_in(ann)
    fields = form(browser.get(f"/integrations/{SLUG}/discard/"))
    save_section(draft, "sla", {"rto": "PT2H"}, by=ann, if_match=draft.etag)
    assert browser.post(f"/integrations/{SLUG}/discard/", fields).status_code >= 400
    with pytest.raises(Stale):
        corrections.discard_draft(draft, by=ann, if_match=draft.etag)
    page = browser.post(
        f"/integrations/{SLUG}/discard/", form(browser.get(f"/integrations/{SLUG}/discard/")), follow=True
    )
    assert "The draft is discarded." in text(page)


@pytest.mark.long("authoring")
def test_what_was_signed_outlives_its_discarded_draft(approved, ann, sign):
    review = states.submit(start_edit(approved, ann), by=ann)
    sign(review, "author")
    with pytest.raises(Conflict, match="in review"):
        corrections.discard_draft(review.revision, by=ann)
    reviews.withdraw(review, by=ann, reason="Not needed")
    corrections.discard_draft(review.revision, by=ann)
    assert not Notice.objects.filter(kind="review.withdrawn", read_at=None).exists()
    discarded = Revision.objects.get(pk=review.revision_id)
    assert (discarded.state, SignOff.objects.filter(review=review).count()) == ("discarded", 1)
    with pytest.raises(Conflict, match="is discarded"):
        save_section(discarded, "sla", {}, by=ann, if_match=discarded.etag)
    for page in ("", "changes/", "review/", "design/", "design/?revision=1.2", "diff/?to=1.1"):
        assert sign_in(ann).get(f"/integrations/{SLUG}/{page}", follow=True).status_code == 200, page
    assert [row["state"] for row in sign_in(ann).get(f"{API}/revisions").json()["items"]] == ["discarded", "approved"]
    sign(states.submit(start_edit(Integration.objects.get(), ann, "Better"), by=ann))
    assert Revision.objects.get(state="approved").version == "1.3"
    verify_everything()


@pytest.mark.slow
@pytest.mark.parametrize("has_comment", [False, True])
def test_the_next_draft_inherits_no_description_from_a_discarded_one(approved, ann, cora, has_comment):
    draft = revisions.start_draft(approved, by=ann)
    [description] = uploads.read(b"openapi: 3.1.0\ninfo: {title: Wrong API}", "api.yaml").descriptions
    descriptions.save(draft, description, by=ann)
    if has_comment:
        threads.open_thread(draft, path="sla", text="Why?", by=cora)
    assert len(descriptions.load_hashes(draft)) == 1
    corrections.discard_draft(draft, by=ann)
    assert descriptions.load_hashes(revisions.start_draft(approved, by=ann)) == {}


@pytest.mark.long("authoring")
def test_a_proposal_is_deleted_with_its_reviews_and_its_slug_is_free_again(review, ann, cora, sign):
    sign(review, "author")
    threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
    assert sign_in(ann).delete(API).status_code == 409
    reviews.request_changes(review, by=cora, comment="This exists already.")
    assert sign_in(ann).delete(f"{API}/revisions/draft").status_code == 409
    assert sign_in(ann).delete(API).status_code == 204
    assert [model.objects.count() for model in (Integration, Revision, Review, Comment, Notice)] == [0] * 5
    assert Event.objects.filter(chain=SLUG).latest("sequence").kind == "integration.deleted"
    assert "Integration deleted" in text(sign_in(ann).get("/trail/"))
    verify_everything()
    integrations.create(name="Again", slug=SLUG, by=ann)
    verify_everything()


def test_what_was_approved_is_never_deleted(approved, ann):
    revisions.start_draft(approved, by=ann)
    assert "Retire it instead." in sign_in(ann).delete(API).content.decode()


@pytest.mark.long("authoring")
def test_the_console_renames_and_deletes(draft, ann):
    browser = sign_in(ann)
    assert "Payments" in text(edit(browser, f"/integrations/{SLUG}/rename/", {"name": "Payments"}, follow=True))
    page = browser.get(f"/integrations/{SLUG}/discard/")
    assert "Delete Payments? The draft, reviews and comments of orders-to-payments are lost" in text(page)
    assert "Payments is deleted." in text(browser.post(f"/integrations/{SLUG}/discard/", form(page), follow=True))


@pytest.mark.slow
def test_a_system_is_deleted_once_nothing_uses_it(draft, ann, ada):
    url = "/systems/payment-service/delete/"
    assert f'href="{url}"' in sign_in(ada).get("/systems/payment-service/edit/").content.decode()
    assert "is in use by" in text(sign_in(ada).post(url, {"sent": ""}))
    corrections.delete(draft.integration, by=ann)
    assert "Payment Service is deleted." in text(sign_in(ada).post(url, follow=True))


@pytest.mark.slow
def test_files_are_removed_30_days_after_the_last_version_named_them(approved, ann, without_triggers):
    def pass_days(days):
        attachments.prune()
        without_triggers(f"UPDATE registry_attachedfile SET unnamed_since = unnamed_since - interval '{days} days'")
        attachments.prune()
        return sorted(bytes(content) for content in AttachedFile.objects.values_list("content", flat=True))

    draft = revisions.start_draft(approved, by=ann)
    attachments.attach(draft, {"a.txt": b"reviewed"}, by=ann)
    reviews.withdraw(states.submit(Revision.objects.get(pk=draft.pk), by=ann), by=ann, reason="Wrong file")
    for content in (b"mistake", b"back again", b"current"):
        attachments.attach(draft, {"a.txt": content}, by=ann)
    assert len(pass_days(29)) == 4
    attachments.attach(draft, {"b.txt": b"back again"}, by=ann)
    assert pass_days(2) == [b"back again", b"current", b"reviewed"]
