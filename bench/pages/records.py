"""Generated integrations. The same number always gives the same integration, and one in nine has a complete
document.
"""

import functools
import json
import random
from dataclasses import dataclass
from typing import Any

from registry.demo import files

ONE_IN = 9
"""One in this many integrations has a complete document of 5 to 20 KB. The others have one contract and 2 KB."""
NEAR = 2_000
"""This many consecutive integrations share topic names, so that a topic has the same number of users in registries of
every size.
"""
MARKER = "quetzal"
"""A word that occurs in exactly three integrations, in registries of every size."""
LARGE = "many-contracts"
MARKED = (3, 77, 501)
_NOUNS = """
account address basket batch booking branch budget calendar card carrier case catalogue charge claim contract coupon
credit customer delivery deposit device discount dispatch document driver employee fraud gift goods identity image
inspection insurance invoice job ledger lease licence loan location loyalty mandate menu meter notice offer order
parcel payment payout permit picking plan points policy price product profile promotion purchase quote rating
receipt refund region return review roster route salary sale schedule sensor settlement shift shipment slot stock
subscription supplier tariff tax ticket transfer trip vehicle visit voucher warehouse
"""
_VERBS = """
approve book cancel check confirm correct count create deliver match move notify pay plan price print publish refund
release send
"""
REASONS = (
    "so that nobody types it twice",
    "before the shops open",
    "within a minute of the customer's choice",
    "because the law asks for a copy",
    "so that the books can be closed on time",
    "so that a late van is told early",
)
_SYLLABLES = """
ba be bo da de du fa fo ga go ka ke la lo lu ma mi mo na ne no pa pe ra ri ro sa se si ta te to va ve vi za zo
"""
NOUNS, VERBS, SYLLABLES = _NOUNS.split(), _VERBS.split(), _SYLLABLES.split()
KINDS = ("service", "portal", "engine", "store", "gateway", "hub")


@dataclass(frozen=True, slots=True)
class Design:
    number: int
    name: str
    slug: str
    document: dict[str, Any]
    is_full: bool


def make_system_slug(number: int) -> str:
    return f"{NOUNS[number % len(NOUNS)]}-{KINDS[number // len(NOUNS) % len(KINDS)]}-{number}"


def make_team_slug(number: int) -> str:
    return f"{NOUNS[number * 7 % len(NOUNS)]}-team-{number}"


def make_codename(number: int) -> str:
    """Return a project name. Every few integrations share one."""
    rng = random.Random(number // 4)  # noqa: S311 - nothing secret
    return "".join(rng.choice(SYLLABLES) for _ in range(4)).capitalize()


def make_design(number: int, *, systems: int, teams: int) -> Design:
    """Return the integration with this number. `systems` and `teams` are the numbers of systems and teams to choose
    from.
    """
    rng = random.Random(number)  # noqa: S311 - nothing secret
    noun, other_noun = rng.sample(NOUNS, 2)
    # Unlike `randrange`, this draws as often for any number of systems, so the rest is the same at every size.
    consumer, provider = int(rng.random() * systems), int(rng.random() * systems)
    parties = [
        {
            "role": role,
            "system": make_system_slug(system_number),
            "team": make_team_slug(system_number % teams),
            "contact": f"{role}@example.com",
        }
        for role, system_number in (("consumer", consumer), ("provider", provider))
    ]
    marker = f" Ask {MARKER} first." if number in MARKED else ""
    overview = {
        "project": make_codename(number),
        "type": rng.choice(("synchronous", "synchronous", "asynchronous", "bidirectional")),
        "criticality": rng.choice(("low", "medium", "medium", "high", "critical")),
        "purpose": f"{rng.choice(VERBS).capitalize()} the {noun} of each {other_noun}, {rng.choice(REASONS)}.{marker}",
    }
    is_full = number % ONE_IN == 0
    body = (_make_full_document if is_full else _make_small_document)(rng, noun, parties, number)
    document = body | {"overview": body.get("overview", {}) | overview, "parties": parties}
    return Design(
        number, f"{noun.capitalize()} to {other_noun} {number}", f"{noun}-to-{other_noun}-{number}", document, is_full
    )


def make_large_design(number: int, *, systems: int, teams: int) -> Design:
    """Return an integration with 42 contracts, each as complete as the first one of the demo."""
    base = make_design(number, systems=systems, teams=teams)
    story = next(candidate for candidate in files.load_stories() if candidate.slug == "orders-to-payments")
    sides = {party["role"]: party["system"] for party in base.document["parties"]}
    contracts = [story.steps[-1].document["contracts"][0] | sides | {"name": f"{noun}-api"} for noun in NOUNS[:42]]
    return Design(number, "Many contracts", LARGE, base.document | {"contracts": contracts}, is_full=True)


def amend(document: dict[str, Any]) -> dict[str, Any]:
    """Return an edited copy of the document, with another purpose, busier contracts and one error fewer."""
    contracts = [
        contract | {"expected_requests_per_minute": 2_500, "errors": contract.get("errors", [])[1:]}
        for contract in document.get("contracts", [])
    ]
    overview = document["overview"] | {"purpose": document["overview"]["purpose"] + " It is to be told twice."}
    return document | {"contracts": contracts, "overview": overview}


def _make_small_document(rng: random.Random, noun: str, parties: list[dict[str, str]], number: int) -> dict[str, Any]:
    verb = rng.choice(VERBS)
    contract = {
        "name": f"{noun}-api",
        "protocol": "rest",
        "consumer": parties[0]["system"],
        "provider": parties[1]["system"],
        "idempotent": True,
        "idempotency_header": "Idempotency-Key",
        "expected_requests_per_minute": rng.randrange(1, 2_000),
        "authentication": {"type": "oauth2_client_credentials", "token_endpoint": "https://auth.example.com/token"},
        "base_urls": [{"environment": "production", "url": f"https://{parties[1]['system']}.example.com/v1"}],
        "operations": [
            {
                "name": f"{verb}-{noun}",
                "method": "POST",
                "path": f"/{noun}s/{{{noun}Id}}/{verb}",
                "summary": f"{verb.capitalize()} the {noun}.",
                "responses": [{"status": 201}],
            }
        ],
        "errors": [
            {"status": "400", "code": "VALIDATION_ERROR", "action": "fix_request"},
            {"status": "404", "code": f"{noun.upper()}_NOT_FOUND", "action": "check_resource"},
            {"status": "429", "code": "RATE_LIMITED", "action": "back_off_retry_after"},
            {"status": "502/503", "code": "UNAVAILABLE", "action": "fail_fast"},
        ],
        "policy": {
            "retry": {"max_retries": 2, "retry_on_statuses": [429], "strategy": "exponential", "base_delay_ms": 200},
            "circuit_breaker": {"failure_percent": 50, "window_seconds": 60, "minimum_calls": 20, "open_seconds": 30},
            "timeouts": {"connect_ms": 500, "read_ms": 2_000, "total_ms": 10_000},
        },
    }
    topics = [{"name": f"{noun}s.{number // NEAR}.events", "kind": "topic", "broker": "kafka-main", "partitions": 12}]
    return {"contracts": [contract], "topics": topics if rng.random() < 0.3 else []}


def _make_full_document(rng: random.Random, noun: str, parties: list[dict[str, str]], number: int) -> dict[str, Any]:
    text, topics = rng.choice(_load_templates())
    replacements = {
        "Payment": noun.capitalize(),
        "payment": noun,
        "groenmarkt": f"{make_codename(number).lower()}{number // NEAR}",
    }
    replacements |= {topic: f"{topic}.{number // NEAR}" for topic in topics}
    for word, replacement in replacements.items():
        text = text.replace(word, replacement)
    document: dict[str, Any] = json.loads(text)
    for contract in document.get("contracts", []):
        contract |= {"consumer": parties[0]["system"], "provider": parties[1]["system"]}
    return document


@functools.cache
def _load_templates() -> list[tuple[str, list[str]]]:
    """Return the demo's documents, which are as long and varied as real ones, each with the names of its topics."""
    templates = []
    for story in files.load_stories():
        document = dict(story.steps[-1].document)
        # If several names start with the same text, only replace the shortest one, which changes the others as well.
        names = sorted((topic["name"] for topic in document.get("topics", [])), key=len)
        prefixes = [name for index, name in enumerate(names) if not name.startswith(tuple(names[:index]))]
        templates.append((json.dumps(document), prefixes))
    return templates
