"""What shows that a version works or fails."""

from dataclasses import asdict
from datetime import timedelta

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.delivery.reports import OwnUrl
from registry.models import Environment, Integration, LivePeriod, VersionMinute
from registry.models.monitoring.health import ObservedReading
from registry.models.monitoring.messages import MessageHour
from registry.monitoring import call_results
from registry.monitoring.gates import release_checks
from registry.releases import overrides, releases
from registry.releases.instances import Counters
from registry.telemetry.current import Doubt, Reading
from tests import letters
from tests.registry.monitoring.pipeline import Pipeline, fix_typo, hold_production
from tests.registry.releases.live_steps import PATCH, get_states
from tests.reporting import send_report


@pytest.fixture
def period(approved, ann, sign):
    """The time since 1.1 went live in staging. Production has 1.0."""
    hold_production()
    Pipeline(ann, sign, ann).approve(fix_typo)
    return LivePeriod.objects.now("staging").get()


def check_promotion(period, **options):
    production = Environment.objects.get(slug="production")
    return release_checks.check_plan(
        release_checks.plan_publishing(Integration.objects.get(), period.revision, production), **options
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seconds_after_release", "processed", "is_queue_read", "state"),
    [(1, 9, True, "passed"), (-1, 9, True, "failed"), (1, 0, True, "failed"), (1, 9, False, "failed")],
)
def test_processed_messages_speak_for_a_version_if_its_dead_letters_are_read(
    period, approved, catalog, oncall, seconds_after_release, processed, is_queue_read, state
):
    production_broker = letters.create_broker(catalog.environments["production"])
    letters.create_letter(letters.create_source(approved, production_broker, by=oncall))
    if is_queue_read:
        letters.create_source(approved, letters.create_broker(period.environment), by=oncall)
    reported_at = period.started_at + timedelta(seconds=seconds_after_release)
    place = {"integration": approved, "environment": period.environment}
    baker.make(MessageHour, **place, reported_at=reported_at, processed=processed, dead=0)

    assert get_states(check_promotion(period).checks)["dead_letters"] == state


def observe(period, ends_after_s, **counts):
    ends_s = period.started_at.timestamp() + ends_after_s
    reading = Reading(ends_s - 300, ends_s, calls=100, source="Prometheus", **counts)
    place = {"integration": period.integration, "environment": period.environment, "contract": "payments-api"}
    ObservedReading.objects.update_or_create(**place, defaults={"read_at": timezone.now(), "reading": asdict(reading)})


def get_release_number(period):
    return period.integration.releases.filter(environment=period.environment).latest("number").number


def report(period, after_s, calls, failures=0, *, name="a", release=None, **counts):
    """Report totals of a process in staging, so many seconds after the release."""
    release = release or get_release_number(period)
    counters = {"payments-api": Counters(calls, failures, **counts)}
    at = period.started_at + timedelta(seconds=after_s)
    send_report(name, at=at, environment="staging", release=release, counters=counters)


@pytest.mark.parametrize(
    ("ends_after_s", "failed", "proof"),
    [(1, 80, "fails"), (299, 0, "not_proven"), (301, 0, "works"), (301, 80, "fails")],
)
def test_telemetry_proves_a_version_once_all_its_calls_are_that_versions(period, ends_after_s, failed, proof):
    observe(period, ends_after_s, failed=failed)
    assert check_promotion(period).proof == proof
    call_results.remember()
    ObservedReading.objects.all().delete()
    assert check_promotion(period).proof == proof


def test_telemetry_that_could_hide_an_outage_stops_a_version_that_worked(period):
    observe(period, 301)
    call_results.remember()
    observe(period, 400, doubt=Doubt.LABELS)
    verdict = check_promotion(period)
    assert (verdict.proof, get_states(verdict.checks)["observed_errors"]) == ("works", "failed")


@pytest.mark.parametrize(
    ("counts", "words"),
    [({"refused": 80}, "were refused"), ({"not_found": 80}, "got 404"), ({"succeeded": 0}, "didn't succeed")],
)
def test_calls_without_a_success_stop_the_promotion(period, counts, words):
    report(period, 1, 80, **counts)

    [failure] = [check for check in check_promotion(period).checks if check.state == "failed"]

    assert failure.name == "observed_errors" and f"80 of 80 calls {words} in Staging" in failure.text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("totals_by_minute", "proof"),
    [
        ({0: (2, 2)}, "fails"),
        ({0: (15, 15), 2: (30, 15)}, "works"),
        ({0: (100, 20), 2: (102, 20)}, "fails"),
        ({2: (15, 0), 9: (30, 15)}, "fails"),
        ({0: (2, 0), 2: (4, 2)}, "fails"),
        ({0: (2, 0), 2: (3, 1)}, "not_proven"),
        ({0: (5, 4)}, "fails"),
    ],
    ids=[
        "two calls failed",
        "repaired",
        "two successes by chance",
        "broke later",
        "a second test failed",
        "one call failed later",
        "most failed",
    ],
)
def test_the_last_calls_still_count_after_a_silence(period, monkeypatch, totals_by_minute, proof):
    for minute, totals in totals_by_minute.items():
        report(period, 60 * minute, *totals)
    monkeypatch.setattr(timezone, "now", lambda: period.started_at + timedelta(days=30))
    assert check_promotion(period).proof == proof
    call_results.remember()
    assert not VersionMinute.objects.exists()
    assert check_promotion(period).proof == proof


@pytest.mark.parametrize(
    ("first", "totals", "proof", "words"),
    [
        ((0, 0), Counters(30, succeeded=1), "not_proven", "1 succeeded, and 29 were declined."),
        ((0, 0), Counters(30, succeeded=6, not_found=24), "works", "6 succeeded, and 24 got 404."),
        ((2, 0), Counters(8, succeeded=2, not_found=6), "fails", "6 of 6 calls got 404"),
        ((10, 8), Counters(16, succeeded=2, not_found=14), "works", "2 succeeded, and 14 got 404."),
    ],
    ids=["mostly declined", "lookups miss", "lost its route", "lookups miss by chance"],
)
def test_few_successes_only_prove_lookups(period, first, totals, proof, words):
    report(period, 0, first[0], not_found=first[1], succeeded=first[0] - first[1])
    report(period, 120, totals.calls, not_found=totals.not_found, succeeded=totals.succeeded)
    verdict = check_promotion(period)
    assert verdict.proof == proof
    assert words in next(check.text for check in verdict.checks if check.name == "observed_errors")


def move_provider(document):
    document["contracts"][0]["base_urls"][1]["url"] += "/moved"


def add_contract(document):
    document["contracts"].append(document["contracts"][0] | {"name": "refunds-api"})


@pytest.mark.parametrize(
    ("change", "differs", "proof"),
    [
        (fix_typo, True, "works"),
        (move_provider, False, "works"),
        (move_provider, True, "not_proven"),
        (add_contract, False, "not_proven"),
    ],
)
def test_a_new_url_is_only_proven_by_calls_that_go_there(period, ann, sign, change, differs, proof):
    Pipeline(ann, sign, ann).approve(change)
    period = LivePeriod.objects.now("staging").get()
    calls = {"counters": {"payments-api": Counters(5)}, "own_urls": {"payments-api": OwnUrl(None, differs)}}
    send_report(environment="staging", release=get_release_number(period), **calls)
    assert check_promotion(period).proof == proof


def test_a_rollback_is_not_blamed_for_the_calls_before_it(period, zoe):
    integration, production = period.integration, Environment.objects.get(slug="production")
    report(period, 0, 5)
    release = releases.promote(integration, production, by=zoe)
    send_report(release=release.number, counters={"payments-api": Counters(30, 30)})
    releases.roll_back(integration.releases.get(environment=production, number=1), by=zoe, reason="Too slow")
    [warning] = check_promotion(period).warnings
    assert "1.0" not in warning and warning.endswith("That version has been replaced.")


def test_calls_around_a_release_belong_to_the_version_before(period):
    earlier = get_release_number(period) - 1
    report(period, -10, 10, 10, release=earlier)
    report(period, 1, 30, 26)
    assert check_promotion(period).proof == "fails"
    report(period, 2, 33, 26)
    assert check_promotion(period).proof == "works"


def test_an_instance_that_is_behind_proves_nothing(period):
    report(period, 5, 100, release=get_release_number(period) - 1)
    assert check_promotion(period).proof == "not_proven"


def test_calls_that_only_work_with_an_override_prove_nothing(period, oncall):
    report(period, 0, 20, 20)
    overrides.begin(period.integration, period.environment, patch=PATCH, minutes=30, reason="Slow", by=oncall)
    report(period, 5, 100, name="b")
    assert check_promotion(period).proof == "fails"


@pytest.mark.parametrize(("calls", "stops"), [(None, []), (0, ["observed_calls"]), (5, [])])
def test_required_results_include_calls_if_they_are_measured(period, calls, stops):
    if calls is not None:
        report(period, -60, 10, name="b", release=get_release_number(period) - 1)
        report(period, 1, calls)
    checks = check_promotion(period, requires_results=True).checks
    assert [check.name for check in checks if check.state == "failed" and check.name.startswith("observed")] == stops


@pytest.mark.parametrize(
    ("repaired_total_ms", "calls", "state"), [(9_000, 5, "failed"), (8_000, 0, "failed"), (8_000, 5, "passed")]
)
def test_a_repair_may_keep_some_rolled_back_values_if_it_works(period, ann, zoe, sign, repaired_total_ms, calls, state):
    def approve(total_ms):
        def change(document):
            fix_typo(document)
            document["contracts"][0]["policy"]["timeouts"] |= {"connect_ms": 600, "total_ms": total_ms}

        Pipeline(ann, sign, ann).approve(change)

    integration, production = period.integration, Environment.objects.get(slug="production")
    approve(9_000)
    releases.promote(integration, production, by=zoe)
    releases.roll_back(integration.releases.get(environment=production, number=1), by=zoe, reason="Too slow")
    approve(repaired_total_ms)
    repair = LivePeriod.objects.now("staging").get()
    report(repair, 1, calls)

    assert get_states(check_promotion(repair).checks)["rollbacks"] == state


@pytest.mark.slow
@pytest.mark.parametrize(("seconds_after_release", "state"), [(1, "failed"), (-1, "not_checked")])
def test_dead_letters_that_sdks_report_count_without_a_source(period, approved, seconds_after_release, state):
    dead_at = period.started_at + timedelta(seconds=seconds_after_release)
    place = {"integration": approved, "environment": period.environment}
    baker.make(MessageHour, **place, reported_at=timezone.now(), processed=3, dead=10, dead_at=dead_at)

    assert get_states(check_promotion(period).checks)["dead_letters"] == state
