"""The registry's own outages and restarts. Prometheus's promtool judges the metrics."""

import signal
import time

import pytest

from server.launching.processes import stop
from tests.faults.neighbours.world import wait_until
from tests.faults.site import PAGE, run_site

pytestmark = [pytest.mark.faults, pytest.mark.long("kills")]


@pytest.fixture(scope="module")
def site():
    with run_site() as running_site:
        yield running_site


def test_repeated_scrapes_count_what_was_requested(site):
    before = site.scrape()
    for _ in range(7):
        site.client.get("/api/v1/settings/orders", headers={"Authorization": "Bearer unknown"})
    # Not /healthz/live: the supervisor asks that itself, of each web process that is still starting.
    for _ in range(5):
        site.get_status(PAGE)
    for _ in range(3):
        after = site.scrape()
        growth = {key: count - before.get(key, 0) for key, count in after.items()}
        assert growth["registry_http_requests_total", "GET", "sign-in/", "200"] == 5
        refusals = ("registry_front_answers_total", "registry_settings_requests_total")
        assert sum(count for key, count in growth.items() if key[0] in refusals) in (7, 14)
        assert sum(count for key, count in growth.items() if key[0] == refusals[0]) == 7


def test_metrics_answer_without_the_database_and_pages_return_with_it(site):
    assert site.get_statuses(PAGE) == {200}
    site.postgres.stop()
    metrics = site.scrape()
    assert metrics["registry_database_up",] == 0
    assert {("registry_worker_silent_seconds",), ("registry_front_snapshot_age_seconds",)} <= metrics.keys()
    assert (site.get_status(PAGE), site.get_status("/healthz/ready")) == (503, 503)
    site.postgres.start()
    wait_until(lambda: site.get_statuses("/healthz/ready") == {200}, "readiness")
    assert site.get_statuses(PAGE) == {200}
    assert site.scrape()["registry_database_up",] == 1


def test_connections_that_a_restart_closed_fail_no_page(site):
    assert site.get_statuses(PAGE) == {200}
    site.postgres.stop()
    site.postgres.start()
    time.sleep(5)  # The promised time. A request before that would itself remove a closed connection.
    assert site.get_statuses(PAGE) == {200}


def test_after_a_restart_settings_are_served_first_and_pages_wait_for_the_web_processes(site):
    stop(site.process, by=signal.SIGTERM)
    log = site.home / "serve.log"
    log.write_text("")
    site.serve()
    wait_until(lambda: site.get_status("/healthz/settings") == 200, "the settings")
    assert "Started worker" not in log.read_text()
    assert site.get_status(PAGE) == 200
    assert "Started worker" in log.read_text()
