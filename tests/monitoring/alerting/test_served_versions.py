"""Each environment gets the alerts of the versions that it serves, as promtool and amtool judge the files."""

import json
import random
import subprocess
from typing import Any

import pytest
import yaml

from registry.authoring import lifecycle
from registry.design.record import DesignRecord
from registry.monitoring import designs
from registry.monitoring.gates.release_checks import plan_publishing
from registry.monitoring.observations.designs import Designs
from registry.monitoring.rendering import find
from registry.monitoring.rendering.alertmanager import BUILT_IN_REGISTRY
from registry.monitoring.rendering.subject import ServedVersion, Subject
from registry.releases.plans import notes
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.versions import ERRORS, SLUG, Design, name_receiver
from tests.programs import find_program
from tests.registry.monitoring.rendering import tools
from tests.server.alert_tools import promtool

FAILED_PERCENT = 25


def render(name, environment="", **options):
    rendering = find(name)
    assert rendering is not None
    return "".join(rendering.write(designs.iter_subjects("", environment, **options)))


def ask_amtool(folder, labels):
    pairs = [f"{name}={text}" for name, text in labels.items()]
    command = [find_program("amtool"), "config", "routes", "test", "--config.file=alertmanager.yml", *pairs]
    return subprocess.check_output(command, cwd=folder, text=True).strip()


@pytest.mark.long("monitoring")
@pytest.mark.programs
@pytest.mark.parametrize("seed", range(6))
def test_an_outage_reaches_the_teams_of_the_served_versions(tmp_path, seed):
    draw = random.Random(seed)
    by_version = {
        version: Design(error_team=draw.choice(["a", "b", "b", ""]), error_percent=draw.choice([5, 10, 40]))
        for version in ("1.0", "1.1", "1.2")
    }
    records = {version: DesignRecord.model_validate(design.build_document()) for version, design in by_version.items()}
    served: list[ServedVersion] = []
    expected, inputs = [], []
    for place in tools.PLACES:
        live = sorted(draw.sample(list(by_version), draw.choice([0, 1, 1, 2])))
        served += (ServedVersion(place.slug, version, records[version], version != live[0]) for version in live)
        first, *rolled_out = live or ["1.2"]
        applying: list[tuple[Any, dict[str, str]]] = [(by_version[first], {})]
        applying += [(by_version[new], {"rollout": new}) for new in rolled_out if by_version[new] != by_version[first]]
        for design, labels in applying:
            if design.error_team and design.error_percent < FAILED_PERCENT:
                expected.append((labels | {"environment": place.slug}, design.error_team))
        for name, count in (("requests", 100), ("failures", FAILED_PERCENT), ("rejected", 0)):
            series = tools.format_series(f"registry_integration_{name}_total", environment=place.slug)
            inputs.append({"series": series, "values": f"0+{count}x9"})
    tools.write([Subject(SLUG, "Pay", "1.2", records["1.2"], tools.PLACES, tools.URL, served=tuple(served))], tmp_path)
    tools.assert_tools_accept(tmp_path)

    selectors = [",".join(f'{name}="{text}"' for name, text in labels.items()) for labels, _ in expected]
    check = {
        "expr": f'count by (environment, rollout) (ALERTS{{metric="{ERRORS}"}})',
        "eval_time": "6m",
        "exp_samples": [{"labels": f"{{{selector}}}", "value": 1} for selector in selectors],
    }
    test = {"interval": "1m", "input_series": inputs, "promql_expr_test": [check]}
    (tmp_path / "test.yml").write_text(json.dumps({"rule_files": ["prometheus-rules.yml"], "tests": [test]}))
    assert "SUCCESS" in promtool("test", "rules", "test.yml", cwd=tmp_path)
    common = {"alertname": "IntegrationErrorRate", "integration": SLUG, "metric": ERRORS, "severity": "critical"}
    for labels, team in expected:
        assert (
            ask_amtool(tmp_path, common | labels).removesuffix(",unrouted")
            == f"{BUILT_IN_REGISTRY},{name_receiver(team)}"
        )


@pytest.mark.long("monitoring")
def test_production_keeps_its_route_until_a_promotion_and_regains_it_with_a_rollback(approved, ann, zoe, sign):
    def get_production_route():
        return yaml.safe_load(render("alertmanager"))["route"]["routes"][-3]

    versions.require_promotion()
    first_route = get_production_route()
    versions.approve(Design(breaker_team="platform").build_document(), ann, sign)
    fingerprint = designs.compute_fingerprint()
    assert get_production_route() == first_route
    versions.promote(zoe)
    assert get_production_route()["routes"][0]["receiver"] == name_receiver("platform")
    assert designs.compute_fingerprint() != fingerprint
    versions.roll_back_to_first(zoe)
    assert get_production_route() == first_route


@pytest.mark.long("monitoring")
def test_service_levels_are_those_of_one_environment(approved, catalog, ann, sign):
    versions.require_promotion()
    document = Design().build_document()
    signed_ms = document["sla"]["latency_p99_ms"]
    document["sla"]["latency_p99_ms"] = 333
    versions.approve(document, ann, sign)
    contracts = Designs()
    [contract] = contracts.by_pair["order-service", "payment-service"]
    for query, environment, latency_ms in (("", "production", signed_ms), ("staging", "staging", 333)):
        text = render("openslo", query)
        assert list(yaml.safe_load_all(text))[-1]["spec"]["objectives"][0]["value"] == latency_ms
        assert text.count(f'registry_environment="{environment}"') == text.count(f'integration="{SLUG}"')
        compared = contracts.get_served(contract, catalog.environments[environment].pk)
        assert compared.parse().sla.latency_p99_ms == latency_ms


@pytest.mark.long("monitoring")
def test_a_plan_names_the_alerts_that_change(approved, catalog, ann, sign):
    versions.require_promotion()
    revision = versions.approve(Design(breaker_team="", error_percent=40).build_document(), ann, sign)
    [note] = notes.list_notes(plan_publishing(revision.integration, revision, catalog.environments["production"]))
    assert note.headline == "2 alerts change in Production."
    assert (
        "Removed: Open circuit breaker for 1 second (critical, for webhook https://example.com/checkout)" in note.detail
    )
    assert "becomes: Error rate above 40 %" in note.detail


def test_routes_outlast_the_rules_of_a_retired_integration(approved, ann, monkeypatch):
    routes = render("alertmanager")
    lifecycle.retire(approved, by=ann, reason="Gone")
    assert SLUG not in render("prometheus-rules")
    assert render("alertmanager", with_retired=True) == routes
    monkeypatch.setattr(designs, "ROUTES_OUTLAST_RULES", 0 * designs.ROUTES_OUTLAST_RULES)
    assert SLUG not in render("alertmanager", with_retired=True)
