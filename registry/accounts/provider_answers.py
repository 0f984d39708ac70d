"""Keeps what the identity provider last sent about each user, so that administrators can see why one was refused."""

import json
import logging
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from datetime import timedelta
from typing import Any

from django.conf import settings
from django.contrib.auth.models import Group

from registry.access import scoping
from registry.accounts.identities import Identity
from registry.design.phrases import shorten_text
from registry.models import ProviderAnswer, Team
from registry.support.errors import DomainError

log = logging.getLogger(__name__)

RETENTION = timedelta(days=30)
SESSION_CLAIMS = frozenset({"nonce", "sid", "session_state", "jti", "origin_jti", "at_hash", "c_hash", "rh", "aio"})
"""Claims that aren't stored. They say nothing about the user, and may help to take over their session."""
MAX_CLAIMS = 100
MAX_DEPTH = 5
MAX_VALUE_LENGTH = 10_000
MAX_NAME_LENGTH = 300


@contextmanager
def record(identity: Identity) -> Iterator[list[str]]:
    """Store the claims with the notes that the block adds, and with its refusal. Use it outside transactions."""
    notes = list(_list_claim_notes(identity))
    try:
        yield notes
    except DomainError as error:
        log.warning(
            "single sign-on of %.100r was refused: %s Claims: %.500s. Groups: %.1000s",
            *(identity.claims["sub"], error.message, sorted(identity.claims), identity.claimed_groups),
        )
        _store_identity(identity, notes, error.message)
        raise
    _store_identity(identity, notes, "")


def record_error(reason: str) -> None:
    """Store the last error that came before the provider named a user."""
    _store(ProviderAnswer(subject="", refusal=_clean_text(reason, 1_000)))


def list_unknown_grants() -> list[str]:
    """Return the roles and teams in OIDC_GROUPS that don't exist, and therefore grant nothing."""
    grants = {grant for grants in settings.OIDC_GROUPS.values() for grant in grants} - {"external"}
    if not grants:
        return []
    names = {grant.partition(":")[2] for grant in grants}
    existing_grants = {f"role:{name}" for name in Group.objects.filter(name__in=names).values_list("name", flat=True)}
    for slug in Team.objects.filter(slug__in=names).values_list("slug", flat=True):
        existing_grants |= {f"team:{slug}", f"lead:{slug}"}
    return sorted(grants - existing_grants)


def _list_claim_notes(identity: Identity) -> Iterator[str]:
    if not identity.get_text("email"):
        yield "The provider sent no e-mail address."
    elif not identity.email:
        yield "The e-mail address was not used, because it is invalid or not verified at the provider."
    if settings.OIDC_GROUPS.keys() - {"*"} and not identity.claimed_groups:
        yield f"The claim {settings.OIDC_GROUPS_CLAIM} is missing or empty. OIDC_GROUPS_CLAIM names it."


def _store_identity(identity: Identity, notes: Iterable[str], refusal: str) -> None:
    claims = {name: value for name, value in identity.claims.items() if name not in SESSION_CLAIMS}
    pairs = sorted(_flatten_claims(claims))
    if len(pairs) > MAX_CLAIMS:
        pairs[MAX_CLAIMS:] = [("…", f"{len(pairs) - MAX_CLAIMS} more claims")]
    answer = ProviderAnswer(
        subject=_clean_text(str(identity.claims["sub"]), MAX_NAME_LENGTH),
        name=_clean_text(" · ".join(filter(None, (identity.name, identity.username))), MAX_NAME_LENGTH),
        claims=pairs,
        refusal=_clean_text(refusal, 1_000),
        notes=[_clean_text(note, 1_000) for note in notes],
    )
    _store(answer)


def _store(answer: ProviderAnswer) -> None:
    with scoping.lift_limits():
        ProviderAnswer.objects.bulk_create(
            [answer],
            update_conflicts=True,
            unique_fields=["subject"],
            update_fields=["name", "claims", "refusal", "notes", "at"],
        )


def _flatten_claims(claims: dict[str, Any], prefix: str = "", depth: int = 1) -> Iterator[tuple[str, str]]:
    """Yield each claim with its path as OIDC_GROUPS_CLAIM takes it."""
    for name, value in claims.items():
        if isinstance(value, dict) and value and depth < MAX_DEPTH:
            yield from _flatten_claims(value, f"{prefix}{name}.", depth + 1)
        else:
            text = json.dumps(value, ensure_ascii=False)
            yield _clean_text(f"{prefix}{name}", MAX_NAME_LENGTH), _clean_text(text, MAX_VALUE_LENGTH)


def _clean_text(text: str, max_length: int) -> str:
    printable = "".join(character if character.isprintable() else " " for character in text[: max_length + 1])
    return shorten_text(printable, max_length)
