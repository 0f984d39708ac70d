"""Small SVG charts, each with a description of its data for screen readers.

A level is what a dead-letter queue held in one hour: the `most` messages, and the age of the `oldest`.
"""

from collections.abc import Iterable, Iterator, Sequence
from datetime import timedelta

from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString, mark_safe

from registry.dead_letters.trends import DAY, LEVEL_HOURS, Level, Trend
from registry.design.phrases import format_count
from registry.support.ages import format_age

STEP = 4
BAR = 3
HEIGHT = 40
Bar = tuple[str, int, float, int, float, str]
"""The class, x, y, width and height of a bar, and its value in words."""


def draw_depths(levels: Sequence[Level]) -> SafeString | str:
    """Draw the number of messages by hour for three days, or return an empty string if it was never counted."""
    if not levels:
        return ""
    peak = max(level.most for level in levels)
    description = f"{levels[-1].most:,} when last counted; at most {peak:,} in three days"
    bars = (
        _build_level_bar(level, level.most / peak, format_count(level.most, "message"))
        for level in levels
        if level.most
    )
    return _add_axes(_draw(description, LEVEL_HOURS, bars), top=f"{peak:,}", start="3 days ago")


def draw_ages(levels: Sequence[Level]) -> SafeString | str:
    """Draw the age of the oldest message by hour for three days, or return an empty string if no broker reports it."""
    level_ages = [(level, level.oldest) for level in levels if level.oldest and level.oldest > timedelta(0)]
    if not level_ages:
        return ""
    peak = max(age for _, age in level_ages)
    description = (
        f"The oldest was {format_age(level_ages[-1][1])} old at the last check; at most {format_age(peak)} in "
        "three days"
    )
    bars = (_build_level_bar(level, age / peak, format_age(age)) for level, age in level_ages)
    return _add_axes(_draw(description, LEVEL_HOURS, bars), top=format_age(peak), start="3 days ago")


def draw_trend(trend: Trend, *, with_axes: bool = False) -> SafeString:
    """Draw the dead letters of one cause by hour, for two days."""
    if not any(trend.hours):
        return format_html('<span class="soft">{}</span>', "None in the last two days")
    peak = max(trend.hours)
    chart = _draw("", len(trend.hours), _build_hourly_bars(trend.hours, peak, past_hours=DAY))
    return format_html(
        '{}<p class="small soft">{}</p>',
        _add_axes(chart, top=f"{peak:,} an hour", start="2 days ago") if with_axes else chart,
        f"{trend.last_day:,} in the last day, {trend.day_before:,} the day before",
    )


def _build_hourly_bars(counts: Sequence[int | None], maximum: int, *, past_hours: int = 0) -> Iterator[Bar]:
    for hour, count in enumerate(counts):
        if count:
            title = f"{format_count(count, 'message')}, {_format_ago(len(counts) - 1 - hour, 'hour')}"
            yield _build_bar("past" if hour < past_hours else "calls", hour, count / maximum, title)


def _build_level_bar(level: Level, fraction: float, value: str) -> Bar:
    return _build_bar(
        "calls", LEVEL_HOURS - 1 - level.hours_ago, fraction, f"{value}, {_format_ago(level.hours_ago, 'hour')}"
    )


def _format_ago(count: int, unit: str) -> str:
    return f"{format_count(count, unit)} ago" if count else f"this {unit}"


def _build_bar(css: str, index: int, fraction: float, title: str) -> Bar:
    height = max(1.0, round(fraction * HEIGHT, 1))
    return css, index * STEP, HEIGHT - height, BAR, height, title


def _add_axes(chart: SafeString, *, top: str, start: str) -> SafeString:
    """Label the highest value and the period, and leave room for the value that static/js/charts.js shows."""
    return format_html(
        '<div class="chart" tabindex="0" role="group" aria-label="Chart. The arrow keys read its values.">'
        '<div class="axis"><span>{}</span><span class="chart-value" aria-live="polite"></span></div>{}'
        '<div class="axis"><span>{}</span><span>now</span></div></div>',
        top,
        chart,
        start,
    )


def _draw(description: str, bar_count: int, bars: Iterable[Bar]) -> SafeString:
    """Draw the chart. `description` is empty if the page has a description next to the chart."""
    aria = format_html('role="img" aria-label="{}"', description) if description else mark_safe('aria-hidden="true"')
    return format_html(
        '<svg class="spark" viewBox="0 0 {} {}" {} preserveAspectRatio="none">'
        '<path class="ground" d="M0 {}h{}"/>{}</svg>',
        bar_count * STEP,
        HEIGHT + 1,
        aria,
        HEIGHT + 0.5,
        bar_count * STEP,
        format_html_join("", '<rect class="{}" x="{}" y="{}" width="{}" height="{}"><title>{}</title></rect>', bars),
    )
