"""Splits the rows of the template's tables if only spaces separate their cells, and only where that is certain."""

import re
from collections.abc import Callable
from typing import get_args

from registry.design.record.error_rows import ErrorAction

from .blocks import to_plain_text
from .phrases import find_choice

Cells = tuple[str, ...]
Names = frozenset[str]
RowSplitter = Callable[[str, Names], Cells | None]
"""Gets a row, and the names of systems that the document states elsewhere."""

MAX_NAME_WORDS = 8
_NAMING_LINE = re.compile(r"^.{0,300}?(?:Direction|Published by|Consumed by|subgraph|participant).*", re.MULTILINE)
_NAMES = re.compile(
    r"(?:Direction|Published by|Consumed by): (.+?)(?= (?:Idempotency|Protocol|Published by|Consumed by):|$)"
    r'|\["(?:Consumer|Provider) — (.+)"\]|^participant \w+ as (.+)'
)
_BLANK = r"[—–?-]|N/A|n/a|TBD|TODO|\{\{\w+\}\}"
_UNIT = r"(?:ms|s|sec|min|h|d|(?:second|minute|hour|day|week|month|year)s?)"
_LENGTH = rf"\S+(?: {_UNIT})?"
_PARTY = re.compile(r"((?:Consumer|Provider)(?: \(\w+\))?) (.+)")
_TEAM_AND_CONTACT = re.compile(r"(\S+|.+ (?i:team|squad)) (\S+|[^\s<(]*[@#/].*)")
_TOPIC = re.compile(rf"(.+?) (\d+|{_BLANK}) (\S+ {_UNIT}|(?![\d.,]+ )\S+) (?!{_UNIT} )(.+)")
_ERROR = re.compile(r"([1-5]\S*(?: \d{3},?)*) (\S+) (.+)")
_CODE_AND_ACTION = re.compile(rf"(?:{_BLANK}|\S*(?:[_.\d]|[a-z][A-Z])\S*) .+|[A-Z-]+ (?![A-Z]{{2}}).+")
_SCOPE = (
    r"Global|N/A|Per \S*(?:[a-z][A-Z]|_)\S*|Per [a-z]+(?= [A-Z][a-z])|Per \S+(?= \S+$)|Per .+?(?= Kafka partition by )"
)
_ENVIRONMENT = (
    r"\S+(?= [A-Z][a-z]+ [a-z])|\S+(?= \S+ (?:Manual|Every|Each|On|Before|After|Nightly|Daily|Weekly)\b)"
    r"|(?i:local|staging|production)(?= [a-z{]| (?:[A-Z]\w*-\w+|[A-Z0-9]+) [a-z])"
)
_TRIGGER = r"(?:Manual|Every|Each|On|Before|After|Nightly|Daily|Weekly)\b.*"
_CHANNEL = r"(?:PagerDuty|Slack|E-?mail|Webhook)"
_WORD = rf"(?!{_CHANNEL} )[^\s+]+"
_USUAL_ESCALATION = r"(?i:On-call engineer|Investigate within)\b"
_LAST_RECIPIENT = (
    rf" (?:[#{{]\S*|\S*[@/]\S*)| [a-z]\S*(?= [A-Z]| \S+$)"
    rf"|(?: [a-z]\S*|(?: {_WORD}){{1,{MAX_NAME_WORDS}}} (?i:team|squad))?(?= {_USUAL_ESCALATION})|(?= \S+$)"
)
_CHANNELS = rf"(?:{_CHANNEL}(?: {_WORD}){{0,{MAX_NAME_WORDS}}} \+ ){{0,9}}{_CHANNEL}(?:{_LAST_RECIPIENT})"


def list_system_names(text: str) -> Names:
    """Return the systems in directions, events and diagrams, where it is clear where a name ends."""
    names: set[str] = set()
    for line in _NAMING_LINE.findall(text):
        for match in _NAMES.finditer(to_plain_text(line)):
            names.update(re.split(r"→|⇒|[-=]>|,", match[1] or match[2] or match[3]))
    return frozenset(filter(None, map(_normalize, names)))


def _normalize(name: str) -> str:
    return re.sub(r"[\W_]+", " ", name).strip().casefold()


def _build_splitter(pattern: str) -> RowSplitter:
    row_pattern = re.compile(pattern)

    def split(row: str, _: Names) -> Cells | None:
        match = row_pattern.fullmatch(row)
        return match.groups("") if match else None

    return split


def _split_party(row: str, system_names: Names) -> Cells | None:
    match = _PARTY.fullmatch(row)
    if match is None:
        return None
    words = match[2].split()
    lengths = range(1, min(len(words), MAX_NAME_WORDS) + 1)
    stated_lengths = [length for length in lengths if _normalize(" ".join(words[:length])) in system_names]
    if len(stated_lengths) > 1:
        return None
    length = stated_lengths[0] if stated_lengths else 1
    rest = _TEAM_AND_CONTACT.fullmatch(" ".join(words[length:]))
    if rest is None or (not stated_lengths and " " in rest[1]):
        return None
    return match[1], " ".join(words[:length]), rest[1], rest[2]


def _split_topic(row: str, system_names: Names) -> Cells | None:
    match = _TOPIC.fullmatch(row)
    if match is None or _normalize(match[4]) in system_names:
        return None
    words = match[4].split()
    splits = []
    for index in range(1, len(words)):
        if not words[index - 1].endswith((",", ";")):
            splits.append((" ".join(words[:index]), " ".join(words[index:])))
    if len(splits) > 1:
        splits = [split for split in splits[-MAX_NAME_WORDS:] if _normalize(split[1]) in system_names]
    return (match[1], match[2], match[3], *splits[0]) if len(splits) == 1 else None


def _split_error(row: str, _: Names) -> Cells | None:
    """Return the status, code and action.

    An ordinary word may be only the start of a code, unless a known action follows it.
    """
    match = _ERROR.fullmatch(row)
    if match is None:
        return None
    is_certain = _CODE_AND_ACTION.fullmatch(f"{match[2]} {match[3]}") or find_choice(get_args(ErrorAction), match[3])
    return match.groups() if is_certain else None


TABLES: dict[str, RowSplitter] = {
    "Party|System|Team|Contact": _split_party,
    "Method|Details": _build_splitter(r"(Type|Header|Key rotation|Token endpoint|Scopes|Token lifetime) (.+)"),
    "HTTP Status|Error Code|Consumer Action": _split_error,
    "Limit|Value|Window|Action when exceeded": _build_splitter(
        r"(Requests per minute|Burst limit|Daily quota) (\S+(?: \d{3})*) (\S+(?: sliding)?) (.+)"
    ),
    "Timeout Type|Value|Notes": _build_splitter(rf"((?:Connection|Read|Total request) timeout) ({_LENGTH})(?: (.+))?"),
    "Topic/Queue|Partitions|Retention|Consumers|Producer": _split_topic,
    "Integration|Ordering|Scope|Notes": _build_splitter(
        rf"(.+?) (Strict order|Best-effort|No ordering) ({_SCOPE}) (.+)"
    ),
    "Step|Compensation|Notes": _build_splitter(r"(\S+) (\S+) (\S+)"),
    "Environment|Purpose|Trigger": _build_splitter(rf"({_ENVIRONMENT}) (.+?) ({_TRIGGER})"),
    "Metric|Type|Alert Condition|Severity": _build_splitter(
        r"(\S+) (Counter|Gauge|Histogram)(?: ([<>=].*?))?(?: (Critical|High|Medium|Low|CRITICAL|HIGH|MEDIUM|LOW))?"
    ),
    "Condition|Alert Channel|Escalation": _build_splitter(rf"(.+?)(?<!\+) ({_CHANNELS}) (?!\+)(.+)"),
    "Version|Date|Author|Changes": _build_splitter(r"(.+)"),
    "Role|Name|Date|Signature": _build_splitter(r"(.+)"),
}
"""The template's tables by their columns."""
