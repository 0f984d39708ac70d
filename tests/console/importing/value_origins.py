"""The judge of imports: says where each value of a draft comes from. It reads files without the importers' code."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

KEYS = ("name", "system", "status", "operation", "url")
SYSTEMS = re.compile(r".*\.(system|consumer|provider|published_by|consumed_by\.\*|producer)")
SENTENCES = re.compile(r".*\.(authentication\.(header|details)|errors\.\*\.notes|definition\.(graphql|proto))")
"""Fields in which the import puts words of its own around those of the file."""
OWN_WORDS = "authorization bearer access token credentials basic query cookie parameter not only for some operations "
OWN_WORDS += "see the api description second credential is sent as retry after says how long to wait webhooks unlisted "
OWN_WORDS += "graphql"
EVIDENCE = {
    ("overview.type", "synchronous"): r"openapi|swagger|\"item\"|\bservice\b|\btype \w",
    ("overview.type", "asynchronous"): r"asyncapi|specversion|\"record\"|\$schema|\bmessage \w",
    ("overview.type", "bidirectional"): r"webhooks|callbacks|\bwss?\b|protocol\W+https?",
    ("protocol", "rest"): r"openapi|swagger|\"item\"",
    ("protocol", "grpc"): r"\brpc\b",
    ("protocol", "graphql"): r"\btype \w",
    ("protocol", "amqp"): r"amqp",
    ("protocol", "websocket"): r"protocol\W+wss?\b|\bws\W?:(?!//)",
    ("envelope", "cloudevents"): r"specversion|cloudevents",
    ("kind", "topic"): r"channels",
    ("kind", "queue"): r"queue",
    ("authentication.type", "none"): r"security\W+\[\]|noauth",
    ("idempotent", True): r"(?i)idempotency|\A(?!.*\b(post|patch|put|delete)\W*:)",
    ("idempotent", False): r"(?i)idempotency",
    ("max_retries", 0): r"(?i)idempotency",
    ("required", True): r"required|\"header\"|\{\w+\}|:\w+",
    ("required", False): r"header",
    ("location", "query"): r"query|\?\w+=",
    ("method", "GET"): r"(?i)get|\"request\": \"",
    ("status", "4xx"): r"(?i)4xx|default",
    ("status", "5xx"): r"(?i)5xx|default",
}
"""What a file has to contain for a choice, which it doesn't spell as the record does."""
CHOICES = ("overview.type", ".protocol", ".envelope", ".kind", ".action", ".environment", "authentication.type")


@dataclass(frozen=True)
class Value:
    pointer: str
    pattern: str
    content: Any


def list_values(part: Any, pointer: str = "", pattern: str = "") -> Iterator[Value]:
    if isinstance(part, dict):
        for name, inner in part.items():
            yield from list_values(inner, f"{pointer}.{name}".lstrip("."), f"{pattern}.{name}".lstrip("."))
    elif isinstance(part, list):
        for inner in part:
            key = next((inner[name] for name in KEYS if name in inner), "") if isinstance(inner, dict) else inner
            yield from list_values(inner, f"{pointer}[{key}]", f"{pattern}.*")
    else:
        yield Value(pointer, pattern, part)


def is_explained(value: Value, file: str, answers: dict[str, str]) -> bool:
    """`answers` has what the person typed or chose, by the name of its field in the record."""
    field = value.pattern.rpartition(".")[2]
    if SYSTEMS.fullmatch(value.pattern):
        return value.content in (answers["consumer"], answers["provider"])
    if field in ("role", "sent_by") or answers.get(field) == value.content:
        return True
    for (ending, content), evidence in EVIDENCE.items():
        if value.pattern.endswith(ending) and repr(content) == repr(value.content):
            return bool(re.search(evidence, file, re.DOTALL))
    if value.pattern.endswith(("authentication.type", "authentication.second_type")):
        return bool(re.search(r"\bsecurity\W*:|\"auth\"", file))
    if field == "environment":
        return value.content[:3] in file.lower()
    if value.pattern.endswith(CHOICES) or isinstance(value.content, bool):
        return False
    return _is_quoted(value, file, answers)


def _is_quoted(value: Value, file: str, answers: dict[str, str]) -> bool:
    known = _squash(file + answers["provider"])
    if value.pattern.endswith("schema") and str(value.content).startswith("{"):
        return all(_squash(name) in known for name in _list_property_names(json.loads(value.content)))
    if isinstance(value.content, int) or re.fullmatch(r"P[\dTDHMS]+", value.content):
        # Its unit may be another than in the file.
        return bool(re.search(r"\d", file))
    if SENTENCES.fullmatch(value.pattern) or value.pattern.endswith(("name", "operation")):
        known += _squash(OWN_WORDS)
    words = re.findall(r"[^\W_]+", re.sub(r"<secret>|\\[nt]|-\d$", " ", value.content))
    return all(word.lower() in known for word in words)


def _list_property_names(schema: Any) -> Iterator[str]:
    if isinstance(schema, dict):
        yield from schema["properties"] if isinstance(schema.get("properties"), dict) else ()
        schema = list(schema.values())
    for inner in schema if isinstance(schema, list) else ():
        yield from _list_property_names(inner)


def _squash(text: str) -> str:
    return re.sub(r"[\W_]", "", text.lower())
