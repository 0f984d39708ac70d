"""Malicious request bodies are refused with the position of the error, and break nothing."""

from collections.abc import Callable
from typing import Any

import pytest

from registry.models import Person, Revision
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory
from tests.api.odd_texts import TEXTS

pytestmark = pytest.mark.slow

LIST = "/api/v1/integrations"
DRAFT = f"{LIST}/orders-to-payments/revisions/draft"
SEND = {"save": ("put", DRAFT), "create": ("post", LIST), "submit": ("post", f"{DRAFT}/submit")}


@pytest.mark.parametrize("text", TEXTS)
@pytest.mark.large_input
def test_hostile_body_is_refused_and_leaves_the_draft_unchanged(
    draft: Revision, ann: Person, client_for: ClientFactory, text: str
) -> None:
    kind, body, status = TEXTS[text]
    client = client_for(ann)
    response = client.put(DRAFT, body, content_type=f"application/{kind}", headers={"If-Match": draft.etag})
    assert response.status_code == status, response.content
    assert response.json()["detail"]
    if status == 422:
        assert all(error["pointer"] for error in response.json()["errors"])
    draft.refresh_from_db()
    assert draft.lock_version == 1


@pytest.mark.parametrize("text", [name for name, (kind, _, _) in TEXTS.items() if kind == "json"])
@pytest.mark.parametrize("way", ["create", "submit"])
def test_create_and_submit_refuse_hostile_bodies(
    draft: Revision, ann: Person, client_for: ClientFactory, way: str, text: str
) -> None:
    method, address = SEND[way]
    response = get_client_method(client_for(ann), method)(
        address, TEXTS[text][1], content_type="application/json", headers={"If-Match": draft.etag}
    )
    assert response.status_code in (400, 413, 415, 422), response.content


@pytest.mark.parametrize(
    "content_type",
    [
        "text/plain",
        "application/x-www-form-urlencoded",
        "multipart/form-data; boundary=x",
        "application/xml",
        "",
        "x" * 5_000,
    ],
)
@pytest.mark.parametrize("way", SEND)
def test_unsupported_content_type_lists_the_supported_types(
    draft: Revision, ann: Person, client_for: ClientFactory, way: str, content_type: str
) -> None:
    method, address = SEND[way]
    response = get_client_method(client_for(ann), method)(
        address, b"{}", content_type=content_type, headers={"If-Match": draft.etag}
    )
    assert response.status_code == 415
    assert "application/json" in response.json()["fix"]


@pytest.mark.parametrize(
    "address",
    [
        f"{LIST}/%00",
        f"{LIST}/a%00b",
        f"{LIST}/..%2f..",
        f"{LIST}/%F0%9F%92%A5",
        f"{LIST}/ORDERS",
        f"{LIST}/{'x' * 500}",
        f"{LIST}/orders-to-payments/revisions/99999999.0",
        f"{LIST}/orders-to-payments/revisions/0.1%0A",
        f"{LIST}/orders-to-payments/revisions/999999.999999",
        f"{LIST}/",
        "/api/v1/settings/",
        "/api/v1/settings/%00",
        "/api/v2",
    ],
)
def test_malformed_url_returns_404(draft: Revision, ann: Person, client_for: ClientFactory, address: str) -> None:
    response = client_for(ann).get(address)
    assert response.status_code == 404
    assert response.json()["type"] == "/api/problems/not-found"


@pytest.mark.parametrize("etag", ["\x00", "é" * 100, '"' * 3_000, ",", "W/", "*, *", "'"])
def test_malformed_etags_match_nothing(draft: Revision, ann: Person, client_for: ClientFactory, etag: str) -> None:
    client = client_for(ann)
    assert client.get(DRAFT, headers={"If-None-Match": etag}).status_code == 200
    response = client.put(DRAFT, b"{}", content_type="application/json", headers={"If-Match": etag})
    assert response.status_code == 412


@pytest.mark.parametrize("accept", ["text/html", "image/png", "application/json;q=x", "\x00", ","])
def test_malformed_accept_header_causes_no_error(
    draft: Revision, ann: Person, client_for: ClientFactory, accept: str
) -> None:
    assert client_for(ann).get(DRAFT, headers={"Accept": accept}).status_code in (200, 406)


def test_findings_and_diff_handle_an_unusual_record(draft: Revision, ann: Person, client_for: ClientFactory) -> None:
    odd = (
        b'{"parties": [{}, {}], "contracts": [{"name": "a]b[c"}, {}], "overview": {"purpose": "\xe2\x80\xae<script>"}}'
    )
    client = client_for(ann)
    saved = client.put(DRAFT, odd, content_type="application/json", headers={"If-Match": draft.etag})
    assert saved.status_code in (200, 422)
    assert client.get(f"{DRAFT}/findings").status_code == 200
    assert client.get(f"{LIST}/orders-to-payments/diff").status_code == 200


def get_client_method(client: CheckedClient, method: str) -> Callable[..., Any]:
    send: Callable[..., Any] = getattr(client, method)
    return send
