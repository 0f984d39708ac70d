"""Mistakes in the settings for single sign-on stop the start, and name the variable."""

import pytest

from server import single_sign_on
from server.environment import BadEnvironment


def test_the_provider_needs_tls() -> None:
    assert single_sign_on.validate_issuer("https://id.example/acme") == "https://id.example/acme"
    with pytest.raises(BadEnvironment, match="OIDC_ISSUER"):
        single_sign_on.validate_issuer("http://id.example")


def test_groups_map_to_lists_of_grants() -> None:
    assert single_sign_on.parse_group_mapping('{"a": ["lead:pay", "external"]}') == {"a": ["lead:pay", "external"]}
    for text in ("a=b", "[]", '{"a": "external"}', '{"a": ["architects"]}', '{"a": [1]}'):
        with pytest.raises(BadEnvironment, match="OIDC_GROUPS"):
            single_sign_on.parse_group_mapping(text)
