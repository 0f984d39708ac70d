"""Patterns for file names, with placeholders, dates and wildcards, and examples of the resulting names."""

import codecs
import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import lru_cache

from ..record.contracts import Definition

_PARTS = re.compile(
    r"(?P<place>\$?\{(?P<name>[^{}]*)\})|(?P<angle><(?P<word>[^<>]*)>)|(?P<date>%[-_]?.?)|(?P<class>\[!?\]?[^\]]*\])"
    r"|(?P<any>\*+|\?)|(?P<loose>[{}<>\[\]])|(?P<plain>[^{}<>%*?\[\]$]+|\$)",
    re.DOTALL,
)
_BARE_DATE = re.compile(
    r"\{[^{}]*\}|<[^<>]*>|(?P<date>(?i:(?:DD[-_.]?MM|MM[-_.]?DD)[-_.]?(?:YY|CC)?YY|(?:YY|CC)?YY[-_.]?MM[-_.]?DD"
    r"|HH(?:24)?[-_.]?M[MI](?:[-_.]?SS)?)|(?:YYYY|yyyy|CCYY)[-_]?MM)"
)
_BARE_COUNTER = re.compile(r"(?<![A-Za-z])(?:N{2,9}|n{2,9}|#{2,9})(?![A-Za-z#])")
_ANY_DATE = re.compile(r"(?<!\d)20\d\d[-_.]?(?:0[1-9]|1[0-2])[-_.]?[0-3]\d")
_DIGITS = {"Y": r"20\d\d", "j": r"\d{3}", "b": "[A-Za-z]{3}"} | dict.fromkeys("ymdVHMS", r"\d\d")
_LOOSE_DATE = r"(20\d\d)[-_.]?(\d\d)[-_.]?(\d\d)"
_DIRECTIVES = {"F": "%Y-%m-%d", "T": "%H:%M:%S", "D": "%m/%d/%y", "s": "", "e": "%d"}
_DIRECTIVE_LETTERS = frozenset("aAbBcdDeFfGHIjmMpsSTuUVwWxXyYzZ%")
_LETTERS = {
    "yyyy": "%Y", "uuuu": "%Y", "yy": "%y", "MM": "%m", "dd": "%d", "HH": "%H", "hh": "%I", "mm": "%M", "ss": "%S",
    "CCYY": "%Y", "HH24": "%H",
    "SSS": "", "YYYY": "%Y", "YY": "%y", "DD": "%d", "MI": "%M", "SS": "%S", "T": "T", "'T'": "T", "Z": "Z",
}  # fmt: skip
_LETTER_RUN = re.compile("(" + "|".join(sorted(map(re.escape, _LETTERS), key=len, reverse=True)) + r"|[-_.: ])")
_PLACEHOLDER_FORMATS = {
    "date": "%Y-%m-%d", "day": "%d", "month": "%m", "year": "%Y", "hour": "%H", "minute": "%M", "second": "%S",
    "time": "%H%M%S", "datetime": "%Y%m%dT%H%M%SZ", "timestamp": "%Y%m%dT%H%M%SZ", "week": "%V",
}  # fmt: skip
_NUMBERS = re.compile(r"(?:run|seq\w*|number|no|nr|n|count\w*|index|part|batch)", re.IGNORECASE)
_UUID = "7f4d2a10-5c1b-4e0f-9a53-0d6c1c5b7e21"
_EXTENSIONS: dict[str, tuple[str, ...]] = {
    "csv": ("csv", "tsv", "txt", "dat"),
    "json": ("json",),
    "ndjson": ("ndjson", "jsonl", "json"),
    "xml": ("xml",),
    "parquet": ("parquet", "pq"),
    "avro": ("avro",),
    "fixed_width": ("txt", "dat", "fix", "fwf"),
    "edi": ("edi", "edifact", "x12", "txt", "dat"),
}
_WRAPPER_EXTENSIONS = ("gz", "zip", "bz2", "xz", "zst", "pgp", "gpg", "asc")


@dataclass(frozen=True, slots=True)
class FilePattern:
    parts: tuple[tuple[str, str], ...] = ()
    """The kind and the text of each part.

    The kinds are `place` for {name} or <name>, `date` for a code such as %Y, `class` for [0-9], `any` for * and ?,
    `loose` for a bracket without its partner, and `plain`.
    """
    problems: tuple[tuple[str, str], ...] = ()
    """Problems, each with its fix."""

    @property
    def glob(self) -> str:
        return "".join("*" if kind in ("place", "date") else text for kind, text in self.parts)

    @property
    def varies(self) -> bool:
        """Whether the pattern can result in different names."""
        return any(kind != "plain" for kind, _ in self.parts)


def _enclose_date(match: re.Match[str]) -> str:
    """People write YYYYMMDD without braces."""
    if match["date"]:
        return "{" + match["date"].upper() + "}"
    return match[0]


@lru_cache(maxsize=256)
def read(pattern: str) -> FilePattern:
    parts: list[tuple[str, str]] = []
    problems: list[tuple[str, str]] = []
    for match in _PARTS.finditer(_BARE_DATE.sub(_enclose_date, pattern)):
        kind = match.lastgroup or "plain"
        if match["place"] is not None or match["angle"] is not None:
            kind = "place"
            text = (match["name"] if match["place"] is not None else match["word"]).strip()
        else:
            text = match[0]
        parts.append((kind, text))
        problems += _find_problems(kind, text)
    if re.search(r"[/\\]", _PARTS.sub(lambda match: match[0] if match["plain"] else "", pattern)):
        problems.append(("it contains a folder", "Move the folder to the location."))
    return FilePattern(tuple(parts), tuple(dict.fromkeys(problems)))


def find_bare_counter(pattern: str) -> re.Match[str] | None:
    """Find letters such as NNN outside placeholders and dates."""
    return _BARE_COUNTER.search(_BARE_DATE.sub(lambda part: "_" * len(part[0]), pattern))


def _find_problems(kind: str, text: str) -> Iterator[tuple[str, str]]:
    match kind:
        case "loose":
            yield f"“{text}” has no matching brace", "Close the placeholder, or remove it."
        case "place" if not text:
            yield "a placeholder has no name", "Name it, such as {date}."
        case "place" if ":%" in text:
            for directive in re.findall("%.?", text):
                yield from _find_problems("date", directive)
        case "date" if text.lstrip("%-_") not in _DIRECTIVE_LETTERS or text == "%":
            yield f"{text} is not a date format code", "Write %Y, %m, %d, %H, %M or %S; %% is a percent sign."


def list_examples(pattern: str, now: datetime) -> list[str]:
    """Return two example names, for today and tomorrow, or one if the pattern has no variable parts."""
    parts = read(pattern).parts
    days = enumerate((now, now + timedelta(days=1)), start=1)
    names = ["".join(_render_part(kind, text, day, count) for kind, text in parts) for count, day in days]
    return list(dict.fromkeys(names))


def _render_part(kind: str, text: str, at: datetime, count: int) -> str:
    match kind:
        case "place":
            return _render_placeholder(text, at, count)
        case "date":
            return _render_directive(text, at)
        case "any":
            return str(count)
        case "class":
            inside = text[1:-1]
            return "0" if inside.startswith("!") else inside[:1]
        case _:
            return text


def _render_placeholder(text: str, at: datetime, count: int) -> str:
    name, _, form = text.partition(":")
    if "," in text:
        return text.split(",")[0].strip()
    if date_format := _find_format("place", text):
        return re.sub(r"%[-_]?.", lambda match: _render_directive(match[0], at), date_format)
    if name.lower() in ("uuid", "guid", "id"):
        return _UUID
    if _NUMBERS.fullmatch(name):
        digits = re.search(r"\d+", form)
        return str(count).zfill(min(int(digits[0]), 20) if digits else 1)
    return "{" + name + "}"


def _render_directive(directive: str, at: datetime) -> str:
    letter = directive.lstrip("%-_")
    if letter == "s":
        return str(int(at.timestamp()))
    return at.strftime(_DIRECTIVES.get(letter) or f"%{letter}") if letter in _DIRECTIVE_LETTERS else directive


def _to_strftime(form: str) -> str:
    """Convert a date format such as `yyyyMMdd` to that of strftime, or return an empty string if it is not one."""
    # People write MM and mm for both the month and the minute.
    form = re.sub(r"(?i)(HH(?:24)?[-_.:]?)MM", r"\1mm", form)
    form = re.sub(r"(?i)(?<=yy|dd)([-_.]?)mm|^mm(?=[-_.]?dd)", r"\1MM", form)
    pieces = _LETTER_RUN.findall(form)
    if "".join(pieces) != form or not any(piece in _LETTERS and len(piece) > 1 for piece in pieces):
        return ""
    return "".join(_LETTERS.get(piece, piece) for piece in pieces)


def has_date(pattern: str) -> bool:
    # These are strftime's letters for the month, its name, the day of the year and the week.
    return not set(_compile_reader(pattern)[1]).isdisjoint("mbjV")


def has_only_dates(pattern: str) -> bool:
    """Whether a name has its day, and nothing but dates and times tells it from others."""
    is_fixed = all(kind == "plain" or _find_format(kind, text) for kind, text in read(pattern).parts)
    return is_fixed and "d" in _compile_reader(pattern)[1]


def read_date(pattern: str, name: str) -> dict[str, str]:
    """Return the parts of the date and time in a file's name, by their letters in strftime."""
    reader, letters = _compile_reader(pattern)
    match = reader.fullmatch(name)
    # Of two dates, the first counts.
    return dict(reversed(list(zip(letters, match.groups(), strict=True)))) if match else {}


def is_dated(pattern: str, name: str, *, by_month: bool) -> bool:
    """Whether the name belongs to one day, or `by_month` to one month, so that no later file has it."""
    letters = read_date(pattern, name).keys()
    has_month = bool(letters & {"m", "b"})
    if letters & {"Y", "y"} and ("j" in letters or (has_month and (by_month or "d" in letters))):
        return True
    return bool(_ANY_DATE.search(name)) and not _ANY_DATE.search(pattern)


@lru_cache(maxsize=4_096)
def _compile_reader(pattern: str) -> tuple[re.Pattern[str], str]:
    """Return an expression for names, and the letter of each of its groups."""
    segments, letters = [""], ""
    for kind, text in read(pattern).parts:
        if kind == "plain":
            segments[-1] += re.escape(text)
        elif kind == "class" or text == "?":
            segments[-1] += "."
        elif text.lower() in ("date", "datetime", "timestamp"):
            segments[-1] += _LOOSE_DATE
            segments.append("")
            letters += "Ymd"
        else:
            for piece in re.findall("%[-_]?.|.", _find_format(kind, text).replace("%F", "%Y-%m-%d") or "%*"):
                if piece[1:] in _DIGITS:
                    segments[-1] += f"({_DIGITS[piece[1]]})"
                    letters += piece[1]
                elif piece.startswith("%"):
                    segments.append("")
                else:
                    segments[-1] += re.escape(piece)
            if "SSS" in text:
                segments.append("")
    segments[-1] += r"\Z"
    # Atomic groups keep many wildcards from taking exponential time.
    return re.compile(segments[0] + "".join(f"(?>.*?{segment})" for segment in segments[1:])), letters


def _find_format(kind: str, text: str) -> str:
    """Return a part's format for strftime, or "" if it is no date or time."""
    if kind == "date":
        return text
    name, _, form = text.partition(":")
    if "%" in form:
        return form
    return _to_strftime(form or name) or _PLACEHOLDER_FORMATS.get(name.lower(), "")


def get_extension(pattern: str) -> str:
    """Return the extension of the file format in lower case, which is csv for settlement-{date}.csv.gz."""
    parsed = read(pattern)
    tail = parsed.parts[-1][1].lower() if parsed.parts and parsed.parts[-1][0] == "plain" else ""
    extensions = tail.split(".")[1:]
    while extensions and extensions[-1] in _WRAPPER_EXTENSIONS:
        extensions.pop()
    return extensions[-1] if extensions else ""


def has_matching_extension(definition: Definition) -> bool:
    if definition.file_pattern is None or definition.file_format is None:
        return True
    extension = get_extension(definition.file_pattern)
    known_extensions = {name for names in _EXTENSIONS.values() for name in names}
    return extension not in known_extensions or extension in _EXTENSIONS[definition.file_format]


def find_encoding_problem(name: str) -> str:
    """Return the problem with an unknown encoding, or an empty string for a known one."""
    return "" if find_codec(name) else f"{name[:40]} is not a known encoding"


def find_codec(name: str) -> str:
    """Return Python's name for an encoding, or "" if it has none."""
    try:
        return codecs.lookup(name).name if name.isascii() else ""
    except LookupError, ValueError:
        return ""
