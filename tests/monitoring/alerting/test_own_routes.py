"""Only alerts that may page continue to a company's own routes, as amtool judges each way of loading the routes."""

import subprocess

import pytest
import yaml
from integration_registry.alert_sync.merging import Merger

from registry.monitoring.rendering.alertmanager import BUILT_IN_REGISTRY, REGISTRY, UNROUTED
from tests.monitoring.alerting.versions import BREAKER, ERRORS, SLUG, Design
from tests.programs import find_program

pytestmark = [pytest.mark.programs, pytest.mark.slow]

OWN_ROUTE = {"matchers": ['severity="critical"'], "receiver": "own pager"}
OWN_RECEIVERS = [{"name": "own root"}, {"name": "own pager"}]


@pytest.fixture
def design_document():
    document = Design().build_document()
    of_breaker, of_errors = document["monitoring"]["alert_routes"]
    of_breaker |= {"channel": "slack", "target": "#shop"}
    of_errors |= {"channel": "pagerduty", "target": "shop"}
    return document


@pytest.fixture
def fetch(approved, ann, client):
    client.force_login(ann)

    def fetch_file(name, agent="curl/8"):
        return client.get(f"/api/v1/monitoring/{name}", headers={"User-Agent": agent}).text

    return fetch_file


def merge_by_hand(fetch, folder):
    fetched = yaml.safe_load(fetch("alertmanager-routes"))
    route = {"receiver": "own root", "routes": [*fetched["route"]["routes"], OWN_ROUTE]}
    return {"route": route, "receivers": OWN_RECEIVERS + fetched["receivers"]}


def merge_with_command(fetch, folder, agent="integration-registry-sdk-python/1"):
    text = yaml.safe_dump({"route": {"receiver": "own root", "routes": [OWN_ROUTE]}, "receivers": OWN_RECEIVERS})
    for _ in range(2):
        text = Merger(folder, None, has_url_files=True).merge(text, fetch("alertmanager-routes", agent))
    return yaml.safe_load(text)


def merge_behind_proxy(fetch, folder):
    return merge_with_command(fetch, folder, agent="proxy")


def merge_like_released_command(fetch, folder):
    """It puts each route of the file at the top."""
    fetched = yaml.safe_load(fetch("alertmanager-routes", "integration-registry-sdk-python/0.12.0"))
    route = {"receiver": "own root", "routes": [*reversed(fetched["route"]["routes"]), OWN_ROUTE]}
    return {"route": route, "receivers": OWN_RECEIVERS + fetched["receivers"]}


def extend_whole_file(fetch, folder):
    configuration = yaml.safe_load(fetch("alertmanager"))
    configuration["route"]["receiver"] = "own root"
    configuration["route"]["routes"].append(OWN_ROUTE)
    configuration["receivers"] += OWN_RECEIVERS
    return configuration


def list_receivers(file, **labels):
    command = [find_program("amtool"), "config", "routes", "test", f"--config.file={file}"]
    answer = subprocess.check_output([*command, *map("=".join, labels.items())], text=True)
    names = answer.strip().replace(BUILT_IN_REGISTRY, REGISTRY).split(",")
    return sorted(name for name in names if name != UNROUTED)


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    "load", [merge_by_hand, merge_with_command, merge_behind_proxy, merge_like_released_command, extend_whole_file]
)
def test_staging_reaches_its_signed_receivers_and_no_others(fetch, tmp_path, load):
    file = tmp_path / "alertmanager.yml"
    file.write_text(yaml.safe_dump(load(fetch, tmp_path)))
    breaker = {"integration": SLUG, "severity": "critical", "alertname": "IntegrationCircuitOpen", "metric": BREAKER}
    errors = breaker | {"alertname": "IntegrationErrorRate", "metric": ERRORS}
    without_routes = breaker | {"integration": "another"}

    assert list_receivers(file, **breaker, environment="staging") == [REGISTRY, "slack: #shop"]
    assert list_receivers(file, **errors, environment="staging") == [REGISTRY]
    assert list_receivers(file, **without_routes, environment="staging") == [REGISTRY]

    assert "pagerduty: shop" in list_receivers(file, **errors, environment="production")
    assert "own pager" in list_receivers(file, **without_routes, environment="production")
    assert "own pager" in list_receivers(file, **without_routes)
    assert list_receivers(file, **breaker | {"alertname": "Theirs"}, environment="staging") == ["own pager"]
