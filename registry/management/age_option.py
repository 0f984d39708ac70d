"""The option of commands that remove old rows."""

from argparse import ArgumentParser, ArgumentTypeError
from datetime import datetime, timedelta

from django.utils import timezone

MAX_DAYS = 36_500


def add_age(parser: ArgumentParser, *, min_days: int) -> None:
    """Add --older-than DAYS. The command receives it as the time `before`."""

    def parse_age(days: str) -> datetime:
        if not (days.isdecimal() and min_days <= int(days) <= MAX_DAYS):
            raise ArgumentTypeError(f"write a number of days from {min_days} to {MAX_DAYS}")
        return timezone.now() - timedelta(days=int(days))

    parser.add_argument("--older-than", dest="before", type=parse_age, required=True, metavar="DAYS")
