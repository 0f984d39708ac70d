"""What stands beside the signed values doesn't repeat them."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.models import ScenarioResult
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, SLUG, parse, read_text, store
from tests.registry.monitoring.pipeline import Pipeline
from tests.registry.monitoring.sample_scenarios import FAILS, PAID, SCENARIOS

pytestmark = pytest.mark.slow


@pytest.fixture
def design_document():
    return sample_data.build_document(testing={"scenarios": SCENARIOS}, sla={"availability_percent": "99.95"})


def read_block(person, address):
    return parse(sign_in(person).get(DESIGN).content).find(id=f"block-{address}")


@pytest.mark.long("document")
def test_the_margin_of_the_service_levels_only_has_what_is_known(approved, ann):
    block = read_block(ann, "sla")
    assert read_text(block).count("99.95") == 1
    assert read_text(block.select_one(".remark")) == "Not set up: No calls have been reported"


def test_the_overview_names_the_live_version_once(approved, ann):
    page = parse(sign_in(ann).get(f"/integrations/{SLUG}/").content)
    assert "Production · 1.0" in read_text(page.select_one(".tab-row summary"))
    assert "1.0" not in read_text(page.find(id="promise-list"))


@pytest.mark.long("document")
def test_results_of_one_run_have_their_time_once(approved, ann, sign):
    pipeline, now = Pipeline(ann, sign, ann), timezone.now()
    for title in (PAID, FAILS):
        pipeline.report(title, "passed")
    ScenarioResult.objects.update(reported_at=now, verified_at=None)
    block = read_block(ann, "testing.scenarios")
    assert (read_text(block).count(" UTC"), len(block.select(".remark"))) == (1, 1)
    ScenarioResult.objects.filter(pk=ScenarioResult.objects.latest("pk").pk).update(
        reported_at=now - timedelta(hours=1)
    )
    assert read_text(read_block(ann, "testing.scenarios").table).count(" UTC") == 2


@pytest.mark.long("document")
@pytest.mark.parametrize(("alerts", "is_folded"), [(["errors", "synthetic_check"], True), (["other"], False)])
def test_the_alerts_are_only_folded_if_someone_gets_each(alerts, is_folded, draft, ann):
    metric = {"name": "errors", "type": "gauge", "condition": "above", "threshold": "2", "severity": "high"}
    route = {"condition": "Night", "channel": "slack", "target": "#shop", "alerts": alerts}
    store({"monitoring": {"metrics": [metric], "alert_routes": [route]}}, ann)
    table = read_block(ann, "monitoring.alert_routes").select_one(".alert-coverage")
    assert bool(table.find_parent("details")) == is_folded
