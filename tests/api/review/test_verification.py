"""Verification of signatures in the API, and the public keys."""

import pytest

from registry.models import Integration, Person, Release, Review
from registry.support import signing
from tests.api.checked import CheckedClient
from tests.api.conftest import ClientFactory

pytestmark = pytest.mark.quick


def test_a_text_is_verified_by_its_hash_and_by_an_etag(
    approved: Integration, client_for: ClientFactory, ann: Person
) -> None:
    client, digest = client_for(ann), Review.objects.get().content_hash
    body = client.get(f"/api/v1/verify/{digest}").json()
    assert (body["genuine"], body["approved"], body["page"]) == (True, True, f"/verify/{digest}/")
    [review] = body["reviews"]
    assert [signature["name"] for signature in review["signatures"]] == [
        "Ann Archer",
        "Cora Cole",
        "Paul Pratt",
        "Ivy Ives",
        "Zoe Zimmer",
    ]
    etag = Release.objects.filter(environment__slug="production").get().etag.strip('"')
    assert client.get(f"/api/v1/verify/{etag}").json() == body


def test_the_keys_are_public(db: None) -> None:
    response = CheckedClient().get("/api/v1/keys")
    assert response["Access-Control-Allow-Origin"] == "*"
    assert {key["id"]: key["key"] for key in response.json()["keys"]} == signing.export_public_keys()
