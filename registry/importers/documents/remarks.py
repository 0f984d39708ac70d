"""Finds the words in a name or a cell that say more than the value. They may limit the live values beside them."""

import re

from ..descriptions.environments import list_named_environments
from .blanks import is_template_text
from .blocks import parse_pairs, strip_markdown
from .headings import CONDITION
from .implied_values import PARTITIONING
from .template import Values

MAX_CODE_LENGTH = 300
MAX_FACT_LENGTH = 1_000
ADDRESS = re.compile(r"<?([a-z]+://[^\s<>]+)>?")
_ADDRESS_LABEL = re.compile(
    r"(?i)(?:[\w-]+ )?(?:url|uri|host|link|docs|documentation|specification|spec|openapi|swagger|wsdl|repository"
    r"|runbook|dashboard)(?: \([\w-]+\))?"
)
_NAME_LABEL = re.compile(r"(?i)(?:api |technical )?(?:owner|team|contact|maintainer|version)")
_NAME = re.compile(r"\S+(?: \S+){0,2}")
_SEPARATOR = re.compile(r"\s[-/|]+\s|[–—(\[,;:]")
_CODE_WITH_REMARK = re.compile(
    r"(?P<code>[\w.-]+(?= ?[(\[]| [-–—] )|[A-Z][A-Z0-9_.]+(?=[,;:]? (?!or |and ).*[a-z]))"
    r"[\s,;:(\[–—-]+(?P<remark>.*[^)\]])[)\]]?"
)


def has_extra_words(name: str) -> bool:
    """Whether a name goes on after a dash or a comma, or has a further word for an environment or a condition."""
    if _SEPARATOR.search(name):
        return True
    return " " in name and bool(CONDITION.search(name) or list_named_environments(name))


def is_labeled_fact(line: str) -> bool:
    """Whether a line such as `Base URL: …` or `Owner: …` only states a fact. `Applies to: …` may limit settings."""
    pairs = list(parse_pairs(line.strip(), 0)) if len(line) <= MAX_FACT_LENGTH else []
    return bool(pairs) and all(_is_fact(pair.label, strip_markdown(pair.value)) for pair in pairs)


def _is_fact(label: str, value: str) -> bool:
    if _ADDRESS_LABEL.fullmatch(label):
        return bool(ADDRESS.fullmatch(value))
    if _NAME_LABEL.fullmatch(label) and _NAME.fullmatch(value):
        is_mailbox = "@" in value and " " not in value
        return is_mailbox or not (CONDITION.search(value) or has_extra_words(value))
    return False


def has_remark(place: str, row: Values) -> bool:
    """Whether a row of the error table or the ordering table has words that may limit its live value."""
    notes = row.get("notes") or ""
    if place == "errors":
        return "action" in row and bool(notes or _CODE_WITH_REMARK.fullmatch((row.get("code") or "")[:MAX_CODE_LENGTH]))
    if place == "ordering":
        is_usual = is_template_text(notes) or PARTITIONING.fullmatch(notes)
        return not is_usual or has_extra_words((row.get("scope") or "").replace(",", ""))
    return False


def move_remark_to_notes(error_row: Values) -> None:
    """Move a remark from an error code to the row's notes. Otherwise, the code would match no response."""
    code = error_row.get("code") or ""
    if len(code) <= MAX_CODE_LENGTH and (match := _CODE_WITH_REMARK.fullmatch(code)):
        error_row["code"] = match["code"]
        error_row["notes"] = " — ".join(filter(None, (match["remark"], error_row.get("notes"))))
