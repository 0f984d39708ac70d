"""Measured values in words, no more exact than they are."""

import math

from registry.design.phrases import format_count
from registry.design.record.durations import format_ms

from .summary import Range, Summary

NARROW_RANGE = 1.1


def format_rough(number: float) -> str:
    """Format a number with two significant digits."""
    rounded = float(f"{number:.2g}")
    return f"{rounded:,.0f}" if rounded >= 10 else f"{rounded:.6f}".rstrip("0").rstrip(".")


def format_rough_ms(length_ms: float) -> str:
    return format_ms(float(f"{length_ms:.2g}"))


def format_percent(share: float) -> str:
    return f"{format_rough(100 * share)} %"


def format_count_range(fewest: int, most: int) -> str:
    if fewest == most:
        return f"{most:,}" if most else "none"
    return f"{fewest:,} to {most:,}" if fewest else f"at most {most:,}"


def format_percentile(percentile: Range) -> str:
    """Give the bounds, unless they are so close that the estimate says as much."""
    low = format_ms(round(percentile.low))
    if percentile.high == math.inf:
        return f"above {low}"
    high = format_ms(math.ceil(percentile.high))
    if not percentile.low:
        return f"at most {high}"
    if percentile.high > NARROW_RANGE * percentile.low:
        number, _, unit = low.partition(" ")
        return f"{number if high.partition(' ')[2] == unit else low} to {high}"
    return f"about {format_ms(int(percentile.likely))}"


def format_p99(p99: Range) -> str:
    return f"p99 {format_percentile(p99)}"


def format_period(seconds: float) -> str:
    minutes = max(round(seconds / 60), 1)
    if minutes < 120:
        return format_count(minutes, "minute")
    return (
        format_count(round(minutes / 60), "hour") if minutes < 48 * 60 else format_count(round(minutes / 1_440), "day")
    )


def describe_basis(summary: Summary, source: str) -> str:
    return f"{source}: about {format_rough(summary.calls)} calls in {format_period(summary.active_seconds)} of traffic"
