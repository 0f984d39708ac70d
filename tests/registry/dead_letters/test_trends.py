"""The number of messages per hour."""

from datetime import timedelta

from django.utils import timezone

from registry.dead_letters import trends
from registry.dead_letters.trends import DAY, HOUR, Level, Trend, truncate_to_hour
from registry.models import (
    DeadLetterGroup,
    DeadLetterSource,
    DepthReading,
    Environment,
    GroupHour,
    Integration,
)
from tests import letters
from tests.queries import QueryLimit
from tests.states import shared_fixture


@shared_fixture
def source(approved: Integration) -> DeadLetterSource:
    return letters.create_source(approved, letters.create_broker(Environment.objects.get(slug="production")))


def create_group(source: DeadLetterSource, name: str, **hours_ago: int) -> DeadLetterGroup:
    now = timezone.now()
    group = DeadLetterGroup.objects.create(source=source, key=name, error_class=name, first_at=now, last_at=now)
    for ago, count in hours_ago.items():
        hour = truncate_to_hour(now) - int(ago.removeprefix("h")) * HOUR
        GroupHour.objects.create(group=group, hour=hour, letters=count)
    return group


def test_trend_covers_two_days_by_hour_oldest_first(source: DeadLetterSource) -> None:
    busy = create_group(source, "one", h0=5, h23=2, h24=1, h47=1, h48=900)
    quiet = create_group(source, "other")
    by_group = trends.load_group_trends([busy.pk, quiet.pk])
    trend = by_group[busy.pk]
    assert {place: count for place, count in enumerate(trend.hours) if count} == {0: 1, 23: 1, 24: 2, 47: 5}
    assert (trend.last_day, trend.day_before) == (7, 2)
    assert by_group[quiet.pk] == Trend()


def test_hour_is_the_same_in_every_time_zone() -> None:
    now = timezone.now()
    assert truncate_to_hour(now.astimezone(timezone.get_fixed_timezone(330))) == truncate_to_hour(now)
    assert timedelta(0) <= now - truncate_to_hour(now) < HOUR


def test_depth_and_age_are_reported_by_hour(source: DeadLetterSource) -> None:
    now = timezone.now()
    hour = truncate_to_hour(now)
    for minute, count in ((hour, 3), (hour - timedelta(minutes=5), 9), (hour - timedelta(minutes=50), 2)):
        DepthReading.objects.create(source=source, minute=minute, messages=count, oldest_at=hour - DAY * HOUR)
    DepthReading.objects.create(source=source, minute=hour - 2 * HOUR, messages=0)
    DepthReading.objects.create(source=source, minute=hour - 72 * HOUR, messages=900)
    early = timedelta(minutes=5)
    assert trends.load_source_levels(source) == [
        Level(2, 0, None),
        Level(1, 9, DAY * HOUR - early),
        Level(0, 3, DAY * HOUR),
    ]


def test_trends_of_a_page_need_one_query(source: DeadLetterSource) -> None:
    keys = [create_group(source, f"g{number}", h1=1).pk for number in range(25)]
    with QueryLimit(1):
        assert len(trends.load_group_trends(keys)) == 25
