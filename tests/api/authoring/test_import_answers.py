"""A file and its answers give the same record through the console and through the API."""

import json
import re
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest

from registry.design.record import documents
from tests.console.browsing import sign_in
from tests.console.importing.imported import LIMITED, get_current_draft
from tests.console.importing.previews import resubmit, upload_file
from tests.console.marks import select
from tests.registry.importers.corpus import read_sample

BINARY = "application/octet-stream"
SIDES = {"consumer": "till", "provider": "yard"}
BOOKINGS = {
    "openapi": "3.1.0",
    "info": {"title": "Bookings"},
    "servers": [{"url": "https://pay-acc.example.com"}, {"url": "https://pay.example.com"}],
    "paths": {"/bookings": {"post": {"responses": {"409": {"description": "Nothing was booked"}}}}},
    "components": {"securitySchemes": {"key": {"type": "apiKey", "in": "header", "name": "X-Key"}}},
}
FILES = {
    "bookings.json": json.dumps(BOOKINGS),
    "return.avsc": json.dumps({"type": "record", "name": "com.example.returns.Booked", "fields": []}),
    "paid.json": json.dumps({"specversion": "1.0", "type": "order.paid", "source": "/shop", "id": "1", "subject": "7"}),
    "limited.md": LIMITED,
    "prose.md": "# Slots\n\nWe book slots. They are short. They are few.\n\nGET https://slots.example.com/slots\n",
    "template.txt": (Path(__file__).parents[2] / "template" / "filled.txt").read_text(encoding="utf-8"),
}
SAMPLES = ("orders.openapi.yaml", "parcels.swagger.yaml", "orders.asyncapi2.json", "van-positions.asyncapi3.yaml")


def convert(client, name, content, answers):
    query = urlencode([("filename", name), *answers])
    return client.post(f"/api/v1/import?{query}", content, content_type=BINARY)


def list_questions(response):
    """Return the parameters that the response asks for, as far as it spells them out."""
    texts = [note["text"] for note in response.json()["left_out"]]
    return [
        match.groups() for text in texts if (match := re.search(r"[Aa]nswer with (\w+)=(\S+?)\.?(?: or .*)?$", text))
    ]


def choose_answers(questions):
    """Return the same answers as parameters of the API and as fields of the preview."""
    parameters = []
    fields: dict[str, Any] = {"setting": [], "accept": []}
    environments = ["staging", "production"]
    for name, value in dict.fromkeys(questions):
        if name == "environment":
            environment, url = environments.pop() if environments else "-", value.removeprefix("NAME=")
            parameters.append((name, f"{environment}={url}"))
            fields[f"url:{url}"] = environment
        elif name in ("setting", "accept"):
            parameters.append((name, value))
            fields[name].append(value)
        elif name not in SIDES:
            fields[name] = {"topic": "returns", "envelope": "none"}[name]
            parameters.append((name, fields[name]))
    return parameters, fields


@pytest.mark.long("importing")
@pytest.mark.parametrize("is_answered", [False, True])
@pytest.mark.parametrize("name", [*FILES, *SAMPLES])
def test_the_console_and_the_api_give_the_same_record(ann, catalog, client_for, name, is_answered):
    content, client = FILES.get(name) or read_sample(name), client_for(ann)
    questions = list_questions(convert(client, name, content, []))
    sides = {role: system for role, system in SIDES.items() if (role, "SYSTEM") in questions}
    parameters, fields = choose_answers(questions if is_answered else [])
    converted = convert(client, name, content, [*sides.items(), *parameters])

    browser = sign_in(ann)
    saved = resubmit(browser, upload_file(browser, content, name), name="Judged", create="1", **sides, **fields)

    assert saved.status_code == 302
    assert documents.parse(converted.json()["document"]) == get_current_draft("judged").record
    if is_answered:
        assert set(list_questions(converted)).isdisjoint(questions)


@pytest.mark.long("importing")
@pytest.mark.quick
def test_a_program_gets_no_value_that_the_file_does_not_state(ann, catalog, client_for):
    response = convert(client_for(ann), "bookings.json", FILES["bookings.json"], [])

    [contract] = response.json()["document"]["contracts"]
    assert contract["base_urls"] == BOOKINGS["servers"]
    assert contract["errors"] == [{"status": "409", "notes": "Nothing was booked"}]
    assert contract.keys().isdisjoint({"authentication", "provider"})
    assert list_questions(response) == [
        ("consumer", "SYSTEM"),
        ("provider", "SYSTEM"),
        ("environment", "NAME=https://pay-acc.example.com"),
        ("environment", "NAME=https://pay.example.com"),
    ]


@pytest.mark.parametrize(
    "answer",
    [("environment", "moon=https://a.example"), ("environment", "staging"), ("setting", "all"), ("encoding", "rot13")],
)
def test_an_answer_that_means_nothing_is_refused(ann, catalog, client_for, answer):
    response = convert(client_for(ann), "bookings.json", FILES["bookings.json"], [answer])

    assert response.status_code == 422
    assert [error["pointer"] for error in response.json()["errors"]] == [answer[0]]


@pytest.mark.parametrize("name", ["page.md", "page.html", "api.yaml"])
def test_both_need_the_encoding_of_a_file_that_states_none(ann, catalog, client_for, name):
    content = {
        "page.md": "# Slots\n\nLe Système réserve.",
        "page.html": "<h1>Slots</h1><p>Le Système réserve.</p>",
        "api.yaml": "openapi: 3.1.0\ninfo: {title: Slots}\npaths: {/slots: {get: {summary: Le Système réserve.}}}",
    }[name].encode("cp1252")
    refusal = convert(client_for(ann), name, content, [])
    converted = convert(client_for(ann), name, content, [("encoding", "windows-1252"), *SIDES.items()])

    browser = sign_in(ann)
    page = upload_file(browser, content, name)
    resubmit(browser, page, name="Judged", create="1", encoding="cp1252", **SIDES)

    assert refusal.status_code == 400 and "encoding=windows-1252" in refusal.json()["errors"][0]["fix"]
    assert select(page, "#encoding option[selected]")
    assert select(page, "#encoding option[value=cp1252]")[0].text.strip().startswith("Système, réserve")
    assert documents.parse(converted.json()["document"]) == get_current_draft("judged").record
    assert "Le Système réserve." in str(converted.json()["document"])
