"""A server belongs to the environment that its description names as a whole word, or to production by default."""

import pytest

from registry.formats.importers import read
from registry.formats.importers.descriptions.environments import guess_environment


@pytest.mark.parametrize(
    ("description", "environment"),
    [
        ("Production", "production"),
        ("prod", "production"),
        ("Live", "production"),
        ("UAT", "staging"),
        ("staging", "staging"),
        ("Pre-production", "staging"),
        ("dev", "development"),
        ("Sandbox, with test cards", "sandbox"),
        ("test2", "test"),
        ("Not for production: test", "test"),
        ("All stages", "production"),
        ("Latest delivery, evaluated", "production"),
    ],
)
def test_a_description_names_the_environment_in_whole_words(description: str, environment: str) -> None:
    assert guess_environment("https://api.example.com", description)[0] == environment


def test_a_description_comes_before_the_address() -> None:
    assert guess_environment("https://staging.example.com/dev", "Production")[0] == "production"


@pytest.mark.parametrize(
    ("address", "environment"),
    [
        ("https://staging.example.com/v1", "staging"),
        ("https://api-dev.example.com", "development"),
        ("https://api.example.com/sandbox/v1", "sandbox"),
        ("https://payments.uat.svc.cluster.local", "staging"),
        ("https://test.internal", "test"),
        ("http://localhost:8080/v1", "local"),
        ("http://[::1]:8080", "local"),
    ],
)
def test_address_names_the_environment_without_a_description(address: str, environment: str) -> None:
    assert guess_environment(address, "") == (environment, True)


@pytest.mark.parametrize(
    "address",
    [
        "https://postage.example.com/v1",
        "https://api.example.com/evaluate",
        "https://developer.example.com",
        "https://dev.to/api",
        "https://parcels.dev",
        "https://payments.svc.cluster.local",
    ],
)
def test_partial_word_or_registered_domain_names_no_environment(address: str) -> None:
    assert guess_environment(address, "For everybody") == ("production", False)


def test_asyncapi_servers_are_mapped_to_environments() -> None:
    text = """
asyncapi: 3.0.0
info: {title: Stage plans}
servers:
  postage: {host: postage.example.com, protocol: wss}
  trial: {host: live.example.com, protocol: wss, description: UAT}
  dev: {host: a.example.com, protocol: wss}
channels: {plans: {address: /plans, messages: {plan: {payload: {type: object}}}}}
operations: {send: {action: send, channel: {$ref: '#/channels/plans'}}}
"""
    [contract] = read(text).document["contracts"]
    assert [base_url["environment"] for base_url in contract["base_urls"]] == ["production", "staging", "development"]
