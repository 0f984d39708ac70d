"""Registers passkeys and checks them at sign-in (WebAuthn). fido2 is imported on first use, to keep start-up short.

`site` is the registry's origin, such as https://registry.example.com. `answer` is the JSON that the browser sends.
"""

import json
import struct
from typing import Any
from urllib.parse import urlsplit

from django.db import transaction
from django.utils import timezone
lazy from fido2.server import Fido2Server, reject_cross_origin
lazy from fido2.webauthn import (
    AttestedCredentialData,
    AuthenticationResponse,
    PublicKeyCredentialRpEntity,
    PublicKeyCredentialUserEntity,
    ResidentKeyRequirement,
    UserVerificationRequirement,
)

from registry.accounts import attempts, passwords, second_factors
from registry.models import Passkey, Person, locks
from registry.support.errors import NotAllowed
from registry.support.validation import clean_line

Challenge = tuple[dict[str, Any], dict[str, Any]]
"""The options for the browser, and the state that the server keeps until the browser answers."""
MAX_ID_BYTES = 1_023
FIDO_ERRORS = (ValueError, TypeError, LookupError, AttributeError, RecursionError, NotImplementedError, struct.error)
"""What fido2 raises for answers that are wrong or malformed."""


def start_registration(site: str, *, by: Person) -> Challenge:
    options, state = _build_server(site).register_begin(
        PublicKeyCredentialUserEntity(id=str(by.pk).encode(), name=by.username, display_name=by.name),
        credentials=[_load_credential(passkey) for passkey in Passkey.objects.filter(person=by)],
        resident_key_requirement=ResidentKeyRequirement.REQUIRED,
        user_verification=UserVerificationRequirement.REQUIRED,
    )
    return dict(options), state


@transaction.atomic
def add(site: str, state: dict[str, Any], answer: str, *, name: str, by: Person) -> list[str]:
    """Store the passkey from the browser's answer. Return any new recovery codes."""
    name = clean_line("name", name, max_length=100)
    try:
        proof = _build_server(site).register_complete(state, json.loads(answer))
    except FIDO_ERRORS:
        raise _build_refusal() from None
    locks.lock_people([by.pk])
    credential = proof.credential_data
    if credential is None or len(credential.credential_id) > MAX_ID_BYTES:
        raise _build_refusal()
    details = {"person": by, "name": name, "credential": bytes(credential), "counter": proof.counter}
    _, is_new = Passkey.objects.get_or_create(credential_id=credential.credential_id, defaults=details)
    if not is_new:
        raise _build_refusal()
    return second_factors.finish_adding(name, by=by)


def start_authentication(site: str, *, by: Person | None = None) -> Challenge:
    """The device has to ask for a PIN or fingerprint, so a passkey is two factors by itself."""
    credentials = [_load_credential(passkey) for passkey in Passkey.objects.filter(person=by)] if by else None
    options, state = _build_server(site).authenticate_begin(
        credentials, user_verification=UserVerificationRequirement.REQUIRED
    )
    return dict(options), state


def authenticate(site: str, state: dict[str, Any], answer: str) -> Person:
    """Return the user whose passkey has signed the challenge."""
    passwords.require_local_sign_in()
    person = _identify(site, state, answer)
    # The passkey would let users of single sign-on in after their provider has blocked them.
    if not person.has_usable_password():
        raise NotAllowed("This passkey only confirms your signatures.", "Sign in with single sign-on.")
    return person


def confirm(site: str, state: dict[str, Any], answer: str, *, by: Person) -> None:
    """Check that one of this user's passkeys has signed the challenge."""
    if _identify(site, state, answer) != by:
        raise _build_refusal()


def _identify(site: str, state: dict[str, Any], answer: str) -> Person:
    limit = passwords.get_address_limit()
    limit.count_attempt()
    try:
        person = _verify_owner(site, state, answer)
    except (*FIDO_ERRORS, Passkey.DoesNotExist):
        attempts.record_failure(None, "passkey")
        raise _build_refusal() from None
    limit.refund_attempt()
    return person


@transaction.atomic
def _verify_owner(site: str, state: dict[str, Any], answer: str) -> Person:
    response = AuthenticationResponse.from_dict(json.loads(answer))
    passkey = Passkey.objects.select_for_update(of=("self",)).get(credential_id=response.raw_id, person__is_active=True)
    _build_server(site).authenticate_complete(state, [_load_credential(passkey)], response)
    counter = response.response.authenticator_data.counter
    if passkey.counter and counter <= passkey.counter:
        raise ValueError("the counter went back, so the key may have been copied")
    passkey.counter, passkey.last_used_at = counter, timezone.now()
    passkey.save(update_fields=("counter", "last_used_at"))
    return passkey.person


def _build_server(site: str) -> Fido2Server:
    party = PublicKeyCredentialRpEntity(name="Integration registry", id=urlsplit(site).hostname)
    return Fido2Server(party, verify_origin=lambda origin: origin == site, verify_top_origin=reject_cross_origin)


def _load_credential(passkey: Passkey) -> AttestedCredentialData:
    return AttestedCredentialData(bytes(passkey.credential))


def _build_refusal() -> NotAllowed:
    return NotAllowed("This passkey was not accepted.", "Try again, or use another one.")
