"""The list of problems, and the one status that it shares with lists, header, map and inbox."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.models import Environment, InstanceReport, Release
from registry.monitoring.promises import storing
from registry.releases import overrides
from registry.releases.instances import Refusal
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.marks import read, read_rows, select
from tests.console.monitoring.problems.firing import create_alert
from tests.queries import QueryLimit
from tests.registry.releases.live_steps import approve_next
from tests.reporting import SLUG, report_minutes, send_report
from tests.telemetry import SLOW, Calls, observe

pytestmark = pytest.mark.quick


def list_cards(person, side="production"):
    return sign_in(person).get("/problems/", {"in": side}).context["cards"]


def list_rows(person, side="production", section="rows"):
    storing.refresh()
    rows = sign_in(person).get("/problems/", {"in": side}).context[section]
    return [problem.title for row in rows for problem in row.problems]


def test_an_empty_list_says_what_it_does_not_cover(approved, mallory):
    storing.refresh()
    browser = sign_in(mallory)
    [link] = select(browser.get("/problems/"), "#board .empty a")
    assert "SDKs 1" in read_rows(browser.get(f"/problems/{link['href']}"), "unset")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("last_minute", "expected"),
    [((300, 0, "open"), "Breaker open"), ((300, 60, "closed"), "20 % failed"), ((300, 33, "closed"), "11 % failed")],
)
def test_an_outage_has_the_same_status_everywhere(approved, oncall, mallory, last_minute, expected):
    this_minute = report_minutes((0, 0, "closed"), (100, 0, "closed"), (200, 0, "closed"), last_minute)
    browser = sign_in(oncall)
    assert f"{approved.name} Order Service calls Payment Service REST {expected}" in text(browser.get("/integrations/"))
    assert read(browser.get(f"/integrations/{SLUG}/design/"), ".outage h2") == ["Calls to Payment Service fail"]
    assert expected in str(select(browser.get("/landscape/"), ".map-line .is-bad"))
    assert f"{expected} Order Service calls" in text(browser.get("/landscape/", {"selected": "payment-service"}))
    assert f">{expected}</text>" in browser.get(f"/integrations/{SLUG}/").content.decode()
    (card,) = list_cards(mallory)
    assert card.outage.since.replace(second=0, microsecond=0) == this_minute and list_rows(mallory) == []
    assert browser.get("/").context["tasks"][0].title == card.title
    assert card.title not in text(sign_in(mallory).get("/"))


@pytest.mark.long("monitoring")
def test_stopping_retries_is_only_offered_while_there_are_some(approved, oncall):
    report_minutes((0, 0, "closed"), (100, 0, "closed"), (300, 0, "open"))
    browser, pages = sign_in(oncall), (f"/integrations/{SLUG}/", f"/integrations/{SLUG}/live/")
    for page in pages:
        assert "Stop retries" in text(browser.get(page))
    browser.post(f"/integrations/{SLUG}/live/stop-retries/", {"reason": "Down"})
    for page_text in (text(browser.get(page)) for page in pages):
        assert "Keep the breaker open" in page_text and "Stop retries" not in page_text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("failed", "sentence"),
    [
        (0, "Calls are held back"),
        (1, "1 of the latest 300 calls failed"),
        (200, "200 of the latest 300 calls failed"),
    ],
)
def test_an_outage_never_says_that_no_call_failed(approved, oncall, failed, sentence):
    report_minutes((0, 0, "closed"), (100, 0, "closed"), (400, failed, "open"))
    assert read(sign_in(oncall).get("/problems/"), ".outage-callers strong") == [sentence]


@pytest.mark.slow
def test_few_errors_and_a_closed_breaker_are_quiet(approved, oncall):
    report_minutes((0, 0, "open"), (100, 0, "open"), (200, 4, "closed"))
    assert list_cards(oncall) == list_rows(oncall) == []
    assert f"{approved.name} Order Service calls Payment Service REST Live" in text(
        sign_in(oncall).get("/integrations/")
    )


@pytest.mark.slow
def test_some_errors_are_a_problem_but_no_outage(approved, oncall):
    report_minutes((0, 0, "closed"), (100, 0, "closed"), (200, 12, "closed"))
    assert list_rows(oncall) == ["payments-api: 6 % of 200 calls failed"]
    assert "Payment Service fail" not in text(sign_in(oncall).get("/"))


@pytest.mark.slow
def test_an_outage_ends_when_calls_work_again(approved, oncall):
    report_minutes((0, 0, "closed"), (100, 0, "closed"), (200, 100, "open"), (300, 100, "closed"))
    assert list_cards(oncall) == [] and "The latest calls are better." in text(sign_in(oncall).get("/problems/"))
    assert not select(sign_in(oncall).get(f"/integrations/{SLUG}/"), ".outage")


@pytest.mark.long("monitoring")
def test_an_outage_of_staging_is_listed_but_is_not_the_status(approved, oncall):
    report_minutes((100, 0, "open"), environment="staging")
    (card,) = list_cards(oncall, "others")
    assert list_cards(oncall) == [] and "1 more in other environments" in text(sign_in(oncall).get("/problems/"))
    assert read(sign_in(oncall).get(card.url), ".outage header .badge") == ["Staging"]
    assert card.title not in text(sign_in(oncall).get(f"/integrations/{SLUG}/")) + text(sign_in(oncall).get("/"))
    assert "Breaker open" not in text(sign_in(oncall).get("/integrations/")) + text(sign_in(oncall).get("/"))


def test_the_worst_comes_first(approved, oncall, catalog):
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(approved, catalog.environments["staging"], patch=patch, reason="Drill", minutes=30, by=oncall)
    send_report("gone", at=timezone.now() - timedelta(minutes=10), environment="staging")
    report_minutes((100, 0, "open"))
    assert len(list_cards(oncall)) == 1
    assert [title.partition(" until")[0] for title in list_rows(oncall, "others")] == [
        "An override holds the breaker open",
        "No instance reports any more",
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"release": None, "refused": Refusal(1, "total_ms is odd")}, "Other settings in 1 of 2 instances"),
        ({"content_hash": "0" * 64}, "Other settings in 1 of 2 instances"),
        ({"release": None}, "Instances don't say which settings they use"),
    ],
)
def test_instances_without_the_served_settings_are_listed(approved, mallory, fields, expected):
    send_report("good", content_hash=approved.in_force.content_hash)
    assert list_rows(mallory) == []
    send_report("bad", **fields)
    assert list_rows(mallory) == [expected]


@pytest.mark.slow
def test_an_instance_may_be_behind_for_two_minutes(approved, oncall, catalog, without_triggers):
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Drill", minutes=30, by=oncall)
    send_report()
    assert list_rows(oncall)[1:] == []
    without_triggers(f"UPDATE {Release._meta.db_table} SET released_at = now() - interval '3 minutes'")
    assert list_rows(oncall)[1:] == ["Other settings in 1 of 1 instance"]


@pytest.mark.long("monitoring")
def test_the_number_of_queries_is_constant(approved, oncall):
    report_minutes((100, 0, "open"))
    for number in range(30):
        send_report(f"n{number}", release=None)
    assert InstanceReport.objects.count() == 31
    browser = sign_in(oncall)
    with QueryLimit(33):
        browser.get("/problems/")


@pytest.mark.slow
def test_external_people_only_see_their_own_problems(approved):
    report_minutes((100, 0, "open"))
    send_report("b", release=None)
    erik = sample_data.create_person("erik", "Erik Extern", group="on-call")
    erik.is_external = True
    erik.save()
    assert list_rows(erik) == list_cards(erik) == []
    assert approved.name not in text(sign_in(erik).get("/"))


def test_notices_are_listed_in_the_inbox(mallory):
    assert sign_in(mallory).get("/notices/")["Location"] == "/?show=earlier"


@pytest.mark.slow
def test_alerts_and_differences_of_an_outage_are_no_rows_of_their_own(approved, oncall):
    observe(Calls(failure_share=0.4, shares=SLOW))
    for name in ("IntegrationErrorBudget1h", "IntegrationLatency", "IntegrationConsumerLag"):
        create_alert(approved, name, hours=0)
    storing.refresh()
    page = sign_in(oncall).get("/problems/")
    [row] = page.context["broken_rows"] + page.context["rows"]
    assert [problem.title for problem in row.problems] == ["An alert fires: A consumer is falling behind"]
    assert "The service returned status 500." in text(page)
    assert read(page, ".outage-callers strong") == ["40 % of 500 calls failed"]
    assert "UTC or earlier" in text(page), "telemetry may have had a gap"
    assert read(page, ".outage-contact") == ["Payments"] and select(page, ".outage [href^='mailto:']")
    assert not select(page, ".outage .menu"), "no SDK would follow an override"


@pytest.mark.long("monitoring")
def test_an_outage_names_its_timeout_and_the_release_before_it(approved, ann, zoe, oncall, sign):
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
    report_minutes((35, 35, "closed"), timeouts=35)
    page = sign_in(oncall).get("/problems/")
    assert "timeout of 2 s." in text(page) and read(page, ".outage-change a")[0] == f"{approved.name} 1.1"
    (card,) = list_cards(zoe)
    assert card.roll_back.label == "Roll back to 1.0" and sign_in(zoe).get(card.roll_back.url).status_code == 200


def test_the_end_of_an_override_that_answered_an_outage_is_no_suspect(approved, oncall, catalog):
    report_minutes((35, 35, "open"))
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    production = catalog.environments["production"]
    overrides.end(overrides.begin(approved, production, patch=patch, reason="Outage", minutes=30, by=oncall), by=oncall)
    assert [card.outage.changes for card in list_cards(oncall)] == [[]]


@pytest.mark.slow
def test_a_breaker_is_open_since_its_first_opening(approved, oncall):
    this_minute = report_minutes((9, 0, "open"), (9, 0, "closed"), (9, 0, "open"), (9, 0, "half_open"), (9, 0, "open"))
    assert list_cards(oncall)[0].outage.since.replace(second=0, microsecond=0) == this_minute - timedelta(minutes=2)
    assert "Breaker open in 1 instance for 2" in text(sign_in(oncall).get(f"/integrations/{SLUG}/live/"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lifetime_s", "features", "is_listed"), [(3_000, ["last-report"], False), (5, [], False), (3_000, [], True)]
)
def test_a_script_that_ended_is_no_problem(approved, oncall, lifetime_s, features, is_listed):
    ended_at = timezone.now() - timedelta(minutes=10)
    send_report(at=ended_at, started_at=ended_at - timedelta(seconds=lifetime_s), features=features)
    assert bool(list_rows(oncall)) == is_listed
    assert ("Silent" in text(sign_in(oncall).get(f"/integrations/{SLUG}/live/"))) == (not features)


@pytest.mark.long("monitoring")
def test_a_provider_that_fails_in_two_environments_is_one_problem(approved, oncall):
    report_minutes((100, 100, "closed"), environment="staging")
    report_minutes((100, 50, "closed"))
    assert len(list_cards(oncall)) == 1 and "also Staging" in text(sign_in(oncall).get("/problems/"))
    for tab in ("", "live/"):
        assert "also Staging" in text(sign_in(oncall).get(f"/integrations/{SLUG}/{tab}"))
    of_staging = text(sign_in(oncall).get(f"/integrations/{SLUG}/?environment=staging"))
    assert "also Production" in of_staging and "100 % of 100 calls" in of_staging and "50 % of" not in of_staging
    Environment.objects.update(is_production=True)
    assert [len(card.outage.elsewhere) for card in list_cards(oncall)] == [1]
    assert list_rows(oncall, section="broken_rows") == []


@pytest.mark.slow
def test_an_alert_that_outlasts_its_outage_is_not_red(approved, oncall):
    create_alert(approved, "IntegrationErrorBudget1h", hours=0)
    assert len(list_rows(oncall, section="broken_rows")) == 1
    report_minutes((100, 0, "closed"))
    assert len(list_rows(oncall)) == 1 and list_rows(oncall, section="broken_rows") == []


def test_a_row_shows_how_bad_it_is_and_its_next_step(approved, oncall):
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    override = overrides.begin(approved, Environment.objects.get(slug="production"), patch=patch, reason="x", by=oncall)
    page = sign_in(oncall).get("/problems/")
    criticality = approved.in_force.document["overview"]["criticality"]
    assert read(page, f".problem-rows [data-state=attention] .level.is-{criticality}") == [criticality.capitalize()]
    [step] = select(page, ".problem-rows .button")
    assert (step.text, step["href"]) == ("See the override", f"/integrations/{SLUG}/live/overrides/{override.pk}/")
