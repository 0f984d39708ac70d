"""Authenticator apps and recovery codes, and what they have in common with passkeys."""

import base64
import secrets
import time
from datetime import timedelta

from cryptography.fernet import InvalidToken
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from django.db import transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

from registry.accounts import attempts, mails
from registry.accounts.tokens import hash_token
from registry.audit import events
from registry.design.record.documents import to_canonical_bytes
from registry.design.record.findings import Problem
from registry.models import AuthenticatorApp, Event, Passkey, Person, RecoveryCode, locks
from registry.support import sealing
from registry.support.errors import Conflict, Invalid, NotAllowed

STEP_SECONDS = 30
RECOVERY_CODES = 10
MAX_WRONG_CODES = 5
APP = "Authenticator app"


def has_any(person: Person) -> bool:
    return AuthenticatorApp.objects.filter(person=person).exists() or Passkey.objects.filter(person=person).exists()


def generate_secret() -> str:
    return base64.b32encode(secrets.token_bytes(20)).decode()


def build_setup_url(person: Person, secret: str) -> str:
    """Return what the QR code for an authenticator app contains."""
    return _build_totp(secret).get_provisioning_uri(person.username, "Integration registry")


@transaction.atomic
def add_app(secret: str, code: str, *, by: Person) -> list[str]:
    """Add or replace the user's app, whose code proves that it has the secret. Return any new recovery codes."""
    step = _find_time_step(secret, _normalize_code(code))
    if step is None:
        raise Invalid([Problem("code", "wrong code", "Enter the current code, and check the time on your device.")])
    locks.lock_people([by.pk])
    sealed = sealing.get_cipher(sealing.ACCOUNTS).encrypt(secret.encode())
    AuthenticatorApp.objects.filter(person=by).delete()
    AuthenticatorApp.objects.create(person=by, sealed_secret=sealed, last_step=step)
    return finish_adding(APP, by=by)


def finish_adding(name: str, *, by: Person) -> list[str]:
    """Finish adding a second factor. Return recovery codes if the user had none."""
    codes = [] if RecoveryCode.objects.filter(person=by).exists() else _generate_codes(by)
    events.record("person.second_factor_added", by=by, subject=f"person/{by}", data={"name": name})
    mails.send_change_notice(by, "A second factor was added")
    return codes


@transaction.atomic
def remove(factor: AuthenticatorApp | Passkey, *, by: Person) -> None:
    """Remove one of the user's second factors. The recovery codes go with the last one."""
    assert factor.person_id == by.pk
    locks.lock_people([by.pk])
    factor.delete()
    if not has_any(by):
        remove_all(by)
    name = factor.name if isinstance(factor, Passkey) else APP
    events.record("person.second_factor_removed", by=by, subject=f"person/{by}", data={"name": name})
    mails.send_change_notice(by, "A second factor was removed")


def remove_all(person: Person) -> None:
    """Remove all second factors, as part of a change that has its own event."""
    for model in (AuthenticatorApp, Passkey, RecoveryCode):
        model.objects.filter(person=person).delete()


@transaction.atomic
def replace_recovery_codes(*, by: Person) -> list[str]:
    locks.lock_people([by.pk])
    if not has_any(by):
        raise Conflict("You have no second factor.", "Add an authenticator app or a passkey first.")
    codes = _generate_codes(by)
    events.record("person.recovery_codes_replaced", by=by, subject=f"person/{by}")
    mails.send_change_notice(by, "New recovery codes were created")
    return codes


def check_code(person: Person, code: str) -> None:
    """Accept a code from the user's app or a recovery code, each only once."""
    with transaction.atomic():
        locks.lock_people([person.pk])
        _require_attempts_left(person)
        if _use_app_code(person, _normalize_code(code)) or _use_recovery_code(person, _normalize_code(code)):
            return
        attempts.record_failure(person, "code")
    raise NotAllowed("This code is wrong or was already used.", "Enter the next code, or a recovery code.")


def _require_attempts_left(person: Person) -> None:
    """Count wrong codes in the audit log. Six digits could be guessed while the cache is unavailable."""
    since = timezone.now() - timedelta(seconds=attempts.WINDOW_SECONDS)
    failures = Event.objects.filter(subject=f"person/{person}", kind="person.sign_in_failed", at__gt=since)
    code_failures = failures.filter(data=to_canonical_bytes({"reason": "code"}).decode())
    resets = Event.objects.filter(subject=f"person/{person}", kind__in=("person.invited_again", "person.device_lost"))
    code_failures = code_failures.exclude(Exists(resets.filter(pk__gt=OuterRef("pk"))))
    times = list(code_failures.values_list("at", flat=True))
    if len(times) >= MAX_WRONG_CODES:
        raise attempts.TooManyAttempts("Too many wrong codes.", (min(times) - since).total_seconds())


def _use_app_code(person: Person, code: str) -> bool:
    app = AuthenticatorApp.objects.filter(person=person).first()
    if app is None:
        return False
    try:
        secret = sealing.get_cipher(sealing.ACCOUNTS).decrypt(bytes(app.sealed_secret)).decode()
    except InvalidToken:
        # SECRET_KEY has changed. Recovery codes and passkeys don't depend on it.
        return False
    step = _find_time_step(secret, code)
    if step is None or step <= app.last_step:
        return False
    app.last_step = step
    app.save(update_fields=("last_step",))
    return True


def _use_recovery_code(person: Person, code: str) -> bool:
    used, _ = RecoveryCode.objects.filter(person=person, digest=hash_token(code)).delete()
    if used:
        events.record("person.recovery_code_used", by=person, subject=f"person/{person}")
        mails.send_change_notice(person, "A recovery code was used")
    return bool(used)


def _find_time_step(secret: str, code: str) -> int | None:
    """Return the time step of a code. The device's clock may be one step off."""
    now = int(time.time()) // STEP_SECONDS
    generator = _build_totp(secret)
    for step in (now + 1, now, now - 1):
        if secrets.compare_digest(generator.generate(step * STEP_SECONDS), code.encode()):
            return step
    return None


def _build_totp(secret: str) -> TOTP:
    return TOTP(base64.b32decode(secret), 6, SHA1(), STEP_SECONDS)  # noqa: S303 - the only hash that all apps support


def _generate_codes(person: Person) -> list[str]:
    codes = ["-".join(secrets.token_hex(2) for _ in range(5)) for _ in range(RECOVERY_CODES)]
    RecoveryCode.objects.filter(person=person).delete()
    RecoveryCode.objects.bulk_create(
        RecoveryCode(person=person, digest=hash_token(_normalize_code(code))) for code in codes
    )
    return codes


def _normalize_code(code: str) -> str:
    return "".join(filter(str.isalnum, code)).lower()
