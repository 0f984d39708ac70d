"""Reads the window of a rate limit. Only listed words may stand beside it: any other may be a scope or a condition."""

import re
from fractions import Fraction

from registry.design.quantities.times import parse_lengths

from .blocks import to_short_text

DAY_SECONDS = 86_400
_WINDOW_FILLER = re.compile(r"(?i)\b(?:sliding|rolling|fixed|window|calendar|utc|per|every|each|an?|one)\b|[/()-]|, ")
_AROUND_LENGTH = re.compile(
    r"(?i)^(?:(?:measured|counted|averaged) )?(?:(?:in|over|within|during|across) )?(?:the )?"
    r"(?:(?:last|most recent|past|previous|preceding|trailing|current|any|bursts?(?: of|:)?) )?"
    r"| (?:bursts?|peak|spike|periods?|intervals?|buckets?|windows|average|avg|look ?back|sustained|time(?: ?frame)?)$"
)
_ALGORITHM = re.compile(
    r"\b(?:(?:using|via|with|as) (?:an? |the )?)?"
    r"(?:(?:token|leaky|leaking)[ -]?bucket|gcra|generic cell rate|algorithm:?|(?:clock|calendar)[ -]aligned"
    r"|(?:sliding|rolling|fixed|moving|tumbling)(?:[ -]?windows?)?(?:[ -](?:log|counter))?)(?!\w)"
)
_ZONE = re.compile(
    r"\b(?:(?:utc|gmt)(?: ?[+−-]\d\d?(?::?\d\d)?(?! ?\w))?|[cew]es?t|[pmce][sd]t|[pe]t|[bijk]st|ae[sd]t|sgt"
    r"|(?:africa|america|asia|australia|europe|pacific)/(?!africa|america|asia|australia|europe|pacific)\w+"
    r"|(?:local|server|pacific|mountain|central|eastern)(?: standard)? time)\b|(?<=midnight )(?:local|pacific|eastern)"
)
_RESET = re.compile(
    r"\b(?:(?:which|that|and|counter|quota) )?(?:(?:reset|refill|renew|restart)(?:s|ed|t?ing)?|rolls over)\b:?"
)
_TIME_OF_DAY = re.compile(r"(?:\bat |@ ?)?\b(?:midnight|noon|\d\d?(?::\d\d)? ?[ap]m|\d\d?(?::\d\d){1,2}z?)\b")
_WHOLE_DAY = re.compile(
    r"\b(?:(?:from|since|(?:starts|starting|begins|beginning)(?: at)?) )?(?:midnight|0?0:00)"
    r"(?: ?(?:to|[–-]) ?(?:midnight|23:59|24:00))?\b"
)
_RESET_FILLER = re.compile(
    r"\b(?:at (?:the )?(?:top|start|beginning|end) of(?: the)?|(?:on|at)(?: the)?(?= \D)|full|next|boundary|after"
    r"|continuously|automatically)\b|\bat :00\b"
)
_SEPARATOR = re.compile(r"[()\[\];—–]|[,.:](?!\d)| - ")


def parse_window(raw: str) -> list[Fraction]:
    """Return the possible lengths in seconds of `60s sliding`, `per minute` or `daily`, or none."""
    text = " ".join(_WINDOW_FILLER.sub(" ", to_short_text(raw)).split())
    text = _AROUND_LENGTH.sub("", text)
    text = re.sub("(?i)^PT?(?=[0-9])|ly$", "", re.sub("(?i)daily", "day", text)).lower()
    return [length for length, _ in parse_lengths(text) or parse_lengths(f"1 {text}") or parse_lengths(f"{text} s")]


def is_own_window(raw: str, field_seconds: int) -> bool:
    """Whether the text names no other length than the field's, and beyond that only an algorithm or a reset."""
    if field_seconds in parse_window(raw):
        return True
    text = to_short_text(raw).lower()
    if not text:
        return False
    if text == "burst":
        return field_seconds == 1
    text = _ZONE.sub(" ", _ALGORITHM.sub(" ", text))
    window, _, reset = _RESET.sub("\n", text, count=1).partition("\n")
    if field_seconds == DAY_SECONDS:
        window = _WHOLE_DAY.sub(" ", window, count=1)
    if _TIME_OF_DAY.search(reset) and not _list_phrases(window):
        window = "day"
    reset = _RESET_FILLER.sub(" ", _TIME_OF_DAY.sub(" ", reset, count=1))
    return all(field_seconds in parse_window(phrase) for phrase in _list_phrases(f"{window};{reset}"))


def _list_phrases(text: str) -> list[str]:
    return [phrase for phrase in _SEPARATOR.split(text) if _WINDOW_FILLER.sub("", phrase).strip()]
