"""Import of files in the API: a pipeline sends a file, and gets the design record that was read from it."""

import hashlib
from typing import Any

import pytest

from registry.models import Integration, Person, Upload
from tests.api.authoring.import_bodies import BODIES
from tests.api.conftest import ClientFactory
from tests.registry.importers.confluence_pages import EXPORTED_PAGE, STORED_PAGE
from tests.registry.importers.corpus import read_sample

IMPORT = "/api/v1/import"
BINARY = "application/octet-stream"


@pytest.mark.slow
def test_import_returns_document_with_source_positions(ann: Person, client_for: ClientFactory) -> None:
    text = read_sample("van-positions.asyncapi3.yaml").encode()
    response = client_for(ann).post(f"{IMPORT}?filename=vans.yaml", text, content_type=BINARY)
    assert response.status_code == 200
    body = response.json()
    assert (body["format"], body["title"]) == ("asyncapi", "Van tracker events")
    assert body["sha256"] == hashlib.sha256(text).hexdigest()
    assert [topic["name"] for topic in body["document"]["topics"]] == [
        "vans.positions",
        "vans.doors",
        "delivery.replans",
    ]
    assert body["understood"][0] == {
        "file": "",
        "line": 1,
        "path_in_source": "/asyncapi",
        "target": "overview.type",
        "text": "AsyncAPI describes messages: asynchronous.",
        "kind": "taken",
    }
    assert {note["target"] for note in body["left_out"] if note["kind"] == "left"} == {
        "parties",
        *(f"events[{event['name']}].envelope" for event in body["document"]["events"]),
    }
    assert body["groups"][0] == {"name": "vans.positions", "count": 1}
    assert not Upload.objects.exists()
    assert not Integration.objects.exists()


def test_imported_document_can_create_an_integration(ann: Person, client_for: ClientFactory) -> None:
    client = client_for(ann)
    document = client.post(IMPORT, read_sample("orders.openapi.yaml"), content_type="application/yaml").json()[
        "document"
    ]
    response = client.post(
        "/api/v1/integrations",
        {"name": "Shop to orders", "slug": "shop-to-orders", "document": document},
        content_type="application/json",
    )
    assert response.status_code == 201


def test_only_parameter_limits_imported_operations(ann: Person, client_for: ClientFactory) -> None:
    response = client_for(ann).post(
        f"{IMPORT}?only=reading,/orders/", read_sample("orders.openapi.yaml"), content_type=BINARY
    )
    [contract] = response.json()["document"]["contracts"]
    assert [operation["name"] for operation in contract["operations"]] == ["get-orders", "get-orders-id-parts"]


@pytest.mark.parametrize(
    ("query", "status", "pointer"),
    [("as=word", 422, "as"), ("colour=blue", 422, "colour"), ("filename=%00", 422, "filename")],
)
def test_invalid_query_parameters_are_refused(
    ann: Person, client_for: ClientFactory, query: str, status: int, pointer: str
) -> None:
    response = client_for(ann).post(f"{IMPORT}?{query}", "openapi: 3.1.0", content_type=BINARY)
    assert response.status_code == status
    assert [error["pointer"] for error in response.json()["errors"]] == [pointer]


def test_a_broken_file_is_refused_with_line_and_column(ann: Person, client_for: ClientFactory) -> None:
    response = client_for(ann).post(f"{IMPORT}?as=openapi", "openapi: 3.1.0\npaths: *x", content_type=BINARY)
    assert response.status_code == 400
    [problem] = response.json()["errors"]
    assert problem["detail"].startswith("line 2, column 8: ")
    assert problem["fix"]


@pytest.mark.parametrize("content_type", ["multipart/form-data; boundary=x", "application/x-www-form-urlencoded"])
def test_form_content_types_are_refused(ann: Person, client_for: ClientFactory, content_type: str) -> None:
    response = client_for(ann).post(IMPORT, b"openapi: 3.1.0", content_type=content_type)
    assert response.status_code == 415
    assert "application/octet-stream" in response.json()["fix"]


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("name", BODIES)
@pytest.mark.large_input
def test_hostile_files_are_read_or_refused_without_hanging(ann: Person, client_for: ClientFactory, name: str) -> None:
    client = client_for(ann)
    response = client.post(f"{IMPORT}?filename=a.yaml", BODIES[name], content_type=BINARY)
    assert response.status_code in (200, 400, 413), response.content[:500]
    if response.status_code == 400:
        assert all(error["detail"] and error["fix"] for error in response.json()["errors"])


@pytest.mark.parametrize(
    ("name", "content"), [("page.doc", EXPORTED_PAGE), ("page.xml", STORED_PAGE)], ids=["Word", "storage"]
)
def test_a_page_of_confluence_is_converted(ann: Person, client_for: ClientFactory, name: str, content: Any) -> None:
    response = client_for(ann).post(f"{IMPORT}?filename={name}", content, content_type=BINARY)
    assert [note["text"] for note in response.json()["document"]["notes"]] == ["It is LIVE"]
