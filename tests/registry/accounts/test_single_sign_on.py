"""A confirmation at the provider only counts if it is recent, and the user's own."""

from dataclasses import replace
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.accounts import single_sign_on
from registry.accounts.identities import Identity
from registry.support.errors import NotAllowed


@pytest.fixture
def anns_identity(ann, settings):
    settings.OIDC_ISSUER = "https://id.example.com"
    settings.OIDC_SIGN_WITH = "second_factor"
    identity = Identity({"iss": settings.OIDC_ISSUER, "sub": "1"}, timezone.now(), second_factor="code")
    single_sign_on.connect(identity, by=ann)
    return identity


@pytest.mark.parametrize("confirm", [single_sign_on.confirm, single_sign_on.confirm_without_second_factor])
def test_a_confirmation_expires_after_five_minutes(ann, anns_identity, confirm):
    confirm(ann, replace(anns_identity, requested_at=timezone.now() - timedelta(minutes=4)))
    with pytest.raises(NotAllowed, match="took more than five minutes"):
        confirm(ann, replace(anns_identity, requested_at=timezone.now() - timedelta(minutes=6)))


def test_a_colleagues_sign_in_does_not_allow_adding_a_second_factor(zoe, anns_identity):
    with pytest.raises(NotAllowed, match="You authenticated as someone else"):
        single_sign_on.confirm_without_second_factor(zoe, anns_identity)
