"""An alert that reaches nobody stays in Problems until it has a route, also without a connected Prometheus."""

import pytest

from registry.models import StoredCondition
from registry.monitoring.promises import storing
from tests.console.browsing import sign_in, text
from tests.console.marks import select
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.versions import Design

pytestmark = pytest.mark.long("monitoring")

LAG_ROUTE = {"condition": "Consumer lag", "channel": "slack", "target": "#shop"}


def list_problems():
    storing.refresh()
    conditions = StoredCondition.objects.filter(title__endswith="nobody")
    return set(conditions.values_list("environment__slug", "detail"))


@pytest.mark.long("monitoring")
def test_an_alert_without_a_route_is_a_problem_until_it_has_one(approved, ann, sign):
    document = Design().build_document()
    document["monitoring"]["alert_routes"][1] = LAG_ROUTE
    versions.approve(document, ann, sign)
    storing.refresh()
    browser = sign_in(ann)

    page = browser.get("/problems/")

    assert "An alert reaches nobody" in text(page) and "No route covers “Error rate above 5 %" in text(page)
    [url] = {link["href"] for link in select(page, "a[href*='/design/']")}
    address, _, anchor = url.partition("#")
    assert select(browser.get(address), f"[id='{anchor}']")

    versions.approve(Design().build_document(), ann, sign)
    assert list_problems() == set()


def test_a_pager_is_a_route_also_where_it_stays_silent(approved, ann, sign):
    document = Design().build_document()
    document["monitoring"]["alert_routes"][1] |= {"channel": "pagerduty", "target": "payments"}
    versions.approve(document, ann, sign)
    assert list_problems() == set()


@pytest.mark.parametrize(
    ("routes", "is_problem"), [([], False), ([LAG_ROUTE], True), ([LAG_ROUTE | {"alerts": ["no alerts"]}], False)]
)
def test_alerts_of_the_error_budget_only_count_while_a_route_gets_nothing(approved, ann, sign, routes, is_problem):
    document = Design().build_document() | {"monitoring": {"alert_routes": routes}}
    document["sla"]["availability_percent"] = "99"
    versions.approve(document, ann, sign)
    assert (("production", "No route covers 3 alerts of the error budget.") in list_problems()) == is_problem
