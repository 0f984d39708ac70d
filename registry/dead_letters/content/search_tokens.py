"""Splits a search into conditions, words and operators. It refuses what has two likely meanings. Pure functions."""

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

_QUOTES = '"“”„«»`\u2018'
_PHRASE = rf"(?:{QUOTED}|'[^']*'|[“„”«][^“”»]*[“”»]|\u2018[^\u2019]*\u2019)"
_MINUS = r"[-\u2013\u2014\u2212]"
_END = r"(?=[\s,;&|)]|$)"
_FIELD = rf"(?:{NAME}(?<!:)|{_PHRASE})"
_KEY = r"(?!\d)[\w$@#][\w.@#$-]*"
_OPERATOR = r"[!<>=~]*[<>=≠][<>=~]*|!~"
_VALUE = rf"(?:{_PHRASE}|(?![!'~^])[^\s,;&|()\[\]{{}}<>=≠\uff0c\uff1b、{_QUOTES}]+(?:={{1,2}}(?=\)|$))?)"
_NEXT_CONDITION = rf"{_MINUS}?(?:{_FIELD}\s*(?:{_OPERATOR})|{_KEY}:|\()|(?i:not)\b"
_SEPARATOR = r"\s*,\s*|\s+(?i:or)\s+"
_LIST = rf"\s*{_VALUE}(?:(?:{_SEPARATOR}){_VALUE})*\s*"
_VALUES = re.compile(rf"(?:\[({_LIST})\]|\(({_LIST})\)|({_VALUE}(?:,(?!{_NEXT_CONDITION}){_VALUE})*)){_END}")
_LISTED_VALUE = re.compile(rf"({_VALUE})(?:{_SEPARATOR})?")
_COMPARISON = re.compile(rf"(?P<field>{_FIELD})\s*(?P<operator>{_OPERATOR})\s*|(?P<key>{_KEY}):(?![\s:/\\]|$)")
_JSON_SCALAR = rf"(?:{QUOTED}|-?\d[\d.eE+-]*+|true|false|null|\[\]|\{{\}})"
_JSON_MEMBER = rf"(?P<name>{QUOTED}):\s*(?:(?P<value>{_JSON_SCALAR})|[\[{{])"
_JSON = re.compile(rf"(?:{QUOTED}:|{_JSON_SCALAR}|[\s,\[\]{{}}])++")
_WORD = re.compile(r"\w+://[^\s)]+|(?:(?!&&|\|\|)[^\s()]|\([^\s()]*\))+")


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
    if _JSON.fullmatch(text) and re.match(rf"[\s,\[\]{{}}]*{_JSON_MEMBER}", text):
        yield from map(_read_json, re.finditer(f"{_JSON_MEMBER}|{_JSON_SCALAR}", text))
        return
    while text := text.lstrip():
        token = _read_token(text)
        yield token
        text = text[len(token.text) :]


def _read_token(text: str) -> Token:
    for kind, pattern in _SIGNS.items():
        if sign := re.match(pattern, text):
            return Token(kind, sign[0])
    if member := re.match(_JSON_MEMBER + _END, text):
        return _read_json(member)
    if comparison := _COMPARISON.match(text):
        return _read_comparison(comparison)
    if phrase := re.match(rf"({_PHRASE})[.:]?{_END}", text):
        return Token(Kind.PHRASE, phrase[0], Term(_unquote(phrase[1]) or refuse(phrase[0])))
    word = re.match(r"(?i:and|or|not|in)(?=[(\[])", text) or _WORD.match(text)
    assert word
    return Token(Kind.WORD, word[0])


def read_word(word: str) -> Term:
    """A word is found within longer ones, so a star at its ends changes nothing."""
    text = word.strip(ANY)
    has_operator = re.search("[=≠]", text) and not re.match(r"\w+://", text)
    has_open_quote = len(re.findall(f"[{_QUOTES}]", text)) % 2
    if not text or ANY in text or has_operator or has_open_quote:
        refuse(word)
    return Term(text)


def is_label(token: Token) -> bool:
    """Whether it is a word like `tenant:`, which may name a field. The name of an exception doesn't."""
    return token.kind == Kind.WORD and bool(re.fullmatch(f"{_KEY}(?<!Error)(?<!Exception):", token.text))


def read_pair(label: Token, value: Token) -> Token | None:
    """Read `tenant: nordic`. It also finds its two words, because an error may say `redis: nil`."""
    spelling = value.text.rstrip(",;")
    if not is_label(label) or spelling.endswith(":") or not re.fullmatch(f"{_VALUE}(?:,{_VALUE})*", spelling):
        return None
    assert label.condition and value.condition
    terms = [_read_value(label.text[:-1], listed) for listed in _LISTED_VALUE.findall(spelling)]
    words = search_terms.join([label.condition, value.condition], needs_all=True)
    return Token(Kind.CONDITION, f"{label.text} {value.text}", search_terms.join([*terms, words], needs_all=False))


def _read_json(match: re.Match[str]) -> Token:
    if not match["name"]:
        return Token(Kind.PHRASE, match[0], Term(_unquote(match[0]) or match[0]))
    value = _unquote(match["value"]) if match["value"] else None
    return Token(Kind.CONDITION, match[0], Term(value, _unquote(match["name"]) or refuse(match[0])))


def _read_comparison(head: re.Match[str]) -> Token:
    field = _unquote(head["field"] or head["key"])
    values = _VALUES.match(head.string, head.end())
    is_known = head["operator"] in (None, "=", "==", "!=", "≠") and (head["field"] or "").lower() not in OPERATOR_WORDS
    if not (field and values and is_known):
        refuse(head[0] + head.string[head.end() :].partition(" ")[0])
    text = head.string[: values.end()]
    spellings = _LISTED_VALUE.findall(values[1] or values[2] or values[3])
    # An operator, a range or a regular expression of another search.
    if any(re.fullmatch(r"(?i:not)|[\d.*-]+\.\.[\d.*-]+|/[^/]+/", spelling) for spelling in spellings):
        refuse(text)
    if head["key"] in ("is", "no") or (head["key"] and re.match(r"-\D", values[0])):
        refuse(text, "Write field!=value, or field!=* for a missing field. The state has its own filter.")
    if head["key"] and re.fullmatch(r"[-+]\d+[mhdw]", values[0]):
        refuse(text, "Choose an age under “State, age, assignee”. For a field with this value, write field=value.")
    if ":" in spellings[-1] and re.match(f",{_KEY}:", head.string[values.end() :]):
        refuse(text, "Write several values as field=[a, b], or a space before the next field.")
    terms = [_read_value(field, spelling) for spelling in spellings]
    if head["key"] == "has":
        terms = [Term(None, term.value) if term.value and not term.is_pattern else refuse(text) for term in terms]
    elif head["key"] and values[0] == terms[0].value and not terms[0].is_pattern:
        terms = [replace(terms[0], may_be_text=True)]
    condition = search_terms.join(terms, needs_all=False)
    return Token(Kind.CONDITION, text, condition.negate() if head["operator"] in ("!=", "≠") else condition)


def _read_value(field: str, spelling: str) -> Term:
    if spelling == ANY:
        return Term(None, field)
    value = _unquote(spelling)
    return Term(value, field, is_pattern=value == spelling and ANY in value)


def _unquote(text: str) -> str:
    if text[0] != '"' and re.fullmatch(_PHRASE, text):
        return text[1:-1]
    return search_terms.unquote(text)
