"""Each protocol of the template gets from a new record through its signatures to its settings and exports."""

import pytest
from django.test import Client

from registry.accounts import tokens
from registry.authoring import revisions
from registry.delivery import document as delivery
from registry.design.record import documents
from registry.exporting import EXPORTERS
from registry.models import Release, System
from registry.releases.dialects import DIALECTS
from tests import states
from tests.console.browsing import text
from tests.console.document.blocks import DESIGN, SLUG, OpenBlock, load_revision, run_command, start, store
from tests.registry.exporting.exported_text import extract_text
from tests.streams import CONTRACTS, QUEUE, build_contract

pytestmark = [pytest.mark.programs, pytest.mark.long("document")]

PAGES = f"/integrations/{SLUG}"
# The kind of new record, the protocol's own export, an operation's real name, and whether the SDKs apply a deadline.
CASES = {
    "rest": ("rest", "openapi", "/prices", True),
    "grpc": ("grpc", "proto", "Watch", True),
    "graphql": ("graphql", "graphql", "chargeCard", True),
    "websocket": ("websocket", "asyncapi", "PRICE_CHANGED", False),
    "amqp": ("events", "asyncapi", "price.changed", False),
}


@pytest.fixture
def release(catalog, ann, sign):
    def release(protocol):
        client = start(ann, CASES[protocol][0])
        topics = [QUEUE] if protocol == "amqp" else []
        store(documents.dump(load_revision().record) | {"contracts": [build_contract(protocol)], "topics": topics}, ann)
        errors = [finding for finding in revisions.list_findings(load_revision()) if finding.severity == "error"]
        assert not errors, [error.message for error in errors]
        states.approve(states.submit(load_revision(), by=ann), sign)
        return client, Release.objects.get(environment__slug="production")

    return release


@pytest.mark.long("document")
@pytest.mark.parametrize("protocol", CASES)
def test_from_a_new_record_to_its_exports(release, protocol):
    _, own_export, real_name, has_worst_case = CASES[protocol]
    client, served = release(protocol)
    url = CONTRACTS[protocol][0]
    settings = served.settings["contracts"][protocol]
    assert url == settings.get("connection", {}).get("url", settings.get("endpoint"))
    assert settings.get("endpoint", "https://").startswith("https://")
    exports = {exporter.name: client.get(f"{PAGES}/exports/{exporter.name}/") for exporter in EXPORTERS}
    printed = extract_text("pdf", exports["pdf"].content)
    assert real_name in printed
    assert url in printed
    assert "Worst case" not in printed
    for words in (text(client.get(DESIGN)), text(client.get(f"{PAGES}/live/"))):
        assert url in words
        assert ("Worst case" in words) == has_worst_case
    assert (
        "code applies these values" in text(client.get(f"{PAGES}/live/connect/?contract={protocol}"))
    ) != has_worst_case
    for name in (own_export, "markdown", "html", "yaml"):
        assert real_name in exports[name].text
    for dialect in DIALECTS:
        assert client.get(f"{PAGES}/libraries/{dialect.name}/file/").status_code == 200


def test_live_settings_show_the_values_of_a_connection(release):
    client, _ = release("websocket")
    words = text(client.get(f"{PAGES}/live/"))
    assert "45 s" in words
    assert "Start a new session" in words


def test_files_of_an_earlier_release_exempt_its_streams(release, monkeypatch, ada):
    with monkeypatch.context() as earlier:
        earlier.setattr(delivery, "list_streams", lambda contract: None)
        client, served = release("grpc")
    assert "streams" not in served.settings["contracts"]["grpc"]
    system = System.objects.get(slug="order-service")
    _, token = tokens.issue_service(name="proxy", system=system, environment=served.environment, by=ada)
    service = Client(headers={"Authorization": f"Bearer {token}"})
    stream = {"name": [{"service": "shop.v1.Prices", "method": "Watch"}]}
    assert stream in client.get(f"{PAGES}/libraries/grpc-service-config/file/").json()["methodConfig"]
    assert stream in service.get(f"/api/v1/settings/{SLUG}/as/grpc-service-config").json()["methodConfig"]
    assert "Prices/Watch" in service.post("/v3/discovery:routes", {}, "application/json").text


@pytest.mark.long("document")
def test_a_feed_is_typed_in_its_own_words(catalog, ann):
    client = start(ann, "websocket", address="wss://feed.example.com/?v=10")
    pointer = f"contracts[{load_revision().record.contracts[0].name}]"
    run_command(client, "add", f"{pointer}.definition.frames", "MESSAGE_CREATE")
    typed = {"heartbeat_interval_ms": "45 s", "resumption": "replayed", "close_codes.0.code": "4004"}
    OpenBlock(ann, f"{pointer}.definition").save({f"contracts.0.definition.{name}": typed[name] for name in typed})
    OpenBlock(ann, f"{pointer}.policy.retry").save({"contracts.0.policy.retry.max_retries": "5"})
    assert documents.dump(load_revision().record.contracts[0].definition) == {
        "frames": [{"name": "message-create", "real_name": "MESSAGE_CREATE"}],
        "heartbeat_interval_ms": 45_000,
        "resumption": "replayed",
        "close_codes": [{"code": "4004"}],
    }
    words = text(client.get(DESIGN))
    assert "Frame MESSAGE_CREATE" in words
    assert "Reconnect 5 times" in words
