"""Finds the people whom a comment names as @username or @Full Name."""

import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterator

from markdown_it import MarkdownIt

from registry.models import Person

MAX_NAME_LENGTH = 301
_START = re.compile(r"(?<![\w@/=+])@(?=\w)")
"""A mention doesn't begin inside an e-mail address or a URL."""
_END = re.compile(r"(?<=\S)(?!\w|[.@+-]\w)")
"""A mention doesn't end inside a longer username, such as ann.lee."""


def find_people(comment: str) -> set[Person]:
    """The longest name counts: "@Ann Lee" doesn't also name the user ann. Namesakes are all meant."""
    passages = list(_iter_passages(comment))
    if not passages:
        return set()
    ids_by_name = _load_names()
    person_ids: set[int] = set()
    for passage in passages:
        names = [passage[: end.start()] for end in _END.finditer(passage)]
        longest_name = next((name for name in reversed(names) if name in ids_by_name), "")
        if longest_name:
            person_ids |= ids_by_name[longest_name]
    return set(Person.objects.filter(pk__in=person_ids))


def _iter_passages(comment: str) -> Iterator[str]:
    """Yield the text after each @ outside code."""
    if "@" not in comment:
        return
    for block in MarkdownIt("commonmark", {"html": False}).parse(comment):
        texts = [_normalize(token.content) for token in block.children or () if token.type == "text"]
        for text in texts:
            yield from (text[start.end() : start.end() + MAX_NAME_LENGTH] for start in _START.finditer(text))


def _load_names() -> dict[str, set[int]]:
    """Names are compared here, because the database's letter case depends on its locale."""
    ids_by_username, ids_by_full_name = defaultdict(set), defaultdict(set)
    for key, username, first_name, last_name in Person.objects.values_list("pk", "username", "first_name", "last_name"):
        ids_by_username[_normalize(username)].add(key)
        ids_by_full_name[_normalize(f"{first_name} {last_name}")].add(key)
    return {**ids_by_full_name, **ids_by_username}


def _normalize(text: str) -> str:
    return " ".join(unicodedata.normalize("NFKC", text).casefold().split())
