"""Nothing is deleted that the page didn't list. The judges are the models' relations and the rows of all tables."""

import re

import pytest
from django.apps import apps
from django.db.models import CASCADE, ForeignObjectRel
from model_bakery import baker

from registry import models
from registry.accounts import tokens
from registry.authoring import corrections, integrations
from registry.catalog import entries
from registry.catalog.dependents import DEPENDENTS
from registry.design.record import DesignRecord, documents
from registry.review import reviews, threads
from tests.console.browsing import form, sign_in, text
from tests.drafts import save_section

PROPOSAL = "/integrations/orders-to-payments/discard/"
PROPOSAL_API = "/api/v1/integrations/orders-to-payments"
UNLISTED = {
    "part of something that the page names": "Revision.integration Thread.revision Thread.review Review.revision "
    "DraftEdit.revision CommentVersion.comment ChangeSetEntry.review ChangeSetStep.entry ReviewedCalls.review "
    "Description.revision ReferenceEntry.description PendingComment.thread SignOff.carried_from TrafficSnapshot.total "
    "SyntheticCheckHour.synthetic_check SyntheticCheckOutage.synthetic_check ProcessTotal.integration "
    "FileDelivery.feed FileRun.feed FileExcuse.feed Reader.revision LooksGood.reader",
    "computed from the record": "IndexedParty.revision IndexedContract.revision IndexedTopic.revision "
    "IndexedSystem.revision IndexedEvent.revision "
    "IndexedFinding.revision SearchEntry.integration SurveyFinding.integration",
    "bookkeeping": "Visit.revision Visit.review ViewedSection.revision Nudge.review ReleaseCounter.environment "
    "ReviewCheck.review Handover.integration PendingPromotion.integration PendingPromotion.revision "
    "PendingPromotion.environment AlertingToken.token",
}
STAYING = {
    "only approved versions have it": "Integration.in_force Revision.based_on Release.revision Rollout.revision "
    "ScheduledRelease.revision LivePeriod.revision "
    "ReleasedVersion.revision LivePeriod.integration ReleasedVersion.integration",
    "only exists beside an approved version": "DraftAside.revision",
    "its releases block": "LivePeriod.environment ReleasedVersion.environment",
    "only the reference is cleared": "IndexedParty.system Integration.current FailedTest.passed_in",
}
BY_NAME = {
    "blocks": "IndexedParty.system_slug IndexedParty.team_slug ApprovalRule.systems ApprovalRule.teams Webhook.team "
    "IndexedSystem.system IndexedContract.environments IndexedContract.through_slug IndexedParty.named_team_slug",
    "the record's parties decide": "IndexedContract.consumer_slug IndexedContract.provider_slug "
    "IndexedEvent.publisher_slug IndexedEvent.consumer_slugs Handover.system_slug Handover.team_slug "
    "Handover.named_team_slug",
    "only says what was sent": "AnnouncedDeprecation.team_slug AnnouncedDeprecation.provider_slug",
    "the next comparison replaces it": "SurveyFinding.involved_slugs",
    "only says what signers read": "ReviewedCalls.system_slug",
    "is cleared": "Observation.draft_slug",
    "only concerns reviews that were open": "Team.merged_teams",
}


def list_fields(decisions):
    return set(" ".join(decisions.values()).split())


@pytest.mark.parametrize("root", DEPENDENTS)
def test_every_relation_has_a_decision(root):
    decisions = {f"{row.model.__name__}.{row.lookup.split('__')[0]}": row for row in DEPENDENTS[root]}
    staying = list_fields(STAYING) | {name for name, dependent in decisions.items() if dependent.fix}
    deleted_models = [root]
    for model in deleted_models:
        for relation in model._meta.get_fields(include_hidden=True):
            if not isinstance(relation, ForeignObjectRel) or relation.many_to_many:
                continue
            name = f"{relation.field.model.__name__}.{relation.field.name}"
            assert name in {*decisions, *staying, *list_fields(UNLISTED)}, f"Decide about {name} in dependents.py"
            assert name not in list_fields(STAYING) or relation.on_delete is not CASCADE
            if name not in staying and relation.field.model not in deleted_models:
                deleted_models.append(relation.field.model)
    assert {row.model for row in DEPENDENTS[root] if not row.fix} <= set(deleted_models)


def test_every_column_that_refers_by_name_has_a_decision():
    columns = set()
    for model in apps.get_app_config("registry").get_models():
        for field in model._meta.concrete_fields:
            if not field.is_relation and re.search(r"(team|system|environment|_slug)s?$", field.name):
                columns.add(f"{model.__name__}.{field.name}")
    assert columns == list_fields(BY_NAME)


def count_rows():
    return {model: model._base_manager.count() for model in apps.get_app_config("registry").get_models()}


def delete_as_listed(root, url, by):
    """Delete in the console, check that the page and the event name each table that lost rows, and return the page."""
    browser = sign_in(by)
    page, counts = browser.get(url), count_rows()
    assert browser.post(url, form(page)).status_code == 302
    shrunk = {model.__name__ for model, count in count_rows().items() if count < counts[model]}
    nouns = {dependent.model.__name__: dependent.noun for dependent in DEPENDENTS[root]}
    unlisted = {name.split(".")[0] for name in list_fields(UNLISTED)} - nouns.keys()
    event = models.Event.objects.get(kind=f"{root.__name__.lower()}.deleted")
    for table in shrunk - unlisted - {root.__name__, "Notice"}:
        assert f"{nouns[table]}:".lower() in text(page).lower()
        assert event.details["also_deleted"][nouns[table]]
    return text(page)


def assert_blocked(kind, slug, by, *reasons):
    browser, url = sign_in(by), f"/{kind}/{slug}/delete/"
    page, counts = browser.get(url), count_rows()
    assert "button is-danger" not in page.text
    refusal = browser.delete(f"/api/v1/{kind}/{slug}")
    assert refusal.status_code == 409
    files = {"configuration": {"a.yaml": f"{kind}: [{{slug: {slug}, delete: true}}]"}}
    applied = browser.post("/api/v1/apply", files, "application/json")
    for answer in (text(page), text(browser.post(url, form(page))), refusal.text, applied.text):
        assert [reason for reason in reasons if reason not in answer] == []
    assert count_rows() == counts


@pytest.fixture
def qa(catalog, ada):
    return entries.save_environment(slug="qa", name="QA", by=ada)


@pytest.mark.long("authoring")
def test_all_blockers_of_an_environment_are_named_at_once(qa, catalog, integration, ada):
    baker.make(models.TelemetryServer, environment=qa, url="https://metrics.example.com")
    baker.make(models.SyntheticCheck, environment=qa, integration=integration, started_by=ada)
    tokens.issue_service(name="ci", system=catalog.systems["order-service"], environment=qa, by=ada)
    assert_blocked("environments", "qa", ada, "https://metrics.example.com", "synthetic checks of", "tokens: ci")


def iter_documents_naming_qa(part):
    for name, field in part.model_fields.items():
        if name == "environment":
            yield {name: "qa"}
        elif inner := documents.get_part_type(field.annotation):
            for document in iter_documents_naming_qa(inner):
                yield {name: [document] if field.default == () else document}


@pytest.mark.long("authoring")
@pytest.mark.parametrize("document", list(iter_documents_naming_qa(DesignRecord)), ids=str)
def test_a_draft_keeps_the_environment_that_it_names(qa, ann, ada, document):
    integrations.create(name="Trial", slug="trial", document=document, by=ann)
    assert_blocked("environments", "qa", ada, "integrations: trial")


@pytest.mark.long("authoring")
def test_the_only_platform_team_stays(review, ada):
    assert_blocked("teams", "platform", ada, "platform: the review mode", "its members: Orders to payments")


@pytest.mark.long("authoring")
@pytest.mark.parametrize("role", ["privacy", "security"])
def test_a_team_stays_while_a_rule_needs_its_members(catalog, ada, mallory, ivy, role):
    for slug, member in (("first", mallory), ("second", ivy)):
        entries.save_team(slug=slug, name=slug, members=[member], is_privacy=True, is_security=True, by=ada)
    baker.make(models.ApprovalRule, name="Personal data", minimums={"author": 1, "approver": 1, role: 2})
    assert_blocked("teams", "first", ada, f"ask for {role}: Personal data")


@pytest.mark.long("authoring")
@pytest.mark.parametrize("username", ["ann", "cora", "zoe"])
def test_someone_who_has_to_sign_in_another_role_does_not_replace_a_team(review, ada, zoe, username):
    member = models.Person.objects.get(username=username)
    entries.save_team(slug="cloud", name="Cloud", is_platform=True, members=[member], by=ada)
    assert_blocked("teams", "platform", ada, "its members: Orders to payments")


@pytest.mark.long("authoring")
def test_a_replaced_team_is_deleted_and_the_review_finishes(review, ada, ivy, mallory, sign):
    entries.save_team(slug="cloud", name="Cloud", is_platform=True, members=[ivy], by=ada)
    entries.save_team(slug="platform", name="Platform", is_platform=True, leads=[mallory], members=[ivy], by=ada)
    page = delete_as_listed(models.Team, "/teams/platform/delete/", ada)
    assert "Memberships of: ivy, mallory The lead role of: mallory Its right to sign for: platform" in page
    sign(review)
    assert models.Review.objects.get().state == "approved"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("root", "url"),
    [(models.System, "/systems/order-service/delete/"), (models.Environment, "/environments/qa/delete/")],
)
def test_revoked_tokens_and_name_rules_are_listed(qa, catalog, ada, root, url):
    system = catalog.systems["order-service"]
    tokens.revoke(tokens.issue_service(name="ci", system=system, environment=qa, by=ada)[0], by=ada)
    baker.make(models.NameRule, name="orders-v2", system=system)
    assert "Service tokens: ci" in delete_as_listed(root, url, ada)


@pytest.mark.long("authoring")
def test_a_proposal_lists_its_open_review_and_then_its_signatures(review, ann, cora, sign):
    sign(review, "consumer_lead")
    threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
    assert "Withdraw the review first." in text(sign_in(ann).get(PROPOSAL))
    reviews.withdraw(review, by=ann, reason="Not needed")
    assert "Reviews of: 0.1 Signatures by: cora Comments by: cora" in delete_as_listed(
        models.Integration, PROPOSAL, ann
    )


def save(draft, by):
    return save_section(draft, "consistency", {"model": "strong"}, by=by, if_match=draft.etag)


def comment(draft, by):
    threads.open_thread(draft, path="sla", text="Keep this.", by=by)


def rename(draft, by):
    corrections.rename(draft.integration, "Needed", by=by)


@pytest.mark.long("authoring")
@pytest.mark.parametrize("change", [save, comment, rename])
def test_a_proposal_that_changed_since_the_page_was_opened_stays(draft, ann, change):
    comment(draft, ann)
    browser = sign_in(ann)
    page = browser.get(PROPOSAL)
    change(draft, ann)
    refusal = browser.post(PROPOSAL, form(page))
    assert "was changed after you opened this page" in text(refusal)
    assert browser.post(PROPOSAL).status_code == 400
    assert browser.post(PROPOSAL, form(refusal)).status_code == 302


@pytest.mark.long("authoring")
def test_the_api_keeps_a_proposal_with_a_newer_save(draft, ann):
    old_etag = draft.etag
    new_etag = save(draft, ann).etag
    for etag in (old_etag, f"W/{old_etag}"):
        assert sign_in(ann).delete(PROPOSAL_API, headers={"If-Match": etag}).status_code == 412
    assert sign_in(ann).delete(PROPOSAL_API, headers={"If-Match": new_etag}).status_code == 204


@pytest.mark.slow
@pytest.mark.parametrize("noun", ["team", "system", "environment"])
def test_an_entry_that_changed_since_the_page_was_opened_stays(catalog, ada, noun):
    save_entry = getattr(entries, f"save_{noun}")
    save_entry(slug="spare", name="Spare", by=ada)
    browser, url = sign_in(ada), f"/{noun}s/spare/delete/"
    page = browser.get(url)
    save_entry(slug="spare", name="Needed", by=ada)
    assert "was changed after you opened this page" in text(browser.post(url, form(page)))


@pytest.mark.slow
def test_an_external_architect_deletes_the_proposal_of_their_team(draft, ann, ann_in_team):
    models.Person.objects.filter(pk=ann.pk).update(is_external=True)
    assert "Edits by: ann" in delete_as_listed(models.Integration, PROPOSAL, ann)
