"""The types of the fields that an organisation defines, and their values in one spelling. No I/O."""

import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import date, datetime
from decimal import Decimal

MAX_LENGTH = 300
KINDS = {"text": "Text", "choice": "Choice", "number": "Number", "date": "Date", "link": "Link"}
DATE_FORMATS = (
    "%Y-%m-%d",
    "%Y-%m-%d %H:%M:%S",
    "%Y/%m/%d",
    "%d.%m.%Y",
    "%d %B %Y",
    "%d %b %Y",
    "%B %d, %Y",
    "%b %d, %Y",
)
"""Not 3/4/2027, which is read differently in different countries."""
_PLAIN_NUMBER = re.compile(r"-?[0-9]{1,15}(?:\.[0-9]{1,6})?")
_GROUPED_NUMBER = re.compile(r"-?[0-9]{1,3}(?:(?:,[0-9]{3}){2,4}(?:\.[0-9]+)?|(?:,[0-9]{3})\.[0-9]+)")
_DECIMAL_COMMA = re.compile(r"-?(?:[0-9]+,(?:[0-9]{1,2}|[0-9]{4,6})|[0-9]{1,3}(?:\.[0-9]{3})+,[0-9]+)")
_LINK = re.compile(r"https?://[^\s<>\"]+")


@dataclass(frozen=True, slots=True)
class Definition:
    slug: str
    name: str
    kind: str
    choices: Sequence[str] = ()
    is_required: bool = False
    description: str = ""

    @property
    def fix(self) -> str:
        fixes = {
            "choice": f"Choose one of: {', '.join(self.choices)}.",
            "number": "Write a number such as 1200 or 2.5.",
            "date": "Write a date such as 2027-03-31.",
            "link": "Write a URL that starts with https://.",
        }
        return fixes.get(self.kind, f"Write one line of up to {MAX_LENGTH} characters.")

    def normalize(self, text: str) -> str | None:
        """Return the value in the spelling that is stored, or None if it doesn't fit the type."""
        text = " ".join(text.split())
        if len(text) > MAX_LENGTH or not text.isprintable():
            return None
        match self.kind:
            case "choice":
                return next((choice for choice in self.choices if choice.casefold() == text.casefold()), None)
            case "number":
                return _normalize_number(text)
            case "date":
                day = parse_date(text)
                return day.isoformat() if day else None
            case "link":
                return text if _LINK.fullmatch(text) else None
        return text

    def find_problem(self, text: str) -> str:
        """Say what is wrong with a stored value, or return ""."""
        normalized = self.normalize(text)
        if normalized is None:
            return "is not one of the choices" if self.kind == "choice" else f"is not a valid {self.kind}"
        return "" if self.kind == "text" or normalized == text else f"must be written as {normalized}"


def parse_date(text: str) -> date | None:
    for date_format in DATE_FORMATS:
        with suppress(ValueError):
            return datetime.strptime(text, date_format).date()  # noqa: DTZ007 - only the day is used
    return None


def _normalize_number(text: str) -> str | None:
    """1,200 is refused, because its comma can mean two things."""
    digits = re.sub(r"(?<=\d)[ '’_](?=\d{3})", "", text)
    if _GROUPED_NUMBER.fullmatch(digits):
        digits = digits.replace(",", "")
    elif _DECIMAL_COMMA.fullmatch(digits):
        digits = digits.replace(".", "").replace(",", ".")
    return format(Decimal(digits).normalize(), "f") if _PLAIN_NUMBER.fullmatch(digits) else None
