"""Recognizes the template's headings by their text, or by their number if they were reworded."""

import re
from collections.abc import Iterable

from .blocks import Heading

PLACES = {
    r"(?:integration )?overview": "overview",
    r"(?:integration )?topology": "topology",
    r"service contracts|contracts$": "contracts",
    r"authentication|authorization$": "authentication",
    r"base urls": "base urls",
    r"links$": "links",
    r"custom fields$": "custom fields",
    r"attachments$": "attachments",
    r"answers in place of values$": "answers",
    r"error handling|errors$": "errors",
    r"retry|retries$": "retry",
    r"circuit breaker": "breaker",
    r"rate limit|limits$": "limits",
    r"timeout": "timeouts",
    r"event-driven|event schemas|events$": "events",
    r"topics|queues": "topics",
    r"(?:message )?ordering": "ordering",
    r"idempotency|deduplication": "deduplication",
    r"(?:data )?consistency": "consistency",
    r"saga": "saga",
    r"integration testing|contract test|testing$|testing strategy": "pact",
    r"(?:integration )?test environments": "environments",
    r"test scenarios|scenarios$": "scenarios",
    r"monitoring|(?:key )?metrics": "metrics",
    r"(?:distributed )?tracing": "tracing",
    r"alert": "routes",
    r"document history|approval|sign-?offs?$": "cover",
    r"integration design": "cover",
}
"""Beginnings of headings, and the part of the record that each starts."""
PLACES_BY_SECTION = {
    None: ("cover", "attachments", "answers"),
    "overview": ("overview", "links", "custom fields"),
    "topology": ("topology",),
    "events": ("events", "event", "topics", "ordering", "deduplication"),
    "consistency": ("consistency", "saga"),
    "testing": ("pact", "environments", "scenarios"),
    "monitoring": ("metrics", "tracing", "routes"),
}
"""All others belong to the contracts."""
NUMBERS = {
    "1": "overview",
    "2": "topology",
    "3": "contracts",
    "4": "events",
    "5": "consistency",
    "6": "pact",
    "4.1": "events",
    "4.2": "topics",
    "4.3": "ordering",
    "4.4": "deduplication",
    "5.1": "consistency",
    "5.2": "saga",
    "6.1": "pact",
    "6.2": "environments",
    "6.3": "scenarios",
    "7": "metrics",
    "7.1": "metrics",
    "7.2": "tracing",
    "7.3": "routes",
}
PARTS = (
    "authentication",
    "request contract",
    "error handling",
    "retry policy",
    "circuit breaker configuration",
    "rate limiting",
    "timeout configuration",
    "document history",
    "approval",
)
"""Headings without a number that may be a plain line of text in a copied page."""
NAMED_HEADING = r"(?:integration|event|request contract)\s*:\s*\S"
POLICY_PLACES = ("retry", "breaker", "limits", "timeouts")
OTHER_CASE = re.compile(
    r"(?i)\b(?:old|previous|deprecated|proposed|planned|rejected|example|staging|sandbox|test|dev|development)\b"
)
"""In a sentence or comment, these words say that the settings after it may not be those of production today."""
CONDITION = re.compile(
    rf"{OTHER_CASE.pattern}|\b(?:for|when|during|if|only|not?|never|except|before)\b(?! (?:applicable|exceeded|this))"
)
"""In a heading or caption, these words say that the settings below it don't simply apply to the whole contract."""
PLAIN_POLICY_TITLE = re.compile(
    r"(?i)(?:\b(?:retry|retries|circuit|breakers?|rate|limit(?:s|ing)?|timeouts?|policy|policies|strategy|settings"
    r"|config|configuration|resilience|and)\b|\W)+"
)
"""Any other word may name an environment, another caller or a rejected option."""
_NUMBERED_LINE = re.compile(r"(\d(?:\.\d{1,2})?)(?:\\?[.)])?\s+(\S.{0,200})")


def normalize_label(text: str) -> str:
    """Normalize a label or title: lower case, without differences between editors."""
    return re.sub(r"\s*/\s*", "/", " ".join(text.lower().split())).rstrip(": ")


def find_place(title: str) -> str | None:
    """Return the part of the record that a heading starts, by its text."""
    normalized = normalize_label(title[:300])
    return next((place for start, place in PLACES.items() if re.match(start, normalized)), None)


def get_section(place: str) -> str | None:
    """Return the chapter for the notes of a part."""
    return next((section for section, places in PLACES_BY_SECTION.items() if place in places), "contracts")


def place_by_number(headings: Iterable[Heading]) -> dict[int, str]:
    """Return the parts of reworded headings by line, or nothing if the document numbers its sections differently."""
    places: dict[int, str] = {}
    for heading in headings:
        expected = NUMBERS.get(heading.number)
        by_title = find_place(heading.title)
        if expected and by_title and by_title != expected:
            return {}
        if expected and not by_title:
            places[heading.line] = expected
    return places


def parse_bare_heading(line: int, text: str) -> Heading | None:
    """Recognize `4.2 Topics / Queues` or `Retry Policy` without the `#`, as in text copied from a browser."""
    match = _NUMBERED_LINE.fullmatch(text)
    if match and (find_place(match[2]) or re.match(NAMED_HEADING, normalize_label(match[2]))):
        return Heading(line, 1 + len(match[1].split(".")), match[1], match[2])
    is_known = normalize_label(text) in (*PARTS, "integration design document", "integration design")
    return Heading(line, 4, "", text) if is_known else None
