"""Authors tick the alerts of a route, and readers see whom each alert is meant for."""

import pytest

from console.comparisons.comparison import Comparison
from registry.design.record import documents
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, Window, load_revision, parse, read_text, store
from tests.registry.monitoring.rendering.subjects import BREAKER, ERRORS

ROUTE = "monitoring.alert_routes.0"
ERROR_RATE = "Error rate above 2 % for 5 minutes"


def build_document(metrics=(ERRORS, BREAKER), **fields):
    route = {"condition": "Error rate > 2 %", "channel": "pagerduty", "target": "checkout"} | fields
    return {
        "contracts": [{"name": "api", "protocol": "rest"}],
        "sla": {"availability_percent": "99.9"},
        "monitoring": {"metrics": list(metrics), "alert_routes": [route]},
    }


@pytest.fixture
def client(draft, ann):
    store(build_document(), ann)
    return sign_in(ann)


def list_routed(client):
    rows = [row.select("td") for row in parse(client.get(DESIGN).content).select(".alert-coverage tbody tr")]
    assert rows
    return [read_text(alert) for alert, _, receivers in rows if read_text(receivers) != "nobody"]


def load_form(client):
    return parse(client.get(DESIGN).content).select_one(".alert-ticks")


def confirm(client, form, *keys):
    _, place, checksum = (field["value"] for field in form.select("[type=hidden]"))
    return client.post(form["action"], {"at": place, "text": [checksum, *keys]})


def load_keys():
    return load_revision().record.monitoring.alert_routes[0].alerts


@pytest.mark.long("document")
def test_proposed_ticks_count_once_they_are_confirmed(client):
    form = load_form(client)
    assert len(list_routed(client)) == 4
    confirm(client, form, *(box["value"] for box in form.select("[checked]")))
    assert list_routed(client) == [ERROR_RATE]


@pytest.mark.long("document")
@pytest.mark.parametrize(
    "empty",
    [
        lambda client: confirm(client, load_form(client)),
        lambda client: Window(client).type(f"{ROUTE}.alerts", ""),
        lambda client: Window(client).type(f"{ROUTE}.alerts", "None"),
        lambda client: Window(client).press("delete", "monitoring.metrics.1"),
    ],
)
def test_an_emptied_list_does_not_fall_back_to_words(client, empty):
    confirm(client, load_form(client), BREAKER["name"])
    empty(client)
    assert (load_keys(), list_routed(client)) == (("no alerts",), [])
    assert not load_form(client).select("[checked]")


def test_a_list_follows_a_renamed_metric(client):
    confirm(client, load_form(client), ERRORS["name"], "error_budget_1h")
    Window(client).type("monitoring.metrics.0.name", "integration_shop_error_rate")
    assert load_keys() == ("integration_shop_error_rate", "error_budget_1h")


@pytest.mark.long("document")
def test_outdated_ticks_are_refused(client):
    form = load_form(client)
    assert confirm(client, form, "deleted_metric").status_code == 400
    assert confirm(client, form, BREAKER["name"]).status_code == 302
    assert confirm(client, form, ERRORS["name"]).status_code == 400
    assert "not an alert route" in Window(client).press("tick", "sla")["refusal"]
    assert load_keys() == (BREAKER["name"],)


def test_words_are_read_with_the_slug_as_in_the_files(client, ann):
    store(build_document([ERRORS | {"name": "payments_declined"}], condition="Lag of payments"), ann)
    assert list_routed(client) == []


@pytest.mark.slow
def test_each_further_metric_is_added_once(client):
    for button in parse(client.get(DESIGN).content).select(".further-metrics button"):
        fields = {"at": "monitoring.metrics", "text": button["value"]}
        assert [client.post(f"{DESIGN}metric/", fields).status_code for _ in range(2)] == [302, 400]
    labels = read_text(load_form(client))
    assert "Calls answered with 401, 403 or 429 above 50 %" in labels
    assert "No data from any caller for 15 minutes" in labels


@pytest.mark.django_db
def test_consequences_follow_the_alerts_and_not_the_words():
    before = documents.parse(build_document())
    assert Comparison(before, documents.parse(build_document(condition="Errors"))).consequences == []
    after = documents.parse(build_document(alerts=[ERRORS["name"], "error_budget_1h", "error_budget_6h"]))
    [(_, [consequence])] = Comparison(before, after).consequences
    assert "0.1 % of calls fail in 3 days” is meant for PagerDuty checkout → nobody" in str(consequence)
    assert consequence.verdict == "worse"


@pytest.mark.django_db
def test_a_comparison_shows_the_alerts_that_a_service_level_changes():
    after = documents.parse(build_document() | {"sla": {"availability_percent": "99"}})
    assert "more than 14.4 % of calls" in str(Comparison(documents.parse(build_document()), after).document)
