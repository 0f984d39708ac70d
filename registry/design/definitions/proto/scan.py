"""Splits .proto sources into tokens like protoc."""

import re
from dataclasses import dataclass

from ..syntax_problems import Position, quote_short, refuse

_TOKENS = re.compile(
    r"""(?P<space>[ \t\r\f\v]+)|(?P<line>\n)|(?P<comment>//[^\n]*|/\*)
    |(?P<name>[A-Za-z_][A-Za-z0-9_]*)
    |(?P<float>(?:[0-9]+\.[0-9]*|\.[0-9]+)(?:[eE][-+]?[0-9]+)?|[0-9]+[eE][-+]?[0-9]+)
    |(?P<integer>0[xX][0-9a-fA-F]+|[0-9]+)
    |(?P<string>"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')
    |(?P<sign>[\x21-\x7e])""",
    re.VERBOSE | re.ASCII,
)
_ESCAPES = re.compile(
    r"\\(?:[abfnrtv\\?'\"]|[0-7]{1,3}|[xX][0-9a-fA-F]{1,2}|u[0-9a-fA-F]{4}|U00(?:0[0-9a-fA-F]|10)[0-9a-fA-F]{4})"
)
_BLOCK_LINE = re.compile(r"^[ \t]*\*?[ \t]?", re.MULTILINE)
MAX_NAME_LENGTH = 128
DEFAULT_FIX = "Fix the .proto source there."


@dataclass(slots=True)
class Token:
    """One token. `comment` is the text before it, and `trailing` the comment after it on the same line."""

    kind: str
    text: str
    at: Position
    comment: str = ""
    trailing: str = ""


def scan(text: str) -> list[Token]:
    """Return all tokens of `text`, followed by an end token. Raises ParseError."""
    return _Scanner(text).tokens


class _Scanner:
    def __init__(self, text: str) -> None:
        self.text = text
        self.tokens: list[Token] = []
        self.line = 1
        self.line_start = 0
        self.position = 0
        self.comment: list[str] = []
        # The line breaks since the last token or comment. After a blank line, a comment belongs to no token.
        self.gap = 0
        while self.position < len(text):
            self._scan_next()
        self._add_token("end", "the end of the file")

    @property
    def at(self) -> Position:
        return Position(self.line, self.position - self.line_start + 1)

    def _scan_next(self) -> None:
        match = _TOKENS.match(self.text, self.position)
        if match is None:
            sign = self.text[self.position]
            refuse(self.at, f"{quote_short(sign)} is not part of a .proto file", DEFAULT_FIX)
        kind = match.lastgroup or ""
        word = match[0]
        match kind:
            case "space":
                self.position = match.end()
            case "line":
                self._start_line()
            case "comment":
                self._take_comment(word)
            case _:
                self._check(kind, word)
                self._add_token(kind, word)
                self.position = match.end()

    def _start_line(self) -> None:
        self.position += 1
        self.line, self.line_start = self.line + 1, self.position
        self.gap += 1
        if self.gap > 1:
            self.comment = []

    def _add_token(self, kind: str, word: str) -> None:
        if kind == "sign" and word in "\"'":
            refuse(
                self.at, "this text has no closing quotation mark", "Close it with a quotation mark on the same line."
            )
        self.tokens.append(Token(kind, word, self.at, "\n".join(self.comment).strip()))
        self.comment = []
        self.gap = 0

    def _take_comment(self, word: str) -> None:
        start = self.at
        if word == "/*":
            comment = self._read_block_comment()
        else:
            comment = word.lstrip("/").strip()
            self.position += len(word)
        self.gap = 0
        if self.tokens and not self.comment and self.tokens[-1].at.line == start.line:
            self.tokens[-1].trailing = self.tokens[-1].trailing or comment
        else:
            self.comment.append(comment)

    def _read_block_comment(self) -> str:
        end = self.text.find("*/", self.position + 2)
        if end < 0:
            refuse(self.at, "this comment is not closed", "Close it with */.")
        inside = self.text[self.position + 2 : end]
        if "/*" in inside:
            refuse(self.at, "a comment begins inside this comment", "Close the first one with */ before it.")
        self.position = end + 2
        if breaks := inside.count("\n"):
            self.line += breaks
            self.line_start = self.text.rfind("\n", 0, end) + 1
        return _BLOCK_LINE.sub("", inside).strip()

    def _check(self, kind: str, word: str) -> None:
        """Refuse invalid tokens, such as incomplete numbers and unknown escapes."""
        after = self.text[self.position + len(word) : self.position + len(word) + 1]
        if kind in ("integer", "float") and (after.isascii() and (after.isalnum() or after == "_" or after == ".")):
            refuse(self.at, f"{quote_short(word + after)} is not a number", "Put a space behind the number.")
        if kind == "name" and len(word) > MAX_NAME_LENGTH:
            refuse(self.at, f"{quote_short(word)} is longer than {MAX_NAME_LENGTH} characters", "Shorten the name.")
        if kind == "integer" and re.fullmatch(r"0[0-9]+", word) and not re.fullmatch(r"0[0-7]+", word):
            refuse(self.at, f"{quote_short(word)} is not a number", "Remove the leading zero.")
        if kind == "string" and "\\" in _ESCAPES.sub("", word):
            refuse(self.at, "the text contains an unknown escape", "Write \\\\ for a backslash.")


def parse_integer(text: str) -> int:
    """Return the value of a decimal, hexadecimal or octal number."""
    if text[1:2] in ("x", "X"):
        base = 16
    elif re.fullmatch("0[0-7]+", text):
        base = 8
    else:
        base = 10
    # Python refuses to parse very long numbers. Any number this large is invalid here anyway.
    return int(text, base) if len(text) <= 400 else 10**400
