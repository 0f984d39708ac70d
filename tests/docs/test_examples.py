"""The manual's files and programs do what their pages say."""

import json
import shutil

import pytest
import yaml
from integration_registry.__main__ import main
from sdk_contract.provider import Provider
from sdk_contract.registry import TOKEN, Registry

from registry import importers
from registry.accounts import tokens
from registry.audit import webhook_queue
from registry.dead_letters.content import conventions, envelopes, personal_fields
from registry.dead_letters.content.payloads import PlainPayload
from registry.design.record import documents
from registry.models import Environment, Event
from registry.releases import releases
from tests import letters
from tests.api.conftest import client_for as client_for
from tests.console.authoring.samples import second as second
from tests.docs.checked_blocks import EXAMPLES, RECORD_PARTS
from tests.sheets import read_sheet


@pytest.mark.parametrize("name", ["teams", "house rules", "machine account", "approval rules"])
def test_configuration_is_planned_without_problems(catalog, ada, client_for, name):
    body = {"configuration": {"example.yaml": EXAMPLES[name].text}}
    plan = client_for(ada).post("/api/v1/plan", body, "application/json").json()["configuration"]
    assert plan["problems"] == []


def test_the_explained_record_is_valid():
    record = documents.parse(yaml.safe_load("".join(block.text for block in RECORD_PARTS)))
    assert record.contracts[0].policy.retry.max_retries == 2


@pytest.mark.parametrize("name", ["policy", "authentication"])
def test_parts_of_a_contract_are_valid(name):
    record = documents.parse({"contracts": [{"name": "api"} | yaml.safe_load(EXAMPLES[name].text)]})
    assert getattr(record.contracts[0], name).model_dump(exclude_defaults=True)


@pytest.mark.slow
def test_a_record_in_git_may_have_a_name_and_justifications(
    transactional_db, live_server, approved, ann, tmp_path, monkeypatch
):
    monkeypatch.setenv("REGISTRY_URL", live_server.url)
    monkeypatch.setenv("NO_PROXY", "*")
    monkeypatch.setenv("REGISTRY_TOKEN", tokens.issue_personal(name="ci", person=ann, by=ann)[1])
    assert main(["pull", "--records", "--to", str(tmp_path)]) == 0
    file = tmp_path / "orders-to-payments.yaml"
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | yaml.safe_load(EXAMPLES["file in Git"].text)))
    assert main(["lint", str(tmp_path)]) == 0


def test_lines_of_a_document_become_suggestions():
    imported = importers.read(f"# Slots\n\n## Facts\n\n{EXAMPLES['document'].text}\n## More\n\n## End\n", "slots.md")
    assert [suggestion.text for suggestion in imported.suggestions] == ["GET /slots/{id}", "POST /slots"]


def test_a_spreadsheet_becomes_an_integration():
    imported = read_sheet(EXAMPLES["landscape"].text)
    assert (len(imported.integrations), set(imported.systems)) == (1, {"web-shop", "payment-service"})


@pytest.fixture
def source(approved):
    return letters.create_source(approved, letters.create_broker(Environment.objects.get(slug="production")))


def test_an_envelope_is_recognized(source):
    location = envelopes.guess_location(source, PlainPayload(EXAMPLES["envelope"].text.encode()))
    assert location and location.path == "originalMessage"


def test_an_error_is_read_from_the_body(source):
    source.error_message_header = "failure.text"
    failure = conventions.read_failure(source, PlainPayload(EXAMPLES["error in the body"].text.encode()))
    assert failure.message == "No price for article 77"


def test_a_marked_field_is_personal():
    record = documents.parse({"events": [{"name": "placed", "data_schema": EXAMPLES["personal field"].text}]})
    assert personal_fields.list_personal_fields(record) == ["email"]


@pytest.mark.long("authoring")
def test_a_webhook_gets_the_example(second, zoe, settings):
    releases.roll_back(second.releases.get(environment__slug="production", number=1), by=zoe, reason="Too slow")
    example = json.loads(EXAMPLES["webhook"].text)
    settings.PUBLIC_URL = "https://registry.example.com"
    body = webhook_queue._build_cloud_event(Event.objects.get(kind=example["type"].removeprefix("registry.")))
    assert (list(body), body["source"]) == (list(example), example["source"])
    assert set(example["data"]) <= set(body["data"])
    assert set(example["data"]["after"]) <= set(body["data"]["after"])


@pytest.mark.slow
def test_the_first_call_reaches_the_provider(tmp_path):
    with Registry() as registry, Provider() as provider:
        registry.publish(1, endpoint=provider.url)
        program = EXAMPLES["first call"].text.replace("https://registry.example.com", registry.url)
        assert "://" not in program.replace(registry.url, "")
        names = {"token": TOKEN, "payments_url": provider.url}
        exec(program.replace("/var/lib/orders/settings", str(tmp_path)) + "payments.close(); registry.close()", names)
    assert len(provider.seen) == 1


@pytest.mark.slow
def test_the_client_of_the_readme_also_starts_while_the_registry_is_down(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    call = "payments.get('payments'); held = registry.integration('orders-to-payments').held; "
    with Provider() as provider:
        names = {"token": TOKEN, "payments_url": provider.url}
        with Registry() as registry:
            registry.publish(1, endpoint=provider.url)
            program = EXAMPLES["three lines"].text.replace("http://127.0.0.1:8000", registry.url)
            assert "://" not in program.replace(registry.url, "")
            program += call + "payments.close(); registry.close()"
            exec(program, names)

        exec(program, names)
        assert names["held"].settings.release == 1

        shutil.rmtree("settings-cache")
        exec(program, names)
        assert names["held"] is None
    assert len(provider.seen) == 3
