"""What an outage says about its actions is judged by the calls that the test's own service made."""

import re
from collections import Counter
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.models import LeftOutCalls, Notice
from registry.monitoring import paging, sampling
from registry.releases import overrides
from registry.releases.instances import Breaker, Counters
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.console.marks import read, read_figures, select
from tests.reporting import SLUG, send_report
from tests.telemetry import Calls, list_entries, observe

pytestmark = pytest.mark.slow
OVERVIEW = f"/integrations/{SLUG}/"
LIVE = f"{OVERVIEW}live/"


class Service:
    """Reports every 30 seconds, and moves the clock."""

    def __init__(self):
        self.now = self.started_at = timezone.now().replace(second=10) + timedelta(minutes=1)
        self.totals: Counter[str] = Counter()

    def run(self, minutes, breaker="closed", **per_minute):
        since = self.now
        for _ in range(round(2 * minutes)):
            self.now += timedelta(seconds=30)
            self.totals.update({name: count // 2 for name, count in per_minute.items()})
            good, bad, slow = self.totals["good"], self.totals["bad"], self.totals["slow"]
            latency = (0, 0, 0, good + bad - slow, 0, 0, 0, slow, *[0] * 6)
            others = [self.totals[name] for name in ("retries", "rejected", "timeouts")]
            counters = {"payments-api": Counters(good + bad, bad, others[0], others[1], others[2], latency)}
            send_report(
                started_at=self.started_at, counters=counters, breakers={"payments-api": Breaker(breaker, since)}
            )
            sampling.sample()


@pytest.fixture
def service(approved, monkeypatch):
    service = Service()
    monkeypatch.setattr(timezone, "now", lambda: service.now)
    return service


def list_actions(person):
    [card] = sign_in(person).get("/problems/").context["cards"]
    return [action.label for action in card.rows[0].actions]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("minutes", "reports"), [(2, 1), (2.5, 2)])
def test_each_button_says_its_effect_in_calls(service, oncall, mallory, minutes, reports):
    service.run(2, good=240)
    service.run(minutes, good=166, bad=74, retries=90)
    browser = sign_in(oncall)
    calls = f"the {120 * reports} calls reported since {service.now:%H:%M}:00 UTC"
    for url in (OVERVIEW, LIVE, "/problems/"):
        assert "37 of the latest 120 calls failed" in text(browser.get(url))
    assert f"Of {calls}, {83 * reports} had no error." in text(browser.get(f"{LIVE}open-breaker/"))
    assert (list_actions(oncall), list_actions(mallory)) == (["Stop retries", "Open the breaker"], [])


@pytest.mark.long("monitoring")
def test_calls_from_before_an_override_say_nothing_about_the_next_one(service, oncall):
    service.run(2, bad=90)
    browser = sign_in(oncall)
    assert "0 had no error" in text(browser.get(f"{LIVE}open-breaker/"))
    fields = form(browser.get(f"{LIVE}stop-retries/"), "") | {"reason": "The provider is overloaded"}
    assert browser.post(f"{LIVE}stop-retries/", fields).status_code == 302
    page = text(browser.get(f"{LIVE}open-breaker/"))
    assert "All calls will fail at once" in page and "had no error" not in page


def test_successes_are_those_of_the_newest_reports(service, oncall):
    service.run(2, good=90)
    service.run(0.5, "open", bad=20, rejected=70)
    browser = sign_in(oncall)
    page = text(browser.get(f"{LIVE}open-breaker/"))
    assert "its breaker as open already" in page and "had no error" not in page
    service.run(1, "open", rejected=90)
    service.run(0.5, good=90)
    page = text(browser.get(f"{LIVE}open-breaker/"))
    assert f"Of the 45 calls reported since {service.now:%H:%M}:00 UTC, 45 had no error." in page


@pytest.mark.long("monitoring")
def test_an_action_soon_after_the_start_is_not_blamed(service, oncall):
    service.run(2, good=100)
    opened_at = service.now
    service.run(0.5, "open", bad=20, rejected=80, retries=40)
    service.now += timedelta(seconds=24)
    browser = sign_in(oncall)
    browser.post(f"{LIVE}stop-retries/", {"reason": "Down"})
    service.run(2, "open", bad=4, rejected=96)
    page = text(browser.get(LIVE))
    assert f"A breaker had been open since {opened_at:%H:%M:%S}. The outage had only just" in page
    assert list_actions(oncall) == ["Close the breaker", "Keep the breaker open", "End override"]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("minutes", [3, 3.5])
def test_an_action_has_its_figures_before_and_since(service, oncall, minutes):
    service.run(minutes, "open", bad=20, rejected=220)
    browser = sign_in(oncall)
    assert re.search(f"{240 * minutes:.0f} recent failures: {220 * minutes:.0f} blocked", text(browser.get(OVERVIEW)))
    browser.post(f"{LIVE}stop-retries/", {"reason": "Down"})
    before = f"In the minute to {service.now:%H:%M}:00: 100 % of 240 calls failed."
    assert "It is too early to see the effect." in text(browser.get(LIVE))
    first_minute = (service.now + timedelta(seconds=89)).replace(second=0)
    service.run(2, good=166, bad=74)
    overview = text(browser.get(OVERVIEW))
    assert f"{before} Reported since {first_minute:%H:%M:%S}: 31 % of" in text(browser.get(LIVE))
    assert "Retry handler no retries" in overview
    assert list_actions(oncall) == ["Open the breaker", "End override"]
    service.run(2, good=240)
    live_page = browser.get(LIVE)
    assert not select(live_page, ".outage") and before in text(live_page)


@pytest.mark.parametrize(
    ("values", "outcomes"),
    [
        ({"circuit_breaker": {"forced": "open"}}, {"breaker": "forced_open", "rejected": 240}),
        ({"retry": {"attempt_timeout_ms": 1_000}}, {"bad": 240, "timeouts": 240}),
    ],
)
def test_ending_the_override_that_causes_failures_comes_first(service, approved, catalog, oncall, values, outcomes):
    service.run(1, good=240)
    patch = {"contracts": {"payments-api": values}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Drill", by=oncall)
    service.run(1, **outcomes)
    assert list_actions(oncall)[0] == "End override"


@pytest.mark.long("monitoring")
def test_an_outage_names_the_override_that_began_it_after_its_end(service, approved, catalog, oncall):
    service.run(1, good=240)
    service.now += timedelta(seconds=55)
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    override = overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Drill", by=oncall)
    service.run(2, breaker="forced_open", rejected=240)
    overrides.end(override, by=oncall)
    service.run(0.5, rejected=240)
    assert "override started" in text(sign_in(oncall).get(LIVE)).partition("What changed")[2].partition("Alerts")[0]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("fast_minutes", "p99"), [(3, "≤ 1 s"), (7, "≤ 50 ms")])
def test_latency_is_that_of_the_named_period(service, oncall, fast_minutes, p99):
    service.run(1, good=240, slow=240)
    service.run(fast_minutes, good=240)
    assert read_figures(sign_in(oncall).get(OVERVIEW))["latency"].value == p99


class TestPaging:
    @pytest.fixture
    def design_document(self, channel):
        document = sample_data.build_document(sla={"availability_percent": 99.9}, topology={"alert_system": "Pager"})
        document["monitoring"] = {"alert_routes": [{"condition": "all", "channel": channel, "target": "checkout"}]}
        return document

    @pytest.mark.long("monitoring")
    @pytest.mark.parametrize(
        ("channel", "words"), [("slack", "Nobody is paged"), ("pagerduty", "Alerts are not set up")]
    )
    def test_the_card_says_if_nobody_is_paged(self, service, oncall, words):
        service.run(1, bad=240)
        for url in (OVERVIEW, LIVE, "/problems/"):
            assert read(sign_in(oncall).get(url), ".outage-paging") == [words]
        assert "Pager" not in read(sign_in(oncall).get(OVERVIEW), "#topology")[0]

    @pytest.mark.long("monitoring")
    @pytest.mark.parametrize("channel", ["slack"])
    def test_the_banner_uses_the_alert_states_of_the_overview(self, service, oncall, monkeypatch):
        service.run(1, bad=240)
        monkeypatch.delattr(paging, "load_states")
        assert read(sign_in(oncall).get(OVERVIEW), ".outage-paging") == ["Nobody is paged"]


def test_the_notice_of_an_outage_has_the_figure_of_the_pages(approved, cora):
    observe(Calls(failure_share=0.4))
    notice = Notice.objects.get(person=cora, kind="observation.started")
    assert notice.title == f"Outage in Production: {approved.name}"
    assert notice.text.startswith("payments-api: 40 % of 500 calls failed from ")


@pytest.mark.long("monitoring")
def test_telemetry_adds_the_status_that_an_sdk_does_not_report(service, oncall):
    service.run(2, good=100, bad=100)
    observe(Calls(failure_share=0.5))
    [card] = read(sign_in(oncall).get(OVERVIEW), ".outage")
    assert "The service returned status 500." in card and "50 of the latest 100" in card


def test_calls_to_the_registry_need_no_design(approved, settings):
    settings.PUBLIC_URL = "http://tools.example:8000"
    settings.ALLOWED_HOSTS = ["tools.example", "registry-web"]
    observe(*(Calls(server=name) for name in ("tools.example:8000", "registry-web:8000", "tools.example:9000")))
    assert list_entries("undesigned", "provider") == ["tools.example:9000"]
    assert LeftOutCalls.objects.filter(reason__contains="registry itself").count() == 2
