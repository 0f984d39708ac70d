"""On a machine without Alertmanager, the demo's overview has calls at once, and no problem with alerts."""

import os
from pathlib import Path

import httpx
import pytest

from registry.demo import files
from server.demo.alerting import find_alertmanager
from tests.console.marks import read, read_figures, read_rows, select
from tests.running_demo import run_demo
from tests.server.supervised import wait_until

pytestmark = pytest.mark.programs
OVERVIEW = "/integrations/orders-to-payments/"


@pytest.fixture
def path_without_alertmanager(tmp_path, monkeypatch):
    links = tmp_path / "bin"
    links.mkdir()
    for folder in os.get_exec_path():
        for program in Path(folder).glob("*"):
            link = links / program.name
            if "alertmanager" not in program.name and not link.is_symlink():
                link.symlink_to(program)
    monkeypatch.setenv("PATH", str(links))
    assert find_alertmanager() is None


def sign_in(client, username):
    [token] = select(client.get("/sign-in/"), "[name=csrfmiddlewaretoken]")[:1]
    client.post(
        "/sign-in/",
        data={"username": username, "password": files.load_password(), "csrfmiddlewaretoken": token["value"]},
    )


def test_calls_are_counted_at_once_and_alerts_are_not_set_up(path_without_alertmanager, tmp_path):
    with run_demo(tmp_path, copy_tables=True) as url, httpx.Client(base_url=url, timeout=60) as client:
        sign_in(client, "ann")
        assert int(read_figures(client.get(OVERVIEW))["calls"].value.replace(",", "")) > 0

        def is_prometheus_read():
            return bool(select(client.get("/problems/?source=differences"), "#board li"))

        assert wait_until(is_prometheus_read, seconds=300)
        assert wait_until(lambda: "Prometheus has no rules" in client.get(f"{OVERVIEW}alerts/").text, seconds=120)
        overview = client.get(OVERVIEW)
        alert_rows = select(overview, "#promise-list li:has([href*=alerts])")
        assert {row["data-state"] for row in alert_rows} == {"unset"}
        assert read(overview, "#problems li") == []
        problems = client.get("/problems/")
        for row in read_rows(problems, "broken") + read_rows(problems, "attention") + read_rows(problems, "unknown"):
            assert "alert" not in row.lower()
