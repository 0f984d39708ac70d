"""Schemas come from the broker's schema registry or the design. A missing one only delays reading."""

import gzip
import ipaddress
import json

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters import design_sync, edits
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import refreshing, schema_fetching
from registry.dead_letters.connecting import connections
from registry.dead_letters.content import contents, payloads
from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.personal_fields import list_personal_fields
from registry.design.record import DesignRecord
from registry.models import Broker, Environment, Event, MessageSchema
from registry.support.errors import Invalid
from tests import letters, sample_data
from tests.console.browsing import sign_in, text
from tests.on_call import ops_on_call  # noqa: F401
from tests.registry.dead_letters.sample_order import ORDER, ORDER_FIELDS
from tests.serializers import ORDER_AVRO, Producer, answer_for

pytestmark = pytest.mark.slow

ERROR = (("kafka_dlt-exception-fqcn", b"shop.Refused"), ("kafka_dlt-exception-message", b"No pat@example.com here"))


@pytest.fixture
def source(approved, ops, file_host, settings):
    settings.BROKER_NETWORKS = [(ipaddress.ip_network("127.0.0.1/32"), file_host.server_port)]
    broker = letters.create_broker(Environment.objects.get(slug="production"), schema_registry_url=file_host.url)
    return letters.create_source(approved, broker, by=ops, masked=["email"], searchable=["number"])


@pytest.fixture
def body():
    return Producer().write_avro(ORDER_AVRO, ORDER)


def collect(source, body):
    message = BrokerMessage("1", body, ERROR)
    schema_fetching.fetch_for(source.broker, [message])
    [letter] = letters.collect(source, message)
    return letter


def retry_schemas(letter):
    MessageSchema.objects.filter(text="").update(due_at=timezone.now())
    schema_fetching.fetch_due(letter.source.broker_id)
    refreshing.refresh_all()
    letter.refresh_from_db()


@pytest.mark.usefixtures("ann_in_team")
def test_avro_is_decoded_before_masking_and_indexing_and_stored_unchanged(source, file_host, body, ann):
    file_host.files = answer_for(body, ORDER_AVRO)
    letter = collect(source, body)
    assert (letter.facts, letter.event_type, letter.message) == (
        {"number": "A-1042"},
        "shop.Order",
        f"No {HIDDEN} here",
    )
    assert payloads.decrypt(letter).body == body
    page = text(sign_in(ann).get(reverse("letter", args=[letter.pk])))
    assert "decoded from Avro (schema id 1)" in page
    assert "A-1042" in page
    assert "pat@example.com" not in page


@pytest.mark.parametrize(
    ("answer", "problem"),
    [
        (404, "The schema registry doesn't know it."),
        (401, "The schema registry refuses the credentials (401)."),
        (503, "The schema registry answers 503."),
        ("<html>Sign in</html>", "The schema registry's answer is not a schema."),
        ('{"schema": "a\\u0000"}', "The schema registry's answer is not a schema."),
    ],
)
def test_a_message_is_collected_without_its_schema_and_read_later(source, file_host, body, answer, problem):
    file_host.files = {"/schemas/ids/1": answer}
    letter = collect(source, body)
    assert problem in contents.decode(letter).problem
    assert (letter.error_class, letter.message, letter.facts) == ("shop.Refused", HIDDEN, {})
    file_host.files = answer_for(body, ORDER_AVRO)
    retry_schemas(letter)
    assert (letter.message, letter.facts) == (f"No {HIDDEN} here", {"number": "A-1042"})


def test_a_schema_registry_outside_of_the_broker_networks_is_not_asked(source, file_host, body, settings):
    settings.BROKER_NETWORKS = []
    assert "to BROKER_NETWORKS." in contents.decode(collect(source, body)).problem
    assert not file_host.credentials


def test_the_schema_of_a_compressed_body_is_fetched_with_credentials(source, file_host, body, monkeypatch):
    monkeypatch.setenv("BROKER_SCHEMAS", "key:secret")
    Broker.objects.update(schema_registry_credentials="env:BROKER_SCHEMAS")
    file_host.files = answer_for(body, ORDER_AVRO)
    letter = collect(source, gzip.compress(body))
    retry_schemas(letter)
    assert letter.facts == {"number": "A-1042"}
    assert file_host.credentials == {"Basic a2V5OnNlY3JldA=="}


CITY = json.dumps({"type": "record", "name": "City", "fields": [{"name": "number", "type": "string"}]})
TRIP = json.dumps({"type": "record", "name": "Trip", "fields": [{"name": "to", "type": "City"}]})
REFERENCES = [{"name": "City", "subject": "a/city", "artifactId": "a/city", "version": 2}]
REGISTRIES: dict[str, dict[str, object]] = {
    "": {
        "/schemas/ids/9": {"schema": TRIP, "references": REFERENCES},
        "/subjects/a%2Fcity/versions/2?deleted=true": {"schema": CITY},
    },
    "/apis/registry/v2": {
        "/ids/globalIds/9": TRIP,
        "/ids/globalIds/9/references": REFERENCES,
        "/groups/default/artifacts/a%2Fcity/versions/2": CITY,
        "/groups/default/artifacts/a%2Fcity/versions/2/references": [],
    },
    "/apis/registry/v3": {
        "/ids/contentIds/9": TRIP,
        "/ids/contentIds/9/references": REFERENCES,
        "/groups/default/artifacts/a%2Fcity/versions/2/content": CITY,
        "/groups/default/artifacts/a%2Fcity/versions/2/references": [],
    },
}


@pytest.mark.parametrize("base", REGISTRIES)
def test_references_are_fetched_from_each_kind_of_registry(source, file_host, base):
    source.broker.schema_registry_url += base
    source.broker.save()
    for path, answer in REGISTRIES[base].items():
        file_host.files[base + path] = answer if isinstance(answer, str) else json.dumps(answer)
    assert json.loads(contents.decode(collect(source, b"\0\0\0\0\x09\x02a")).body) == {"to": {"number": "a"}}


def test_another_schema_registry_starts_without_the_old_schemas(source, file_host, body, ivy):
    file_host.files = answer_for(body, ORDER_AVRO)
    letter, broker = collect(source, body), source.broker
    ivy.groups.add(sample_data.get_group("administrators"))
    fields = {name: getattr(broker, name) for name in ("slug", "environment", "kind", "url")}
    with pytest.raises(Invalid, match="schema_registry_url"):
        connections.save(**fields, schema_registry_url="https://user:secret@example.com", broker=broker, by=ivy)
    connections.save(**fields, schema_registry_url=f"{file_host.url}/other", broker=broker, by=ivy)
    letter.refresh_from_db()
    assert "It has not been fetched yet." in contents.decode(letter).problem
    file_host.files = {"/other/schemas/ids/1": file_host.files["/schemas/ids/1"]}
    retry_schemas(letter)
    assert json.loads(contents.decode(letter).body) == ORDER_FIELDS


def test_an_edit_is_encoded_with_the_same_schema_and_keeps_hidden_values(source, file_host, body, ops_on_call):  # noqa: F811
    file_host.files = answer_for(body, ORDER_AVRO)
    letter = collect(source, body)
    start = edits.start(letter, by=ops_on_call)
    fields = {"headers": [(header.name, header.value) for header in start.headers], "reason": "r", "by": ops_on_call}
    with pytest.raises(Invalid, match="doesn't fit its Avro schema: state must be enum"):
        edits.edit(letter, body=start.payload.body.replace("NEW", "LOST"), **fields)
    edit = edits.edit(letter, body=start.payload.body.replace("NEW", "PAID"), **fields)
    assert payloads.decrypt_edit(edit).body == Producer().write_avro(ORDER_AVRO, ORDER | {"state": "PAID"})
    assert '"state": "PAID"' in edits.diff_edits(letter, [edit], by=ops_on_call)[edit.pk].after


def test_the_designs_schema_and_personal_fields_apply_to_stored_messages(source, body, monkeypatch):
    Broker.objects.update(schema_registry_url="")
    source.masked, source.broker.schema_registry_url = [], ""
    source.save()
    letter = collect(source, body)
    assert (letter.facts, letter.message) == ({}, "No pat@example.com here")
    schema = ORDER_AVRO.replace('"name": "email"', '"x-pii": true, "name": "email"')
    record = DesignRecord(events=[{"name": "order.PLACED", "avro_schema": schema}])
    monkeypatch.setattr("registry.models.Revision.record", record)
    design_sync.sync(source)
    retry_schemas(letter)
    assert (letter.facts, letter.message) == ({"number": "A-1042"}, f"No {HIDDEN} here")
    assert json.loads(Event.objects.get(kind="source.changed").data)["after"] == {"masked": ["email"]}


def test_personal_fields_are_named_by_their_paths():
    schema = {
        "properties": {
            "customer": {"properties": {"name": {"x-pii": "masked in logs"}, "tier": {"x-pii": False}}},
            "lines": {"items": {"properties": {"note": {"x-pii": True}}}},
            "contact": {"anyOf": [{"$ref": "#/$defs/Email"}, {"type": "null"}]},
            "address": {"$ref": "#/$defs/Address"},
        },
        "$defs": {"Email": {"x-pii": True}, "Address": {"properties": {"street": {"x-pii": True}}}},
    }
    proto = "message A {\n // x-pii\n optional string phone = 1;\n optional string sku = 2; }"
    record = DesignRecord(events=[{"name": "a", "data_schema": json.dumps(schema), "proto_schema": proto}])
    assert list_personal_fields(record) == ["contact", "customer.name", "lines.note", "phone", "street"]
