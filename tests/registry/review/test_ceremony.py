"""The rule for wording, the checklist, and justifications, under the rules of a new installation."""

import json

import pytest
import yaml
from django.utils import timezone

from registry.authoring import labels, revisions
from registry.configuration.resources import RESOURCES
from registry.design.record.findings import Severity
from registry.importing import record_plans
from registry.models import Description, Event, Integration, Organisation, Release
from registry.review import applying, approvals, reviews, submitting
from registry.set_up import organisation
from registry.support.errors import Invalid, NotAllowed
from tests import sample_data
from tests.registry.review.rewording import build_record_with_warnings, build_rest_record, reword, save
from tests.registry.review.signing_steps import ALL_FIVE, sign_as, submit

TWO = {"author": 1, "approver": 1}


@pytest.fixture
def new_rules(ada):
    organisation.set_rules(**organisation.FIRST_RULES, by=ada)


@pytest.fixture
def alone(new_rules, ann, ada):
    ann.groups.add(sample_data.get_group("approvers"))
    organisation.change(review_mode="alone", by=ada)


@pytest.mark.slow
def test_the_author_and_one_approver_approve_a_change_of_wording(approved, new_rules, ann, zoe):
    review = submit(ann, **reword(approved))
    assert (review.requirement["is_wording"], review.requirement["minimums"]) == (True, TWO)
    sign_as(review, "author", ann)
    sign_as(review, "approver", zoe)
    assert Integration.objects.get().in_force == review.revision


def test_wording_needs_five_roles_until_the_rule_is_turned_on(approved, ann):
    assert submit(ann, **reword(approved)).requirement["minimums"] == ALL_FIVE


def test_a_first_version_is_no_change_of_wording(draft, new_rules, ann):
    assert submit(ann).requirement["minimums"] == ALL_FIVE


def test_the_rule_for_wording_adds_no_approver_for_someone_who_works_alone(approved, alone, ann):
    assert submit(ann, **reword(approved)).is_alone


@pytest.mark.slow
@pytest.mark.parametrize(("condition", "minimums"), [({}, TWO), ({"touches": ["overview"]}, ALL_FIVE)])
def test_wording_comes_before_rules_that_do_not_watch_its_section(approved, new_rules, ann, ada, condition, minimums):
    approvals.save_rule(name="Strict", weight=1, minimums=ALL_FIVE, **condition, by=ada)
    assert submit(ann, **reword(approved)).requirement["minimums"] == minimums


@pytest.mark.slow
def test_a_change_of_wording_cannot_shed_the_rule_of_a_removed_tag(approved, new_rules, ann, ada):
    approvals.save_rule(name="Cards", weight=1, minimums=ALL_FIVE, tags=["cards"], by=ada)
    labels.tag([approved.pk], ["cards"], by=ann)
    labels.untag([approved.pk], ["cards"], by=ann)
    assert submit(ann, **reword(approved)).requirement["minimums"] == ALL_FIVE


def test_a_new_api_description_is_no_wording(approved, new_rules, ann):
    draft = revisions.start_draft(approved, by=ann)
    draft = save(draft, draft.document | reword(approved), ann)
    Description.objects.create(
        integration=approved,
        revision=draft,
        name="api",
        content=b"",
        sha256="a" * 64,
        saved_by=ann,
        saved_at=timezone.now(),
    )
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Typo", justification="Agreed.")
    assert review.requirement["minimums"] == ALL_FIVE


@pytest.mark.long("review")
def test_an_edit_during_the_review_loses_the_rule_for_wording(approved, new_rules, ann):
    review = submit(ann, **reword(approved))
    record = review.record.model_copy(update={"sla": review.record.sla.model_copy(update={"support_hours": "Never"})})
    revised = reviews.revise(review, record, by=ann, reason="Edited")
    assert revised is not None
    assert revised.requirement["minimums"] == ALL_FIVE


@pytest.mark.parametrize("criticality", ["low", "medium", "high", "critical"])
def test_the_rest_template_is_approved_alone_without_a_justification(draft, alone, ann, criticality):
    draft = save(draft, build_rest_record(criticality), ann)
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First")
    assert "rto-missing" in {finding["code"] for finding in review.findings if finding.get("is_checklist")}
    sign_as(review, "author", ann)
    assert Release.objects.exists()


def test_the_checklist_blocks_where_completeness_is_required(draft, alone, ann, ada):
    draft = save(draft, build_rest_record("high"), ann)
    organisation.set_rules(has_wording_rule=True, requires_completeness=True, by=ada)
    with pytest.raises(Invalid, match="errors must be fixed"):
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First")


def test_contradictions_and_what_decides_the_signers_stay_errors(draft, new_rules, ann):
    document = build_rest_record(None)
    document["contracts"][0]["policy"] = {"timeouts": {"read_ms": 90_000, "total_ms": 80_000}}
    findings = revisions.list_findings(save(draft, document, ann))
    errors = {finding.code for finding in findings if finding.severity == Severity.ERROR}
    assert errors == {"criticality-missing", "read-above-total"}


def test_one_justification_covers_the_warnings_without_their_own(draft, new_rules, ann):
    draft = save(draft, build_record_with_warnings(), ann)
    keys = [finding.key for finding in revisions.list_findings(draft) if finding.severity == Severity.WARNING]
    arguments = {"by": ann, "if_match": draft.etag, "change_note": "First", "justifications": {keys[0]: "Own."}}
    with pytest.raises(Invalid, match="needs a justification"):
        submitting.submit(draft, **arguments)
    review = submitting.submit(draft, **arguments, justification="All.")
    assert review.justifications == dict.fromkeys(keys, "All.") | {keys[0]: "Own."}


@pytest.mark.parametrize("slug", ["orders-to-payments", "another"])
def test_files_need_justifications_exactly_when_the_console_does(draft, alone, ann, ada, slug):
    request = record_plans.PlanRequest(
        {f"{slug}.yaml": yaml.safe_dump(build_record_with_warnings())}, submit=True, force=True
    )
    rule = approvals.save_rule(name="All", weight=1, minimums=TWO, tags=[], by=ada)
    assert "Fix the warning" in applying.plan(request, by=ann)[0].obstacles[0]
    approvals.delete_rule(rule, by=ada)
    applying.apply(request, states={}, change_note="First", by=ann)
    assert Integration.objects.get(slug=slug).reviews.get().is_alone


def test_changing_the_rules_is_an_event_and_needs_an_administrator(ann, ada):
    with pytest.raises(NotAllowed):
        organisation.set_rules(**organisation.FIRST_RULES, by=ann)
    for _ in range(2):
        organisation.set_rules(**organisation.FIRST_RULES, by=ada)
    event_data = json.loads(Event.objects.get(kind="organisation.rules_changed").data)
    assert event_data["before"] == {
        "has_wording_rule": False,
        "has_descriptive_rule": False,
        "requires_completeness": True,
        "requires_details": True,
        "allows_open_details": False,
        "requires_second_person": False,
        "has_open_enums": False,
    }
    assert event_data["after"] == {
        "has_wording_rule": True,
        "has_descriptive_rule": True,
        "requires_completeness": False,
        "requires_details": False,
        "allows_open_details": True,
        "requires_second_person": False,
        "has_open_enums": False,
    }


@pytest.mark.parametrize("way", ["page", "configuration"])
def test_a_new_installation_starts_with_the_new_rules(ada, way):
    if way == "page":
        organisation.set_up(name="Acme", own_name="Ada", environments=["Production"], review_mode="alone", by=ada)
    else:
        environments = RESOURCES["environments"]
        environments.write(
            environments.entry.model_validate({"slug": "production", "name": "Production"}).model_dump(), None, by=ada
        )
    rules = Organisation.objects.values_list("has_wording_rule", "has_descriptive_rule", "requires_completeness")
    assert rules.get() == (True, True, False)
