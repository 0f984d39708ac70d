"""Release checks in the API, and the command with which CI asks for them."""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta

import httpx
import pytest
from django.test import Client
from django.utils import timezone
from integration_registry.__main__ import main
from model_bakery import baker

from registry.formats.monitoring.routing_tree import parse_routes
from registry.models import Alertmanager, Integration, LoadedRoutes, Person
from registry.services.accounts import tokens
from registry.services.authoring import revisions
from registry.services.catalog import entries
from registry.services.live.instances import Counters
from tests import sample_data
from tests.alerting.versions import approve
from tests.api.conftest import ClientFactory
from tests.console.browsing import sign_in, text
from tests.queries import QueryLimit
from tests.registry.services.monitoring.pipeline import Pipeline, fix_typo, hold_production
from tests.reporting import SLUG, report_minutes, send_report

DETAIL = "/api/v1/integrations/orders-to-payments"
RunCommand = Callable[..., tuple[int, str, str]]


@pytest.fixture
def ask(ann: Person, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> RunCommand:
    """`ask("can-retire", "orders-to-payments")` runs the command and returns its exit code, stdout and stderr."""
    _, token = tokens.issue_personal(name="ci", person=ann, by=ann)
    monkeypatch.setenv("REGISTRY_TOKEN", token)

    def handle_request(request: httpx.Request) -> httpx.Response:
        headers = {"authorization": request.headers["authorization"]}
        response = Client(headers=headers).get(request.url.raw_path.decode())
        return httpx.Response(response.status_code, headers=dict(response.headers), content=response.content)

    transport = httpx.MockTransport(handle_request)
    monkeypatch.setattr("integration_registry.__main__.connecting", lambda *_, **__: lambda: transport)

    def run_command(*arguments: str) -> tuple[int, str, str]:
        code = main([*arguments, "--url", "http://testserver"])
        captured = capsys.readouterr()
        return code, captured.out, captured.err

    return run_command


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
    with QueryLimit(22):
        assert client.get(f"{DETAIL}/can-release?environment=production").status_code == 200
    with QueryLimit(12):
        assert client.get(f"{DETAIL}/can-retire").json()["can_retire"] is True


@pytest.mark.parametrize("failures", [0, 26])
def test_failing_calls_in_the_previous_environment_stop_the_release(approved, catalog, ada, zoe, ask, failures):
    entries.save_environment(slug="later", name="Later", promoted_from=catalog.environments["staging"], by=ada)
    report_minutes((26, failures, "closed"), environment="staging")
    reason = "26 of 26 calls failed in Staging"

    code, output, _ = ask("can-release", SLUG, "--to", "later", "--strict")
    page = text(sign_in(zoe).get(f"/integrations/{SLUG}/live/release/?environment=later"))

    assert code == (1 if failures else 0)
    assert (reason in output, reason in page) == (bool(failures), bool(failures))


@pytest.mark.parametrize("calls_in_staging", ["later", "at once", "none"])
def test_an_outage_only_warns_if_the_next_version_is_seen_to_work(
    approved, ann, zoe, sign, ask, monkeypatch, calls_in_staging
):
    hold_production()
    Pipeline(ann, sign, ann).approve(fix_typo)
    # Calls that are reported at once may have been made with the version before.
    works_in_staging = calls_in_staging == "later"
    if works_in_staging:
        monkeypatch.setattr(timezone, "now", lambda: datetime.now(UTC) + timedelta(minutes=2))
    report_minutes((100, 80, "closed"))
    if calls_in_staging != "none":
        counters = {"payments-api": Counters(100, 0)}
        send_report("b", environment="staging", release=get_release_number(approved, "staging"), counters=counters)

    code, output, errors = ask("can-release", SLUG, "--to", "production")
    page = text(sign_in(zoe).get(f"/integrations/{SLUG}/live/release/?environment=production"))

    warning = "1.0 has trouble in Production. SDK reports: 80 % of 100 calls failed in Production"
    doubt = "No recent calls, messages or synthetic checks show how 1.1 works"
    assert code == (0 if works_in_staging else 1)
    assert (warning in errors, warning in page) == (works_in_staging, works_in_staging)
    assert (doubt in output, doubt in page) == (not works_in_staging, not works_in_staging)


def get_release_number(integration, environment):
    return integration.releases.filter(environment__slug=environment).latest("number").number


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

    code, _, errors = ask("can-release", SLUG, "--to", environment, "--strict")

    warning = "warning: Alertmanager lacks the secret or server for PagerDuty checkout."
    assert (code, [line for line in errors.splitlines() if "secret" in line]) == (0, [warning] if warns else [])


def test_command_exit_code_reflects_the_check_result(approved: Integration, ann: Person, ask: RunCommand) -> None:
    code, out, err = ask("can-release", "orders-to-payments", "--to", "production")
    assert (code, out.splitlines()[-1], err) == (0, "yes", "")
    assert out.startswith("passed       Version 1.0 is approved.\nnot checked  ")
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
