"""The language of the console's search: words, "phrases", field=value, field!=value and OR. Pure functions."""

import json
import re
from dataclasses import dataclass

from registry.design.record.findings import Problem
from registry.support.errors import Invalid

MAX_LENGTH = 1_000
MAX_TERMS = 30
ANY = "*"
FIX = "Write words, field=value or field!=value. Put other text in double quotes."

_QUOTED = r'"(?:[^"\\]|\\.)*"'
_NAME = r"[\w$@#][\w.:@#$-]*"
_TERM = re.compile(
    rf"""(?:(?P<field>{_NAME}|{_QUOTED})\s*(?P<operator>[!<>=~]*[<>=][<>=~]*)\s*|(?P<member>{_QUOTED}):\s*(?=\S))?
    (?P<value>{_QUOTED}(?=,?(?:\s|$))|'[^']*'(?=\s|$)|\S+),?""",
    re.VERBOSE,
)


@dataclass(frozen=True, slots=True)
class Term:
    """A text anywhere in a message, or the value of a field or header."""

    value: str | None
    """None stands for any value."""
    field: str = ""
    is_negated: bool = False

    def __str__(self) -> str:
        value = ANY if self.value is None else _quote(self.value)
        if not self.field:
            return value
        return f"{_quote(self.field)}{'!=' if self.is_negated else '='}{value}"

    def describe(self) -> str:
        if not self.field:
            return f"contains “{self.value}”"
        if self.value is None:
            return f"has {'no' if self.is_negated else 'a'} field {self.field}"
        return f"has {self.field} {'other than' if self.is_negated else 'equal to'} “{self.value}”"


Clauses = list[list[Term]]
"""A message matches if it matches one term of each clause."""


def parse(text: str) -> Clauses:
    """Raises Invalid, with the part that wasn't understood."""
    matches = list(_TERM.finditer(text))
    if len(matches) > MAX_TERMS:
        raise Invalid([Problem("search", f"has more than {MAX_TERMS} terms", "Put a long text in double quotes.")])
    clauses: Clauses = []
    conjunction = ""
    for match in matches:
        if match[0] in ("AND", "OR") and clauses and not conjunction and match is not matches[-1]:
            conjunction = match[0]
            continue
        if conjunction != "OR":
            clauses.append([])
        clauses[-1].append(_parse_term(match))
        conjunction = ""
    return clauses


def write(clauses: Clauses) -> str:
    return " ".join(" OR ".join(map(str, clause)) for clause in clauses)


def _parse_term(match: re.Match[str]) -> Term:
    field, value = match["field"] or match["member"] or "", match["value"]
    is_unfinished = value.count('"') == 1 or (not field and re.fullmatch(rf"{_NAME}!?=|!?=.*|\"\"|''", value))
    is_unknown = match["operator"] not in (None, "=", "==", "!=") or match[0] in ("AND", "OR", "NOT")
    if is_unfinished or is_unknown:
        raise Invalid([Problem("search", f"doesn't understand “{match[0]}”", FIX)])
    if match["member"]:
        # A line of JSON, copied from a message's page.
        value = ANY if value in ("{", "[") else value.removesuffix(",")
    return Term(None if field and value == ANY else _unquote(value), _unquote(field), match["operator"] == "!=")


def _quote(text: str) -> str:
    if re.fullmatch(_NAME, text) and text not in ("AND", "OR", "NOT"):
        return text
    return json.dumps(text, ensure_ascii=not text.isprintable()).replace("  ", r" \u0020")


def _unquote(text: str) -> str:
    if not re.fullmatch(f"{_QUOTED}|'.*'", text):
        return text
    try:
        return str(json.loads(text)).encode(errors="replace").decode()
    except ValueError:
        return text[1:-1]
