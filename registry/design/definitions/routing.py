"""Checks AMQP exchanges, and determines which routing keys match a pattern."""

import re
from collections.abc import Iterator

from ..record.contracts import Definition

MAX_KEY_LENGTH = 255
_WORD = re.compile(r"[^.\s*#]+")
_MATCHES = ("all", "any", "all-with-x", "any-with-x")


def find_problems(definition: Definition) -> Iterator[tuple[str, str, str]]:
    """Yield the problems: the field, the message and the fix."""
    key = definition.routing_key
    kind = definition.exchange_type
    if key is not None:
        yield from _check_key(key, kind)
    if kind == "topic" and key is None and definition.exchange is not None:
        yield "routing_key", "A topic exchange routes messages by their key, but none is stated.", "State it."
    if kind == "headers":
        yield from _check_headers(definition)


def _check_key(key: str, kind: str | None) -> Iterator[tuple[str, str, str]]:
    if len(key.encode()) > MAX_KEY_LENGTH:
        yield "routing_key", f"It is longer than {MAX_KEY_LENGTH} bytes, which AMQP cannot carry.", "Shorten it."
    if kind == "fanout":
        yield "routing_key", "A fanout exchange routes every message and ignores the key.", "Remove it."
    elif kind == "headers":
        yield "routing_key", "A headers exchange routes by headers, not by the key.", "Remove it, and list the headers."
    elif kind == "direct" and re.search(r"(?:^|\.)[*#](?:\.|$)", key):
        fix = "Write the key itself, or use a topic exchange."
        yield "routing_key", f"{key[:80]} is a pattern, but a direct exchange compares keys literally.", fix
    for word in key.split(".") if kind != "direct" else ():
        if word not in ("*", "#") and not _WORD.fullmatch(word):
            fix = "Words between dots; * stands for one word, # for any number of words."
            yield "routing_key", f"“{word[:40]}” in {key[:80]} is no word.", fix
            return


def _check_headers(definition: Definition) -> Iterator[tuple[str, str, str]]:
    headers = {header.name: header.value for header in definition.message_headers if header.name}
    match = headers.pop("x-match", None)
    if not headers:
        message = "A headers exchange routes messages by their headers, but none is listed."
        yield "message_headers", message, "List them."
    if match is not None and match not in _MATCHES:
        yield "message_headers", f"x-match is {match[:40]}.", f"Write {' or '.join(_MATCHES)}."


def describe_key(key: str, kind: str | None) -> str:
    """Describe which messages a routing key matches, or return an empty string if that is obvious."""
    words = key.split(".")
    if kind in ("direct", "fanout", "headers") or not {"*", "#"} & set(words):
        return ""
    if words == ["#"]:
        return "every message"
    template = ".".join({"*": "<one word>", "#": "<any words>"}.get(word, word) for word in words)
    return f"keys of the form {template}"


def list_examples(key: str) -> tuple[list[str], list[str]]:
    """Return examples of matching and other keys for a pattern."""
    words = key.split(".")
    if not {"*", "#"} & set(words):
        return [], []
    filled = ".".join("a" if word in ("*", "#") else word for word in words)
    longer = ".".join({"*": "a", "#": "a.b"}.get(word, word) for word in words)
    shorter = ".".join("a" if word == "*" else word for word in words if word != "#")
    variants = dict.fromkeys([filled, longer, shorter, f"{filled}.z", f"z.{filled}", filled.rpartition(".")[0]])
    matching = [variant for variant in variants if variant and matches(key, variant)]
    return matching, [variant for variant in variants if variant and variant not in matching]


def matches(pattern: str, key: str) -> bool:
    """Whether a key matches a topic exchange's pattern. `*` stands for one word, and `#` for any number of words."""
    words = pattern.split(".")
    reached = {0}
    for word in (*key.split("."), None):
        # Every `#` can also match no words.
        for index in sorted(reached):
            while index < len(words) and words[index] == "#":
                index += 1
                reached.add(index)
        if word is None:
            return len(words) in reached
        following = {index + 1 for index in reached if index < len(words) and words[index] in ("*", word)}
        reached = following | {index for index in reached if index < len(words) and words[index] == "#"}
    return False
