"""The preview offers single operations, no default leads to a dead end, and an import ends in the draft."""

import json

import pytest
from bs4 import BeautifulSoup

from registry.models import Integration, Organisation
from tests.console.browsing import sign_in, text

from .imported import get_current_draft
from .previews import resubmit, upload_file

pytestmark = pytest.mark.slow
ANSWERS = {"name": "Slots", "consumer": "order-service", "provider": "payment-service"}
IMPORT = "/integrations/slots/import/"


def write_openapi(numbers, **others):
    paths = {f"/op{number}": {"get": {"tags": [f"Area {number % 3}"]}} for number in numbers}
    return json.dumps({"openapi": "3.1.0", "info": {"title": "Slots"}, "paths": paths} | others)


def write_graphql(numbers):
    return "type Query {" + " ".join(f"op{number}: ID" for number in numbers) + "}"


def write_asyncapi(numbers):
    channels: dict[str, object] = {f"op{number}": {} for number in numbers}
    return json.dumps({"asyncapi": "2.6.0", "info": {"title": "Slots"}, "channels": channels})


def write_proto(numbers):
    services = [f"service Op{number} {{ rpc Get (Slot) returns (Slot); }}" for number in numbers]
    return f'syntax = "proto3"; package slots; message Slot {{}} {" ".join(services)}'


LIMITED_FORMATS = {"a.json": write_openapi, "a.graphql": write_graphql, "b.json": write_asyncapi}
FORMATS = LIMITED_FORMATS | {"a.proto": write_proto}


def list_boxes(page, state=""):
    return [box["value"] for box in BeautifulSoup(page.text, "lxml").select(f"[name=only]{state}")]


def confirm(browser, page, ticks=None):
    assert not BeautifulSoup(page.text, "lxml").select("button[disabled]")
    ticks = list_boxes(page, "[checked]") if ticks is None else ticks
    return resubmit(browser, page, **ANSWERS, only=ticks, create="1")


def count_imported():
    record = get_current_draft("slots").record
    return len(record.topics) + sum(len(contract.operations) for contract in record.contracts)


@pytest.mark.parametrize("name", FORMATS)
def test_only_what_is_ticked_is_imported_and_the_next_file_keeps_the_choice(catalog, ann, name):
    browser = sign_in(ann)
    page = upload_file(browser, FORMATS[name](range(12)), name)
    assert "All 12, unless you tick some" in text(page)
    ticks = list_boxes(page)[1:3]
    assert confirm(browser, page, ticks).status_code == 302
    page = upload_file(browser, FORMATS[name](range(15)), name, IMPORT)
    assert (len(list_boxes(page)), list_boxes(page, "[checked]")) == (15, ticks)
    assert confirm(browser, page).status_code == 302
    assert count_imported() == 2


@pytest.mark.long("importing")
@pytest.mark.parametrize("name", LIMITED_FORMATS)
def test_a_file_that_is_too_large_is_never_cut_off(catalog, ann, name):
    browser = sign_in(ann)
    page = upload_file(browser, FORMATS[name](range(230)), name)
    for ticks in (list_boxes(page)[:count] for count in (0, 201)):
        refused = confirm(browser, page, ticks)
        assert "Nothing was saved. Tick what this integration uses" in text(refused)
        assert list_boxes(refused, "[checked]") == ticks
    assert not Integration.objects.exists()
    assert confirm(browser, refused, ticks[:200]).status_code == 302
    assert count_imported() == 200


@pytest.mark.long("importing")
@pytest.mark.parametrize("name", LIMITED_FORMATS)
@pytest.mark.parametrize("numbers", [range(210), range(5, 205)], ids=["larger", "shifted"])
def test_a_newer_file_fits_into_a_full_draft_as_proposed(catalog, ann, name, numbers):
    browser = sign_in(ann)
    confirm(browser, upload_file(browser, FORMATS[name](range(200)), name))
    page = upload_file(browser, FORMATS[name](numbers), name, IMPORT)
    assert page.status_code == 200
    assert confirm(browser, page, list_boxes(page)).status_code == 409
    assert confirm(browser, page).status_code == 302
    assert count_imported() == 200


@pytest.mark.parametrize(("answer", "count"), [({"only": ["GET /op5"]}, 2), ({"whole": "1"}, 4)])
def test_the_preview_asks_again_if_all_ticked_operations_have_left(catalog, ann, answer, count):
    browser = sign_in(ann)
    confirm(browser, upload_file(browser, write_openapi(range(3)), "a.json"), ["GET /op1"])
    page = upload_file(browser, write_openapi(range(5, 8)), "a.json", IMPORT)
    assert "Choose again" in text(page)
    assert "Nothing was saved. Tick what this integration uses, or" in text(confirm(browser, page))
    assert count_imported() == 1
    assert resubmit(browser, page, create="1", **answer).status_code == 302
    assert count_imported() == count


def test_a_choice_of_all_stays_all(catalog, ann):
    browser = sign_in(ann)
    confirm(browser, upload_file(browser, write_openapi(range(2)), "a.json"))
    confirm(browser, upload_file(browser, write_openapi(range(5, 8)), "a.json", IMPORT))
    assert count_imported() == 5


def test_a_renamed_path_parameter_replaces_the_old_one(catalog, ann):
    browser = sign_in(ann)
    for name, url in (("id", "/integrations/new/"), ("slotId", IMPORT)):
        parameters = [{"name": name, "in": "path", "required": True}, {"name": "day", "in": "query"}]
        paths = {f"/slots/{{{name}}}": {"get": {"operationId": "get", "parameters": parameters}}}
        confirm(browser, upload_file(browser, write_openapi([], paths=paths), "a.json", url))
    [operation] = get_current_draft("slots").record.contracts[0].operations
    assert operation.path == "/slots/{slotId}"
    assert [parameter.name for parameter in operation.parameters] == ["slotId", "day"]


def test_a_blank_name_is_one_problem(catalog, ann):
    browser = sign_in(ann)
    refused = resubmit(browser, upload_file(browser, "sla: {rto: PT4H}\nschema_version: 1\n"), name="", create="1")
    assert list(refused.context["wrong"]) == ["name"]


def test_a_pages_settings_go_into_the_contract_of_the_chosen_kind(catalog, ann):
    browser = sign_in(ann)
    page = upload_file(browser, "# Slots\n\nBurst limit: 9\n\n## Timeouts\n\nRead timeout: 7 s", "a.md")
    assert "Settings that stay text, which services don't follow 1" in text(page)
    created = resubmit(browser, page, **ANSWERS | {"name": "Other"}, kind="rest", create="1")
    assert "1 setting stayed text" in text(browser.get(created.url))
    [contract] = get_current_draft("other").record.contracts
    assert (contract.protocol, contract.policy.timeouts.read_ms) == ("rest", 7_000)


def test_a_webhook_can_be_ticked(catalog, ann):
    browser = sign_in(ann)
    page = upload_file(browser, write_openapi([1], webhooks={"sold": {"post": {}}, "lost": {"post": {}}}))
    confirm(browser, page, list_boxes(page)[:2])
    assert [operation.webhook for operation in get_current_draft("slots").record.contracts[1].operations] == ["sold"]


def test_an_import_without_errors_ends_in_the_draft(catalog, ann):
    Organisation.objects.update(requires_completeness=False, requires_details=False)
    browser = sign_in(ann)
    page = upload_file(browser, write_graphql([1]), "a.graphql")
    response = resubmit(browser, page, **ANSWERS, purpose="Book", criticality="low", create="1")
    assert response["Location"] == "/integrations/slots/design/"


@pytest.mark.long("importing")
def test_a_draft_keeps_its_operations_if_too_many_are_ticked(catalog, ann):
    browser = sign_in(ann)
    confirm(browser, upload_file(browser, write_openapi(range(2)), "a.json"))
    page = upload_file(browser, write_openapi(range(230)), "a.json", IMPORT)
    assert "Nothing was saved" in text(confirm(browser, page, list_boxes(page)))
    assert count_imported() == 2
