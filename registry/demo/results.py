"""Results that the demo's pipelines have reported: current ones, old ones, and a failure."""

from datetime import timedelta

from registry.demo.clock import set_clock_back
from registry.models import Integration, System, to_version
from registry.monitoring import scenario_results
from registry.monitoring.scenario_results import ReportedResult

RUNS = (
    ("orders-to-payments", "order-service", timedelta(hours=5), ""),
    ("orders-to-stock", "order-service", timedelta(days=35), ""),
    ("orders-to-loyalty", "loyalty-service", timedelta(hours=9), "UnknownTenantException for a Belgian order"),
)
"""Each has the error of its first scenario, if that failed."""


def load_test_results() -> None:
    for slug, system, age, error in RUNS:
        integration = Integration.objects.get(slug=slug)
        assert integration.in_force is not None
        version = to_version(integration.in_force)
        results = [ReportedResult(title, "passed") for title in scenario_results.list_titles(version)]
        if error:
            results[0] = ReportedResult(results[0].scenario, "failed", error)
        with set_clock_back(age):
            scenario_results.report(integration, version, results, by=System.objects.get(slug=system))
