"""Claims as providers send them."""

import pytest
from django.utils import timezone

from registry.accounts.identities import Identity


def build_identity(claims):
    return Identity({"iss": "https://id.example.com", "sub": "1"} | claims, timezone.now())


@pytest.mark.parametrize(
    ("claims", "username"),
    [
        ({"preferred_username": "sam", "email": "s@example.com"}, "sam"),
        ({"preferred_username": "Jane Doe", "email": "jane@example.com"}, "jane@example.com"),
        ({"preferred_username": "Jane Doe"}, "Jane.Doe"),
        ({"preferred_username": "sean.o'brien@example.com"}, "sean.obrien@example.com"),
        ({"preferred_username": "al_x.com#EXT#@example.com", "email": "al@x.com"}, "al@x.com"),
        ({"upn": "a@example.com"}, "a@example.com"),
        ({"cognito:username": "cleo"}, "cleo"),
        ({"preferred_username": "' '"}, ""),
    ],
)
def test_username_is_derived_from_the_claims(claims, username):
    assert build_identity(claims).username == username


@pytest.mark.parametrize(
    ("path", "claims"),
    [
        ("realm_access.roles", {"realm_access": {"roles": ["a"]}}),
        ("resource_access.example.com.roles", {"resource_access": {"example": 1, "example.com": {"roles": ["a"]}}}),
        ("https://example.com/roles", {"https://example.com/roles": ["a"]}),
        ("cognito:groups", {"cognito:groups": "a"}),
    ],
)
def test_groups_claim_may_be_nested_or_contain_dots(settings, path, claims):
    settings.OIDC_GROUPS_CLAIM, settings.OIDC_GROUPS = path, {"a": [], "b": []}
    assert build_identity(claims).groups == ["a"]


@pytest.mark.parametrize(
    ("group", "matches"),
    [
        ("/shop", ["shop", "/shop", "shop/*"]),
        ("shop", ["shop", "shop/*"]),
        ("/shop/guests", ["shop/*"]),
        ("/other/shop", []),
        ("/shopping", []),
    ],
)
def test_subgroups_only_match_a_parent_with_a_star(settings, group, matches):
    settings.OIDC_GROUPS = {"shop": [], "/shop": [], "shop/*": []}
    assert build_identity({"groups": [group]}).groups == matches


@pytest.mark.parametrize(
    ("claims", "domain"),
    [
        ({"email_verified": True}, "example.com"),
        ({"email_verified": "true"}, "example.com"),
        ({"email_verified": "false"}, ""),
        ({}, ""),
        ({"iss": "https://accounts.google.com", "email_verified": True}, ""),
        ({"iss": "https://accounts.google.com", "hd": "example.org"}, "example.org"),
    ],
)
def test_domain_is_only_what_the_provider_vouches_for(claims, domain):
    assert build_identity({"email": "sam@Example.com"} | claims).domain == domain
