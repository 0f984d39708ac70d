"""Syntax highlighting for JSON, Protocol Buffers and GraphQL: keys, strings, numbers, keywords and comments."""

import re
from contextlib import suppress
from html import escape

from django.utils.safestring import SafeString
from pydantic_core import from_json, to_json

from registry.support import exact_json

MAX_HIGHLIGHTED_LENGTH = 40_000
# The groups are named like their CSS classes: key, string, comment, word and number.
_TOKENS = re.compile(
    r"""(?=["/#a-z\d-])(?:(?P<k>"(?:[^"\\\n]++|\\.)*+"(?=\s*:))"""
    r"""|(?P<s>"(?:[^"\\\n]++|\\.)*+")"""
    r"""|(?P<c>//[^\n]*|/\*.*?\*/|\#[^\n]*)"""
    r"""|(?P<w>\b(?:true|false|null|service|rpc|returns|message|enum|repeated|optional|stream|oneof|syntax|package"""
    r"""|import|type|query|mutation|subscription|input|interface|scalar|union|extend|schema|option)\b)"""
    r"""|(?P<n>(?<![\w.])-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?\b))""",
    re.DOTALL,
)
_JSON_STRING = re.compile(r'("[^"\\]*+(?:\\.[^"\\]*+)*+")')
_JSON_NUMBER = re.compile(r"[-0-9][-+.eE0-9]*")
_INDENTED_STRING = re.compile(
    r'^((?:  ){1,4})(<span class="k">[^<\n]*</span>: )(<span class="s">[^<\n]{12,}</span>,?)$', re.M
)
_INEXACT_NUMBER = re.compile(r"[0-9][.eE]|-0")


def highlight_code(text: str, language: str, max_length: int = MAX_HIGHLIGHTED_LENGTH) -> SafeString:
    """Return `text` escaped, with its tokens in <span> elements. Valid JSON is formatted first."""
    mark = _mark_tokens
    if language == "json":
        with suppress(ValueError):
            text = _indent_json(text)
            mark = _mark_json_tokens
    # Without quotes, escaping adds nothing that looks like a token. The result is for an element, not an attribute.
    escaped = escape(text, quote=False)
    return SafeString(mark(escaped) if len(text) <= max_length else escaped)


def keep_indents(html: SafeString) -> SafeString:
    """Give each field with a long string a hanging indent. Deeply nested fields have no room for one."""

    def wrap(line: re.Match[str]) -> str:
        indent, key, text = line.groups()
        return f'{indent}<span data-indent="{len(indent)}">{key}<span>{text}</span></span>'

    return SafeString(_INDENTED_STRING.sub(wrap, html))


def format_code(text: str, language: str) -> str:
    """Return the text that `highlight_code` shows."""
    if language == "json":
        with suppress(ValueError):
            return _indent_json(text)
    return text


def _indent_json(text: str) -> str:
    """Raises ValueError. Pydantic is much faster, but only keeps the digits of whole numbers."""
    parsed = from_json(text.encode(), allow_inf_nan=False)
    if _INEXACT_NUMBER.search(text):
        return exact_json.dump(exact_json.parse_at(text.lstrip(), 0), indent=2)
    return to_json(parsed, indent=2).decode()


def _mark_tokens(text: str) -> str:
    return _TOKENS.sub(lambda match: f'<span class="{match.lastgroup}">{match[0]}</span>', text)


def _mark_json_tokens(text: str) -> str:
    """Highlight formatted JSON without a call per token: take the strings out, mark the rest, and put them back."""
    parts = _JSON_STRING.split(text)
    outline = _JSON_NUMBER.sub(r'<span class="n">\g<0></span>', "$".join(parts[::2]))
    for word in ("true", "false", "null"):
        outline = outline.replace(word, f'<span class="w">{word}</span>')
    outline = outline.replace("$:", '<span class="k">%s</span>:').replace("$", '<span class="s">%s</span>')
    return outline % tuple(parts[1::2])
