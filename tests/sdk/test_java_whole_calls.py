"""What each Java client reports before and after a total timeout is signed, judged by what its callers saw."""

import json
import subprocess
import threading
from dataclasses import dataclass
from typing import Any

import pytest
from sdk_contract.cases.reports import LATENCY_BUCKETS_MS
from sdk_contract.registry import TOKEN, Registry

from api.releases.report_shapes import InstanceReport
from tests.sdk.java_programs import SPRING_CLOUD_BY_BOOT, compile_program

pytestmark = pytest.mark.long("sdks")

TOTAL_MS = 2_500
WARNING = "Some durations were left out."
URL_CONNECTIONS = {"Feign", "RestTemplate"}
"""Their transport ignores an interrupt, and takes a body that broke off for a whole one."""
STREAMING = {"JDK", "JDK lines", "RestClient", "WebClient"} | URL_CONNECTIONS
HTTP = STREAMING | {"JDK async"}
CLIENTS = HTTP | {"gRPC"}
CLIENTS_BY_SCENARIO = {
    "open": STREAMING,
    "unread": STREAMING,
    "slow-headers": CLIENTS,
    "slow-body": HTTP,
    "late-body": HTTP,
    "closed": STREAMING,
    "closed-late": STREAMING,
    "fast": CLIENTS,
    "rescued": CLIENTS,
    "broken": HTTP - URL_CONNECTIONS,
    "cancelled": CLIENTS - URL_CONNECTIONS,
    "own-timeout": CLIENTS,
    "own-body-timeout": URL_CONNECTIONS | {"WebClient"},
    "relative": {"RestClient", "RestTemplate", "WebClient"},
}


def list_calls(*scenarios: str) -> list[tuple[str, str]]:
    return [(client, scenario) for scenario in scenarios for client in sorted(CLIENTS_BY_SCENARIO[scenario])]


@dataclass
class Run:
    outcomes: list[dict[str, str]]
    reports: list[dict[str, Any]]
    log: str

    def list_reports(self, instance: str) -> list[dict[str, Any]]:
        return [report for report in self.reports if report["instance"] == instance]

    def read_rounds(self, client: str, scenario: str, report_index: int = -1) -> list[dict[str, Any]]:
        """Return the counters before and after the signature, each with what the caller saw."""
        report = self.list_reports(client)[report_index]
        rounds = [report["unserved"]["orders"], report["integrations"]["orders"]["counters"]]
        return [
            counters[scenario] | {"outcome": outcomes.get(f"{client}/{scenario}")}
            for counters, outcomes in zip(rounds, self.outcomes, strict=True)
        ]


def sign_total(registry: Registry) -> None:
    retry = {"max_retries": 1, "retry_on_statuses": [503], "retry_on_network_errors": False, "delays_ms": [1]}
    contract = {"timeouts": {"total_ms": TOTAL_MS}, "retry": retry, "idempotent": True}
    document = json.loads(registry.release(1, integration="orders").body)
    document["contracts"] = dict.fromkeys(CLIENTS_BY_SCENARIO, contract)
    # Where the own timeout is for one attempt, the total ends the last one.
    document["contracts"]["own-timeout"] = contract | {
        "retry": retry | {"max_retries": 3, "retry_on_network_errors": True}
    }
    registry.serve(registry.signed(document), "orders")


@pytest.fixture(scope="module", params=SPRING_CLOUD_BY_BOOT)
def run(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Run:
    folder = tmp_path_factory.mktemp("whole-calls")
    command = compile_program(request.param, folder, "WholeCalls", "ScenarioCaller", "GrpcProvider")
    calls = [{"client": client, "scenario": scenario} for client, scenario in list_calls(*CLIENTS_BY_SCENARIO)]
    (folder / "calls.json").write_text(json.dumps(calls))
    with Registry() as registry, (folder / "log").open("w") as log:
        registry.report_answer = {"report_every_seconds": 1, "warnings": [WARNING]}
        with subprocess.Popen([*command, registry.url, TOKEN], cwd=folder, stdout=subprocess.PIPE, stderr=log) as java:
            watchdog = threading.Timer(150, java.kill)
            watchdog.start()
            assert java.stdout
            lines = [java.stdout.readline()]
            sign_total(registry)
            lines += java.stdout.readlines()
            watchdog.cancel()
        assert java.returncode == 0, (folder / "log").read_text()[-3_000:]
        return Run([json.loads(line) for line in lines], registry.reports, (folder / "log").read_text())


@pytest.mark.parametrize(
    ("client", "scenario"),
    list_calls("fast", "slow-headers", "slow-body", "late-body", "closed", "closed-late", "unread"),
)
def test_the_buckets_predict_which_calls_a_total_fails(run: Run, client: str, scenario: str) -> None:
    before, after = run.read_rounds(client, scenario)
    predicted = sum(before["whole_calls"]["successes"][LATENCY_BUCKETS_MS.index(TOTAL_MS) + 1 :])
    assert before["outcome"] == "ok"
    assert predicted == int(after["outcome"] != "ok") == after["timeouts"]
    assert (before["whole_calls"]["slowest_success_ms"] > TOTAL_MS) == bool(predicted)


@pytest.mark.parametrize(("client", "scenario"), list_calls(*sorted(set(CLIENTS_BY_SCENARIO) - {"open", "cancelled"})))
def test_a_call_counts_once_as_its_caller_saw_it(run: Run, client: str, scenario: str) -> None:
    for counters in run.read_rounds(client, scenario):
        whole, failures = counters["whole_calls"], int(counters["outcome"] != "ok")
        assert (counters["calls"], sum(counters["latency"]["buckets"]), counters["failures"]) == (1, 1, failures)
        assert (sum(whole["successes"]), sum(whole["failures"])) == (1 - failures, failures)
        assert (whole["cancelled"], whole["longest_open_ms"]) == (0, 0)
        assert whole["own_timeouts"] == int(scenario.startswith("own-"))
        assert whole["rescued"] == int(scenario == "rescued" and not failures)


@pytest.mark.parametrize("client", sorted(CLIENTS))
def test_a_signed_retry_rescues_a_call(run: Run, client: str) -> None:
    assert [counters["whole_calls"]["rescued"] for counters in run.read_rounds(client, "rescued")] == [0, 1]


@pytest.mark.parametrize("client", sorted(STREAMING))
def test_open_and_unread_bodies_count_while_the_process_runs(run: Run, client: str) -> None:
    still_open, cut = run.read_rounds(client, "open", -2)
    whole = still_open["whole_calls"]
    assert (still_open["calls"], sum(whole["successes"] + whole["failures"])) == (1, 0)
    assert whole["longest_open_ms"] > TOTAL_MS
    assert (cut["calls"], cut["failures"], cut["whole_calls"]["longest_open_ms"]) == (1, 1, 0)
    assert sum(run.read_rounds(client, "unread", -2)[0]["whole_calls"]["successes"]) == 1


@pytest.mark.parametrize(("client", "scenario"), list_calls("cancelled"))
def test_a_cancelled_call_is_counted_apart(run: Run, client: str, scenario: str) -> None:
    for counters in run.read_rounds(client, scenario):
        assert (counters["calls"], counters["whole_calls"]["cancelled"]) == (0, 1)


@pytest.mark.parametrize(("client", "scenario"), list_calls("own-timeout", "own-body-timeout"))
def test_the_own_timeout_that_ended_a_call_is_reported(run: Run, client: str, scenario: str) -> None:
    for counters in run.read_rounds(client, scenario):
        assert 800 < counters["whole_calls"]["own_timeout_ms"] < 2_000


@pytest.mark.parametrize("client", ["JDK", "Feign", "gRPC"])
def test_an_own_timeout_that_the_library_shows_is_reported(run: Run, client: str) -> None:
    assert 199_000 < run.read_rounds(client, "fast")[0]["whole_calls"]["own_timeout_ms"] <= 200_000


def test_reports_are_valid_and_a_warning_is_logged_once(run: Run) -> None:
    for report in run.reports:
        InstanceReport.model_validate_json(json.dumps(report))
    assert run.log.count(WARNING) == len(CLIENTS) + 1


def test_names_without_settings_are_limited(run: Run) -> None:
    assert set(run.list_reports("job")[-1]["unserved"]["mistyped"]) == {f"name-{index}" for index in range(1, 51)}
    assert run.log.count("calls without settings are not reported") == 1
