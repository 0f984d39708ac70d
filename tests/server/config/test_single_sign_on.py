"""Mistakes in the settings for single sign-on stop the start, and name the variable."""

import pytest

from server.config import single_sign_on
from server.config.environment import BadEnvironment


def test_the_provider_needs_tls() -> None:
    assert single_sign_on.validate_issuer("https://id.example/acme") == "https://id.example/acme"
    with pytest.raises(BadEnvironment, match="OIDC_ISSUER"):
        single_sign_on.validate_issuer("http://id.example")


@pytest.mark.long("servers")
def test_groups_map_to_lists_of_grants() -> None:
    assert single_sign_on.parse_group_mapping('{"a": ["lead:pay", "external"]}') == {"a": ["lead:pay", "external"]}
    for text in ("a=b", "[]", '{"a": "external"}', '{"a": ["architects"]}', '{"a": [1]}'):
        with pytest.raises(BadEnvironment, match="OIDC_GROUPS"):
            single_sign_on.parse_group_mapping(text)


def test_users_of_google_sign_with_a_second_factor_by_default() -> None:
    assert single_sign_on.choose_signing_proof("", "https://accounts.google.com") == "second_factor"
    assert single_sign_on.choose_signing_proof("", "https://id.example") == "provider"
    with pytest.raises(BadEnvironment, match="OIDC_SIGN_WITH"):
        single_sign_on.choose_signing_proof("passkey", "https://id.example")


def test_single_sign_on_only_needs_a_provider() -> None:
    with pytest.raises(BadEnvironment, match="OIDC_ISSUER"):
        single_sign_on.validate_only("", is_only=True)
