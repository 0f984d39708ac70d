"""Splits a search into conditions, words and operators. It refuses what has two likely meanings. Pure functions.

`split` cuts one token after another from the start of the text. For `tenant=nordic,baltic -"timed out" redis`:

| token                  | kind      | its condition                         |
|------------------------|-----------|---------------------------------------|
| `tenant=nordic,baltic` | CONDITION | tenant is nordic, or tenant is baltic |
| `-`                    | NOT       |                                       |
| `"timed out"`          | PHRASE    | the text contains "timed out"         |
| `redis`                | WORD      | none yet                              |

A word's meaning depends on its neighbours: "not" may be an operator, or part of an error. So `search_parsing` decides
that afterwards, with `read_word` and `read_pair`, and then joins the tokens.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import Enum, auto
from typing import NoReturn

from registry.dead_letters.content import search_terms
from registry.dead_letters.content.search_terms import ANY, NAME, OPERATOR_WORDS, QUOTED, Condition, Term
from registry.design.record.findings import Problem
from registry.support.errors import Invalid

FIX = "Write words, field=value, field!=value or field=a,b. Put other text in double quotes."

# Searches are pasted from chats and documents, so they have typographic quotes and dashes too.
_QUOTES = '"“”„«»`\u2018'
_PHRASE = rf"(?:{QUOTED}|'[^']*'|[“„”«][^“”»]*[“”»]|\u2018[^\u2019]*\u2019)"
_MINUS = r"[-\u2013\u2014\u2212]"
_END = r"(?=[\s,;&|)]|$)"

# The head of a comparison is a field with an operator (`tenant!=`), or a key with a colon (`tenant:`).
_FIELD = rf"(?:{NAME}(?<!:)|{_PHRASE})"
_KEY = r"(?!\d)[\w$@#][\w.@#$-]*"
# It also matches the operators of other searches, such as >= and =~, so that they are refused instead of searched for.
_OPERATOR = r"[!<>=~]*[<>=≠][<>=~]*|!~"
# A key's colon is not that of a sentence, a URL, a Windows path or `std::string`.
_COMPARISON = re.compile(rf"(?P<field>{_FIELD})\s*(?P<operator>{_OPERATOR})\s*|(?P<key>{_KEY}):(?![\s:/\\]|$)")
_NEGATING_OPERATORS = ("!=", "≠")
_KNOWN_OPERATORS = ("=", "==", *_NEGATING_OPERATORS)

# Its values are written as `a`, `a,b`, `[a, b]` or `(a OR b)`.
_BARE_VALUE = rf"(?![!'~^])[^\s,;&|()\[\]{{}}<>=≠\uff0c\uff1b、{_QUOTES}]+"
_BASE64_PADDING = r"={1,2}(?=\)|$)"
_VALUE = rf"(?:{_PHRASE}|{_BARE_VALUE}(?:{_BASE64_PADDING})?)"
_SEPARATOR = r"\s*,\s*|\s+(?i:or)\s+"
_LIST = rf"\s*{_VALUE}(?:(?:{_SEPARATOR}){_VALUE})*\s*"
# In `a=1,b=2`, the comma ends the values of the first field.
_NEXT_CONDITION = rf"{_MINUS}?(?:{_FIELD}\s*(?:{_OPERATOR})|{_KEY}:|\()|(?i:not)\b"
_BARE_LIST = rf"{_VALUE}(?:,(?!{_NEXT_CONDITION}){_VALUE})*"
_VALUES = re.compile(rf"(?:\[(?P<square>{_LIST})\]|\((?P<round>{_LIST})\)|(?P<bare>{_BARE_LIST})){_END}")
_LISTED_VALUE = re.compile(rf"({_VALUE})(?:{_SEPARATOR})?")
# Other searches read these values as an operator, a range and a regular expression: not, 1..5 and /a+/.
_FOREIGN_VALUE = re.compile(r"(?i:not)|[\d.*-]+\.\.[\d.*-]+|/[^/]+/")
_AGE = re.compile(r"[-+]\d+[mhdw]")

# A piece of a message's body, such as `"tenant": "nordic"`.
_JSON_SCALAR = rf"(?:{QUOTED}|-?\d[\d.eE+-]*+|true|false|null|\[\]|\{{\}})"
_JSON_MEMBER = rf"(?P<name>{QUOTED}):\s*(?:(?P<value>{_JSON_SCALAR})|[\[{{])"
_JSON = re.compile(rf"(?:{QUOTED}:|{_JSON_SCALAR}|[\s,\[\]{{}}])++")

# A word is a URL, or ends at a space, an operator or a bracket. It keeps a pair of brackets, as in `charge()`.
_WORD = re.compile(r"\w+://[^\s)]+|(?:(?!&&|\|\|)[^\s()]|\([^\s()]*\))+")
_OPERATOR_BEFORE_BRACKET = re.compile(r"(?i:and|or|not|in)(?=[(\[])")


class Kind(Enum):
    CONDITION = auto()
    PHRASE = auto()
    WORD = auto()
    AND = auto()
    OR = auto()
    NOT = auto()
    COMMA = auto()
    OPEN = auto()
    CLOSE = auto()


_SIGNS = {
    Kind.OPEN: r"\(",
    Kind.CLOSE: r"\)",
    Kind.COMMA: "[,;]",
    Kind.AND: r"&&?|AND(?![^\s(])",
    Kind.OR: r"\|\|?|OR(?![^\s(])",
    Kind.NOT: rf"!(?![=~])|{_MINUS}(?=[\w$@#(*'\[{_QUOTES}])|NOT(?![^\s(])",
}


@dataclass(frozen=True, slots=True)
class Token:
    kind: Kind
    text: str
    condition: Condition | None = None


def refuse(part: str, fix: str = FIX) -> NoReturn:
    raise Invalid([Problem("search", f"doesn't understand “{part}”", fix)])


def split(text: str) -> Iterator[Token]:
    """Raises Invalid."""
    if _is_pasted_json(text):
        for match in re.finditer(f"{_JSON_MEMBER}|{_JSON_SCALAR}", text):
            yield _read_json(match)
        return
    remaining = text.lstrip()
    while remaining:
        token = _read_token(remaining)
        yield token
        remaining = remaining[len(token.text) :].lstrip()


def _is_pasted_json(text: str) -> bool:
    """Whether all of it is a piece of JSON that begins with a member. Its brackets and commas mean nothing then."""
    return bool(_JSON.fullmatch(text) and re.match(rf"[\s,\[\]{{}}]*{_JSON_MEMBER}", text))


def _read_token(text: str) -> Token:
    """Read the token at the start of the text. The first form that fits decides."""
    for kind, pattern in _SIGNS.items():
        if sign := re.match(pattern, text):
            return Token(kind, sign[0])
    if member := re.match(_JSON_MEMBER + _END, text):
        return _read_json(member)
    if comparison := _COMPARISON.match(text):
        return _read_comparison(comparison)
    if phrase := re.match(rf"({_PHRASE})[.:]?{_END}", text):
        return Token(Kind.PHRASE, phrase[0], Term(_unquote_or_refuse(phrase[1], phrase[0])))
    word = _OPERATOR_BEFORE_BRACKET.match(text) or _WORD.match(text)
    assert word
    return Token(Kind.WORD, word[0])


def read_word(word: str) -> Term:
    """A word is found within longer ones, so a star at its ends changes nothing."""
    text = word.strip(ANY)
    has_operator = re.search("[=≠]", text) and not re.match(r"\w+://", text)
    has_open_quote = len(re.findall(f"[{_QUOTES}]", text)) % 2 == 1
    if not text or ANY in text or has_operator or has_open_quote:
        refuse(word)
    return Term(text)


def is_label(token: Token) -> bool:
    """Whether it is a word like `tenant:`, which may name a field. The name of an exception doesn't."""
    return token.kind == Kind.WORD and bool(re.fullmatch(f"{_KEY}(?<!Error)(?<!Exception):", token.text))


def read_pair(label: Token, value: Token) -> Token | None:
    """Read `tenant: nordic`. It also finds its two words, because an error may say `redis: nil`."""
    spelling = value.text.rstrip(",;")
    if not is_label(label):
        return None
    if spelling.endswith(":") or not re.fullmatch(f"{_VALUE}(?:,{_VALUE})*", spelling):
        return None
    assert label.condition and value.condition
    field = label.text.removesuffix(":")
    terms = [_read_value(field, listed) for listed in _LISTED_VALUE.findall(spelling)]
    words = search_terms.join([label.condition, value.condition], needs_all=True)
    return Token(Kind.CONDITION, f"{label.text} {value.text}", search_terms.join([*terms, words], needs_all=False))


def _read_json(match: re.Match[str]) -> Token:
    """A member is a condition on its field, and an element of a list is a text."""
    text = match[0]
    if not match["name"]:
        return Token(Kind.PHRASE, text, Term(_unquote(text) or text))
    field = _unquote_or_refuse(match["name"], text)
    # A member that opens an object or a list only asks for the field.
    value = _unquote(match["value"]) if match["value"] else None
    return Token(Kind.CONDITION, text, Term(value, field))


def _read_comparison(head: re.Match[str]) -> Token:
    """Read a condition such as `tenant!=nordic,baltic`, whose head is `tenant!=`."""
    search, key = head.string, head["key"]
    field = _unquote(head["field"] or key)
    values = _VALUES.match(search, head.end())
    if not (field and values and _is_known_head(head)):
        next_word = search[head.end() :].partition(" ")[0]
        refuse(head[0] + next_word)

    text, remaining = search[: values.end()], search[values.end() :]
    spellings = _LISTED_VALUE.findall(values["square"] or values["round"] or values["bare"])
    if any(_FOREIGN_VALUE.fullmatch(spelling) for spelling in spellings):
        refuse(text)
    if key:
        _refuse_foreign_filter(text, key, values[0])
    # In `host=db:1,db:2`, the last part may be a second value, or a condition on the field db.
    if ":" in spellings[-1] and re.match(f",{_KEY}:", remaining):
        refuse(text, "Write several values as field=[a, b], or a space before the next field.")

    terms = [_read_value(field, spelling) for spelling in spellings]
    if key == "has":
        terms = [_require_field(term, text) for term in terms]
    elif key and values[0] == terms[0].value and not terms[0].is_pattern:
        # One plain value after a colon, as in `db:5432`, may be quoted from an error.
        terms = [replace(terms[0], may_be_text=True)]
    condition = search_terms.join(terms, needs_all=False)
    if head["operator"] in _NEGATING_OPERATORS:
        condition = condition.negate()
    return Token(Kind.CONDITION, text, condition)


def _is_known_head(head: re.Match[str]) -> bool:
    if head["key"]:
        return True
    # In `tenant not = x`, the word before the operator is no field.
    return head["operator"] in _KNOWN_OPERATORS and head["field"].lower() not in OPERATOR_WORDS


def _refuse_foreign_filter(text: str, key: str, values: str) -> None:
    """Refuse what other searches read as a filter: `is:open`, `no:tenant`, `tenant:-nordic` and `age:-24h`."""
    if key in ("is", "no") or re.match(r"-\D", values):
        refuse(text, "Write field!=value, or field!=* for a missing field. The state has its own filter.")
    if _AGE.fullmatch(values):
        refuse(text, "Choose an age under “State, age, assignee”. For a field with this value, write field=value.")


def _require_field(term: Term, text: str) -> Term:
    """In `has:tenant`, the value names a field that has to be present."""
    if not term.value or term.is_pattern:
        refuse(text)
    return Term(None, term.value)


def _read_value(field: str, spelling: str) -> Term:
    if spelling == ANY:
        return Term(None, field)
    value = _unquote(spelling)
    is_quoted = value != spelling
    return Term(value, field, is_pattern=ANY in value and not is_quoted)


def _unquote_or_refuse(phrase: str, token_text: str) -> str:
    text = _unquote(phrase)
    if not text:
        refuse(token_text)
    return text


def _unquote(text: str) -> str:
    if text[0] != '"' and re.fullmatch(_PHRASE, text):
        return text[1:-1]
    return search_terms.unquote(text)
