"""Business days: Monday to Friday, or those of a calendar of the `holidays` package, which is only loaded for one."""

import contextlib
import re
import warnings
from datetime import date, timedelta
from functools import cache, lru_cache
from typing import NamedTuple

lazy import holidays
lazy from holidays.registry import COUNTRIES, FINANCIAL

TARGET = "XECB"
_COMMON_NAMES = {
    **dict.fromkeys(("TARGET", "TARGET2", "T2"), TARGET),
    **dict.fromkeys(("ENGLAND", "ENGLAND AND WALES"), "GB-ENG"),
    "SCOTLAND": "GB-SCT",
}


class UnknownYear(Exception):
    """The calendar doesn't have all holidays of a year."""


class _Year(NamedTuple):
    holidays: frozenset[date]
    business_days: frozenset[date]


@cache
def _index_codes() -> dict[str, str]:
    codes: dict[str, str] = {}
    for name, (_, code, *aliases) in (FINANCIAL | COUNTRIES).items():
        codes |= dict.fromkeys((name.replace("_", " ").upper(), code, *aliases), code)
    return codes


@lru_cache(maxsize=256)
def find_calendar(name: str) -> str:
    """Return the code of a country, a region or a market, such as DE, GB-ENG or XNYS. Return "" for an unknown one."""
    country, _, region = _COMMON_NAMES.get(name.upper(), name.upper()).partition("-")
    code = _index_codes().get(country, "")
    if not code or not region:
        return code
    return f"{code}-{region}" if region in getattr(holidays, code).subdivisions else ""


def describe_calendar(calendar: str) -> str:
    country, _, region = calendar.partition("-")
    class_name = next(name for name, code, *_ in (FINANCIAL | COUNTRIES).values() if code == country)
    name = re.sub(r"(?<=[a-z])(?=[A-Z])", " ", class_name)
    if region:
        return f"{name}, {region}"
    # Georgia and CA are also states of the US.
    is_country = any(code == country for _, code, *_ in COUNTRIES.values())
    return f"{name}, the country" if is_country else name


@lru_cache(maxsize=256)
def _load_year(calendar: str, year: int) -> _Year:
    country, _, region = calendar.partition("-")
    # For a year that it only knows in part, the package warns.
    with warnings.catch_warnings(record=True, action="always", category=UserWarning) as doubts:
        listed = getattr(holidays, country)(subdiv=region or None, years=year)
    if not listed or any(doubt.category is UserWarning for doubt in doubts):
        raise UnknownYear
    days = map(date.fromordinal, range(date(year, 1, 1).toordinal(), date(year + 1, 1, 1).toordinal()))
    return _Year(frozenset(listed), frozenset(filter(listed.is_working_day, days)))


@lru_cache(maxsize=256)
def list_differing_regions(calendar: str, year: int) -> dict[str, str]:
    """Return the calendars of a country's regions by their names, if any has other business days than the country."""
    if not calendar or "-" in calendar:
        return {}
    country = getattr(holidays, calendar)
    names = {code: name for name, code in reversed(country.subdivisions_aliases.items())}
    regions = {names.get(code, code): find_calendar(f"{calendar}-{code}") for code in country.subdivisions}
    regions = {name: region for name, region in regions.items() if region}
    with contextlib.suppress(UnknownYear):
        shared_days = _load_year(calendar, year).business_days
        if any(_load_year(region, year).business_days != shared_days for region in regions.values()):
            return regions
    return {}


def is_holiday(day: date, calendar: str) -> bool:
    return day in _load_year(calendar, day.year).holidays


def is_business_day(day: date, calendar: str) -> bool:
    return day in _load_year(calendar, day.year).business_days if calendar else day.weekday() < 5


def add_business_days(day: date, count: int, calendar: str) -> date:
    step = timedelta(days=1 if count > 0 else -1)
    for _ in range(abs(count)):
        day += step
        while not is_business_day(day, calendar):
            day += step
    return day
