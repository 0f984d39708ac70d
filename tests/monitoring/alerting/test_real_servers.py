"""The console's words about alerts, against what a receiver gets from a real Prometheus and Alertmanager."""

import random
import re
import time

import httpx
import pytest
import yaml
from integration_registry.alert_sync.merging import Merger

from registry.accounts import tokens
from registry.authoring import lifecycle
from registry.models import Alert, Event, Integration, Release
from registry.monitoring import prometheus
from registry.monitoring.gates import release_checks
from tests.console import browsing
from tests.console.marks import read
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.servers import OWN_FILE, TEAMS, wait_for
from tests.monitoring.alerting.versions import BREAKER, SLUG, Design

pytestmark = [pytest.mark.faults, pytest.mark.long("monitoring")]

ALERTS = f"/integrations/{SLUG}/alerts/"


@pytest.fixture
def read_page(monitoring, oncall):
    browser = browsing.sign_in(oncall)

    def read_text(path=ALERTS):
        monitoring.read()
        return browsing.text(browser.get(path))

    return read_text


def find_breaker_row(page):
    state = "(?:Loaded|Outdated|No input|Not (?:set up|known|loaded|delivered))"
    return re.findall(rf"({state}: Open circuit breaker.*?) {state}: Error rate above", page)[0]


def check_release(environment):
    integration = Integration.objects.get()
    assert integration.in_force is not None
    checks = release_checks.check_release(integration, integration.in_force, environment)
    return next(check.state for check in checks if check.name == "alerts")


def test_a_signed_alert_is_loaded_tested_fired_silenced_and_ended(
    monitoring, read_page, report_breaker, production, ada, oncall, settings
):
    assert "Not set up" in find_breaker_row(read_page())
    monitoring.connect(production, ada)
    assert "Not loaded" in find_breaker_row(read_page())
    assert monitoring.sync() == 0
    wait_for(lambda: "No input" in find_breaker_row(read_page()))
    assert "Send a test alert" in find_breaker_row(read_page())
    report_breaker("closed")
    wait_for(lambda: "Goes to webhook https://example.com/checkout" in find_breaker_row(read_page()))

    browser, url = browsing.sign_in(oncall), f"{ALERTS}test/?alert={BREAKER}"
    page = browser.get(url)
    assert "The test alert goes to webhook https://example.com/checkout" in browsing.text(page)
    browser.post(url, browsing.form(page))
    wait_for(lambda: monitoring.notifications and "The test reached Alertmanager" in read_page())
    [test] = monitoring.notifications
    assert (test.receiver, test.summary) == ("checkout", "Test alert of Orders to payments: nothing is broken")
    assert not Alert.objects.exists() and Event.objects.filter(kind="alert.tested").count() == 1
    wait_for(lambda: "Not yet" not in read_page("/alerts/set-up/"))

    report_breaker("open")
    wait_for(lambda: monitoring.list_teams() == {"checkout"} and check_release(production) == "failed")
    assert monitoring.notifications[-1].group != test.group
    for path in ("/problems/", f"/integrations/{SLUG}/"):
        page = browser.get(path)
        assert read(page, ".outage-alerts") == ["1 fires and goes to webhook https://example.com/checkout"]
        assert not read(page, ".outage-paging")
    settings.PROMETHEUS_URL = monitoring.urls["prometheus"]
    assert prometheus.fetch_current_values(SLUG, [BREAKER, "unknown"]) == {(BREAKER, "production"): 1}

    monitoring.silence(integration=SLUG)
    page = read_page()
    assert page.index("Silenced until") < page.index("Signed alerts") and "Goes to" not in page
    assert "End it in Alertmanager" in page
    page = browser.get("/problems/")
    assert (read(page, ".outage-alerts"), read(page, ".outage-paging")) == (["1 fires"], ["Alerts are silenced"])
    report_breaker("closed")
    wait_for(lambda: "Firing" not in read_page())
    assert (check_release(production), Alert.objects.count(), monitoring.list_teams("resolved")) == ("passed", 1, set())


def test_a_rule_that_someone_edited_or_removed_is_not_loaded(monitoring, read_page, report_breaker, production, ada):
    def load_rules(groups):
        monitoring.rules_file.write_text(yaml.safe_dump({"groups": groups}))
        httpx.post(monitoring.urls["prometheus"] + "/-/reload").raise_for_status()

    report_breaker("closed")
    monitoring.connect(production, ada)
    assert monitoring.sync() == 0
    wait_for(lambda: "Goes to" in find_breaker_row(read_page()))
    assert "Not loaded" not in read_page()
    group, _ = yaml.safe_load(monitoring.rules_file.read_text())["groups"]
    [breaker] = [rule for rule in group["rules"] if rule.get("alert") == "IntegrationCircuitOpen"]
    others = [rule for rule in group["rules"] if rule is not breaker]
    for edited in (
        [],
        [breaker | {"for": "5h"}],
        [breaker | {"expr": breaker["expr"].replace("== 1", "== 9")}],
        [breaker | {"labels": breaker["labels"] | {"severity": "low"}}],
    ):
        load_rules([group | {"rules": others + edited}])
        page = read_page()
        assert "Not loaded" in find_breaker_row(page) and page.count("Not loaded") == 1, edited
    load_rules([])
    assert "Loaded" not in read_page()


def test_a_receiver_whose_secret_was_removed_is_reported(tmp_path):
    receiver = {"name": "pager", "pagerduty_configs": [{"routing_key_file": "/etc/pager"}]}
    fetched = yaml.safe_dump({"route": {"routes": []}, "receivers": [receiver]})
    merger = Merger(tmp_path, None, has_url_files=True)
    (tmp_path / "pager").write_text("key")
    merged = merger.merge(OWN_FILE, fetched)
    assert "routing_key_file" in merged and not merger.problems
    (tmp_path / "pager").unlink()
    assert "routing_key_file" not in merger.merge(merged, fetched)
    assert merger.problems == [f'"pager" gets no alerts: write its routing key to {tmp_path}/pager.']


def test_the_command_takes_its_token_from_the_environment(monitoring, monkeypatch, capsys):
    monkeypatch.setenv("REGISTRY_TOKEN", (monitoring.folder / "token").read_text())
    assert monitoring.sync(has_token_file=False) == 1
    assert "write the token to" in capsys.readouterr().err
    assert "IntegrationCircuitOpen" in monitoring.rules_file.read_text()


def test_the_command_keeps_other_routes_and_restores_the_last_good_files(
    monitoring, read_page, production, ada, ann, sign, capsys
):
    def read_files():
        return monitoring.rules_file.read_text(), monitoring.routes_file.read_text()

    monitoring.connect(production, ada)
    monitoring.find_secret("payments").unlink()
    assert monitoring.sync() == 1
    assert f"write its URL to {monitoring.find_secret('payments')}" in capsys.readouterr().err
    wait_for(lambda: "lacks the secret or server for webhook https://example.com/payments" in read_page())
    good_files = read_files()
    assert set(OWN_FILE.splitlines()) <= set(good_files[1].splitlines())

    versions.approve(Design("platform", "platform").build_document(), ann, sign)
    for options, message in (
        (["--reload-prometheus=false"], "The last good files are restored."),
        ([f"--rules-file={monitoring.folder}/prometheus.yml"], "is not from the registry"),
        ([f"--alertmanager-file={monitoring.folder}/prometheus.yml"], "must be a configuration with a `route`"),
        ([f"--alertmanager-url={monitoring.urls['prometheus']}"], "not from Alertmanager"),
    ):
        assert monitoring.sync(*options) == 1
        assert message in capsys.readouterr().err and read_files() == good_files
    assert "Outdated" in find_breaker_row(read_page())

    assert monitoring.sync() == 0
    assert "checkout" not in monitoring.routes_file.read_text()
    assert monitoring.sync() == 0 and capsys.readouterr().out.endswith("Everything is up to date.\n")
    tokens.revoke(monitoring.token, by=ada)
    assert monitoring.sync() == 1 and "revoked" in capsys.readouterr().err
    assert "The alert rules aren't updated" in browsing.text(browsing.sign_in(ada).get("/problems/"))


@pytest.mark.long("telemetry")
@pytest.mark.parametrize("seed", range(3))
def test_the_console_names_exactly_who_is_paged(
    seed, monitoring, read_page, report_breaker, production, ada, ann, zoe, oncall, sign
):
    draw = random.Random(seed)
    monitoring.connect(production, ada)
    versions.require_promotion()
    monitoring.sync()
    designs = {"1.0": Design()}
    others = ["approve", "rename", "silence", "revoke", "prometheus", "alertmanager"]
    draw.shuffle(others)
    silence = None
    for step in ["approve", *others[:2], "promote", *others[2:4], "roll back", *others[4:]]:
        if step in ("approve", "rename"):
            design = Design(draw.choice(TEAMS[1:]), contract="charges-api" if step == "rename" else "payments-api")
            designs[versions.approve(design.build_document(), ann, sign).version] = design
        elif step == "promote":
            versions.promote(zoe)
        elif step == "roll back":
            versions.roll_back_to_first(zoe)
        elif step == "silence":
            silence = monitoring.silence(environment="production")
        elif step == "revoke":
            tokens.revoke(monitoring.token, by=ada)
        else:
            monitoring.stop(step)
            assert "Not known" in find_breaker_row(read_page()) and "Goes to" not in read_page()
            monitoring.start(step)
        if step in ("promote", "roll back"):
            assert "Outdated" in find_breaker_row(read_page()) and "Goes to" not in find_breaker_row(read_page())
        assert monitoring.sync() == (1 if step == "revoke" else 0)
        report_breaker("closed")
        wait_for(lambda: "Loaded" in find_breaker_row(read_page()))
        promised = set(re.findall(r"Goes to webhook https://example.com/(\w+)", find_breaker_row(read_page())))
        served = Release.objects.filter(environment=production).latest("number").revision.version
        assert promised == (set() if silence else {designs[served].breaker_team}), step
        assert break_provider(monitoring, report_breaker, read_page, promised) == promised, step
        if step == "revoke":
            assert check_release(production) == "not_checked"
            monitoring.issue_token(oncall)
            # The registry refused its own webhook, so that channel is in doubt until it accepts a later notification.
            assert monitoring.sync() == 0 and "failed to send" in read_page()
            time.sleep(3)
            break_provider(monitoring, report_breaker, read_page, promised)
        if silence:
            silence = monitoring.end_silence(silence)

    monitoring.notifications.clear()
    report_breaker("open")
    wait_for(monitoring.list_teams)
    lifecycle.retire(Integration.objects.get(), by=ann, reason="Gone")
    assert monitoring.sync() == 0
    wait_for(lambda: monitoring.list_teams("resolved") == {"checkout"})


def break_provider(monitoring, report_breaker, read_page, promised):
    """Return who got the alert of an outage."""
    monitoring.notifications.clear()
    report_breaker("open")
    wait_for(lambda: "Firing" in read_page() and monitoring.list_teams() >= promised)
    time.sleep(2)  # for whoever was not promised
    report_breaker("closed")
    # On a busy machine a scrape can time out, and the rules then hold the alert for three minutes.
    wait_for(lambda: "Firing" not in read_page() and monitoring.list_teams("resolved") >= promised, seconds=300)
    time.sleep(1)
    return monitoring.list_teams()
