"""Recognizes a credential by what stands before it: the name of its field or header, or a label in a text."""

import re
from collections.abc import Iterator, Sequence
from functools import lru_cache

from registry.dead_letters.content import spellings

_HARMLESS_TOKENS = ("page", "next", "continuation", "sync", "resume", "idempotency", "cancellation")
"""Tokens of these kinds give access to nothing."""
_NOT_AFTER_HARMLESS = "".join(f"(?<!{kind}token)(?<!{kind}[_-]token)" for kind in _HARMLESS_TOKENS)
# A name counts by its end, as in dbPassword. "pass" and "tokens" mostly don't: boarding_pass, total_tokens.
_NAME = (
    r"(?:pass(?:word|wd|phrase|code)(?:[_-]?(?:confirm(?:ation)?|repeat|hash|\d))?"
    r"|pwd|secret|credentials?|authorization|x-auth\b|cookie|cv[vc]2?|security[_-]?code"
    r"|(?:api|secret|access|private|subscription)[_-]?key|(?:db|user|smtp)[_-]?pass\b"
    rf"|(?<![a-z_-])(?:pass|tokens)\b|token{_NOT_AFTER_HARMLESS})"
)
_NAME_AT_END = re.compile(rf"{_NAME}\Z")
_NAME_IN_TEXT = re.compile(_NAME, re.IGNORECASE | re.ASCII)
_HINTS = ("pass", "pwd", "sec", "credential", "auth", "cookie", "cv", "key", "token", "bearer", "basic")
"""Most texts have none of these, and are ruled out in a fraction of the time."""
WRAPPERS = frozenset({"value", "string", "stringvalue", "#text", "old", "new"})
"""A field with such a name holds the value of the field around it, as in Avro's {"password": {"string": "…"}}."""

_SPACE = r"[ \t+]{0,20}"
_ASSIGNMENT = rf"""(?:["']?{_SPACE}(?:=>|[:=])|",{_SPACE}"value":){_SPACE}"""
# A text may be cut before its closing quote.
_QUOTED = re.compile(rf"""{_ASSIGNMENT}(?:\[|b)?(?:"((?:[^"\\\n]|\\.){{3,}}+)|'((?:[^'\\\n]|\\.){{3,}}+))""")
_ELEMENT = re.compile(r"(?:\s[^<>]{0,500})?(?<!/)>\s{0,200}+(?:<!\[CDATA\[(.{1,2000}?)\]\]>|([^<]{1,20000}+)</)")
_FORM_PART = re.compile(r'"\r\n(?:[^\r\n]{1,200}\r\n){0,5}\r\n([^\r\n]+)')
_BARE = re.compile(rf"""({_ASSIGNMENT})(?![\\\[{{(])([^\s&;"'<]{{3,}})""")
_COOKIES = re.compile(rf"""{_ASSIGNMENT}\[?([\w.-]{{1,100}}=[^\s;"']*+(?:; ?[\w.-]{{1,100}}=[^\s;"']*+)*)""")
_SCHEME = re.compile(r"(?:\b(?P<scheme>bearer|basic)|authorization: \w{1,20})[ +]([\w.~+/-]{8,}=*)", re.IGNORECASE)
_PLACEHOLDER = re.compile(
    r"[*•]*|\$\d+|\$?\{\w*\}|[\[<]?(?:redacted|filtered|hidden|masked|protected|secret removed)[\]>]?"
    r"|null|nil|none|true|false|undefined|required|missing|invalid|expired|bearer|basic",
    re.IGNORECASE,
)
_LINE_START = re.compile(r"(?:\A|\n)[ \t]*[\w.-]*\Z")
_RANDOM = re.compile(r"\d\D|\D\d|[a-z][A-Z]{2}")


@lru_cache(maxsize=4_096)
def is_name(name: str) -> bool:
    return _NAME_AT_END.search(name[-50:].lower()) is not None


def is_path(steps: Sequence[str | int]) -> bool:
    """Whether the value at this path is a credential. The elements of a list have the list's name."""
    for step in reversed(steps):
        if isinstance(step, str) and step.lower() not in WRAPPERS:
            return is_name(step)
    return False


def is_placeholder(text: str) -> bool:
    """Whether a value only says that the credential is missing or was removed, which helps to find the cause."""
    return _PLACEHOLDER.fullmatch(text.strip()) is not None


def find_spans(text: str) -> Iterator[tuple[int, int]]:
    lowered = text.lower()
    if not any(hint in lowered for hint in _HINTS):
        return
    for match in _SCHEME.finditer(text):
        # A plus may be part of Base64, or the space of a form.
        for word in (match[2], match[2].partition("+")[0]):
            if _is_token(word, (match["scheme"] or "").lower()):
                yield match.start(2), match.start(2) + len(word)
                break
    position = 0
    while name := _NAME_IN_TEXT.search(text, position):
        position = name.end()
        if span := _find_value(text, name):
            position = span[1]
            if not is_placeholder(text[span[0] : span[1]]):
                yield span


def _is_token(word: str, scheme: str) -> bool:
    """Tell a token from the next word of a sentence, as in "Basic authentication failed"."""
    if scheme == "basic":
        return ":" in spellings.decode_base64_text(word)
    return _RANDOM.search(word) is not None


def _find_value(text: str, name: re.Match[str]) -> tuple[int, int] | None:
    before = text[max(0, name.start() - 100) : name.start()]
    patterns = [_QUOTED, _FORM_PART]
    if re.search(r"<[\w:.-]*\Z", before):
        patterns.append(_ELEMENT)
    if name[0].lower() == "cookie":
        patterns.append(_COOKIES)
    for pattern in patterns:
        if match := pattern.match(text, name.end()):
            return match.span(match.lastindex or 0)
    match = _BARE.match(text, name.end())
    if match is None:
        return None
    assignment, value = match[1], match[2].rstrip(",.:)]}")
    # A colon also occurs in sentences: "Invalid password: too short", or "No token: 401".
    is_whole_line = _LINE_START.search(before) and text[match.end() : match.end() + 1] in ("", "\r", "\n")
    is_sentence = assignment.startswith(": ") and not is_whole_line
    if is_sentence and ("://" in value or not _RANDOM.search(value)):
        return None
    return match.start(2), match.start(2) + len(value)
