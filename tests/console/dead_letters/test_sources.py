"""Brokers and sources in the console: defined by administrators, read with consent, and shown without passwords."""

import socketserver
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from django.conf import settings as configured
from django.urls import reverse

from registry.authoring import integrations
from registry.models import Broker, DeadLetterSource, Environment, Integration, Person
from tests import letters, sample_data
from tests.console.browsing import edit, form, sign_in, text
from tests.queries import QueryLimit
from tests.registry.dead_letters.redrives import redriving

TOPIC = "orders.events"
SLUG = "orders-to-payments"
READ = {"mode": "cursor", "agreed": "cursor"}
ACTIVE = {"is_active": "on"}
"""The data that a browser sends for a checked checkbox."""


@pytest.fixture
def design_document() -> dict[str, Any]:
    return redriving.build_document(TOPIC)


@pytest.fixture
def production(catalog: sample_data.Catalog) -> Environment:
    return catalog.environments["production"]


@pytest.fixture
def broker(production: Environment) -> Broker:
    return letters.create_broker(production, slug="valkey-main", credentials="env:BROKER_HIDDEN")


@pytest.fixture
def queues(production: Environment) -> Broker:
    return letters.create_broker(production, slug="rabbit-main", kind="rabbitmq", url="amqp://127.0.0.1:1/")


@pytest.mark.long("dead_letters")
def test_administrator_creates_and_edits_brokers(production: Environment, ada: Person) -> None:
    client = sign_in(ada)
    assert "No brokers yet" in text(client.get(reverse("connections")))
    form_data = form(client.get(reverse("broker-new"))) | {
        "slug": "valkey-main",
        "environment": str(production.pk),
        "kind": "redis-streams",
        "url": "redis://user:secret@valkey.example.com:6379/0",
    }
    with_password = client.post(reverse("broker-new"), form_data)
    assert with_password.status_code == 400
    assert "Contains a password. Enter the user and the password in their own fields" in text(with_password)
    saved = client.post(reverse("broker-new"), form_data | {"url": configured.REDIS_URL} | ACTIVE, follow=True)
    assert "valkey-main in Production is saved." in text(saved) and "Pick a dead-letter queue" in text(saved)
    broker = Broker.objects.get()
    duplicate = client.post(reverse("broker-new"), form_data | {"url": "redis://127.0.0.1:1/0"})
    assert "Already exists in Production." in text(duplicate)
    changed = {"url": "redis://127.0.0.1:2/0", "credentials": "env:BROKER_MAIN", "kind": "kafka", "slug": "other"}
    edit(client, reverse("broker-edit", args=[broker.pk]), changed)
    broker.refresh_from_db()
    assert (broker.slug, broker.kind, broker.url, broker.is_active) == (
        "valkey-main",
        "redis-streams",
        "redis://127.0.0.1:2/0",
        False,
    )


class RefusingRedis(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        while self.request.recv(1_000):
            self.request.sendall(b"-WRONGPASS invalid username-password pair\r\n")


@pytest.fixture
def refusing_url() -> Iterator[str]:
    with socketserver.TCPServer(("127.0.0.1", 0), RefusingRedis) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"redis://127.0.0.1:{server.server_address[1]}/0"
        server.shutdown()


@pytest.mark.long("dead_letters")
def test_saving_a_broker_tests_its_login(
    production: Environment, ada: Person, monkeypatch: pytest.MonkeyPatch, refusing_url: str
) -> None:
    monkeypatch.setenv("BROKER_MAIN", "nobody:wrong-password")
    client = sign_in(ada)
    fields = {"slug": "main", "environment": production.pk, "kind": "redis-streams", "url": configured.REDIS_URL}
    login = {"url": refusing_url, "credentials": "env:BROKER_MAIN"}
    refused = client.post(reverse("broker-new"), fields | ACTIVE | login, follow=True)
    assert "is saved, but the connection test failed. Redis refuses the login" in text(refused)
    assert "wrong-password" not in text(refused)
    address = refused.request["PATH_INFO"]
    assert "is saved. It responds." in text(edit(client, address, fields | ACTIVE, follow=True))
    assert "is saved. It is not in use." in text(edit(client, address, fields, follow=True))


def test_connection_test_reports_success_failure_and_blocked_networks(
    production: Environment, ada: Person, settings: Any
) -> None:
    broker = letters.create_broker(production, url=configured.REDIS_URL)
    client, address = sign_in(ada), reverse("broker-edit", args=[broker.pk])
    nothing = client.post(address, {"act": "try", "place": "no.such.stream"})
    assert "The broker responds" in text(nothing)
    assert client.post(address, {"act": "try", "place": ""}).status_code == 400
    Broker.objects.update(url="redis://127.0.0.1:1/0")
    silent = client.post(address, {"act": "try", "place": "orders.dead"}).content.decode()
    assert ("is-good" in silent, 'class="notice is-bad" role="status"' in silent) == (False, True)
    settings.BROKER_NETWORKS = ()
    Broker.objects.update(url="redis://127.0.0.1:6379/0")
    blocked = client.post(address, {"act": "try", "place": "orders.dead"})
    assert "Connections there are not allowed: add 127.0.0.1/32:6379 to BROKER_NETWORKS." in text(blocked)
    assert Broker.objects.get().url == "redis://127.0.0.1:6379/0"


@pytest.mark.long("dead_letters")
def test_broker_list_shows_usage_but_never_credentials(approved: Integration, broker: Broker, mallory: Person) -> None:
    client = sign_in(mallory)
    limit = QueryLimit(10)
    for _ in range(3):
        letters.create_source(approved, broker)
        with limit:
            page = client.get(reverse("connections"))
    assert "Orders to payments" in text(page)
    assert "BROKER_HIDDEN" not in page.content.decode()
    assert "Credentials by reference" in text(page)
    for address in (reverse("broker-new"), reverse("broker-edit", args=[broker.pk])):
        assert client.get(address).status_code == client.post(address, {"act": "try", "place": "x"}).status_code == 403


@pytest.mark.long("dead_letters")
def test_tab_shows_proposed_sources_until_they_are_defined(approved: Integration, broker: Broker, cora: Person) -> None:
    client, tab = sign_in(cora), reverse("integration-dead-letters", args=[SLUG])
    with QueryLimit(15):
        page = client.get(tab)
    assert f"{TOPIC} {TOPIC}.dead Production None in the design" in text(page)
    params = {"topic": TOPIC, "place": f"{TOPIC}.dead", "broker": broker.pk}
    address = reverse("source-new", args=[SLUG], query=params)
    form_data = form(client.get(address))
    assert {name: form_data[name] for name in params} == {name: str(value) for name, value in params.items()}
    same = client.post(address, form_data | {"place": TOPIC, "masked": "card.number\n", "retention_days": "0"})
    assert same.status_code == 400
    assert "Is the source topic itself. Enter the queue or stream that receives failed messages." in text(same)
    assert "Is out of range. Write a number from 1 to 3,650." in text(same)
    assert form(same)["masked"].strip() == "card.number"
    saved = client.post(address, form_data | {"masked": "card.number\ncustomer.email"}, follow=True)
    assert f"Messages in {TOPIC}.dead are now counted." in text(saved)
    source = DeadLetterSource.objects.get()
    assert (source.mode, source.masked, source.unknown_policy) == ("counts", ["card.number", "customer.email"], "")
    with QueryLimit(15):
        page = client.get(tab)
    assert "Proposed by the design" not in text(page)


@pytest.mark.long("dead_letters")
def test_reading_a_source_requires_consent(approved: Integration, queues: Broker, cora: Person) -> None:
    source = letters.create_source(approved, queues, topic=TOPIC, place_kind="quorum", topic_kind="quorum")
    client, address = sign_in(cora), reverse("source-settings", args=[source.pk])
    with QueryLimit(15):
        page = client.get(address)
    assert "Messages are removed from the queue once they are stored here" in text(page)
    assert "Copy" not in text(page)
    form_data = form(page, "settings") | ACTIVE | {"mode": "consume", "masked": "card.number"}
    silent = client.post(address, form_data)
    message = "Nothing was saved. “I confirm this for this source” is missing. Confirm this: Messages are removed"
    assert (silent.status_code, message in text(silent)) == (400, True)
    assert form(silent, "settings") | ACTIVE == form_data
    source.refresh_from_db()
    assert (source.mode, source.masked) == ("counts", [])
    saved = client.post(address, form_data | {"agreed": "consume"}, follow=True)
    assert f"The settings of {source.place} are saved. Reading mode: take over" in text(saved)
    source.refresh_from_db()
    assert (source.mode, source.consented_by, source.masked) == ("consume", cora, ["card.number"])
    assert "Cora Cole approved it" in text(client.get(address))
    impossible = edit(client, address, form_data | {"mode": "cursor", "agreed": "cursor"})
    assert "“Reading” is not possible at RabbitMQ. Choose counts or consume." in text(impossible)


def test_invalid_settings_do_not_enable_reading(approved: Integration, broker: Broker, cora: Person) -> None:
    source = letters.create_source(approved, broker, topic=TOPIC)
    client, address = sign_in(cora), reverse("source-settings", args=[source.pk])
    form_data = form(client.get(address), "settings") | ACTIVE | READ | {"masked": "card.number"}
    for wrong in ({"searchable": "card.number"}, {"retention_days": "x"}):
        response = client.post(address, form_data | wrong)
        assert (response.status_code, "Nothing was saved. Errors are shown" in text(response)) == (400, True)
        assert form(response, "settings") | ACTIVE == form_data | wrong
        source.refresh_from_db()
        assert (source.mode, source.masked) == ("counts", [])


@pytest.mark.long("dead_letters")
def test_concurrent_settings_saves_keep_both_changes(approved: Integration, broker: Broker, cora: Person) -> None:
    source = letters.create_source(approved, broker, topic=TOPIC)
    client, address = sign_in(cora), reverse("source-settings", args=[source.pk])
    ours = theirs = form(client.get(address), "settings") | ACTIVE
    client.post(address, ours | READ | {"masked": "card.number\ncustomer.email"})
    conflict = client.post(address, theirs | {"retention_days": "7", "masked": "phone"})
    assert conflict.status_code == 409
    assert "someone has changed “Masked” and “Reading”." in text(conflict)
    assert "Your entry for “Masked”: phone" in text(conflict)
    assert "Your entry for “Reading”" not in text(conflict)
    client.post(address, form(conflict, "settings") | ACTIVE)
    source.refresh_from_db()
    stored = (source.mode, source.masked, source.retention_days, source.is_active)
    assert stored == ("cursor", ["card.number", "customer.email"], 7, True)


@pytest.mark.long("dead_letters")
def test_storage_settings_are_saved_or_show_field_errors(approved: Integration, broker: Broker, cora: Person) -> None:
    source = letters.create_source(approved, broker, topic=TOPIC)
    client, address = sign_in(cora), reverse("source-settings", args=[source.pk])
    page = client.get(address)
    assert "From the design: send it again with the same id." in text(page)
    form_data = form(page, "settings") | {"masked": "card.number", "searchable": "Card.Number\norder.id"}
    response = client.post(address, form_data)
    assert (response.status_code, "which is masked. Searchable values are stored unencrypted" in text(response)) == (
        400,
        True,
    )
    assert form(response, "settings")["searchable"].split() == ["Card.Number", "order.id"]
    assert client.post(address, form_data | {"searchable": "", "retention_days": "x"}).status_code == 400
    client.post(
        address,
        form_data | {"searchable": "order.id", "unknown_policy": "hold", "max_redrives": "5", "is_active": "on"},
    )
    source.refresh_from_db()
    stored = (source.masked, source.searchable, source.unknown_policy, source.max_redrives, source.is_active)
    assert stored == (["card.number"], ["order.id"], "hold", 5, True)


def test_non_lead_cannot_define_or_change_sources(approved: Integration, broker: Broker, mallory: Person) -> None:
    source = letters.create_source(approved, broker, topic=TOPIC)
    client = sign_in(mallory)
    DeadLetterSource.objects.update(trouble="Nobody answers there.")
    page = client.get(reverse("integration-dead-letters", args=[SLUG]))
    assert source.place in text(page)
    assert "Can't be read Nobody answers there." in text(page)
    assert reverse("source-new", args=[SLUG]) not in page.text
    for address in (reverse("source-new", args=[SLUG]), reverse("source-settings", args=[source.pk])):
        assert client.get(address).status_code == 403
        assert client.post(address, READ).status_code == 403
    source.refresh_from_db()
    assert source.mode == "counts"


def test_source_form_explains_a_design_without_topics(catalog: sample_data.Catalog, ada: Person, ann: Person) -> None:
    integrations.create(name="Bare", slug="bare", document=sample_data.build_document(), by=ann)
    client = sign_in(ada)
    assert "The approved design has no topics" in text(client.get(reverse("source-new", args=["bare"])))
    assert "once a design is approved" in text(client.get(reverse("integration-dead-letters", args=["bare"])))
    assert client.get(reverse("source-new", args=["bare"]) + "?broker=%00&topic=%00").status_code == 200


def test_rabbitmq_needs_both_kinds_in_any_letter_case(approved: Integration, queues: Broker, cora: Person) -> None:
    client, address = sign_in(cora), reverse("source-new", args=[SLUG])
    page = client.get(address)
    assert "Kind of topic Required for RabbitMQ" in text(page) and "Kind of place Required for RabbitMQ" in text(page)
    form_data = form(page) | {"broker": str(queues.pk), "topic": TOPIC, "place": "orders.dead"}
    refusal = text(client.post(address, form_data))
    assert "Kind of topic : Is missing." in refusal and "Kind of place : Is missing." in refusal
    client.post(address, form_data | {"topic_kind": "Quorum", "place_kind": "CLASSIC"})
    assert list(DeadLetterSource.objects.values_list("topic_kind", "place_kind")) == [("quorum", "classic")]
