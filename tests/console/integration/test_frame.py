"""All tabs of an integration have one frame. The judge is the overview, which looks at all the evidence itself."""

from typing import Any

import pytest

from registry.models import Environment
from registry.monitoring.promises import storing
from registry.releases import overrides
from tests.console.browsing import sign_in
from tests.console.integration.calling_service import OVERVIEW
from tests.console.integration.calling_service import design_document as design_document
from tests.console.integration.calling_service import service as service
from tests.console.marks import read, select
from tests.registry.review.signing_steps import submit

TRAFFIC: dict[str, dict[str, Any]] = {
    "none": {},
    "good": {"good": 1_000},
    "slow": {"good": 1_000, "duration_ms": 3_000},
    "failing": {"failed": 1_000},
    "good in staging": {"good": 1_000, "environment": "staging"},
    "failing in staging": {"failed": 1_000, "environment": "staging"},
    "another contract": {"good": 1_000, "contracts": ("refunds-api",)},
}


def read_frame(page):
    return read(page, "#current-status:not([hidden]), .page-head h1, .page-head .facts, .page-head .tabs a")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("traffic", TRAFFIC)
def test_each_tab_has_the_header_of_the_overview(service, traffic):
    service.run(**TRAFFIC[traffic])
    storing.refresh()
    expected = read_frame(service.browser.get(OVERVIEW, {"show": "overview"}))
    assert ("Calls work" in expected) == (traffic == "good")
    for tab in ("design/", "live/", "changes/"):
        assert read_frame(service.browser.get(OVERVIEW + tab)) == expected, tab


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("traffic", ["good", "good in staging", "failing in staging"])
def test_the_chosen_environment_stays_from_tab_to_tab(service, traffic):
    service.run(**TRAFFIC[traffic])
    storing.refresh()
    overview = service.browser.get(OVERVIEW, {"environment": "staging"})
    [link] = [tab for tab in select(overview, ".tabs a") if tab.text == "Live settings"]
    live = service.browser.get(link["href"])
    assert read(live, "#environment-menu summary") == read(overview, "#environment-menu summary")
    assert read_frame(live) == read_frame(overview)

    [banner] = select(live, "#banner")
    update = service.browser.get(banner["hx-get"], headers={"HX-Request": "true", "HX-Target": "banner"})
    assert read(update, "#current-status") == read(live, "#current-status")


def test_a_problem_is_named_with_its_environment_if_several_are_production(approved, catalog, oncall):
    Environment.objects.filter(slug="staging").update(is_production=True)
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Drill", by=oncall)
    page = sign_in(oncall).get(f"{OVERVIEW}live/", {"environment": "staging"})
    assert read(page, "#current-status") == ["Overridden in Production"]


@pytest.mark.long("monitoring")
def test_a_review_renames_no_tab(approved, ann):
    before = read(sign_in(ann).get(f"{OVERVIEW}live/"), ".tabs a")
    submit(ann, overview=approved.in_force.document["overview"] | {"purpose": "Pay for orders."})
    assert read(sign_in(ann).get(f"{OVERVIEW}live/"), ".tabs a") == before
