"""Drafts are created, saved with If-Match, and submitted."""

import pytest
from django.db import transaction

from registry.authoring import integrations, lifecycle, revisions
from registry.design.record.findings import Problem
from registry.models import (
    Contribution,
    Event,
    IndexedContract,
    IndexedEvent,
    IndexedFinding,
    IndexedParty,
    IndexedTopic,
    Integration,
    OutboxMessage,
    Person,
    Review,
    Revision,
    SearchEntry,
)
from registry.review import reviews, submitting
from registry.support.errors import Conflict, Invalid, NotAllowed, Stale
from tests import sample_data
from tests.drafts import save_section

pytestmark = pytest.mark.quick

YEARS_LONG = {"authentication": {"type": "api_key", "header": "X-API-Key", "rotation_period": "P730D"}}
WARNED = sample_data.build_document(contracts=[sample_data.DOCUMENT["contracts"][0] | YEARS_LONG])


def test_a_new_integration_begins_with_draft_0_1(catalog: sample_data.Catalog, ann: Person) -> None:
    integration = integrations.create(name="Orders", slug="orders", project="Renewal", by=ann)
    draft = Revision.objects.get(integration=integration)
    assert integration.current == draft
    assert (draft.version, draft.number, draft.state, draft.lock_version) == ("0.1", 1, "draft", 1)
    assert draft.document == {"overview": {"project": "Renewal"}}
    assert (integration.state, integration.project, integration.in_force) == ("proposed", "Renewal", None)
    event = Event.objects.get(chain="orders")
    assert (event.kind, event.subject, event.actor) == ("integration.created", "integration/orders", ann)


@pytest.mark.parametrize(
    ("name", "slug", "path"),
    [
        ("", "orders", "name"),
        ("two\nlines", "orders", "name"),
        ("nul\x00", "orders", "name"),
        ("x" * 201, "orders", "name"),
        ("half \ud800", "orders", "name"),
        ("Orders", "Or ders", "slug"),
        ("Orders", "", "slug"),
        ("Orders", "registry", "slug"),
        ("Orders", "new", "slug"),
        ("Orders", "x" * 101, "slug"),
        ("Orders", "orders-to-payments", "slug"),
    ],
)
def test_invalid_name_or_slug_is_refused_by_field(
    integration: Integration, ann: Person, name: str, slug: str, path: str
) -> None:
    with pytest.raises(Invalid) as refusal:
        integrations.create(name=name, slug=slug, by=ann)
    assert [problem.path for problem in refusal.value.problems] == [path]
    assert Integration.objects.count() == 1
    assert Event.objects.exclude(chain="registry").count() == 1


def test_only_an_architect_writes(draft: Revision, ann: Person, mallory: Person) -> None:
    mallory.is_superuser = mallory.is_staff = True
    mallory.save()
    for action in (
        lambda: integrations.create(name="x", slug="x", by=mallory),
        lambda: revisions.save(draft, {}, by=mallory, if_match=draft.etag),
        lambda: save_section(draft, "overview", {}, by=mallory, if_match=draft.etag),
        lambda: submitting.submit(draft, by=mallory, if_match=draft.etag, change_note="x"),
        lambda: revisions.start_draft(draft.integration, by=mallory),
        lambda: lifecycle.retire(draft.integration, by=mallory, reason="Replaced"),
    ):
        with pytest.raises(NotAllowed):
            action()
    assert list(Event.objects.exclude(chain="registry").values_list("kind", flat=True)) == ["integration.created"]


def test_saving_replaces_the_document_and_records_the_changes(draft: Revision, ann: Person, ada: Person) -> None:
    before = draft.etag
    ada.groups.add(sample_data.get_group("lead-architects"))
    overview = sample_data.DOCUMENT["overview"] | {"criticality": "medium"}
    saved = revisions.save(draft, sample_data.build_document(overview=overview), by=ada, if_match=before)
    assert (saved.lock_version, saved.record.overview.criticality) == (2, "medium")
    assert Revision.objects.get().document == sample_data.build_document(overview=overview)
    assert Integration.objects.get().criticality == "medium"
    assert set(Contribution.objects.values_list("person__username", flat=True)) == {"ann", "ada"}
    event = Event.objects.exclude(chain="registry").first()
    assert event is not None
    assert (event.kind, event.subject) == ("revision.saved", "integration/orders-to-payments/0.1")
    assert event.details["before"]["etag"] == before
    assert event.details["after"]["etag"] == saved.etag
    assert event.details["changes"] == [
        {"path": "overview.criticality", "kind": "changed", "before": "low", "after": "medium"}
    ]


def test_saving_identical_content_changes_nothing(draft: Revision, ada: Person) -> None:
    ada.groups.add(sample_data.get_group("lead-architects"))
    updated_at = Integration.objects.get().updated_at
    saved = revisions.save(draft, sample_data.build_document(), by=ada, if_match=draft.etag)
    assert saved.etag == draft.etag
    assert Integration.objects.get().updated_at == updated_at
    assert Event.objects.exclude(chain="registry").count() == 1
    assert not Contribution.objects.filter(person=ada).exists()


def test_stale_save_is_refused_with_the_current_document(draft: Revision, ann: Person) -> None:
    seen = draft.etag
    current = save_section(draft, "sla", {"rto": "PT4H"}, by=ann, if_match=seen)
    for stale in (seen, "", "*", '"1-"'):
        with pytest.raises(Stale) as refusal:
            revisions.save(draft, {}, by=ann, if_match=stale)
        assert refusal.value.current_etag == current.etag
        assert refusal.value.current_document == sample_data.build_document(sla={"rto": "PT4H"})


def test_invalid_document_is_refused_by_field(draft: Revision, ann: Person) -> None:
    with pytest.raises(Invalid) as refusal:
        revisions.save(draft, {"overview": {"type": "magic"}, "colour": 1}, by=ann, if_match=draft.etag)
    assert sorted(problem.path for problem in refusal.value.problems) == ["colour", "overview.type"]
    assert Revision.objects.get().etag == draft.etag


def test_index_matches_the_record(draft: Revision, ann: Person, catalog: sample_data.Catalog) -> None:
    document = sample_data.build_document(
        parties=[{"role": "consumer", "system": "order-service", "team": "checkout"}, {"system": "unknown-system"}],
        topics=[{"name": "orders.events", "kind": "topic", "broker": "kafka", "partitions": 12, "key": "tenantId"}],
        events=[{"name": "order.PLACED", "type": "com.example.order.placed", "published_by": "order-service"}],
    )
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    assert list(
        IndexedParty.objects.order_by("id").values_list("role", "system_slug", "system__slug", "team_slug")
    ) == [("consumer", "order-service", "order-service", "checkout"), ("", "unknown-system", None, "")]
    assert list(IndexedContract.objects.values_list("name", "protocol", "consumer_slug", "provider_slug")) == [
        ("payments-api", "rest", "order-service", "payment-service")
    ]
    assert list(IndexedTopic.objects.values_list("name", "kind", "broker", "partitions", "key")) == [
        ("orders.events", "topic", "kafka", 12, "tenantId")
    ]
    assert list(IndexedEvent.objects.values_list("name", "type", "publisher_slug")) == [
        ("order.PLACED", "com.example.order.placed", "order-service")
    ]


def test_submitting_freezes_the_text_and_asks_the_reviewers(draft: Revision, ann: Person, zoe: Person) -> None:
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note=" First version ")
    draft.refresh_from_db()
    assert (draft.state, draft.change_note) == ("in_review", "First version")
    assert (review.state, review.round, review.version, review.change_note) == ("open", 1, "0.1", "First version")
    assert (review.document, review.content_hash) == (draft.document, draft.content_hash)
    assert review.section_hashes == draft.section_hashes
    event = Event.objects.exclude(chain="registry").first()
    assert event is not None
    assert (event.kind, event.details["content_hash"]) == ("revision.submitted", review.content_hash)
    mails = OutboxMessage.objects.filter(kind="mail")
    assert sorted(mail.payload["to"].partition("@")[0] for mail in mails) == ["cora", "ivy", "paul", "zoe"]


def test_errors_stop_a_submission_and_name_each_field(draft: Revision, ann: Person) -> None:
    draft = revisions.save(draft, {}, by=ann, if_match=draft.etag)
    with pytest.raises(Invalid) as refusal:
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x")
    assert {"overview.type", "overview.criticality", "overview.purpose"} <= {
        problem.path for problem in refusal.value.problems
    }
    assert Revision.objects.get().state == "draft"
    assert not Review.objects.exists()


def test_submission_needs_a_change_note(draft: Revision, ann: Person) -> None:
    with pytest.raises(Invalid) as refusal:
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note=" ")
    assert [problem.path for problem in refusal.value.problems] == ["change_note"]


@pytest.mark.slow
def test_each_warning_needs_a_justification_that_reviewers_see(draft: Revision, ann: Person) -> None:
    draft = revisions.save(draft, WARNED, by=ann, if_match=draft.etag)
    warnings = [finding for finding in revisions.list_findings(draft) if finding.severity == "warning"]
    errors = [finding for finding in revisions.list_findings(draft) if finding.severity == "error"]
    assert (errors, bool(warnings)) == ([], True)
    with pytest.raises(Invalid) as refusal:
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x", justifications={"other": "x"})
    assert [problem.path for problem in refusal.value.problems] == [warning.key for warning in warnings]
    reasons = {warning.key: "Agreed with the provider." for warning in warnings}
    review = submitting.submit(
        draft, by=ann, if_match=draft.etag, change_note="x", justifications=reasons | {"unknown": "x"}
    )
    assert review.justifications == reasons
    assert {finding["key"] for finding in review.findings if finding["severity"] == "warning"} == set(reasons)


def test_a_text_in_review_is_saved_only_after_withdrawing(review: Review, ann: Person) -> None:
    revision = review.revision
    for action in (
        lambda: revisions.save(revision, {}, by=ann, if_match=revision.etag),
        lambda: submitting.submit(revision, by=ann, if_match=revision.etag, change_note="x"),
    ):
        with pytest.raises(Conflict) as refusal:
            action()
        assert "Withdraw the review" in refusal.value.fix


@pytest.mark.slow
def test_each_reviewed_text_has_its_own_version(review: Review, ann: Person) -> None:
    reviews.withdraw(review, by=ann, reason="Not yet")
    draft = Revision.objects.get()
    assert (draft.version, draft.state) == ("0.2", "draft")
    second = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x")
    assert (second.version, second.round) == ("0.2", 2)


def test_next_draft_copies_the_version_in_force(approved: Integration, ann: Person) -> None:
    draft = revisions.start_draft(approved, by=ann)
    assert (draft.version, draft.number, draft.based_on) == ("1.1", 2, approved.in_force)
    assert draft.document == sample_data.build_document()
    assert not Contribution.objects.filter(revision=draft).exists()
    assert Integration.objects.get().current == draft
    assert IndexedParty.objects.filter(revision=draft).count() == 2
    with pytest.raises(Conflict):
        revisions.start_draft(approved, by=ann)


def read_newest_version() -> list[object]:
    """Return what a save leaves behind, without keys and times."""
    integration = Integration.objects.get()
    draft = integration.current
    assert draft is not None
    return [
        (integration.purpose, integration.search_text, integration.errors, integration.warnings),
        (draft.version, draft.etag, draft.document, draft.section_hashes, draft.edit_count),
        list(draft.contributions.values_list("person")),
        list(draft.edits.values_list("kind", "changes")),
        list(IndexedContract.objects.filter(revision=draft).values_list("name", "is_compared")),
        sorted(IndexedFinding.objects.filter(revision=draft).values_list("code", "count")),
        sorted(SearchEntry.objects.filter(integration=integration).values_list("pointer", "digest")),
        list(Event.objects.filter(chain=integration.slug).order_by("pk").values_list("kind", "subject", "data")),
    ]


@pytest.mark.slow
@pytest.mark.parametrize("document", [WARNED, sample_data.DOCUMENT], ids=["changed", "unchanged"])
def test_starting_a_draft_with_a_record_equals_starting_and_saving(approved, ann, document) -> None:
    with transaction.atomic():
        draft = revisions.start_draft(approved, by=ann)
        revisions.save(draft, document, by=ann, if_match=draft.etag)
        expected = read_newest_version()
        transaction.set_rollback(True)
    revisions.start_draft(approved, by=ann, record=revisions.parse(document))
    assert read_newest_version() == expected


def test_an_approved_text_is_never_saved(approved: Integration, ann: Person) -> None:
    assert approved.in_force is not None
    with pytest.raises(Conflict) as refusal:
        revisions.save(approved.in_force, {}, by=ann, if_match=approved.in_force.etag)
    assert refusal.value.fix == "Start a new draft."


def test_invalid_error_uses_the_fix_of_its_problem() -> None:
    assert Invalid([Problem("a", "is wrong", "Mend it.")]).fix == "Mend it."


@pytest.mark.slow
def test_an_integration_is_deprecated_and_retired(approved: Integration, ann: Person) -> None:
    assert lifecycle.deprecate(approved, by=ann, reason="Moved").state == "deprecated"
    with pytest.raises(Conflict):
        lifecycle.deprecate(approved, by=ann)
    assert lifecycle.retire(approved, by=ann, reason="Replaced").state == "retired"
    with pytest.raises(Conflict):
        revisions.start_draft(approved, by=ann)
    event = Event.objects.filter(kind="integration.deprecated").get()
    assert event.details == {"before": {"state": "active"}, "after": {"state": "deprecated"}, "reason": "Moved"}


def test_draft_of_a_retired_integration_cannot_be_saved_or_submitted(
    integration: Integration, draft: Revision, ann: Person
) -> None:
    lifecycle.retire(integration, by=ann, reason="Replaced")
    with pytest.raises(Conflict, match="retired"):
        revisions.save(draft, {}, by=ann, if_match=draft.etag)
    with pytest.raises(Conflict, match="retired"):
        save_section(draft, "saga", {}, by=ann, if_match=draft.etag)
    with pytest.raises(Conflict, match="retired"):
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Once more")


def test_a_name_with_a_hidden_line_break_is_refused(catalog: sample_data.Catalog, ann: Person) -> None:
    with pytest.raises(Invalid, match="one line"):
        integrations.create(name="Orders\rBcc: mallory@example.com", slug="orders", by=ann)
