"""Live settings for Spring Cloud Config, using plain requests and the official client for Node.js."""

import base64
import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from django.test import Client

from api.releases import spring
from registry.authoring import integrations
from registry.models import Integration, Person, Release
from registry.review import submitting
from tests import sample_data, tools
from tests.api.conftest import TokenFactory
from tests.programs import find_program

NAME = "/spring/orders-to-payments"
MAX_ATTEMPTS = "resilience4j.retry.instances.payments-api_repeatable.maxAttempts"
RETRIES = "registry.orders-to-payments.contracts.payments-api.retry.max_retries"


def test_an_environment_has_its_sources_version_and_state(service: Client, release: Release) -> None:
    body = service.get(f"{NAME}/production/main").json()
    [source] = body.pop("propertySources")
    assert body == {
        "name": "orders-to-payments",
        "profiles": ["production"],
        "label": "main",
        "version": "1.0",
        "state": f"sha256:{release.sha256}",
    }
    assert source["name"] == "registry:orders-to-payments-production"
    assert source["source"][MAX_ATTEMPTS] == 3
    assert source["source"][RETRIES] == 2
    assert source["source"]["spring.cloud.openfeign.client.config.payments-api.connect-timeout"] == 500
    assert source["source"]["registry.orders-to-payments.contracts.payments-api.retry.retry_on_statuses[1]"] == 429
    assert all(not isinstance(value, dict | list) for value in source["source"].values())


@pytest.mark.slow
def test_system_name_returns_all_its_integrations(service: Client, ann: Person, sign: Any) -> None:
    single = service.get("/spring/order-service/default").json()
    assert [property_source["name"] for property_source in single["propertySources"]] == [
        "registry:orders-to-payments-production"
    ]
    second = integrations.create(name="Also", slug="also", document=sample_data.build_document(), by=ann)
    draft = second.current
    assert draft is not None
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First"))
    both = service.get("/spring/order-service/default").json()
    assert [property_source["name"] for property_source in both["propertySources"]] == [
        "registry:also-production",
        "registry:orders-to-payments-production",
    ]
    assert both["state"] != single["state"]
    # Both integrations have a contract with the same name, but their properties don't collide.
    keys = set(both["propertySources"][0]["source"]) & set(both["propertySources"][1]["source"])
    assert keys == set()
    assert "resilience4j.retry.instances.also-payments-api.maxAttempts" in both["propertySources"][0]["source"]
    assert MAX_ATTEMPTS in service.get(f"{NAME}/default").json()["propertySources"][0]["source"]


@pytest.mark.parametrize(
    "address",
    [
        f"{NAME}/default",
        f"{NAME}/production",
        f"{NAME}/production,eu",
        f"{NAME}/production/main",
        f"{NAME}/production/release(_)1",
        "/spring/orders-to-payments,other/production",
    ],
)
def test_every_form_of_the_address_is_answered(service: Client, address: str) -> None:
    assert service.get(address).json()["propertySources"][0]["source"][MAX_ATTEMPTS] == 3


@pytest.mark.parametrize("label", ["", "main/", "release(_)1/"])
@pytest.mark.parametrize("form", ["yml", "yaml", "properties", "json"])
def test_settings_are_served_in_each_file_format(service: Client, label: str, form: str) -> None:
    response = service.get(f"/spring/{label}orders-to-payments-production.{form}")
    text = response.content.decode()
    if form == "properties":
        assert f"{MAX_ATTEMPTS}: 3\n" in text
        assert response["Content-Type"] == "text/plain; charset=utf-8"
        return
    tree = json.loads(text) if form == "json" else yaml.safe_load(text)
    assert tree["resilience4j"]["retry"]["instances"]["payments-api_repeatable"]["maxAttempts"] == 3
    assert tree["registry"]["orders-to-payments"]["contracts"]["payments-api"]["retry"]["retry_on_statuses"] == [
        500,
        429,
    ]


def test_accept_header_adds_origins(service: Client, release: Release) -> None:
    response = service.get(f"{NAME}/production", headers={"Accept": spring.WITH_ORIGINS})
    assert response["Content-Type"] == spring.WITH_ORIGINS
    value = response.json()["propertySources"][0]["source"][MAX_ATTEMPTS]
    assert value == {"value": 3, "origin": f"orders-to-payments 1.0, release {release.number}"}


@pytest.mark.parametrize("way", ["bearer", "basic", "config token"])
def test_token_is_accepted_in_each_supported_header(token: str, way: str) -> None:
    packed = base64.b64encode(f"anybody:{token}".encode()).decode()
    headers = {
        "bearer": {"Authorization": f"Bearer {token}"},
        "basic": {"Authorization": f"Basic {packed}"},
        "config token": {"X-Config-Token": token},
    }[way]
    assert Client().get(f"{NAME}/production", headers=headers).status_code == 200


@pytest.mark.parametrize("header", ["", "Basic ", "Basic !!", "Basic YTpi", "Bearer x", "Digest x"])
def test_missing_or_invalid_token_gets_a_basic_challenge(approved: Integration, header: str) -> None:
    response = Client().get(f"{NAME}/production", headers={"Authorization": header})
    assert response.status_code == 401
    assert response["WWW-Authenticate"] == 'Basic realm="registry"'
    assert response.json()["path"] == f"{NAME}/production"


@pytest.mark.parametrize("address", [f"{NAME}/production", "/spring/orders-to-payments-production.yml"])
def test_foreign_integration_looks_like_a_missing_integration(
    approved: Integration, foreign: str, address: str
) -> None:
    stranger = Client(headers={"authorization": f"Bearer {foreign}"})
    foreign_response, missing_response = stranger.get(address), stranger.get(address.replace("orders-to", "letters-to"))
    assert (foreign_response.status_code, missing_response.status_code) == (404, 404)
    assert foreign_response.json()["error"] == missing_response.json()["error"]


def test_matching_etag_returns_304(service: Client) -> None:
    for address in (f"{NAME}/production", "/spring/orders-to-payments-production.yml"):
        etag = service.get(address)["ETag"]
        assert service.get(address, headers={"If-None-Match": etag}).status_code == 304


def test_placeholder_syntax_is_escaped() -> None:
    flat = dict(spring._flatten({"a": {"b.c": ["${HOME}", "plain"], "d": True}}, ""))
    assert flat == {"a[b.c][0]": "\\${HOME}", "a[b.c][1]": "plain", "a.d": True}
    assert spring._nest(flat) == {"a": {"[b.c]": ["\\${HOME}", "plain"], "d": True}}


def test_properties_are_written_as_java_reads_them() -> None:
    assert spring._format_property("a\\b\nc é 👩") == "a\\\\b\\nc \\u00e9 \\ud83d\\udc69"
    assert spring._format_property(True) == "true"


READ_BY_JAVA = """
import java.util.*;
public class Read {
    public static void main(String[] arguments) throws Exception {
        Properties read = new Properties();
        read.load(System.in);
        for (String name : new TreeSet<>(read.stringPropertyNames()))
            for (String each : List.of(name, read.getProperty(name)))
                System.out.println(HexFormat.of().formatHex(each.getBytes("UTF-8")));
    }
}
"""


@pytest.mark.long("formats")
def test_java_reads_every_property_unchanged(tmp_path: Path) -> None:
    properties = {
        "topics[arn:aws:sns:eu]": "a = b",
        "#a b=c!": "  two spaces",
        "é\\n": "x: y\n z",
        "!tab\t": "\tt#",
        "e": "",
    }
    text = "".join(
        f"{spring._escape_name(name)}: {spring._format_property(value)}\n" for name, value in properties.items()
    )
    (program := tmp_path / "Read.java").write_text(READ_BY_JAVA)
    read = subprocess.run(
        [find_program("java"), str(program)], input=text.encode(), capture_output=True, check=True, timeout=60
    )
    decoded = [bytes.fromhex(line).decode() for line in read.stdout.decode().split("\n")[:-1]]
    assert dict(zip(decoded[::2], decoded[1::2], strict=True)) == properties


@pytest.mark.long("formats")
def test_stock_node_client_reads_the_settings(
    transactional_db: None, live_server: Any, approved: Integration, issue_service_token: TokenFactory
) -> None:
    token = issue_service_token("order-service", "production")[1]
    read = tools.read_cloud_config(
        {"endpoint": f"{live_server.url}/spring", "name": "order-service", "profiles": ["production"], "label": "main",
         "auth": {"user": "order-service", "pass": token}}
    )  # fmt: skip
    assert read["properties"][MAX_ATTEMPTS] == 3
    assert read["object"]["resilience4j"]["circuitbreaker"]["instances"]["payments-api"]["failureRateThreshold"] == 50
    assert read["version"] == "1.0"
