"""A test result lasts as long as what it tested."""

import random
from datetime import timedelta

import pytest
from django.db.models import F
from django.urls import reverse

from registry.authoring import corrections
from registry.models import Revision, ScenarioResult
from registry.monitoring import scenario_results
from registry.releases import effective_results
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.queries import QueryLimit
from tests.registry.monitoring.pipeline import API, Pipeline, add_operation, fix_typo, hold_production
from tests.registry.monitoring.sample_scenarios import FAILS, PAID, SCENARIOS

pytestmark = pytest.mark.slow


@pytest.fixture
def design_document():
    return sample_data.build_document(testing={"scenarios": SCENARIOS})


@pytest.fixture
def pipeline(approved, ann, sign):
    return Pipeline(ann, sign, ann)


def reword_paid(document):
    document["testing"]["scenarios"][0]["expected"] += " Soon."


def toggle_fails(document):
    paid, *others = document["testing"]["scenarios"]
    document["testing"]["scenarios"] = [paid] if others else [paid, SCENARIOS[1]]


def let_days_pass(days):
    ScenarioResult.objects.update(reported_at=F("reported_at") - timedelta(days=days))
    scenario_results.prune()


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("seed", range(3))
def test_a_result_lasts_as_long_as_what_it_tested(pipeline, seed):
    """The judge is a list that a person would keep by hand."""
    chance = random.Random(seed)
    notes = dict.fromkeys((PAID, FAILS), "not_checked")
    outdated_by = {fix_typo: [], reword_paid: [PAID], add_operation: [PAID, FAILS], toggle_fails: []}
    for change in chance.sample([*outdated_by] * 2, 8):
        for title in chance.sample(sorted(notes), chance.randint(1, len(notes))):
            notes[title] = chance.choice(["passed", "passed", "failed"])
            pipeline.report(title, notes[title])
        pipeline.approve(change)
        notes |= {title: "not_checked" for title in outdated_by[change] if notes.get(title) == "passed"}
        if change is toggle_fails and not notes.pop(FAILS, None):
            notes[FAILS] = "not_checked"
        assert pipeline.read_results() == notes
        assert (pipeline.read_gate("tests") == "failed") == ("failed" in notes.values())
        assert (pipeline.read_gate("tests", require_results="true") == "failed") == (set(notes.values()) != {"passed"})


@pytest.mark.long("monitoring")
def test_a_new_event_outdates_a_pass(pipeline):
    pipeline.report(PAID, "passed")
    pipeline.edit(lambda document: document.update(events=[{"name": "OrderPlaced"}]))
    assert pipeline.read_results(version="draft")[PAID] == "not_checked"


@pytest.mark.long("monitoring")
def test_results_of_earlier_releases_carry_over_in_two_queries(pipeline):
    pipeline.report(PAID, "passed")
    pipeline.approve(fix_typo)
    pipeline.approve(add_operation)
    ScenarioResult.objects.update(tested_hash="")
    revisions = list(Revision.objects.order_by("number"))
    with QueryLimit(2):
        results = effective_results.load_results(revisions)
    assert [results[revision.pk][PAID].is_current for revision in revisions] == [True, True, False]


@pytest.mark.long("monitoring")
def test_a_discarded_draft_clears_no_failure(pipeline, ann):
    pipeline.report(PAID, "failed")
    draft = pipeline.edit(reword_paid)
    pipeline.report(PAID, "passed", "draft")
    corrections.discard_draft(draft, by=ann, if_match=draft.etag)
    pipeline.approve(fix_typo)
    assert pipeline.read_gate("tests") == "failed"


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("change", "state"), [(fix_typo, "failed"), (reword_paid, "passed")])
def test_a_later_failure_of_an_older_version_counts_for_the_same_test(pipeline, change, state):
    pipeline.approve(change)
    pipeline.report(PAID, "passed")
    pipeline.report(PAID, "failed", "1.0")
    assert pipeline.read_gate("tests") == state


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("is_still_served", [True, False])
def test_pruning_neither_loses_a_failure_nor_brings_it_back(pipeline, is_still_served):
    if is_still_served:
        hold_production()
    pipeline.report(PAID, "failed")
    pipeline.approve(fix_typo)
    let_days_pass(91)
    assert pipeline.read_gate("tests") == "failed"
    pipeline.report(PAID, "passed")
    let_days_pass(91)
    assert pipeline.read_gate("tests") == "not_checked"
    assert (pipeline.read_gate("tests", version="1.0") == "failed") == is_still_served
    assert ScenarioResult.objects.exists() == is_still_served


def test_a_listed_pact_can_be_reported_without_a_broker(pipeline):
    title = "Pact of order-service with payment-service"
    assert title in pipeline.client.get(f"{API}/pacts").text
    assert title not in pipeline.read_results()
    pipeline.report(title, "failed")
    assert (pipeline.read_results()[title], pipeline.read_gate("tests")) == ("failed", "failed")


@pytest.mark.long("monitoring")
def test_the_page_shows_the_served_version_and_its_commands(pipeline, approved, ann):
    hold_production()
    pipeline.report(PAID, "passed")
    pipeline.approve(reword_paid)
    client, url = sign_in(ann), reverse("report-results", args=[approved.slug])
    page = text(client.get(url))
    assert "Version 1.0, which is live in Production" in page
    assert f"{PAID} Passed" in page
    assert f"--version 1.0 \\ --scenario '{FAILS}' --passed" in page
    page = text(client.get(url, {"environment": "staging"}))
    assert "Not run since the design changed" in page
    assert "--version" not in page
