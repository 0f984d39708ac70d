"""Release checks in the API, and the command with which CI asks for them."""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from unittest.mock import Mock

import httpx
import pytest
from django.test import Client
from django.utils import timezone
from integration_registry.__main__ import main
from model_bakery import baker

from registry.accounts import tokens
from registry.authoring import revisions
from registry.catalog import entries
from registry.models import Alertmanager, Integration, LoadedRoutes, Person
from registry.monitoring.rendering.routing_tree import parse_routes
from registry.releases import releases
from registry.releases.instances import Counters
from tests import sample_data
from tests.api.conftest import ClientFactory
from tests.console.browsing import sign_in, text
from tests.monitoring.alerting.versions import approve
from tests.queries import QueryLimit
from tests.registry.monitoring.pipeline import Pipeline, fix_typo, hold_production
from tests.reporting import SLUG, report_minutes, send_report

DETAIL = "/api/v1/integrations/orders-to-payments"
RunCommand = Callable[..., tuple[int, str, str]]


@pytest.fixture
def ask(ann: Person, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> RunCommand:
    """`ask("can-retire", "orders-to-payments")` runs the command and returns its exit code, stdout and stderr."""
    _, token = tokens.issue_personal(name="ci", person=ann, by=ann)
    monkeypatch.setenv("REGISTRY_TOKEN", token)

    def handle_request(request: httpx.Request) -> httpx.Response:
        client = Client(headers={"authorization": request.headers["authorization"]})
        response = client.generic(request.method, request.url.raw_path.decode(), request.content, "application/json")
        return httpx.Response(response.status_code, headers=dict(response.headers), content=response.content)

    transport = httpx.MockTransport(handle_request)
    monkeypatch.setattr("integration_registry.__main__.connecting", lambda *_, **__: lambda: transport)

    monkeypatch.setattr(httpx.HTTPTransport, "handle_request", lambda _, request: handle_request(request))

    def run_command(*arguments: str) -> tuple[int, str, str]:
        code = main([*arguments, "--url", "http://testserver"])
        captured = capsys.readouterr()
        return code, captured.out, captured.err

    return run_command


@pytest.mark.slow
def test_the_newest_version_is_checked_unless_another_is_named(
    approved: Integration, client_for: ClientFactory, ann: Person
) -> None:
    revisions.start_draft(approved, by=ann)
    client = client_for(ann)
    body = client.get(f"{DETAIL}/can-release?environment=production").json()
    assert (body["version"], body["environment"], body["can_release"]) == ("1.1", "production", False)
    assert [check["name"] for check in body["checks"] if check["state"] == "failed"] == ["approval"]
    assert client.get(f"{DETAIL}/can-release?environment=production&version=1.0").json()["can_release"] is True
    assert client.get(f"{DETAIL}/can-release?environment=production&version=7.0").status_code == 404
    assert client.get(f"{DETAIL}/can-release?environment=production&version=x").status_code == 422
    assert client.get(f"{DETAIL}/can-release?environment=none").status_code == 422


def test_the_number_of_queries_is_fixed(approved: Integration, client_for: ClientFactory, ann: Person) -> None:
    client = client_for(ann)
    client.get(f"{DETAIL}/can-retire")
    with QueryLimit(26):
        assert client.get(f"{DETAIL}/can-release?environment=production").status_code == 200
    with QueryLimit(12):
        assert client.get(f"{DETAIL}/can-retire").json()["can_retire"] is True


@pytest.mark.slow
@pytest.mark.parametrize("failures", [0, 26])
def test_failing_calls_in_the_previous_environment_stop_the_release(approved, catalog, ada, zoe, ask, failures):
    entries.save_environment(slug="later", name="Later", promoted_from=catalog.environments["staging"], by=ada)
    report_minutes((26, failures, "closed"), environment="staging")
    reason = "26 of 26 calls failed in Staging"

    code, output, _ = ask("can-release", SLUG, "--to", "later")
    page = text(sign_in(zoe).get(f"/integrations/{SLUG}/live/release/?environment=later"))

    assert code == (1 if failures else 0)
    assert (reason in output, reason in page) == (bool(failures), bool(failures))


@pytest.mark.slow
@pytest.mark.parametrize("works_in_staging", [True, False])
def test_an_outage_only_warns_if_the_next_version_is_seen_to_work(approved, ann, zoe, sign, ask, works_in_staging):
    hold_production()
    Pipeline(ann, sign, ann).approve(fix_typo)
    report_minutes((100, 80, "closed"))
    if works_in_staging:
        counters = {"payments-api": Counters(100, 0)}
        send_report("b", environment="staging", release=get_release_number(approved, "staging"), counters=counters)

    code, output, errors = ask("can-release", SLUG, "--to", "production")
    page = text(sign_in(zoe).get(f"/integrations/{SLUG}/live/release/?environment=production"))

    warning = "Trouble in Production. SDK reports: 80 % of 100 calls failed in Production"
    doubt = "Nothing shows yet that 1.1 works"
    assert code == (0 if works_in_staging else 1)
    assert (warning in errors, warning in page) == (works_in_staging, works_in_staging)
    assert (doubt in output, doubt in page) == (not works_in_staging, not works_in_staging)


def get_release_number(integration, environment):
    return integration.releases.filter(environment__slug=environment).latest("number").number


@pytest.mark.slow
@pytest.mark.parametrize(
    ("receiver", "minutes_ago", "environment", "warns"),
    [
        ({"name": "pagerduty: checkout"}, 0, "production", True),
        ({"name": "monitoring/orders/pagerduty: checkout"}, 0, "production", True),
        ({"name": "pagerduty: checkout", "pagerduty_configs": [{}]}, 0, "production", False),
        ({"name": "pagerduty: earlier"}, 0, "production", False),
        ({"name": "pagerduty: checkout"}, 10, "production", False),
        ({"name": "pagerduty: checkout"}, 0, "staging", False),
    ],
)
def test_a_receiver_without_its_secret_gives_a_warning(
    approved, catalog, ann, sign, ask, receiver, minutes_ago, environment, warns
):
    metric = {"name": "error_rate_percent", "type": "gauge", "condition": "above", "threshold": "5"}
    route = {"condition": "Errors", "channel": "pagerduty", "target": "checkout", "alerts": [metric["name"]]}
    document = sample_data.build_document(monitoring={"metrics": [metric], "alert_routes": [route]})
    approve(document, ann, sign)
    own_route = {"receiver": receiver["name"], "match": {"integration": SLUG}}
    routes = parse_routes({"route": {"receiver": "unrouted", "routes": [own_route]}, "receivers": [receiver]})
    read_at = timezone.now() - timedelta(minutes=minutes_ago)
    production = catalog.environments["production"]
    alertmanager = baker.make(Alertmanager, environment=production, read_at=read_at, common_routes=routes[""])
    LoadedRoutes.objects.create(alertmanager=alertmanager, integration=approved, content=routes[SLUG])

    code, _, errors = ask("can-release", SLUG, "--to", environment)

    warning = "warning: Alertmanager lacks the secret or server for PagerDuty checkout."
    assert (code, [line for line in errors.splitlines() if "secret" in line]) == (0, [warning] if warns else [])


@pytest.mark.slow
def test_command_exit_code_reflects_the_check_result(approved: Integration, ann: Person, ask: RunCommand) -> None:
    code, out, err = ask("can-release", "orders-to-payments", "--to", "production")
    assert (code, out.splitlines()[-1], err) == (0, "yes", "")
    assert out.startswith("passed       Version 1.0 is approved.\nnot checked  ") and "1.0 is not proven." in out
    assert "No synthetic checks run" not in out
    assert "No synthetic checks run" in ask("can-release", SLUG, "--to", "production", "--all")[1]
    assert ask("can-retire", "orders-to-payments")[0] == 0
    revisions.start_draft(approved, by=ann)
    code, out, _ = ask("can-release", "orders-to-payments", "--to", "production")
    assert (code, out.splitlines()[-1]) == (1, "no")
    assert ask("can-release", "orders-to-payments", "--to", "production", "--version", "1.0")[0] == 0


def test_command_fails_when_the_registry_returns_an_error(
    approved: Integration, ask: RunCommand, monkeypatch: pytest.MonkeyPatch
) -> None:
    code, out, err = ask("can-retire", "no-such-one")
    assert (code, out) == (1, "") and "404" in err
    code, _, err = ask("can-release", "orders-to-payments", "--to", "prod")
    assert code == 1 and "environment" in err
    monkeypatch.setenv("REGISTRY_TOKEN", "reg_unknown")
    code, _, err = ask("can-retire", "orders-to-payments")
    assert code == 1 and "personal token" in err


@pytest.mark.parametrize(
    ("failures", "code", "last_lines"), [(0, 0, ["1.1 works.", "yes"]), (2, 1, ["1.1 fails.", "no"])]
)
def test_waiting_ends_with_the_proof_or_with_no(approved, ann, sign, ask, monkeypatch, failures, code, last_lines):
    hold_production()
    Pipeline(ann, sign, ann).approve(fix_typo)
    assert ask("can-release", SLUG, "--to", "production", "--wait", "0")[1].endswith("1.1 is not proven.\nno\n")
    clock = Mock(monotonic=Mock(return_value=0))

    def pass_time(seconds):
        clock.monotonic.return_value += seconds
        if clock.monotonic.return_value == 10:
            revisions.start_draft(approved, by=ann)
            call_in_staging(approved, failures)

    clock.sleep.side_effect = pass_time
    monkeypatch.setattr("integration_registry.release_commands.time", clock)

    exit_code, output, _ = ask("can-release", SLUG, "--to", "production", "--wait", "20")

    assert (exit_code, output.splitlines()[-2:], clock.monotonic()) == (code, last_lines, 20 if failures else 10)


def call_in_staging(integration, failures=0):
    release, counters = get_release_number(integration, "staging"), {"payments-api": Counters(2, failures)}
    send_report(environment="staging", release=release, started_at=timezone.now(), counters=counters)


def test_promote_releases_only_the_version_that_passed(approved, ann, zoe, sign, ask, monkeypatch):
    def approve(total_ms):
        def change(document):
            document["contracts"][0]["policy"]["timeouts"] |= {"connect_ms": 600, "total_ms": total_ms}

        Pipeline(ann, sign, ann).approve(change)

    def promote(*options):
        code, output, errors = ask("promote", SLUG, "--to", "production", *options)
        return code, (errors if "not promoted" in errors else output).splitlines()[-1]

    hold_production()
    approve(9_000)
    call_in_staging(approved, failures=2)
    assert promote() == (1, "no")
    monkeypatch.setattr(timezone, "now", lambda: datetime.now(UTC) + timedelta(minutes=7))
    call_in_staging(approved)
    code, refusal = promote()
    assert code == 1 and refusal.startswith("not promoted: ") and "approver" in refusal

    monkeypatch.setenv("REGISTRY_TOKEN", tokens.issue_personal(name="ci", person=zoe, by=zoe)[1])
    assert promote("-m", "Tested") == (0, "1.1 is live in production, as release 2.")
    assert promote() == (0, "1.1 is already live in production.")
    assert ask("promote", SLUG, "--to", "staging")[0] == 1

    releases.roll_back(approved.releases.get(environment__slug="production", number=1), by=zoe, reason="Slow")
    approve(8_000)
    call_in_staging(approved)
    assert "Add --confirm" in promote()[1]
    assert promote("--confirm") == (0, "1.2 is live in production, as release 4.")
