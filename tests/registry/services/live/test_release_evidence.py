"""What shows that a version works, besides the calls that SDKs count."""

from dataclasses import asdict
from datetime import timedelta

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.models import Environment, Integration, LivePeriod, TrafficMinute
from registry.models.monitoring.health import ObservedReading
from registry.models.monitoring.messages import MessageHour
from registry.services.gates import release_checks
from registry.telemetry.current import Doubt, Reading
from tests import letters
from tests.registry.services.live.live_steps import get_states
from tests.registry.services.monitoring.pipeline import Pipeline, fix_typo, hold_production


@pytest.fixture
def period(approved, ann, sign):
    """The time since 1.1 went live in staging. Production has 1.0."""
    hold_production()
    Pipeline(ann, sign, ann).approve(fix_typo)
    return LivePeriod.objects.now("staging").get()


def check_promotion(period):
    production = Environment.objects.get(slug="production")
    return release_checks.check_plan(
        release_checks.plan_publishing(Integration.objects.get(), period.revision, production)
    )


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


@pytest.mark.parametrize(
    ("seconds_after_release", "doubt", "state"), [(1, "", "failed"), (-1, "", None), (-1, Doubt.LOST, "failed")]
)
def test_telemetry_that_ended_before_the_release_is_left_out(period, approved, seconds_after_release, doubt, state):
    ends_s = period.started_at.timestamp() + seconds_after_release
    reading = Reading(ends_s - 300, ends_s, calls=100, failed=80, doubt=doubt, source="Prometheus")
    place = {"integration": approved, "environment": period.environment, "contract": "payments-api"}
    ObservedReading.objects.create(**place, read_at=timezone.now(), reading=asdict(reading))

    assert get_states(check_promotion(period).checks).get("observed_errors") == state


@pytest.mark.parametrize(("counter", "words"), [("refused", "were refused"), ("not_found", "got 404")])
def test_calls_that_are_all_refused_or_not_found_stop_the_promotion(period, approved, counter, words):
    place = {"integration": approved, "environment": period.environment, "contract": "payments-api"}
    minute = timezone.now().replace(second=0, microsecond=0)
    TrafficMinute.objects.create(**place, minute=minute, calls=80, **{counter: 80})

    [failure] = [check for check in check_promotion(period).checks if check.state == "failed"]

    assert failure.name == "observed_errors" and f"80 of 80 calls {words} in Staging" in failure.text


@pytest.mark.parametrize(
    ("failures_by_minute", "state"),
    [({0: 15}, "failed"), ({0: 15, 2: 0}, None), ({2: 0, 9: 15}, "failed"), ({-3: 15}, None)],
    ids=["failed", "repaired", "broke later", "the version before"],
)
def test_the_last_calls_still_count_after_a_silence(period, approved, monkeypatch, failures_by_minute, state):
    place = {"integration": approved, "environment": period.environment, "contract": "payments-api"}
    released = period.started_at.replace(second=0, microsecond=0)
    for offset, failures in failures_by_minute.items():
        TrafficMinute.objects.create(**place, minute=released + timedelta(minutes=offset), calls=15, failures=failures)
    monkeypatch.setattr(timezone, "now", lambda: released + timedelta(minutes=30))

    assert get_states(check_promotion(period).checks).get("observed_errors") == state


@pytest.mark.parametrize(("seconds_after_release", "state"), [(1, "failed"), (-1, "not_checked")])
def test_dead_letters_that_sdks_report_count_without_a_source(period, approved, seconds_after_release, state):
    dead_at = period.started_at + timedelta(seconds=seconds_after_release)
    place = {"integration": approved, "environment": period.environment}
    baker.make(MessageHour, **place, reported_at=timezone.now(), processed=3, dead=10, dead_at=dead_at)

    assert get_states(check_promotion(period).checks)["dead_letters"] == state
