"""A server belongs to the environment that its description names as a whole word, and otherwise to none."""

import json

import pytest

from registry.importers import read


def read_environment(url, description):
    api = {"openapi": "3.1.0", "paths": {}, "servers": [{"url": url, "description": description}]}
    [row] = read(json.dumps(api)).document["contracts"][0]["base_urls"]
    return row.get("environment")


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
        ("Sandbox, with test cards", None),
        ("test2", "test"),
        ("Not for production: test", "test"),
        ("All stages", None),
        ("Latest delivery, evaluated", None),
    ],
)
def test_a_description_names_the_environment_in_whole_words(description: str, environment: str | None) -> None:
    assert read_environment("https://api.example.com", description) == environment


def test_a_description_comes_before_the_address() -> None:
    assert read_environment("https://staging.example.com/dev", "Production") == "production"


@pytest.mark.parametrize("host", ["pay-acc.example.com", "staging.example.com", "prod.example.com", "localhost:8080"])
def test_an_address_states_no_environment(host: str) -> None:
    assert read_environment(f"https://{host}/v1", "For everybody") is None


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
    assert [base_url.get("environment") for base_url in contract["base_urls"]] == [None, "staging", "development"]
