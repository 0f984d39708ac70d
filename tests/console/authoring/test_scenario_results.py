"""The document shows the last result of each test scenario."""

import re
from typing import Any

import pytest
from django.test import Client

from registry.authoring import revisions
from registry.models import Integration, Person, to_version
from registry.monitoring import scenario_results
from registry.monitoring.scenario_results import ReportedResult
from tests import sample_data
from tests.console.authoring.samples import get_document_page
from tests.registry.monitoring.sample_scenarios import FAILS, PAID, SCENARIOS

RUN = "https://ci.example.com/run?a=1&b=2"


@pytest.fixture
def design_document() -> dict[str, Any]:
    return sample_data.build_document(testing={"scenarios": SCENARIOS})


def list_result_html(client: Client, by: Person, query: str = "") -> list[str]:
    """Return the HTML of the result of each scenario."""
    page = get_document_page(client, by, query)
    return re.findall(r'<tr id="scenario-\d+".*?"Last result">\s*<p class="small">(.*?)</p>', page, re.DOTALL)


def strip_tags(html: str) -> str:
    return re.sub(r"<[^>]+>", "", html).strip()


@pytest.mark.long("authoring")
def test_each_scenario_shows_its_result_for_the_version_on_the_page(
    client: Client, ann: Person, approved: Integration
) -> None:
    assert "No result was reported." in get_document_page(client, ann)
    assert approved.in_force
    results = [ReportedResult(PAID, "passed"), ReportedResult(FAILS, "failed", "<script>alert(1)</script>", RUN)]
    scenario_results.report(approved, to_version(approved.in_force), results, by=ann)
    paid, failed = list_result_html(client, ann)
    assert strip_tags(paid).startswith("Passed") and strip_tags(failed).startswith("Failed")
    assert all("<svg" in html and "<time" not in html for html in (paid, failed))
    assert get_document_page(client, ann).count("Tested <time") == 1
    assert "<a" not in paid and 'href="https://ci.example.com/run?a=1&amp;b=2"' in failed
    assert "<script>" not in failed and "&lt;script&gt;alert(1)" in failed
    revisions.start_draft(approved, by=ann)
    assert strip_tags(list_result_html(client, ann)[1]).startswith("Failed")
    assert strip_tags(list_result_html(client, ann, "?revision=1.0")[0]).startswith("Passed")
