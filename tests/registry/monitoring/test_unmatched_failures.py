"""Of the failures that match no scenario, only a crash stops a release."""

from pathlib import Path

import pytest
import yaml
from django.utils import timezone

from registry.models import FailedTest, Integration, System, to_version
from registry.monitoring import junit_reports
from tests import sample_data
from tests.registry.monitoring.pipeline import API, Pipeline
from tests.registry.monitoring.sample_scenarios import PAID, SCENARIOS

REPORTS = yaml.safe_load((Path(__file__).parent / "junit" / "crashes.yaml").read_text())
CRASHES = [(runner, run) for runner, runs in REPORTS.items() for run in runs if run != "passes"]
ROUNDING = '<testsuite><testcase classname="shop" name="rounding">{}</testcase></testsuite>'
KEY_OF_ROUNDING = "4e223becd581009233fdbf91058893761b76278c82930d5dda557d662ad485e2"
"""As 0.10.0 stored it."""


@pytest.fixture
def design_document():
    return sample_data.build_document(testing={"scenarios": SCENARIOS[:1]})


@pytest.fixture
def pipeline(approved, ann, sign):
    pipeline = Pipeline(ann, sign, ann)
    pipeline.report(PAID, "passed")
    return pipeline


def report(text):
    version = to_version(Integration.objects.get().revisions.get())
    system = System.objects.get(slug="order-service")
    return junit_reports.report(version.revision.integration, version, {"report.xml": text}, by=system)


def read_gate(pipeline):
    return pipeline.read_gate("tests", require_results="true")


@pytest.mark.parametrize(("runner", "run"), CRASHES)
def test_a_crash_lasts_until_a_run_that_passes(pipeline, runner, run):
    for _ in range(2):
        assert report(REPORTS[runner][run]).crashes
        assert read_gate(pipeline) == "failed"
    report(REPORTS[runner]["passes"])
    assert read_gate(pipeline) == "passed"


def test_another_block_of_the_file_ends_no_crash(pipeline):
    report(REPORTS["vitest"]["inner-hook"])
    report(REPORTS["vitest"]["passes"].replace("visa", "amex"))
    assert read_gate(pipeline) == "failed"


@pytest.mark.parametrize("name", ["rounding", "loads index.js", "card &gt; amex"])
def test_an_ordinary_failure_only_warns(pipeline, name):
    failure = f'<testcase classname="test" name="{name}"><failure message="internal error"/></testcase>'
    receipt = report(f'<testsuite>{failure}<testcase classname="test" name="amex &gt; is read"/></testsuite>')
    assert (len(receipt.unmatched_failures), receipt.crashes) == (1, [])
    checks = pipeline.client.get(f"{API}/can-release?environment=production&require_results=true").json()["checks"]
    [check] = [check for check in checks if check["name"] == "tests"]
    assert (check["state"], check["text"]) == ("passed", "All scenarios of 1.0 that have a result passed.")


def test_a_failure_that_was_stored_earlier_lasts_until_it_passes(pipeline, approved):
    system = System.objects.get(slug="order-service")
    FailedTest.objects.create(
        revision=approved.in_force, key=KEY_OF_ROUNDING, detail="rounding", system=system, reported_at=timezone.now()
    )
    report(ROUNDING.format("<failure/>"))
    assert read_gate(pipeline) == "failed"
    report(ROUNDING.format(""))
    assert read_gate(pipeline) == "passed"
