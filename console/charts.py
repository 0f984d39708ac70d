"""Small SVG charts, each with a description of its data for screen readers."""

from collections.abc import Iterable, Iterator, Sequence
from datetime import timedelta

from django.utils import timezone
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString, mark_safe
from django.utils.timesince import timesince

from registry.dead_letters.trends import DAY, LEVEL_HOURS, Level, Trend
from registry.quantities.plurals import format_count
from registry.services.live.board import Traffic

STEP, BAR, HEIGHT = 4, 3, 40
ARROWS = {"rising": "\N{BLACK UP-POINTING TRIANGLE}", "falling": "\N{BLACK DOWN-POINTING TRIANGLE}", "steady": "="}
Bar = tuple[str, int, float, int, float, str]
"""The class, x, y, width and height of a bar, and its value in words."""


def last_hour(traffic: Traffic) -> SafeString:
    """Draw the calls of the last hour by minute. Screen readers get the totals."""
    busiest = max((each["calls"] for each in traffic.minutes), default=0)
    calls, failures = traffic.total("calls"), traffic.total("failures")
    words = f"{calls:,} calls in the last hour, {failures:,} failed; {busiest:,} in the busiest minute"
    chart = _drawn(words, len(traffic.minutes), _bars(traffic, max(busiest, 1)))
    return _with_axes(chart, top=f"{busiest:,} a minute", start="1 hour ago")


def depths(levels: Sequence[Level]) -> SafeString | str:
    """Draw the number of messages by hour for three days, or return an empty string if it was never counted."""
    if not levels:
        return ""
    most = max(each.most for each in levels)
    words = f"{levels[-1].most:,} when last counted; at most {most:,} in three days"
    bars = (_level(each, each.most / most, format_count(each.most, "message")) for each in levels if each.most)
    return _with_axes(_drawn(words, LEVEL_HOURS, bars), top=f"{most:,}", start="3 days ago")


def ages(levels: Sequence[Level]) -> SafeString | str:
    """Draw the age of the oldest message by hour for three days, or return an empty string if no broker reports it."""
    known = [(each, each.oldest) for each in levels if each.oldest and each.oldest > timedelta(0)]
    if not known:
        return ""
    most = max(age for _, age in known)
    words = f"The oldest was {_in_words(known[-1][1])} old at the last check; at most {_in_words(most)} in three days"
    bars = (_level(each, age / most, _in_words(age)) for each, age in known)
    return _with_axes(_drawn(words, LEVEL_HOURS, bars), top=_in_words(most), start="3 days ago")


def day(counts: Sequence[int | None]) -> SafeString | str:
    """Draw a number of messages by hour for a day, or return an empty string if it was never counted."""
    known = [each for each in counts if each is not None]
    if not known:
        return ""
    most = max(known)
    words = f"In the last day from {known[0]:,} to {known[-1]:,}, at most {most:,}"
    return _drawn(words, len(counts), _by_hour(counts, most))


def share(count: int, maximum: int) -> SafeString:
    """Draw a horizontal bar next to a number. Screen readers skip the bar and read the number."""
    return format_html(
        '<svg class="share" viewBox="0 0 100 10" aria-hidden="true" preserveAspectRatio="none">'
        '<rect class="calls" width="{}" height="10"/></svg>',
        max(1, round(100 * count / maximum)) if count else 0,
    )


def trend(of: Trend, *, with_axes: bool = False) -> SafeString:
    """Draw two days of a group by hour. The text next to the chart says whether the failures are increasing."""
    if of.direction == "quiet":
        return format_html('<span class="soft">{}</span>', "None for two days")
    most = max(of.hours)
    chart = _drawn("", len(of.hours), _by_hour(of.hours, most, past_hours=DAY))
    return format_html(
        '{}<p class="small"><span class="trend is-{}"><span aria-hidden="true">{}</span> {}</span> '
        '<span class="soft">{}</span></p>',
        _with_axes(chart, top=f"{most:,} an hour", start="2 days ago") if with_axes else chart,
        of.direction,
        ARROWS[of.direction],
        of.direction.capitalize(),
        f"{of.last_day:,} in the last day, {of.day_before:,} the day before",
    )


def _bars(traffic: Traffic, busiest: int) -> Iterator[Bar]:
    for place, minute in enumerate(traffic.minutes):
        for css, count in (("calls", minute["calls"]), ("failures", min(minute["failures"], minute["calls"]))):
            if count:
                when = _ago(len(traffic.minutes) - 1 - place, "minute")
                yield _bar(css, place, count / busiest, f"{format_count(count, css.removesuffix('s'))}, {when}")


def _by_hour(counts: Sequence[int | None], maximum: int, *, past_hours: int = 0) -> Iterator[Bar]:
    for hour, count in enumerate(counts):
        if count:
            words = f"{format_count(count, 'message')}, {_ago(len(counts) - 1 - hour, 'hour')}"
            yield _bar("past" if hour < past_hours else "calls", hour, count / maximum, words)


def _level(at: Level, fraction: float, value: str) -> Bar:
    return _bar("calls", LEVEL_HOURS - 1 - at.hours_ago, fraction, f"{value}, {_ago(at.hours_ago, 'hour')}")


def _ago(count: int, unit: str) -> str:
    return f"{format_count(count, unit)} ago" if count else f"this {unit}"


def _in_words(age: timedelta) -> str:
    now = timezone.now()
    return timesince(now - age, now, depth=1)


def _bar(css: str, place: int, fraction: float, words: str) -> Bar:
    tall = max(1.0, round(fraction * HEIGHT, 1))
    return css, place * STEP, HEIGHT - tall, BAR, tall, words


def _with_axes(chart: SafeString, *, top: str, start: str) -> SafeString:
    """Label the highest value and the period, and leave room for the value that static/js/charts.js shows."""
    return format_html(
        '<div class="chart" tabindex="0" role="group" aria-label="Chart. The arrow keys read its values.">'
        '<div class="axis"><span>{}</span><span class="chart-value" aria-live="polite"></span></div>{}'
        '<div class="axis"><span>{}</span><span>now</span></div></div>',
        top,
        chart,
        start,
    )


def _drawn(words: str, places: int, bars: Iterable[Bar]) -> SafeString:
    """Draw the chart. `words` is empty if the page has a description next to the chart."""
    said = format_html('role="img" aria-label="{}"', words) if words else mark_safe('aria-hidden="true"')
    return format_html(
        '<svg class="spark" viewBox="0 0 {} {}" {} preserveAspectRatio="none">'
        '<path class="ground" d="M0 {}h{}"/>{}</svg>',
        places * STEP,
        HEIGHT + 1,
        said,
        HEIGHT + 0.5,
        places * STEP,
        format_html_join("", '<rect class="{}" x="{}" y="{}" width="{}" height="{}"><title>{}</title></rect>', bars),
    )
