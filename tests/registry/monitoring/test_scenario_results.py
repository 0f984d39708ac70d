"""Results of test scenarios: who may report them, what is refused, and which text they belong to."""

from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.authoring import revisions
from registry.catalog import entries as catalogs
from registry.models import Event, Integration, Person, Review, Revision, ScenarioResult, find_version, to_version
from registry.monitoring import scenario_results
from registry.monitoring.scenario_results import ReportedResult
from registry.releases.effective_results import load_version_results
from registry.support.errors import Invalid, NotAllowed
from tests import sample_data
from tests.registry.monitoring.sample_scenarios import FAILS, PAID, SCENARIOS
from tests.sample_data import Catalog


@pytest.fixture
def design_document() -> dict[str, Any]:
    return sample_data.build_document(testing={"scenarios": SCENARIOS})


def report(revision: Revision, *results: ReportedResult, by: Any) -> None:
    scenario_results.report(revision.integration, to_version(revision), results, by=by)


def get_outcomes(revision: Revision) -> dict[str, str]:
    return {
        title: scenario_result.outcome for title, scenario_result in load_version_results(to_version(revision)).items()
    }


@pytest.mark.long("monitoring")
def test_last_result_per_scenario_is_stored_with_an_event_per_report(
    draft: Revision, ann: Person, catalog: Catalog
) -> None:
    assert get_outcomes(draft) == {}
    report(
        draft,
        ReportedResult(PAID, "passed"),
        ReportedResult(FAILS, "failed", " It\nstayed closed ", "https://ci/7#L1"),
        by=ann,
    )
    stored = load_version_results(to_version(draft))[FAILS].result
    assert (stored.detail, stored.url, stored.person, stored.system) == (
        "It stayed closed",
        "https://ci/7#L1",
        ann,
        None,
    )
    event = Event.objects.filter(kind="scenario.reported").get()
    assert (event.chain, event.details["version"]) == ("orders-to-payments", "0.1")
    assert event.details["results"] == {PAID: "passed", FAILS: "failed"}
    report(draft, ReportedResult(FAILS, "passed"), by=catalog.systems["order-service"])
    assert get_outcomes(draft) == {PAID: "passed", FAILS: "passed"}
    stored = load_version_results(to_version(draft))[FAILS].result
    assert (stored.detail, stored.url, stored.person, stored.system) == ("", "", None, catalog.systems["order-service"])
    event = Event.objects.filter(kind="scenario.reported").latest("id")
    assert (event.actor, event.actor_name) == (None, "Order Service")


@pytest.mark.parametrize(
    ("result", "path", "message"),
    [
        (ReportedResult("The moon is full", "passed"), "results.1.scenario", "'The moon is full'"),
        (ReportedResult("", "passed"), "results.1.scenario", "not a scenario"),
        (ReportedResult(PAID, "failed"), "results.1.scenario", "again"),
        (ReportedResult(FAILS, "failed", detail="x" * 501), "results.1.detail", "longer than 500"),
        (ReportedResult(FAILS, "failed", detail="a\x00b"), "results.1.detail", "character"),
        (ReportedResult(FAILS, "failed", url="http://ci.example.com/7"), "results.1.url", "https"),
        (ReportedResult(FAILS, "failed", url="https://ann:secret@ci.example.com/7"), "results.1.url", "https"),
        (ReportedResult(FAILS, "failed", url="javascript:alert(1)"), "results.1.url", "https"),
        (ReportedResult(FAILS, "failed", url="https://ci.example.com/" + "x" * 2_000), "results.1.url", "longer"),
    ],
)
def test_an_invalid_result_is_named_and_none_is_stored(
    draft: Revision, ann: Person, result: ReportedResult, path: str, message: str
) -> None:
    with pytest.raises(Invalid) as raised:
        report(draft, ReportedResult(PAID, "passed"), result, by=ann)
    assert [problem.path for problem in raised.value.problems] == [path]
    assert message in raised.value.problems[0].message
    assert not ScenarioResult.objects.exists()


def test_only_commenters_and_party_systems_can_report(
    draft: Revision, mallory: Person, mia: Person, ada: Person, catalog: Catalog
) -> None:
    newsletter = catalogs.save_system(slug="newsletter", name="Newsletter", by=ada)
    for stranger in (mallory, newsletter):
        with pytest.raises(NotAllowed):
            report(draft, ReportedResult(PAID, "passed"), by=stranger)
    for party in (mia, catalog.systems["payment-service"]):
        report(draft, ReportedResult(PAID, "passed"), by=party)


@pytest.mark.long("monitoring")
def test_results_carry_forward_but_not_backward(approved: Integration, ann: Person) -> None:
    assert approved.in_force
    report(approved.in_force, ReportedResult(PAID, "passed"), by=ann)
    draft = revisions.start_draft(approved, by=ann)
    assert get_outcomes(draft) == {PAID: "passed"}
    report(draft, ReportedResult(PAID, "failed"), by=ann)
    assert (get_outcomes(draft), get_outcomes(approved.in_force)) == ({PAID: "failed"}, {PAID: "passed"})


@pytest.mark.long("monitoring")
def test_result_for_a_reviewed_text_counts_after_approval(
    review: Review, draft: Revision, ann: Person, sign: sample_data.Signs
) -> None:
    report(draft, ReportedResult(PAID, "passed"), by=ann)
    sign(review)
    integration = Integration.objects.get()
    version = find_version(integration, "1.0")
    assert version
    assert load_version_results(version).keys() == {PAID}


def test_a_pass_outlasts_an_edit_of_the_purpose(draft: Revision, ann: Person) -> None:
    report(draft, ReportedResult(PAID, "passed"), by=ann)
    document = draft.document | {"overview": draft.document["overview"] | {"purpose": "Another one."}}
    edited = revisions.save(draft, document, by=ann, if_match=draft.etag)
    assert get_outcomes(edited) == {PAID: "passed"}


def test_old_results_are_deleted(draft: Revision, ann: Person) -> None:
    report(draft, ReportedResult(PAID, "passed"), by=ann)
    now = timezone.now()
    assert scenario_results.prune(at=now + timedelta(days=89)) == 0
    assert scenario_results.prune(at=now + timedelta(days=91)) == 1
    assert get_outcomes(draft) == {}


def test_a_system_that_is_no_party_cannot_withdraw_a_result(draft, ann, ada):
    report(draft, ReportedResult(PAID, "passed"), by=ann)
    newsletter = catalogs.save_system(slug="newsletter", name="Newsletter", by=ada)
    with pytest.raises(NotAllowed, match="can report test results"):
        scenario_results.withdraw(draft.integration, to_version(draft), PAID, by=newsletter)
    assert get_outcomes(draft) == {PAID: "passed"}
