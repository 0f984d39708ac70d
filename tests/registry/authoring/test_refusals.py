"""What authors are refused, because of their rights, their input or the state of an integration."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry import exporting
from registry.authoring import (
    attachments,
    corrections,
    editing,
    house_rules,
    lifecycle,
    lists,
    review_dates,
    revisions,
    starting,
)
from registry.design import attached_files
from registry.design.rules import house
from registry.document import downloads
from registry.importing import record_plans
from registry.models import AttachedFile, DraftEdit, HouseRule, SavedView, Version
from registry.support.errors import Conflict, Invalid, NotAllowed, Stale
from tests import sample_data
from tests.change_sets.sample_changes import FEW_RETRIES, get_contract, reword
from tests.sheets import plan_sheet

pytestmark = pytest.mark.quick


def start(consumer, by):
    provider = starting.Side("provider", "payment-service")
    starting.start(
        name="", slug="", overview={}, address="", template=None, consumer=consumer, provider=provider, by=by
    )


def test_only_an_architect_starts_an_integration(zoe):
    with pytest.raises(NotAllowed, match="Only architects can create integrations"):
        start(starting.Side("consumer", "order-service"), zoe)


@pytest.mark.parametrize(
    ("system", "team", "message"),
    [
        ("???", "checkout", "consumer: gives no slug"),
        ("Shop", "???", "consumer_team: gives no slug"),
        ("Order Service!", "", "consumer: would get the slug of Order Service"),
    ],
)
def test_a_new_name_needs_a_slug_of_its_own(catalog, ann, system, team, message):
    ann.groups.add(sample_data.get_group("administrators"))
    with pytest.raises(Invalid, match=message):
        start(starting.Side("consumer", system, team), ann)


def test_an_approver_cannot_import_a_landscape(zoe):
    with pytest.raises(NotAllowed, match="can import a landscape"):
        plan_sheet("Consumer,Provider\nShop,Bank\n", zoe)


def test_only_an_architect_edits(integration, cora):
    with pytest.raises(NotAllowed, match="Only architects can edit"):
        editing.apply(integration, lambda revision: revision.draft, DraftEdit(), by=cora)


def test_nothing_is_attached_to_a_version_in_review(draft, review, ann):
    with pytest.raises(Conflict, match="is in review and can't be edited"):
        attachments.attach(draft, {"notes.txt": b"Notes"}, by=ann)


def test_files_that_are_too_large_together_are_not_stored(draft, ann, monkeypatch):
    monkeypatch.setattr(attached_files, "MAX_TOTAL_SIZE", 5)
    with pytest.raises(Invalid, match="would have 6 bytes together"):
        attachments.attach(draft, {"one.txt": b"One", "two.txt": b"Two"}, by=ann)
    assert not AttachedFile.objects.exists()


def test_the_only_version_cannot_be_discarded(draft, ann):
    with pytest.raises(Conflict, match="is the only version"):
        corrections.discard_draft(draft, by=ann)


def test_a_draft_that_was_saved_meanwhile_is_not_discarded(approved, ann):
    draft = revisions.start_draft(approved, by=ann)
    reword(draft.document)
    revisions.save(draft, draft.document, by=ann, if_match=draft.etag)
    with pytest.raises(Stale):
        corrections.discard_draft(draft, by=ann, if_match=draft.etag)


def test_an_export_says_what_its_format_cannot_describe(draft, ann):
    get_contract(draft.document)["operations"].append({"name": "pay", "method": "POST", "path": "/payments"})
    draft = revisions.save(draft, draft.document, by=ann, if_match=draft.etag)
    exporter = exporting.find("openapi")
    assert exporter
    with pytest.raises(Conflict, match="can't describe POST /payments twice"):
        downloads.build_download(Version(draft.version, draft), exporter)


@pytest.mark.parametrize("days", [-1, 3_700])
def test_a_deprecation_ends_within_ten_years(approved, ann, days):
    with pytest.raises(Invalid, match="not within the next ten years"):
        lifecycle.deprecate(approved, by=ann, ends_on=timezone.now().date() + timedelta(days=days))


def test_an_integration_in_review_cannot_be_retired(review, ann):
    with pytest.raises(Conflict, match="has an open review"):
        lifecycle.retire(review.integration, by=ann, reason="Replaced")


def test_an_unapproved_design_cannot_be_confirmed(integration, ann):
    with pytest.raises(Conflict, match="has no version in use"):
        review_dates.confirm(integration, seen_version="0.1", by=ann)


def test_two_files_of_one_integration_are_both_invalid(ann):
    request = record_plans.PlanRequest({"new/orders.yaml": "name: Orders", "old/orders.yaml": "name: Orders"})
    messages = [step.findings[0][1].message for step in record_plans.read_steps(request, by=ann)]
    assert messages == ["has spaces, or is used by another file too."] * 2


def test_the_file_of_a_retired_integration_cannot_be_applied(approved, ann):
    lifecycle.retire(approved, by=ann, reason="Replaced")
    [step] = record_plans.read_steps(record_plans.PlanRequest({f"{approved.slug}.yaml": "name: Orders"}), by=ann)
    assert step.obstacles == ["The integration is retired. Remove the file."]


def test_only_an_administrator_saves_a_house_rule(ann):
    with pytest.raises(NotAllowed, match="Only administrators can change house rules"):
        house_rules.save("few-retries", FEW_RETRIES, by=ann)


def test_only_an_administrator_deletes_a_house_rule(ada, ann):
    rule = house_rules.save("few-retries", FEW_RETRIES, by=ada)
    with pytest.raises(NotAllowed, match="Only administrators can change house rules"):
        house_rules.delete(rule, by=ann)


def test_the_id_of_a_house_rule_is_short(ada):
    with pytest.raises(Invalid, match="id: is longer than 50 characters"):
        house_rules.save("a" * 51, FEW_RETRIES, by=ada)


def test_the_limit_of_house_rules_only_stops_new_ones(ada):
    HouseRule.objects.bulk_create(
        HouseRule(slug=f"rule-{number}", definition=FEW_RETRIES) for number in range(house.MAX_RULES)
    )
    house_rules.save("rule-0", FEW_RETRIES | {"severity": "warning"}, by=ada)
    with pytest.raises(Conflict, match="200 house rules already"):
        house_rules.save("few-retries", FEW_RETRIES, by=ada)


def test_the_views_of_an_auditor_stay_private(db):
    auditor = sample_data.create_person("audrey", "Audrey Auditor", group="auditors")
    view = lists.save(page="integrations", name="Mine", query="", by=auditor)
    with pytest.raises(NotAllowed, match="Auditors can read everything"):
        lists.change(view, name="Mine", is_shared=True, by=auditor)
    with pytest.raises(NotAllowed, match="Auditors can read everything"):
        lists.save(page="integrations", name="Mine", query="", is_shared=True, by=auditor)
    assert not SavedView.objects.get().is_shared


def test_only_an_architect_starts_a_copy(approved, zoe):
    consumer, provider = starting.Side("consumer"), starting.Side("provider", "A new system")
    original = approved.in_force.record
    with pytest.raises(NotAllowed, match="Only architects can create integrations"):
        starting.start_copy(
            original, name="", slug="", overview={}, address="", consumer=consumer, provider=provider, by=zoe
        )
