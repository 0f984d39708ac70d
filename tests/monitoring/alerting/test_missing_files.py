"""A missing file pages if the record has signed its alert, as promtool evaluates the rules."""

import pytest

from registry.design.record import DesignRecord
from registry.design.skeletons.further_metrics import list_further_metrics
from tests.registry.monitoring.rendering.subjects import EVERYTHING, build_subject
from tests.registry.monitoring.rendering.tools import assert_firing, assert_tools_accept, format_series


@pytest.mark.programs
@pytest.mark.parametrize("is_signed", [True, False])
def test_the_offered_alert_fires_while_a_file_is_missing(tmp_path, is_signed):
    contract = {"name": "daily", "protocol": "file", "definition": {"schedule": "daily", "deadline": "04:00 UTC"}}
    [offer] = list_further_metrics(DesignRecord.model_validate({"contracts": [contract]}), "clearing")
    metrics = [offer.metric.model_dump(exclude_none=True)] if is_signed else []
    subject = build_subject(contracts=[contract], monitoring={"metrics": metrics, "alert_routes": [EVERYTHING]})
    values = {format_series("registry_file_missing", contract="daily"): "0x4 1x4 0x30"}
    firing = {"4m": [], "6m": ["IntegrationFileMissing"] if is_signed else [], "30m": []}
    assert_firing(tmp_path, [subject], values, firing)
    assert_tools_accept(tmp_path)
    assert ("IntegrationFileMissing" in (tmp_path / "alertmanager-routes.yml").read_text()) == is_signed
