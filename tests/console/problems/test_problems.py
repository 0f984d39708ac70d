"""The list of problems, and the one status that it shares with lists, header, map and inbox."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.models import Environment, InstanceReport, Release, System
from registry.services.live import instances, overrides
from registry.services.live.instances import Breaker, Counters, IntegrationReport, Refusal
from registry.services.monitoring import health_history
from tests import landscape
from tests.console.browsing import browse, text
from tests.queries import QueryLimit

SLUG = "orders-to-payments"
STARTED_AT = timezone.now() - timedelta(hours=1)


def send_report(name="a", *, at=None, environment="production", **fields):
    instances.report(
        system=System.objects.get(slug="order-service"),
        environment=Environment.objects.get(slug=environment),
        instance=name,
        sdk="x",
        started_at=STARTED_AT,
        integrations={SLUG: IntegrationReport(**({"release": 1} | fields))},
        now=at or timezone.now(),
    )


def take_samples(*minutes, environment="production"):
    """Take a sample each minute until now. Each has the totals of calls and failures, and the breaker's state."""
    now = timezone.now()
    for index, (calls, failures, state) in enumerate(minutes):
        at = now - timedelta(minutes=len(minutes) - 1 - index)
        counters, breakers = {"payments-api": Counters(calls, failures)}, {"payments-api": Breaker(state, at)}
        send_report(at=at, environment=environment, counters=counters, breakers=breakers)
        health_history.sample(at=at)
    return now.replace(second=0, microsecond=0)


def list_rows(person, **query):
    return browse(person).get("/problems/", query).context["rows"]


def test_an_empty_list_says_what_it_does_not_cover(approved, mallory):
    page = text(browse(mallory).get("/problems/"))
    assert "No problems are known. This only covers what is reported or observed." in page
    assert "Calls are not observed in:" in page


@pytest.mark.slow
@pytest.mark.parametrize(
    ("last_minute", "expected"),
    [((300, 0, "open"), "Breaker open"), ((300, 60, "closed"), "30 % errors"), ((300, 22, "closed"), "11 % errors")],
)
def test_an_outage_has_the_same_status_everywhere(approved, oncall, mallory, last_minute, expected):
    this_minute = take_samples((0, 0, "closed"), (100, 0, "closed"), (200, 0, "closed"), last_minute)
    browser = browse(oncall)
    assert f"{approved.name} Order Service uses Payment Service {expected}" in text(browser.get("/integrations/"))
    assert f"{expected} in production" in text(browser.get(f"/integrations/{SLUG}/design/"))
    assert f">{expected}</text>" in browser.get("/landscape/").content.decode()
    assert f"{approved.name} {expected}" in text(browser.get("/landscape/", {"selected": "payment-service"}))
    (row,) = list_rows(mallory)
    assert (row.title, row.detail, row.moment) == (f"{expected}: {approved.name}", "Production", this_minute)
    assert row.action_url == f"/integrations/{SLUG}/live/?environment=production"
    assert browser.get("/").context["tasks"][0] == row
    assert expected not in text(browse(mallory).get("/"))


@pytest.mark.slow
def test_stopping_retries_is_only_offered_while_there_are_some(approved, oncall):
    take_samples((0, 0, "closed"), (100, 0, "closed"), (300, 0, "open"))
    browser, pages = browse(oncall), (f"/integrations/{SLUG}/", f"/integrations/{SLUG}/live/")
    for page in pages:
        assert "Stop retries" in text(browser.get(page))
    browser.post(f"/integrations/{SLUG}/live/stop-retries/", {"reason": "Down"})
    for page_text in (text(browser.get(page)) for page in pages):
        assert "Open the breaker" in page_text and "Stop retries" not in page_text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("failed", "share"), [(0, ""), (1, ""), (150, " 50 % of the calls in the last 5 minutes failed or were rejected.")]
)
def test_an_outage_never_says_that_no_call_failed(approved, oncall, failed, share):
    take_samples((0, 0, "closed"), (100, 0, "closed"), (400, failed, "open"))
    assert [row.text for row in list_rows(oncall)] == [f"1 breaker open.{share}"]


@pytest.mark.slow
def test_few_errors_and_a_closed_breaker_are_quiet(approved, oncall):
    take_samples((0, 0, "open"), (100, 0, "open"), (200, 4, "closed"))
    assert list_rows(oncall) == []
    assert f"{approved.name} Order Service uses Payment Service Live" in text(browse(oncall).get("/integrations/"))


@pytest.mark.slow
def test_some_errors_are_a_problem_but_no_outage(approved, oncall):
    take_samples((0, 0, "closed"), (100, 0, "closed"), (200, 6, "closed"))
    assert [(row.title, row.is_outage) for row in list_rows(oncall)] == [(f"6 % errors: {approved.name}", False)]
    assert "errors" not in text(browse(oncall).get("/"))


def test_an_outage_ends_when_calls_work_again(approved, oncall):
    take_samples((0, 0, "closed"), (100, 0, "closed"), (200, 100, "open"), (300, 100, "closed"))
    assert [(row.title, row.is_outage) for row in list_rows(oncall)] == [(f"50 % errors: {approved.name}", False)]
    assert "errors in production" not in text(browse(oncall).get(f"/integrations/{SLUG}/"))


def test_an_outage_of_staging_is_listed_but_is_not_the_status(approved, oncall):
    take_samples((100, 0, "open"), environment="staging")
    (row,) = list_rows(oncall)
    assert (row.detail, row.is_outage, row.at_label) == ("Staging", False, "first seen")
    assert "Breaker open" not in text(browse(oncall).get("/integrations/")) + text(browse(oncall).get("/"))


def test_the_worst_comes_first(approved, oncall, catalog):
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(approved, catalog.environments["staging"], patch=patch, reason="Drill", minutes=30, by=oncall)
    send_report("gone", at=timezone.now() - timedelta(minutes=10), environment="staging")
    take_samples((100, 0, "open"))
    assert [row.title.removesuffix(approved.name) for row in list_rows(oncall)] == [
        "Breaker open: ",
        "Override of ",
        "No instance reports: ",
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"release": None, "refused": Refusal(1, "total_ms is odd")}, "1 refused, 1 up to date"),
        ({"content_hash": "0" * 64}, "1 with other content, 1 up to date"),
        ({"release": None}, "1 unknown, 1 up to date"),
    ],
)
def test_instances_without_the_served_settings_are_listed(approved, mallory, fields, expected):
    send_report("good", content_hash=approved.in_force.content_hash)
    assert list_rows(mallory) == []
    send_report("bad", **fields)
    assert [row.text for row in list_rows(mallory)] == [expected]


def test_an_instance_may_be_behind_for_two_minutes(approved, oncall, catalog, without_triggers):
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="Drill", minutes=30, by=oncall)
    send_report()
    assert list_rows(oncall, source="instances") == []
    without_triggers(f"UPDATE {Release._meta.db_table} SET released_at = now() - interval '3 minutes'")
    assert [row.text for row in list_rows(oncall, source="instances")] == ["1 behind"]


@pytest.mark.slow
def test_the_number_of_queries_is_constant(approved, oncall):
    take_samples((100, 0, "open"))
    for number in range(30):
        send_report(f"n{number}", release=None)
    assert InstanceReport.objects.count() == 31
    browser = browse(oncall)
    with QueryLimit(25):
        browser.get("/problems/")


def test_external_people_only_see_their_own_problems(approved):
    take_samples((100, 0, "open"))
    send_report("b", release=None)
    erik = landscape.create_person("erik", "Erik Extern", group="on-call")
    erik.is_external = True
    erik.save()
    assert list_rows(erik) == []
    assert approved.name not in text(browse(erik).get("/"))


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("/live/", "/problems/"),
        ("/alerts/", "/problems/?source=alerts"),
        ("/findings/?rule=chain-retries", "/problems/?rule=chain-retries&source=findings"),
        ("/observations/?state=undesigned&environment=staging", "/problems/?source=undesigned&environment=staging"),
        ("/observations/?state=silent", "/problems/?source=differences"),
        ("/notices/", "/?show=earlier"),
    ],
)
def test_old_addresses_lead_to_the_new_places(mallory, old, new):
    assert browse(mallory).get(old)["Location"] == new
