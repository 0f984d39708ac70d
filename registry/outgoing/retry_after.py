"""Parses the Retry-After header, which contains seconds or a date."""

from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime

MAX_SECONDS = 10**9


def parse(value: str, now: datetime) -> timedelta:
    """Return how long to wait, or zero if the value is missing or invalid."""
    text = value.strip()
    if text.isascii() and text.isdigit():
        return timedelta(seconds=min(int(text[:10]), MAX_SECONDS))
    try:
        until = parsedate_to_datetime(text)
    except (TypeError, ValueError):
        return timedelta()
    return max(timedelta(), (until if until.tzinfo else until.replace(tzinfo=UTC)) - now)
