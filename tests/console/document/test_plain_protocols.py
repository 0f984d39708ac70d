"""Plain Kafka, gRPC and a vendor's calls meet no error on a true fact."""

import json

import pytest

from registry.authoring import revisions
from registry.models import System
from tests.console.document.blocks import (
    DESIGN,
    SLUG,
    OpenBlock,
    insert_usual,
    load_revision,
    parse,
    read_text,
    run_command,
    start,
)

CONTRACT = f"contracts[{SLUG}-grpc]"
SERVICE = "package git; service Blobs { rpc GetBlob (Id) returns (stream Id); rpc Exists (Id) returns (Id); }"
MESSAGE = " message Id { string id = 1; }"
CLOUD_EVENT = json.dumps({"specversion": "1.0", "id": "1", "type": "com.example.order.paid", "source": "/orders"})


def list_errors():
    return [finding for finding in revisions.list_findings(load_revision()) if finding.severity == "error"]


def list_operations():
    return [(operation.name, operation.path) for operation in load_revision().record.contracts[0].operations]


def write_proto(person, source):
    return OpenBlock(person, f"{CONTRACT}.definition").save({"contracts.0.definition.proto": source})


def repair(client, label):
    finding = list_errors()[0]
    assert run_command(client, "repair", finding.path, label)["state"] == "saved"


@pytest.mark.long("document")
def test_an_event_is_only_plain_if_a_person_says_so(catalog, ann):
    client = start(ann, "events")
    run_command(client, "add", "events", "first")
    OpenBlock(ann, "events[first]").save({"events.0.topic": "orders"})
    assert load_revision().record.events[0].envelope is None
    assert {finding.path for finding in list_errors()} == {"events[first].type", "events[first].source"}
    OpenBlock(ann, "events[first]").save({"events.0.type": "none"})
    assert list_errors() == []
    for line in (CLOUD_EVENT, "third"):
        run_command(client, "add", "events", line)
    assert [event.envelope for event in load_revision().record.events] == ["none", "cloudevents", "cloudevents"]
    OpenBlock(ann, "events[third]").save({"events.2.type": "none"})
    assert (list_errors(), load_revision().record.answers) == ([], ())
    OpenBlock(ann, "events[first]").save({"events.0.example": CLOUD_EVENT})
    assert (load_revision().record.events[0].envelope, list_errors()) == ("cloudevents", [])


@pytest.mark.long("document")
def test_the_methods_of_a_proto_are_the_operations(catalog, ann):
    client = start(ann, "grpc")
    write_proto(ann, SERVICE.replace("Exists", "Exi") + MESSAGE)
    write_proto(ann, "service Blobs { rpc")
    write_proto(ann, SERVICE + MESSAGE)
    assert list_operations() == [("get-blob", "/git.Blobs/GetBlob"), ("exists", "/git.Blobs/Exists")]
    run_command(client, "delete", f"{CONTRACT}.operations[exists]")
    write_proto(ann, f"{SERVICE}{MESSAGE} // Checked.")
    assert list_operations() == [("get-blob", "/git.Blobs/GetBlob")]


@pytest.mark.long("document")
@pytest.mark.parametrize("typed", ["GetBlob", "get-blob", "Blobs/GetBlob", "/git.Blobs/GetBlob"])
def test_a_method_gets_settings_by_any_of_its_names(catalog, ann, typed):
    client = start(ann, "grpc")
    assert "such as shop.Stock/Reserve" in run_command(client, "add", f"{CONTRACT}.operations", "GetBlob")["message"]
    run_command(client, "add", f"{CONTRACT}.operations", "git.Blobs/GetBlob")
    insert_usual(client, f"{CONTRACT}.policy.retry")
    pointer = run_command(client, "add", f"{CONTRACT}.policy.operations", typed)["opens"]
    OpenBlock(ann, pointer).save({"contracts.0.policy.operations.0.idempotent": "no"})
    assert (pointer, list_errors()) == (f"{CONTRACT}.policy.operations[get-blob]", [])


@pytest.mark.long("document")
def test_a_service_without_its_messages_can_become_a_list_of_methods(catalog, ann):
    client = start(ann, "grpc")
    write_proto(ann, SERVICE)
    repair(client, "Keep only the list of methods")
    assert (len(list_operations()), list_errors()) == (2, [])


@pytest.mark.long("document")
def test_one_deadline_for_all_attempts_is_a_repair(catalog, ann):
    client = start(ann, "grpc")
    insert_usual(client, f"{CONTRACT}.policy.retry")
    OpenBlock(ann, f"{CONTRACT}.policy.retry").save({"contracts.0.policy.retry.attempt_timeout_ms": "55 s"})
    OpenBlock(ann, f"{CONTRACT}.policy.timeouts").save({"contracts.0.policy.timeouts.total_ms": "55 s"})
    repair(client, "Use one deadline for all attempts")
    policy = load_revision().record.contracts[0].policy
    assert (policy.retry.attempt_timeout_ms, policy.timeouts.total_ms, list_errors()) == (None, 55_000, [])


def test_an_address_may_name_its_transport(catalog, ann):
    start(ann, "grpc", address="tls://git.example:9999")
    typed = {"contracts.0.base_urls.1.environment": "staging", "contracts.0.base_urls.1.url": "tcp://git.test:9999"}
    OpenBlock(ann, CONTRACT).save(typed)
    urls = [row.url for row in load_revision().record.contracts[0].base_urls]
    assert urls == ["https://git.example:9999", "http://git.test:9999"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("typed", "statuses"),
    [("429 and 500-503", (429, 500, 501, 502, 503)), ("500 – 504, 429 except 501 or 502", (500, 503, 504, 429))],
)
def test_retried_statuses_take_ranges_and_exceptions(catalog, ann, typed, statuses):
    start(ann, "rest")
    OpenBlock(ann, f"contracts[{SLUG}-api].policy.retry").save({"contracts.0.policy.retry.retry_on_statuses": typed})
    assert load_revision().record.contracts[0].policy.retry.retry_on_statuses == statuses


def test_a_pasted_refusal_to_retry_says_which_action_it_became(catalog, ann):
    start(ann, "rest")
    block = OpenBlock(ann, f"contracts[{SLUG}-api].errors")
    assert (
        "“Do not retry” in row 1 became"
        in block.save(act="paste:contracts.0.errors", pasted="Status\tAction\n410\tDo not retry").text
    )


@pytest.mark.slow
def test_the_rules_of_the_sdks_are_not_stated_for_another_companys_calls(catalog, ann):
    client = start(ann, "rest")
    insert_usual(client, f"contracts[{SLUG}-api].policy.retry")
    assert "the SDKs" in parse(client.get(DESIGN).content).find(id="document").text
    System.objects.filter(slug="order-service").update(is_external=True)
    assert "the SDKs" not in parse(client.get(DESIGN).content).find(id="document").text


@pytest.mark.slow
@pytest.mark.parametrize("typed", ["unlimited", "No limit", "until it succeeds", '"as often as it takes"'])
def test_endless_retries_are_kept_as_words(catalog, ann, typed):
    start(ann, "rest")
    texts = {"contracts.0.policy.retry.max_retries": typed, "contracts.0.policy.retry.attempt_timeout_ms": "1 s"}
    block = OpenBlock(ann, f"contracts[{SLUG}-api].policy.retry").save(texts)
    assert [(answer.kind, answer.words) for answer in load_revision().record.answers] == [(None, typed.strip('"'))]
    assert "No number of retries is stated, so the SDKs make none." in block.text
    assert list_errors() == []


@pytest.mark.long("document")
def test_a_breaker_counts_failures_in_a_row_if_that_is_typed(catalog, ann):
    client = start(ann, "rest")
    block = OpenBlock(ann, f"contracts[{SLUG}-api].policy.circuit_breaker")
    assert not block.save({"contracts.0.policy.circuit_breaker.failure_percent": "5 in a row"}).outcome["unsaved"]
    assert load_revision().document["contracts"][0]["policy"] == {"circuit_breaker": {"consecutive_failures": 5}}
    assert "after 5 failures in a row" in read_text(parse(client.get(DESIGN).content).find(id="document"))
