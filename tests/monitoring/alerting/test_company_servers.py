"""Promises and rollbacks against what a receiver gets, on servers that have a company's own labels and rules."""

import html
import re
import time

import pytest
import yaml
from django.utils import timezone
from sdk_contract.provider import Provider, Reply

from registry.models import Instance, Integration, Release
from registry.monitoring import paging
from registry.monitoring.promises import storing
from registry.monitoring.promises.evidence import load_evidence
from registry.monitoring.promises.listing import check_promises
from registry.releases.instances import Breaker, Counters
from tests.console import browsing
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.servers import wait_for
from tests.monitoring.alerting.versions import BREAKER, ERRORS, SLUG, Design
from tests.reporting import send_report

pytestmark = pytest.mark.long("telemetry")

ALERTS, SET_UP = f"/integrations/{SLUG}/alerts/", "/alerts/set-up/"


class Console:
    def __init__(self, monitoring, environment, person):
        self.monitoring, self.environment, self.browser = monitoring, environment, browsing.sign_in(person)

    def find(self, words="Open circuit breaker"):
        self.monitoring.read()
        [evidence] = load_evidence(Integration.objects.all(), self.environment).values()
        promises = check_promises(evidence.record, evidence, timezone.now())
        [promise] = [promise for promise in promises if words in promise.sentence]
        return promise

    def read(self, path=ALERTS):
        self.monitoring.read()
        storing.refresh()
        return browsing.text(self.browser.get(path))


def report(state, environment="production"):
    breakers, counters = {"payments-api": Breaker(state, timezone.now())}, {"payments-api": Counters(100)}
    send_report(environment=environment, breakers=breakers, counters=counters)


def sign_rollback(ann, sign):
    document = Design().build_document()
    document["monitoring"]["roll_back_on_alert"] = True
    versions.approve(document, ann, sign)


def list_rolled_back():
    return list(Release.objects.filter(kind=Release.Kind.ROLLED_BACK).values_list("environment__slug", flat=True))


def label_target(monitoring, job=None):
    """Without a job, it is that of release 0.9.0."""
    job = job or {"job_name": "registry", "static_configs": [{"targets": [monitoring.registry_url[7:]]}]}
    job["static_configs"][0]["labels"] = {"environment": "production"}
    monitoring.edit("prometheus", lambda file: file.update(scrape_configs=[job | {"scrape_interval": "2s"}]))


@pytest.fixture
def console(monitoring, production, ada, oncall):
    monitoring.edit("prometheus", lambda file: file["global"].update(external_labels={"cluster": "north"}))
    monitoring.connect(production, ada)
    assert monitoring.sync() == 0
    report("closed")
    console = Console(monitoring, production, oncall)
    wait_for(lambda: console.find().state == "holds")
    return console


def test_the_scrape_job_of_the_page_keeps_environments_apart(monitoring, console):
    [snippet] = re.findall(r"scrape_configs:[^<]+", console.browser.get(SET_UP).text)
    label_target(monitoring, yaml.safe_load(html.unescape(snippet))["scrape_configs"][0])
    assert console.find().state == "holds"  # Prometheus now looks for its Alertmanager again.
    report("open", "staging")
    wait_for(lambda: monitoring.notifications)
    assert {note.environment for note in monitoring.notifications} == {"staging"}
    monitoring.edit("prometheus", lambda file: file.pop("alerting"))
    assert "to no Alertmanager" in console.find().evidence


def test_with_a_label_on_the_target_only_its_own_failures_roll_production_back(monitoring, console, ann, sign):
    label_target(monitoring)
    sign_rollback(ann, sign)
    assert monitoring.sync() == 0
    report("open", "staging")
    wait_for(lambda: list_rolled_back() == ["staging"])
    wait_for(lambda: report("closed") or console.find().state == "holds")
    assert "Firing" not in console.read()
    report("open")
    wait_for(lambda: sorted(list_rolled_back()) == ["production", "staging"])


def test_a_rule_is_only_met_while_it_has_input(monitoring, console, ann, sign):
    document = Design().build_document()
    names = ("integration_consumer_lag", "integration_dlq_depth", "queue_length")
    metric = {"type": "gauge", "condition": "above", "threshold": "5", "severity": "low", "lasting": "PT0S"}
    document["monitoring"]["metrics"] += [metric | {"name": name} for name in names]
    route = {"condition": "Low", "channel": "webhook", "target": "https://example.com/platform"}
    document["monitoring"]["alert_routes"].append(route)
    versions.approve(document, ann, sign)

    def list_states():
        return {console.find(words).state for words in ("Consumer lag", "Dead letters", "queue_length")}

    def export(environment, amount):
        lines = "".join(f'{name}{{environment="{environment}"}} {amount}\n' for name in names)
        service.default_reply = Reply(200, body=lines.encode())

    with Provider() as service:
        export("staging", 9)
        job = {"job_name": "service", "static_configs": [{"targets": [service.url.removeprefix("http://")]}]}
        monitoring.edit("prometheus", lambda file: file["scrape_configs"].append(job))
        monitoring.sync()
        wait_for(lambda: monitoring.list_teams(environment="staging"))
        assert list_states() == {"not_set_up"} and "has no data" in console.find("queue_length").evidence
        export("production", 0)
        wait_for(lambda: list_states() == {"holds"})
        export("production", 9)
        wait_for(lambda: monitoring.list_teams() == {"platform"})
        silence = monitoring.silence(job="service")
        wait_for(lambda: list_states() == {"fails"})
        export("production", 0)
        wait_for(lambda: "Firing" not in console.read())
        assert list_states() == {"fails"} and console.find().state == "holds"
        monitoring.end_silence(silence)
        export("staging", 0)
        wait_for(lambda: list_states() == {"not_known"})


def test_an_alert_that_outlives_its_input_is_not_called_unable_to_fire(monitoring, console):
    report("open")
    wait_for(monitoring.list_alerts)
    Instance.objects.all().delete()
    wait_for(lambda: console.find().state == "not_known")
    assert monitoring.list_alerts() and "Firing" in console.read()
    assert console.find().evidence == "Prometheus has no current data"


def test_only_a_silence_that_keeps_the_page_back_counts(monitoring, console, production):
    monitoring.silence(instance=r"10(\.\d+){3}:9100", is_regex=True)
    monitoring.silence(cluster="south")
    monitoring.silence(integration=SLUG, contract="another")
    assert console.find().state == "holds"
    silence = monitoring.silence(cluster="[[:alpha:]]+", contract="payments-api", is_regex=True)
    assert console.find().state == "fails"
    report("open")
    wait_for(monitoring.list_alerts)
    full_silence = monitoring.silence(**monitoring.list_alerts()[0]["labels"])
    monitoring.end_silence(silence)
    time.sleep(2)
    assert console.find().state == "fails" and not monitoring.notifications
    [states] = paging.load_states([Integration.objects.get()], production).values()
    assert paging.explain_doubt(states) == "Alerts are silenced"
    monitoring.end_silence(full_silence)
    wait_for(monitoring.list_teams)
    assert console.find().state == "holds"


def test_an_inhibited_alert_is_not_met(monitoring, console):
    rules = [
        {"source_match": {"alertname": "Upgrade"}, "target_matchers": ['severity="critical"'], "equal": ["cluster"]},
        {"source_match": {"metric": ERRORS}, "target_match_re": {"metric": ".+"}, "equal": ["integration"]},
    ]
    monitoring.edit("alertmanager", lambda file: file.update(inhibit_rules=rules))
    monitoring.send_own_alert(alertname="Upgrade", cluster="south")
    assert console.find().state == "holds"
    monitoring.send_own_alert(alertname="Upgrade", cluster="north")
    assert (console.find().state, console.find().evidence) == ("fails", "Inhibited by Upgrade")
    report("open")
    wait_for(lambda: "Firing" in console.read())
    time.sleep(2)
    assert "Goes to" not in console.read() and not monitoring.notifications
    monitoring.send_own_alert(minutes=0, alertname="Upgrade", cluster="north")
    wait_for(monitoring.list_teams)
    assert console.find().state == "holds"

    url = f"{ALERTS}test/?alert={ERRORS}"
    assert "holds back" in console.read(url) and "holds back" not in console.read(f"{ALERTS}test/?alert={BREAKER}")
    console.browser.post(url, browsing.form(console.browser.get(url)))
    wait_for(lambda: console.find().evidence == "Inhibited by a test alert")
    assert console.find("Error rate above").state == "holds"


def test_refused_notifications_are_not_known_until_one_is_accepted(monitoring, console):
    with Provider() as pager:
        pager.default_reply = Reply(400)
        monitoring.find_secret("checkout").write_text(pager.url)
        monitoring.sync()
        report("open")
        wait_for(lambda: console.find().state == "not_known", seconds=30)
        for path in ("/problems/", f"/integrations/{SLUG}/", ALERTS, SET_UP):
            assert console.read(path).count("failed to send") == 1, path
        assert "Goes to" not in console.read() and "Send a test alert" in console.read()
        report("closed")
        wait_for(lambda: "Firing" not in console.read())
        time.sleep(4)
        assert console.find().state == "not_known"
        time.sleep(3)
        assert console.find().state == "not_known"
        pager.default_reply = Reply(200)
        report("open")
        wait_for(lambda: console.find().state == "holds")


def test_an_automatic_rollback_needs_its_route(monitoring, console, ann, sign):
    sign_rollback(ann, sign)
    assert console.find("rolls back").state == "holds"
    monitoring.edit("alertmanager", lambda file: file["route"]["routes"][0]["routes"].pop(0))
    report("open")
    wait_for(monitoring.list_teams)
    assert (console.find("rolls back").state, console.find().state, list_rolled_back()) == ("fails", "holds", [])
    monitoring.sync()
    wait_for(lambda: list_rolled_back() == ["production"] and "Done: Alertmanager reports" in console.read(SET_UP))
    monitoring.edit("alertmanager", lambda file: file["route"]["routes"][0]["routes"].pop(0))
    assert "Not yet: Alertmanager reports" in console.read(SET_UP)


def test_the_set_up_names_the_own_receivers_that_get_the_alerts(monitoring, console):
    routes: dict[str, dict[str, object]] = {
        "own-disks": {"match": {"job": "node"}},
        "own-others": {"matchers": ['integration=""']},
        "own-sales": {"match": {"team": "sales"}},
        "own-team": {"match": {"team": "checkout"}, "continue": True},
        "own-record": {"match": {"integration": SLUG}, "continue": True},
        "own-pager": {"match": {"severity": "critical", "cluster": "north"}},
        "own-late": {"match": {"severity": "critical"}},
    }

    def add_routes(file):
        for name, route in routes.items():
            file["route"]["routes"].append(route | {"receiver": name})
            file["receivers"].append({"name": name, "webhook_configs": [{"url": f"{monitoring.receiver_url}/{name}"}]})

    monitoring.edit("alertmanager", add_routes)
    named = set(re.findall(r"own-\w+", console.read(SET_UP)))
    report("open", "staging")
    wait_for(lambda: monitoring.notifications)
    assert "own-pager" not in console.read(f"{ALERTS}?environment=staging")
    report("open")
    wait_for(monitoring.list_teams)
    time.sleep(2)
    assert named == monitoring.list_teams() - {"checkout"} and len(named) == 3
    assert monitoring.list_teams(environment="staging") == {"checkout"}
    assert "own-pager" in console.find().evidence


def test_an_alert_for_nobody_is_not_routed_and_a_problem(monitoring, console, ann, sign):
    document = Design().build_document()
    document["monitoring"]["alert_routes"].pop()
    versions.approve(document, ann, sign)
    assert console.find("Only the signed alerts").is_problem
    monitoring.sync()
    monitoring.silence(metric=ERRORS)
    wait_for(lambda: "Outdated" not in console.read())
    promise = console.find("Error rate above")
    assert (promise.state, promise.is_problem, console.find().state) == ("fails", True, "holds")
