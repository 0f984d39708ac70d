"""API tokens of services and users. They are displayed once, and only their digests are stored."""

import hashlib
import re
import secrets
from datetime import datetime, timedelta

from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.access import permissions
from registry.access.token_pauses import compute_pause_time
from registry.audit import events
from registry.design.record.findings import Problem
from registry.models import Environment, Person, System, Token
from registry.models.withholding import select_withholding_state
from registry.support import released_api
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.support.validation import Validator

USED_PRECISION = timedelta(minutes=1)
_TOKEN_PATTERN = re.compile(r"reg_[0-9a-z]{8}_[A-Za-z0-9_-]{43}")
_PREFIX_LETTERS = "0123456789abcdefghijklmnopqrstuvwxyz"


@transaction.atomic
def issue_service(
    *, name: str, system: System, environment: Environment, by: Person, expires_at: datetime | None = None
) -> tuple[Token, str]:
    """Issue a token for a system in one environment. Return it with its plain text, which can't be retrieved later."""
    permissions.require_token_issuer(by)
    token = Token(kind=Token.Kind.SERVICE, system=system, environment=environment)
    owner_data = {"system": system.slug, "environment": environment.slug}
    return _issue(token, name, expires_at, owner_data, by=by)


@transaction.atomic
def issue_personal(
    *, name: str, person: Person, by: Person, expires_at: datetime | None = None, is_read_only: bool = False
) -> tuple[Token, str]:
    """Issue a token for the user who requests it, or as an administrator for a machine account. Return it with its
    plain text, which can't be retrieved later.
    """
    if person.is_machine:
        permissions.require_token_issuer(by)
    elif by.pk != person.pk or not by.is_active:
        raise NotAllowed("Only the owner can issue a personal token.", "Ask that person to issue it.")
    token = Token(kind=Token.Kind.PERSONAL, person=person, is_read_only=is_read_only)
    return _issue(token, name, expires_at, {"person": person.username}, by=by)


@transaction.atomic
def rotate(token: Token, *, overlap: timedelta, by: Person) -> tuple[Token, str]:
    """Issue a token with the same name, scope, lifetime and pin. The old one works for `overlap` at most."""
    permissions.require_token_revoker(by, token)
    old = Token.objects.select_for_update(no_key=True).get(pk=token.pk)
    now = timezone.now()
    if not old.can_be_rotated:
        raise Conflict("This token has expired, or was already revoked or rotated.", "Issue a new token.")
    expires_at = old.expires_at and now + (old.expires_at - old.created_at)
    old.rotated_at = now
    old.expires_at = min(now + overlap, old.expires_at or now + overlap)
    old.save(update_fields=("rotated_at", "expires_at"))
    if old.person:
        new, plaintext = issue_personal(
            name=old.name, person=old.person, by=by, expires_at=expires_at, is_read_only=old.is_read_only
        )
    else:
        assert old.system and old.environment
        new, plaintext = issue_service(
            name=old.name, system=old.system, environment=old.environment, by=by, expires_at=expires_at
        )
    new.pinned_release = old.pinned_release
    new.save(update_fields=("pinned_release",))
    data = {"name": old.name, "replaced_by": new.prefix, "expires_at": old.expires_at.isoformat()}
    events.record("token.rotated", by=by, subject=f"token/{old.prefix}", data=data)
    return new, plaintext


@transaction.atomic
def change(token: Token, *, name: str, expires_at: datetime | None, by: Person) -> Token:
    """Rename a valid token of a service or machine account, or change when it expires."""
    permissions.require_token_issuer(by)
    token = Token.objects.select_for_update(no_key=True).get(pk=token.pk)
    if token.person and not token.person.is_machine:
        raise NotAllowed("A personal token can't be changed.", "Its owner can issue a new one.")
    if not token.can_be_rotated:
        raise Conflict("This token has expired, or was already revoked or rotated.", "Issue a new token.")
    before = _describe_token(token)
    if expires_at != token.expires_at:
        token.expiry_announced_at = None
    token.name = _validate(name, expires_at)
    token.expires_at = expires_at
    token.save(update_fields=("name", "expires_at", "expiry_announced_at"))
    if before != _describe_token(token):
        difference = {"before": before, "after": _describe_token(token)}
        events.record("token.changed", by=by, subject=f"token/{token.prefix}", data=difference)
    return token


@transaction.atomic
def pin(token: Token, release: str, *, by: Person) -> Token:
    """Pin a valid token to the API description of a release. "" lifts the pin."""
    permissions.require_token_revoker(by, token)
    if release and release not in released_api.list_releases():
        choices = ", ".join(released_api.list_releases())
        raise Invalid([Problem("release", "is not a release that a token can be pinned to", f"Choose from {choices}.")])
    token = Token.objects.select_for_update(no_key=True).get(pk=token.pk)
    if not token.can_be_pinned:
        raise Conflict("This token has expired, or was revoked.", "Issue a new token.")
    if release != token.pinned_release:
        difference = {"before": {"pinned_release": token.pinned_release}, "after": {"pinned_release": release}}
        token.pinned_release = release
        token.save(update_fields=("pinned_release",))
        events.record("token.changed", by=by, subject=f"token/{token.prefix}", data=difference)
    return token


@transaction.atomic
def revoke(token: Token, *, by: Person) -> Token:
    """Revoke a token permanently. Revoking it again has no effect."""
    permissions.require_token_revoker(by, token)
    locked_token = Token.objects.select_for_update(no_key=True).get(pk=token.pk)
    if locked_token.revoked_at is None:
        locked_token.revoked_at = timezone.now()
        locked_token.save(update_fields=("revoked_at",))
        events.record("token.revoked", by=by, subject=f"token/{locked_token.prefix}", data={"name": locked_token.name})
    return locked_token


def find(plaintext: str) -> Token | None:
    """Return the valid token with this plain text, and update when it was last used, to the minute.

    Raises NotAllowed if its user has to sign in at the provider first.
    """
    if not _TOKEN_PATTERN.fullmatch(plaintext):
        return None
    # Looking up the digest prevents timing attacks on the secret.
    matches = Token.objects.select_related("system", "environment", "person").filter(digest=hash_token(plaintext))
    matches = matches.annotate(withholding_state=select_withholding_state())
    token = next(iter(matches.order_by()), None)  # `first` would sort, which takes Django a third of the time
    now = timezone.now()
    if token is None or not token.is_valid_at(now) or (token.person is not None and not token.person.is_active):
        return None
    if token.person and (pauses_at := compute_pause_time(token.person)) and pauses_at <= now:
        raise NotAllowed(
            "This token is paused, because its owner has not used single sign-on for too long.",
            "Sign in to the registry, and it works again.",
        )
    if token.last_used_at is None or token.last_used_at < now - USED_PRECISION:
        is_outdated = Q(last_used_at__isnull=True) | Q(last_used_at__lt=now - USED_PRECISION)
        Token.objects.filter(is_outdated, pk=token.pk).update(last_used_at=now)
        token.last_used_at = now
    return token


def hash_token(plaintext: str) -> str:
    """Return the digest under which a token or a recovery code is stored. A fast hash is enough for random bits."""
    return hashlib.sha256(plaintext.encode()).hexdigest()


def _validate(name: str, expires_at: datetime | None) -> str:
    """Return the normalized name. Raises Invalid."""
    validator = Validator()
    name = validator.clean_line("name", name, max_length=100)
    if expires_at is not None and expires_at <= timezone.now():
        validator.add_error("expires_at", "has passed", "Choose a future date and time, or none.")
    validator.raise_if_invalid()
    return name


def _describe_token(token: Token) -> dict[str, str | None]:
    return {"name": token.name, "expires_at": token.expires_at.isoformat() if token.expires_at else None}


def _issue(
    token: Token, name: str, expires_at: datetime | None, owner_data: dict[str, str], *, by: Person
) -> tuple[Token, str]:
    now = timezone.now()
    token.name = _validate(name, expires_at)
    token.prefix = "".join(secrets.choice(_PREFIX_LETTERS) for _ in range(8))
    plaintext = f"reg_{token.prefix}_{secrets.token_urlsafe(32)}"
    token.digest = hash_token(plaintext)
    token.created_by = by
    token.created_at = now
    token.expires_at = expires_at
    token.save()
    data = {**_describe_token(token), "kind": str(token.kind), "scope": token.scope, **owner_data}
    events.record("token.issued", by=by, subject=f"token/{token.prefix}", data=data)
    return token, plaintext
