"""Descriptions, sources, landscapes and plans in the API."""

import json

import pytest
from django.test import Client

from registry.models import Description, Event, Integration, System
from tests import sample_data
from tests.queries import QueryLimit
from tests.registry.importers.samples import CATALOG, PAYMENTS, build_zip

HOME = "/api/v1/integrations/orders-to-payments"
BINARY, JSON = "application/octet-stream", "application/json"


def test_description_downloads_byte_for_byte(integration, ann, mallory, client_for):
    client, content = (
        client_for(ann),
        "# é\r\nopenapi: 3.1.0\r\npaths: {/payments: {post: {}}, /b: {get: {}}}".encode("utf-16"),
    )
    assert client_for(mallory).post(f"{HOME}/descriptions", content, BINARY).status_code == 403
    assert client.post(f"{HOME}/descriptions?only=/payments", content, BINARY).json()["changed"]
    assert not client.post(f"{HOME}/descriptions?contract=payments-api", content, BINARY).json()["changed"]
    assert not client.post(f"{HOME}/descriptions", content, BINARY).json()["changed"]
    with QueryLimit(10):
        [item] = client.get(f"{HOME}/descriptions").json()["items"]
    with QueryLimit(10):
        assert Client(**client.defaults).get(item["url"]).getvalue() == content


@pytest.mark.slow
def test_a_source_is_followed_read_and_removed(integration, ann, client_for, file_host):
    file_host.publish(PAYMENTS)
    client, payload = client_for(ann), {"url": f"{file_host.url}/api/openapi.yaml", "credential": "s3cret"}
    key = client.post(f"{HOME}/sources", payload, JSON).json()["id"]
    assert client.post(f"{HOME}/sources", payload | {"schedule": "manual"}, JSON).json()["id"] == key
    with QueryLimit(10):
        assert "s3cret" not in client.get(f"{HOME}/sources").text
    with QueryLimit(25):
        assert client.post(f"{HOME}/sources/{key}/read").json()["outcome"] == "unchanged"
    with QueryLimit(15):
        client.delete(f"{HOME}/sources/{key}")
    assert client.get(f"{HOME}/sources").json() == {"items": []}


@pytest.mark.slow
def test_a_landscape_is_saved_on_request_and_only_as_a_whole(ann, client_for):
    client, url, content = (
        client_for(ann),
        "/api/v1/import/landscape",
        build_zip(PAYMENTS | {"catalog-info.yaml": CATALOG}),
    )
    response = client.post(f"{url}?apply=true&filename=a.csv", "Name,From,To\nGood,a,b\nNew,a,c", "text/csv")
    assert response.json()["detail"] == "a.csv: line 3: slug: is reserved"
    with QueryLimit(15):
        assert client.post(url, content, BINARY).json()["teams"][0]["action"] == "not_allowed"
    assert not System.objects.exists()
    client.post(f"{url}?apply=true", content, BINARY)
    assert Description.objects.get().integration.slug == "shop-to-bank-till"
    assert Event.objects.filter(kind="system.added").count() == 3


def test_a_landscape_says_that_a_system_keeps_its_team(catalog, ada, client_for):
    content = (
        "apiVersion: backstage.io/v1alpha1\nkind: Component\nmetadata: {name: order-service}\nspec: {owner: payments}"
    )
    plan = client_for(ada).post("/api/v1/import/landscape?apply=true&filename=a.yaml", content, BINARY).json()
    assert [(system["action"], system["detail"]) for system in plan["systems"]] == [("exists", "checkout")]
    assert plan["notes"][-1].startswith("The file names another team for order-service.")


@pytest.mark.slow
def test_an_outdated_plan_is_refused_and_nothing_is_half_applied(catalog, ann, client_for):
    client, files = client_for(ann), {"files": {"a.json": json.dumps(sample_data.build_document())}}
    with QueryLimit(15):
        assert client.post("/api/v1/plan", files, JSON).json()["items"][0]["state"] == "new"
    with QueryLimit(25):
        assert client.post("/api/v1/apply", {**files, "states": {"a.json": "0.1"}}, JSON).status_code == 409
    assert "change_note is missing" in client.post("/api/v1/apply", {**files, "submit": True}, JSON).text
    assert not Integration.objects.exists()


def test_a_description_may_be_larger_than_other_bodies(ann, client_for):
    client = client_for(ann)
    assert client.post("/api/v1/import", {"openapi": "3.1.0", "x-long": "a" * 2_200_000}, JSON).status_code == 200
