"""A failed test stays failed until that test passes.

The folder `junit` has the output of pytest 9, Surefire 3.5, jest 30 and gotestsum 1.13, without times and stack traces.
Two shards, card and cash, each have one test of the same scenario. Failed tests were rerun once.
"""

import random
from datetime import timedelta
from pathlib import Path

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.authoring import corrections
from registry.models import Event, Integration, Person, System, to_version
from registry.monitoring import failed_tests, junit_reports, scenario_results
from registry.support.errors import Conflict, NotAllowed
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.registry.monitoring.pipeline import API, Pipeline, add_operation, fix_typo, hold_production
from tests.registry.monitoring.sample_scenarios import FAILS, PAID, SCENARIOS

pytestmark = pytest.mark.slow
CONSUMER, PROVIDER = "order-service", "payment-service"
RUNS = ("card-passes", "card-fails", "card-flaky", "card-crashes", "cash-passes")


@pytest.fixture
def design_document():
    return sample_data.build_document(testing={"scenarios": SCENARIOS[:1]})


@pytest.fixture
def pipeline(approved, ann, sign):
    return Pipeline(ann, sign, ann)


def report(*runs, runner="pytest", system=CONSUMER, person=None, revision=None):
    integration = Integration.objects.get()
    files = {run: (Path(__file__).parent / "junit" / f"{runner}-{run}.xml").read_text() for run in runs}
    assert integration.in_force is not None
    version = to_version(revision or integration.in_force)
    return junit_reports.report(integration, version, files, by=person or System.objects.get(slug=system))


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("runner", ["pytest", "surefire", "jest", "gotestsum"])
def test_the_gate_follows_what_each_pipeline_last_saw(pipeline, runner):
    chance = random.Random(runner)
    failing, red = set(), set()
    report("cash-passes", runner=runner)
    for system, run in chance.sample([(system, run) for system in (CONSUMER, PROVIDER) for run in RUNS] * 3, 30):
        report(run, *chance.choice([[], ["cash-passes"]]), runner=runner, system=system)
        if run == "card-fails":
            failing.add(system)
        if run in ("card-fails", "card-crashes"):
            red.add(system)
        if run in ("card-passes", "card-flaky"):
            failing.discard(system)
            red.discard(system)
        assert (pipeline.read_gate("tests") == "failed") == bool(failing), run
        assert (pipeline.read_gate("tests", require_results="true") == "failed") == bool(red), run


@pytest.mark.long("monitoring")
def test_a_pass_beside_a_crash_is_not_known(pipeline):
    assert report("card-crashes", "cash-passes").unmatched_failures == ["test_card failed as a whole"]
    promises = pipeline.client.get(f"{API}/promises", {"environment": "production"}).json()["items"]
    assert [promise["state"] for promise in promises if promise["kind"] == "scenario"] == ["not_known"]
    assert pipeline.read_gate("tests") == "not_checked"


def test_a_crash_without_a_file_lasts_until_the_next_report(pipeline):
    report("unnamed-crashes", "cash-passes", runner="jest")
    assert pipeline.read_gate("tests", require_results="true") == "failed"
    report("card-passes", runner="jest")
    assert pipeline.read_gate("tests", require_results="true") == "passed"


def test_only_a_failure_without_a_name_yields_to_any_pass(pipeline):
    pipeline.report(PAID, "failed")
    report("cash-passes")
    assert pipeline.read_gate("tests") == "passed"
    report("card-fails")
    pipeline.report(PAID, "passed")
    assert pipeline.read_results("reported_by") == {PAID: CONSUMER}
    assert pipeline.read_results("detail") == {PAID: "test_card: test_an_order_is_paid_by_card"}


@pytest.mark.long("monitoring")
def test_a_pass_counts_from_its_own_version_on(pipeline, ann):
    hold_production()
    report("card-fails")
    draft = pipeline.edit(fix_typo)
    report("card-passes", revision=draft)
    assert pipeline.read_results(version="draft") == {PAID: "passed"}
    corrections.discard_draft(draft, by=ann, if_match=draft.etag)
    pipeline.approve(fix_typo)
    report("cash-passes")
    assert pipeline.read_gate("tests") == "failed"
    report("card-passes")
    assert pipeline.read_gate("tests") == "passed"
    scenario_results.prune(at=timezone.now() + timedelta(days=91))
    assert pipeline.read_gate("tests", version="1.0") == "failed"


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("change", "state"), [(fix_typo, "failed"), (add_operation, "passed")])
def test_a_failure_of_an_older_design_does_not_stop_its_repair(pipeline, approved, change, state):
    first = approved.in_force
    pipeline.approve(change)
    report("card-passes")
    for _ in range(2):
        report("card-fails", revision=first)
        assert pipeline.read_gate("tests") == state


@pytest.mark.long("monitoring")
def test_a_failure_does_not_return_with_its_title(pipeline):
    report("card-fails")
    pipeline.approve(lambda document: document["testing"].update(scenarios=SCENARIOS[1:]))
    pipeline.approve(lambda document: document["testing"].update(scenarios=SCENARIOS))
    assert pipeline.read_gate("tests") == "not_checked"


@pytest.mark.slow
def test_an_owner_dismisses_the_failures_that_they_saw(pipeline, approved, cora, mallory):
    browser, url = sign_in(cora), reverse("dismiss-failed-tests", args=[approved.slug])

    def fill_in():
        choices = browser.get(url).context["form"].fields["tests"].choices
        return {"tests": [key for key, _ in choices], "reason": "It was renamed."}

    report("card-fails")
    assert "paid_by_card" in text(browser.get(reverse("report-results", args=[approved.slug])))
    older_tab = fill_in()
    report("card-fails")
    assert "has run again" in text(browser.post(url, older_tab))
    with pytest.raises(Conflict, match="has run again"):
        failed_tests.dismiss(approved, older_tab["tests"], reason="Gone.", by=cora)
    assert browser.post(url, fill_in() | {"reason": " "}).status_code == 400
    assert sign_in(mallory).post(url, fill_in()).status_code == 403
    with pytest.raises(NotAllowed):
        failed_tests.dismiss(approved, fill_in()["tests"], reason="Gone.", by=mallory)
    assert pipeline.read_gate("tests") == "failed"
    assert browser.post(url, fill_in()).status_code == 302
    assert pipeline.read_gate("tests") == "not_checked"
    assert Event.objects.get(kind="scenario.dismissed").details["reason"] == "It was renamed."
    report("card-fails")
    assert pipeline.read_gate("tests") == "failed"


def send(pipeline, *cases, suite="pytest"):
    """Each case is a test's name, and the element with its outcome."""
    elements = "".join(f'<testcase classname="shop" name="{name}">{outcome}</testcase>' for name, outcome in cases)
    xml = f'<testsuites name="pytest tests"><testsuite name="{suite}">{elements}</testsuite></testsuites>'
    body = {"files": {"report.xml": xml}}
    return pipeline.client.post(f"{API}/scenario-results/junit", body, content_type="application/json").json()


@pytest.mark.long("monitoring")
def test_an_explicit_pass_ends_the_reporters_own_failures_from_its_version_on(pipeline):
    hold_production()
    send(pipeline, (f"{PAID} by card", "<failure/>"), (f"{PAID} in cash", "<failure/>"))
    pipeline.approve(fix_typo)
    pipeline.report(PAID, "failed")
    report("cash-passes")
    assert pipeline.read_gate("tests") == "failed"
    pipeline.report(f" {PAID} ", "passed")
    assert pipeline.read_gate("tests", require_results="true") == "passed"
    assert pipeline.read_gate("tests", version="1.0") == "failed"


@pytest.mark.long("monitoring")
def test_an_explicit_pass_ends_no_crash_and_no_other_scenario(pipeline):
    pipeline.approve(lambda document: document["testing"].update(scenarios=SCENARIOS))
    send(pipeline, (f"{PAID} although {FAILS}", "<failure/>"), ("initializationError", "<error/>"))
    pipeline.report(PAID, "passed")
    assert pipeline.read_results() == {PAID: "passed", FAILS: "failed"}
    pipeline.report(FAILS, "passed")
    assert pipeline.read_gate("tests") == "not_checked"


@pytest.mark.parametrize(("is_machine", "state"), [(False, "passed"), (True, "failed")])
def test_a_pass_of_the_same_test_ends_a_persons_failure(pipeline, cora, ann, is_machine, state):
    report("card-fails", person=cora)
    Person.objects.filter(pk=cora.pk).update(is_machine=is_machine, owner=ann if is_machine else None)
    report("cash-passes")
    assert pipeline.read_gate("tests") == "failed"
    report("card-passes")
    assert pipeline.read_gate("tests") == state


@pytest.mark.parametrize("suite", ["pytest", "orders"])
def test_a_try_before_a_skipped_rerun_is_no_pass(pipeline, suite):
    assert send(pipeline, (PAID, ""), (PAID, "<skipped/>"), suite=suite)["stored"] == {}


@pytest.mark.long("monitoring")
def test_a_failure_follows_a_reworded_title(pipeline):
    report("card-fails")
    pipeline.approve(lambda document: document["testing"]["scenarios"][0].update(title="Order is paid"))
    report("cash-passes")
    assert pipeline.read_gate("tests") == "failed"
    report("card-passes")
    assert pipeline.read_gate("tests") == "passed"


@pytest.mark.parametrize(
    "form",
    [
        '<testsuite name="{0}"><testcase name="{1}" classname="test">{2}</testcase></testsuite>',
        '<testsuite name="{0}"><testsuite name="shop"><testcase name="{1}">{2}</testcase></testsuite></testsuite>',
        '<testsuite name="{0}"><testcase name="{1}" classname="{1}">{2}</testcase></testsuite>',
        '<testsuite name="all"><testcase name="{1}" classname="Shop" file="{0}.test.js">{2}</testcase></testsuite>',
    ],
    ids=["node", "nested", "ctest", "files"],
)
def test_a_test_of_the_same_name_in_another_place_ends_no_failure(pipeline, form):
    integration, system = Integration.objects.get(), System.objects.get(slug=CONSUMER)
    for place, failure, state in (("card", "<failure/>", "failed"), ("cash", "", "failed"), ("card", "", "passed")):
        files = {"shard": f"<testsuites>{form.format(place, PAID, failure)}</testsuites>"}
        junit_reports.report(integration, to_version(integration.revisions.get()), files, by=system)
        assert pipeline.read_gate("tests") == state


def test_a_test_with_a_class_is_the_same_on_each_machine_and_shard(pipeline):
    integration, system = Integration.objects.get(), System.objects.get(slug=CONSUMER)
    for number, failure, state in ((1, "<failure/>", "failed"), (2, "", "passed")):
        case = f'<testcase name="{PAID}" classname="Shop" file="/builds/{number}/shop.rb">{failure}</testcase>'
        files = {"shard": f'<testsuite name="rspec{number}">{case}</testsuite>'}
        junit_reports.report(integration, to_version(integration.revisions.get()), files, by=system)
        assert pipeline.read_gate("tests") == state
