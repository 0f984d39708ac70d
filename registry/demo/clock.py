"""Lets the demo's history happen in the past. The audit log keeps the real time, which only the database sets."""

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import timedelta

from django.utils import timezone


@contextmanager
def set_clock_back(age: timedelta) -> Iterator[None]:
    """Make the services of this process act `age` ago. Only for loading the demo, because it affects all threads."""
    read_clock = timezone.now
    timezone.now = lambda: read_clock() - age
    try:
        yield
    finally:
        timezone.now = read_clock
