"""Reads names, choices and statuses as they are written in the design document."""

import functools
import re
import unicodedata
from collections.abc import Iterable
from http.client import responses
from typing import Any, Literal, get_args

from registry.design.record import labels
from registry.design.record.base import is_slug
from registry.design.record.monitoring import Channel
from registry.design.record.parties import PartyRole
from registry.design.record.policy import LimitAction
from registry.exporting.markdown.cells import QUALIFIER, SHORT_NAME
from registry.support.names import derive_slug

from ..coercion import to_kebab_case
from .blocks import strip_markdown

LivePart = Literal["retry", "retry_budget", "circuit_breaker", "rate_limit", "timeouts"]
CHOICES: dict[str, Any] = {"role": PartyRole, "limit_action": LimitAction, "policy": LivePart}
PHRASES = {
    "synchronous": ("Synchronous (REST/gRPC)", "Synchronous (REST)", "Synchronous (gRPC)", "sync", "Sync (REST)"),
    "asynchronous": (
        "Asynchronous (Events/Queue)",
        "Asynchronous (Events)",
        "Asynchronous (Queue)",
        "Asynchronous (Kafka)",
        "Async (Kafka)",
        "async",
    ),
    "consumer": ("Consumer (caller)",),
    "provider": ("Provider (server)",),
    "rest": (
        "HTTP",
        "HTTPS",
        "REST API",
        "REST/HTTP",
        "REST/HTTPS",
        "REST/JSON",
        "REST over HTTPS",
        "REST over HTTPS (JSON)",
    ),
    "amqp": ("RabbitMQ",),
    "bearer_jwt": ("JWT", "Bearer", "Bearer token"),
    "oauth2_client_credentials": ("OAuth 2.0 client credentials",),
    "openid_connect": ("OIDC",),
    "hmac_signature": ("HMAC",),
    "basic": ("Basic auth", "HTTP Basic"),
    "fix_request": ("Log error, do NOT retry — fix request", "Log, do NOT retry — fix request"),
    "refresh_credentials_and_retry_once": ("Refresh token, retry once",),
    "check_resource": ("Log, do NOT retry — check resource ID",),
    "skip_as_duplicate": ("Log, skip (idempotent)",),
    "escalate": ("Log error, do NOT retry — escalate",),
    "back_off_retry_after": ("Backoff per Retry-After header",),
    "retry_with_backoff": ("Retry with exponential backoff",),
    "fail_fast": ("Circuit breaker — fail fast", "Fail fast"),
    "reject_with_retry_after": ("HTTP 429, Retry-After",),
    "reject_immediately": ("HTTP 429 immediately",),
    "strict": ("Strict order", "Strict ordering"),
    "none": ("No ordering",),
    "strong": ("Strong consistency",),
    "eventual": ("Eventual consistency",),
    "causal": ("Causal consistency",),
}
"""The template's phrases for each choice, and its other common names. Only a whole phrase selects a choice."""
_REASONS = {reason.lower() for reason in responses.values()} | {"unprocessable entity", "unprocessable content"}
_UNKNOWN = ("—", "n/a", "tbd", "tba", "todo", "unknown")


def format_label(field: str) -> str:
    """Return a field's label in lower case, as in the document."""
    return labels.format_field(field).lower()


def parse_identifier(text: str) -> str | None:
    """Return the name of a thing unchanged, or None if it comes with a negation, a condition or an alternative."""
    if " " in text and re.search(QUALIFIER, text):
        return None
    return text or None


def parse_name(text: str | None, *, is_system: bool = False) -> str | None:
    """Return a valid slug unchanged, and convert other names to one. The catalog keeps a system's in any script."""
    if text is None or text.lower() in _UNKNOWN or "~~" in text or parse_identifier(text) is None:
        return None
    if is_slug(text):
        return text
    return find_slug_after_name(text) or to_kebab_case(text) or (is_system and derive_slug(text)) or None


def find_slug_after_name(text: str) -> str | None:
    """Read what a copied export has: `Web Shop (web-shop)`, or `Billing Engine (short name payments)`."""
    name, _, remark = text.rpartition(" (")
    slug = remark.removeprefix(SHORT_NAME).removesuffix(")")
    if not name or not remark.endswith(")") or not is_slug(slug):
        return None
    return slug if remark.startswith(SHORT_NAME) or slug in (derive_slug(name), to_kebab_case(name)) else None


parse_system = functools.partial(parse_name, is_system=True)


def find_exact_choice(kind: Any, text: str) -> str | None:
    normalized = " ".join(text.lower().split())
    choices: tuple[str, ...] = get_args(kind)
    matches = (choice for choice in choices if normalized in (choice.lower(), labels.format_choice(choice).lower()))
    return next(matches, None)


def find_choice(options: Iterable[str], text: str) -> str | None:
    """Return the choice that the whole text names, whatever its letter case and punctuation."""
    letters = _normalize(text)
    for option in options:
        if letters in map(_normalize, (option, labels.format_choice(option), *PHRASES.get(option, ()))):
            return option
    return None


def _normalize(text: str) -> str:
    """Remove what only separates words. Other signs, such as `?` or `≠`, change the meaning."""
    return re.sub(r"[\s_/,;:.()—–-]+", "", unicodedata.normalize("NFKC", text)).casefold()


def parse_flag(text: str) -> bool | None:
    return {"yes": True, "no": False, "true": True, "false": False}.get(text.lower())


def parse_status(text: str) -> str | None:
    """Parse a status, such as `502/503`, `5XX`, `HTTP 429` or `UNAVAILABLE`."""
    if (text.isupper() and text.isalpha()) or "_" in text:
        return text
    # A single status may be followed by its name, such as 400 Bad Request.
    normalized = "/".join(split_statuses(text)).replace("–", "-")
    code, _, reason = normalized.partition(" ")
    if reason in _REASONS:
        normalized = code
    return normalized if re.fullmatch(r"[1-5](?:\d\d|xx)(?:[-/][1-5]\d\d)?", normalized) else None


def split_statuses(text: str) -> list[str]:
    """Split `500, 502 and 503` into single statuses."""
    return re.split(r"\s*(?:[,;/]|\bor\b|\band\b)\s*", re.sub("^http ", "", " ".join(text.lower().split())))


_STRATEGY = re.compile(
    r"(?P<kind>—|exponential|fixed|explicit)(?: back[ -]?off| delays?| intervals?)?"
    r"(?:(?: with| and| \+|,) (?:(?P<share>\w+) )?jitter| (?P<without>without) jitter)?\.?",
    re.IGNORECASE,
)


def parse_strategy(text: str) -> dict[str, Any] | None:
    """Read a retry strategy, such as `Exponential with full jitter`."""
    match = _STRATEGY.fullmatch(text.strip())
    if not match:
        return None
    kind = None if match["kind"] == "—" else match["kind"].lower()
    share = (match["share"] or "full").lower()
    jitter = "none" if match["without"] or share == "no" else share
    return {"strategy": kind, "jitter": jitter if "jitter" in text.lower() else None}


def parse_alert_route(raw: str) -> dict[str, Any] | None:
    """Read an alert route, such as `PagerDuty checkout-on-call`."""
    first, _, rest = raw.partition(" ")
    channel = find_exact_choice(Channel, "e-mail" if first.lower() == "email" else first)
    if (channel is None and first != "—") or parse_identifier(raw) is None:
        return None
    return {"channel": channel, "target": strip_markdown(rest)}
