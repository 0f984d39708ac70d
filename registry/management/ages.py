"""The option of commands that remove old rows."""

from argparse import ArgumentParser, ArgumentTypeError
from datetime import datetime, timedelta

from django.utils import timezone

MAX_DAYS = 36_500


def add_age(parser: ArgumentParser, *, least: int) -> None:
    """Add --older-than DAYS. The command receives it as the time `before`."""

    def before(days: str) -> datetime:
        if not (days.isdecimal() and least <= int(days) <= MAX_DAYS):
            raise ArgumentTypeError(f"write a number of days from {least} to {MAX_DAYS}")
        return timezone.now() - timedelta(days=int(days))

    parser.add_argument("--older-than", dest="before", type=before, required=True, metavar="DAYS")
