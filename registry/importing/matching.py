"""Matches the systems, teams and contracts of an imported file with the catalog and the draft."""

import difflib
import itertools
from collections.abc import Iterable, Mapping
from typing import Any

from registry.authoring import starting
from registry.design.record import DesignRecord, documents
from registry.design.record.base import is_slug
from registry.importers import ImportResult, Role, Sides
from registry.importers.base import OPPOSITE
from registry.models import System
from registry.support import names

ROLES: tuple[Role, ...] = ("consumer", "provider")
TWO_SIDED_FORMATS = ("asyncapi", "event")
"""The formats that may describe the consumer as well as the provider."""
COMMON_WORDS = ("api", "apis", "app", "service", "services", "kafka", "events", "rest", "grpc", "http", "svc", "server")
"""Words that are ignored when a system's name in a file is matched with the catalog."""


def find_system_slug(name: str) -> str:
    """Return the slug of the one system with this name, or else the name unchanged."""
    systems = [] if is_slug(name) else list(System.objects.filter(name__iexact=name)[:2])
    return systems[0].slug if len(systems) == 1 else name


def find_closest_system(guess: str, slugs: Iterable[str]) -> str:
    """Return the system in the catalog that best matches a guess, or the guess itself if none is close."""
    stems = {slug: _strip_common_words(slug) for slug in slugs}
    if guess in stems or not _strip_common_words(guess):
        return guess
    close_stems = difflib.get_close_matches(_strip_common_words(guess), list(stems.values()), n=2, cutoff=0.85)
    matches = [slug for slug, stem in stems.items() if close_stems and stem == close_stems[0]]
    return matches[0] if len(matches) == 1 else guess


def _strip_common_words(slug: str) -> str:
    return "-".join(word for word in slug.split("-") if word not in COMMON_WORDS)


def load_systems(*slugs: str) -> dict[str, dict[str, str]]:
    """Return the team and contact of the systems that are in the catalog."""
    rows = System.objects.filter(slug__in=list(filter(None, slugs))).select_related("team")
    return {
        system.slug: {"team": system.team.slug, **({"contact": system.team.contact} if system.team.contact else {})}
        for system in rows
        if system.team
    }


def assign_teams(document: dict[str, Any], typed_teams: Mapping[str, str]) -> None:
    """Put the typed teams into the document's parties.

    A team that the catalog lacks gets the slug under which it will be added.
    """
    for party in document.get("parties", []):
        typed = typed_teams.get(party.get("system"), "")
        if team := starting.find_team(typed):
            party["team"] = team.slug
            party |= {"contact": team.contact} if team.contact and "contact" not in party else {}
        elif slug := names.derive_slug(typed):
            party["team"] = slug


def find_team_slug(name: str) -> str:
    team = starting.find_team(name)
    return team.slug if team else names.derive_slug(name)


def match_systems(document: dict[str, Any], spellings: Mapping[str, str]) -> None:
    """Replace the systems' slugs with those in the catalog, where a slug need not be derived from the name."""
    for part, key in itertools.product(document.get("parties", []) + document.get("contracts", []), ("system", *ROLES)):
        if (name := spellings.get(part.get(key))) and (slug := find_system_slug(name)) != name:
            part[key] = slug


def find_target_contract(parsed: ImportResult, before: DesignRecord | None) -> str:
    """Find the draft's contract that matches the file's, by its name or else as the only one that fits its protocol."""
    document = parsed.document
    if not document.get("contracts") and parsed.suggestions:
        document = parsed.suggestions[0].document
    contracts = document.get("contracts", [])
    if before is None or not has_one_contract(document):
        return ""
    protocol = contracts[0].get("protocol")
    candidates = [contract.name or "" for contract in before.contracts if protocol in (None, contract.protocol)]
    matches = [name for name in candidates if name == contracts[0]["name"]] or candidates
    return matches[0] if len(matches) == 1 else ""


def add_sides(document: dict[str, Any], stated: Mapping[Role, str], typed: Sides) -> dict[str, Any]:
    """Name the parties that a design document leaves open."""
    answered = {role: getattr(typed, role) for role in ROLES if getattr(typed, role) and role not in stated}
    parties = [party for party in document.get("parties", []) if party.get("role") not in answered]
    parties += [{"role": role, "system": system} for role, system in answered.items()]
    details = load_systems(*(party.get("system", "") for party in parties))
    sides = {party["role"]: party.get("system") for party in reversed(parties) if "role" in party} | dict(stated)
    return document | {
        "parties": [details.get(party.get("system", ""), {}) | party for party in parties],
        "contracts": [sides | contract for contract in document.get("contracts", [])],
    }


def has_one_contract(document: dict[str, Any]) -> bool:
    """Whether the document has one contract, apart from that of its webhooks."""
    contract_names = [contract.get("name") for contract in document.get("contracts", [])]
    return any(contract_names[:1]) and contract_names[1:] in ([], [f"{contract_names[0]}-webhooks"])


def match_sides(guessed: Sides, typed: Sides, parsed: ImportResult, before: DesignRecord | None) -> Sides:
    """Take the parties from the draft or as typed. Otherwise guess the described one, and match it with the catalog."""
    role: Role = guessed.described or "provider"
    systems = {party.role: party.system or "" for party in reversed(before.parties)} if before else {}
    systems |= {side: getattr(typed, side) for side in ROLES if getattr(typed, side)}
    # If no slug can be made from the title, the importer's guess is a generic word, which names no system.
    guess = guessed.own if names.slugify(parsed.title) or not parsed.title else ""
    opposite = systems.get(OPPOSITE[role], "")
    if opposite and not before and find_closest_system(guess, filter(None, systems.values())) == opposite:
        # Either side may have written the description of its messages. An API is always its provider's.
        role, guess = OPPOSITE[role] if parsed.format in TWO_SIDED_FORMATS else role, ""
    if not systems.get(role):
        systems[role] = find_closest_system(guess, System.objects.values_list("slug", flat=True))
    return Sides(systems.get("provider", ""), systems.get("consumer", ""), role)


def find_stated_sides(document: dict[str, Any], before: DesignRecord | None) -> dict[Role, str]:
    """Return the first system of each role in the document, or else in the draft `before`."""
    parties = (*documents.parse(document).parties, *(before.parties if before else ()))
    return {party.role: party.system for party in reversed(parties) if party.role and party.system}
