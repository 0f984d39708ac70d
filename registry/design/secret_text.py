"""Finds keys, passwords and bank accounts in typed text, and masks the keys and passwords."""

import re
from collections.abc import Callable, Iterator
from typing import Any

from pydantic import BaseModel

from .phrases import join_words, keep_first

MASK = "[secret removed]"
MAX_PLACES = 5
# It stops where another match can begin, or a repeated "eyJ" would take quadratic time.
_JWT = r"(?a:eyJ[\w-]{10}(?:(?!eyJ[\w-]{10})[\w-])*\.[\w-]{5,})"
_ISSUER_PREFIXES = (
    "github_pat_", "glpat-", "glrt-", "gldt-", "xapp-", "whsec_", "rk_live_", "sk-proj-", "sk-ant-", "sk-svcacct-",
    "AIza", "GOCSPX-", "ya29.", "pypi-AgE", "SG.", "hvs.", "shpat_", "dop_v1_", "dckr_pat_", "ATATT3", "sq0csp-",
    "xkeysib-", "PMAK-", "glsa_", "gloas-", "glrtr-", "glcbt-", "glptt-", "glft-", "glimt-", "glagent-", "glwt-",
    "glsoat-", "glffct-",
)  # fmt: skip
_ISSUED_KEY = (
    # It begins a word, or follows an escape such as \n or %20. com.acme.hvs.client is a name.
    r"(?a:(?:(?<![A-Za-z0-9.])|(?<=\\[nrt])|(?<=%[0-9A-F]{2}))(?:"
    r"ASIA(?=[A-Z]{0,15}\d)[0-9A-Z]{16}\b|npm_[A-Za-z0-9]{36}\b|hf_[A-Za-z]{34}\b|"
    rf"(?:{'|'.join(map(re.escape, _ISSUER_PREFIXES))}|reg_[0-9a-z]{{8}}_)"
    # Mixed case, or digits among letters, tell a key from a placeholder such as whsec_your_secret_goes_here.
    r"(?=[\w+/=-]{0,99}?(?:[a-z\d][A-Z]|\d[a-z]{1,9}\d))[\w+/=-]{20,}(?:\.[\w-]{20,})?))"
)
_WEBHOOK = (
    # Whoever has such an address can post to it. Words, numbers and UUIDs in a path only name something.
    r"(?a:hooks\.(?:slack|zapier)\.com/(?:\w{1,40}/){3,4}(?=\w{0,60}[a-z])(?=\w{0,60}[A-Z\d])\w{6,}|"
    r"hooks?(?:\.[\w.-]{1,100})?/(?:[\w@-]{1,100}/){0,6}?(?![\da-f]{8}-[\da-f]{4}-)(?=[\w-]{0,40}?[A-Za-z\d]{20})"
    r"(?=[\w-]{0,99}?\d[A-Za-z]{1,9}\d)[\w-]++(?!\.\w)(?:/[\w-]+)*+)"
)
_SIGNATURE = (
    # A signed address gives access to a file, or starts a workflow.
    r"[?&;](?i:sig|hmac|(?:x-[a-z]{1,9}-)?signature|x-amz-security-token)="
    r"(?=[\w%+/=~.-]{0,99}?(?:\d|[a-z][A-Z]))[\w%+/=~.-]{16,}"
)
SECRET = re.compile(
    f"{_JWT}|{_ISSUED_KEY}|{_WEBHOOK}|{_SIGNATURE}|"
    r"AKIA[0-9A-Z]{16}|gh[pousr]_[A-Za-z0-9]{20,}|(?:xoxe\.)?xox[abeprs]-[A-Za-z0-9-]{10,}|"
    r"sk_live_[A-Za-z0-9]{10,}|-----BEGIN [A-Z ]*PRIVATE KEY|://[^/\s:@]+:[^/\s:@{<]+@|"
    # An address without a user, as for Redis, or with a colon in its password. Quotes end an address in JSON.
    r"://[^/\s:@\"']*:[^/\s@{<\"',]+@|"
    # An address without its scheme. A digit in the password and a path or port tell it from mailto:ann@example.com.
    r"(?<=\w:)(?=[^\s@]{0,99}\d)[\w!%*+~-]{6,100}@[\w.-]{1,200}(?:/|:\d)|"
    # A parameter of an address or a connection string. A digit or mixed case tells a value from a placeholder.
    r"[?&;](?i:password|passwd|pwd|(?:client_?)?secret|api[_-]?key|access_token|accountkey|sharedaccesskey)="
    r"(?=[^\s&;\"']{0,99}(?:\d|[a-z][A-Z]))[^\s&;\"'<{$*][^\s&;\"']{5,}"
)
ADDRESS_SECRET = re.compile(
    r"(?i:(?:password|passwd|pwd|secret|token|api[_-]?key|\bsig)\s*=\s*[^\s&;<{$*\[]|"
    # Oracle's user/password@host, and user:password@host without a scheme.
    r"(?:^|:)(?!mailto:|sips?:|xmpp:)[\w.-]+[/:][^\s/:@<{$*\[][^\s:@]*@)"
)
"""In a field that holds only an address, even a password of plain letters is no prose."""
KEY_BEGINNING = re.compile(
    r"(?<![A-Za-z0-9])(?!gh[ousr]_[a-z_]+\b)"  # ghs_label is a name.
    r"(?:(?:gh[pousr]_|github_pat_|glpat-|xox[abeprs]-|[sr]k_live_|whsec_|sk-(?:proj|ant)-|AIza"
    r"|reg_(?=[a-z]{0,7}\d)[0-9a-z]{8}_)[\w+/=-]+|AKIA[0-9A-Z]+|eyJ[\w.-]{3,})",
    re.ASCII,
)
_WHOLE_SECRET = re.compile(
    # `SECRET` only recognizes the first part of these two.
    r"-----BEGIN [A-Z ]*PRIVATE KEY(?s:.*?)(?:-----END [A-Z ]*PRIVATE KEY[A-Z ]*-*|\Z)|"
    rf"{_JWT}(?:\.[A-Za-z0-9_-]+)*|"
    f"{SECRET.pattern}"
)
_MARKS = (
    "@",
    "=",
    "_",
    "eyJ",
    "AKIA",
    "ASIA",
    "xox",
    "hook",
    "-----",
    *(prefix for prefix in _ISSUER_PREFIXES if "_" not in prefix),
)
"""Each match of `_WHOLE_SECRET` has one. Looking for them is a hundred times as fast, and rules out most texts."""
_MARK = re.compile("|".join(map(re.escape, _MARKS)))
_SURROUNDINGS = re.compile(r"(://|hooks?(?:\.[\w.-]+)?/|[?&;]\w[\w-]*=)?.*?(@[\w.-]*(?:/|:\d)?)?", re.DOTALL)
_IBAN = re.compile(r"\b[A-Z]{2}\d\d(?:[A-Z0-9]{11,30}|(?: [A-Z0-9]{4}){2,7}(?: [A-Z0-9]{1,3})?)\b", re.ASCII)
_MIN_IBAN_LENGTH = 15


def mask(text: str, replacement: str = MASK) -> str:
    parts = []
    position = 0
    for start, end in find_spans(text):
        parts += [text[position:start], replacement]
        position = end
    return "".join(parts) + text[position:] if parts else text


def find_spans(text: str) -> Iterator[tuple[int, int]]:
    """Yield where each secret begins and ends. An address keeps its host, and a parameter its name."""
    if not any(mark in text for mark in _MARKS):
        return
    for secret in _WHOLE_SECRET.finditer(text):
        parts = _SURROUNDINGS.fullmatch(secret[0])
        assert parts is not None
        before, after = parts.groups("")
        kept_length = 0 if before.endswith("=") else len(after)
        yield secret.start() + len(before), secret.end() - kept_length


def list_secret_lines(content: bytes) -> list[int]:
    """Return the numbers of a file's lines that have a secret."""
    # Secrets are ASCII. Without its zero bytes, so is their UTF-16.
    text = content.replace(b"\0", b"").decode("latin-1")
    lines = enumerate(text.split("\n"), 1)
    return [number for number, line in lines if _MARK.search(line) and SECRET.search(line)]


def join_places(places: list[str]) -> str:
    """Return the first places that have a secret, in words."""
    return join_words(keep_first(places, MAX_PLACES))


def mask_unfinished(text: str, replacement: str = MASK) -> str:
    """Also mask the beginning of a key, which an autosave may have caught."""
    return KEY_BEGINNING.sub(replacement, mask(text, replacement))


def change_texts(content: Any, change: Callable[[str], str]) -> Any:
    """Return plain data or a part of a record with each text changed. The result is not validated."""
    if isinstance(content, str):
        changed_text = change(content)
        # An unchanged member of an enumeration keeps its type.
        return content if changed_text == content else changed_text
    if isinstance(content, dict):
        return {change_texts(name, change): change_texts(inner, change) for name, inner in content.items()}
    if isinstance(content, list):
        return [change_texts(inner, change) for inner in content]
    if isinstance(content, tuple):
        return tuple(change_texts(inner, change) for inner in content)
    if isinstance(content, BaseModel):
        return content.model_copy(update={name: change_texts(inner, change) for name, inner in content if inner})
    return content


def has_iban(text: str) -> bool:
    for match in _IBAN.finditer(text):
        groups = match[0].split()
        # The last group may be the next word, such as BIC.
        if _is_iban("".join(groups)) or _is_iban("".join(groups[:-1])):
            return True
    return False


def _is_iban(code: str) -> bool:
    if len(code) < _MIN_IBAN_LENGTH or code[2:4] == "00":
        return False
    digits = "".join(str(int(character, 36)) for character in code[4:] + code[:4])
    return int(digits) % 97 == 1
