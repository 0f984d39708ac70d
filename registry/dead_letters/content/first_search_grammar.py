"""Reads the searches that release 0.8.0 stored, also in redrives. It refused invalid ones before storing them."""

import re

from registry.dead_letters.content.search_terms import ANY, NAME, QUOTED, Clauses, Term, join, unquote

_TERM = re.compile(
    rf"""(?:(?P<field>{NAME}|{QUOTED})\s*(?P<operator>[!<>=~]*[<>=][<>=~]*)\s*|(?P<member>{QUOTED}):\s*(?=\S))?
    (?P<value>{QUOTED}(?=,?(?:\s|$))|'[^']*'(?=\s|$)|\S+),?""",
    re.VERBOSE,
)


def parse(text: str) -> Clauses:
    clauses: Clauses = []
    previous = ""
    for match in _TERM.finditer(text):
        if previous == "OR":
            clauses[-1] = join([clauses[-1], _parse_term(match)], needs_all=False)
        elif match[0] not in ("AND", "OR"):
            clauses.append(_parse_term(match))
        previous = match[0]
    return clauses


def _parse_term(match: re.Match[str]) -> Term:
    field, value = match["field"] or match["member"] or "", match["value"]
    if match["member"]:
        value = ANY if value in ("{", "[") else value.removesuffix(",")
    return Term(None if field and value == ANY else unquote(value), unquote(field), match["operator"] == "!=")
