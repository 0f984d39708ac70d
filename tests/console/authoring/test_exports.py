"""Exports of a design record, shown in the browser or downloaded."""

import json

import pytest
import yaml
from django.test import Client

from registry.design.record import documents
from registry.models import Integration, Person

pytestmark = pytest.mark.quick

PAGE = "/integrations/orders-to-payments/exports/"


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


@pytest.mark.slow
@pytest.mark.parametrize("headers", [{}, {"HX-Request": "true"}])
def test_menu_lists_only_exports_with_content(approved: Integration, by_ann: Client, headers: dict[str, str]) -> None:
    page = by_ann.get(PAGE, headers=headers, follow=True).text
    names = ("all.zip", "markdown", "html", "yaml", "json", "topology", "saga")
    assert [name for name in names if f"{PAGE}{name}/?revision=1.0" not in page] == ["saga"]


@pytest.mark.slow
def test_only_plain_text_is_shown_in_the_browser(approved: Integration, by_ann: Client) -> None:
    response = by_ann.get(f"{PAGE}yaml/?view=1")
    assert (response["Content-Type"], response.get("Content-Disposition")) == ("text/plain; charset=utf-8", None)
    assert response.content == by_ann.get(f"{PAGE}yaml/").content
    assert by_ann.get(f"{PAGE}html/?view=1")["Content-Disposition"].startswith("attachment")


def test_markdown_carries_the_history_and_five_signatures(approved: Integration, by_ann: Client) -> None:
    response = by_ann.get(f"{PAGE}markdown/")
    text = response.content.decode()
    assert response["Content-Type"] == "text/markdown; charset=utf-8"
    assert response["Content-Disposition"] == 'attachment; filename="orders-to-payments-1.0.md"'
    assert "**Version:** 1.0" in text
    assert "| 1.0 |" in text
    assert text.count("Ed25519 ") == 5


@pytest.mark.parametrize(("name", "read"), [("json", json.loads), ("yaml", yaml.safe_load)])
def test_json_and_yaml_exports_round_trip(approved: Integration, by_ann: Client, name: str, read: object) -> None:
    document = read(by_ann.get(f"{PAGE}{name}/").content)  # type: ignore[operator]
    assert approved.current is not None
    assert documents.hash_content(documents.parse(document)) == approved.current.content_hash


@pytest.mark.parametrize("address", [f"{PAGE}saga/", f"{PAGE}word/", f"{PAGE}?revision=9.9", f"{PAGE}json/?revision=x"])
def test_unknown_export_or_version_returns_404(approved: Integration, by_ann: Client, address: str) -> None:
    assert by_ann.get(address).status_code == 404


def test_a_printed_page_bears_name_version_and_hash(approved: Integration, by_ann: Client) -> None:
    assert approved.current is not None
    response = by_ann.get("/integrations/orders-to-payments/paper.css?revision=1.0")
    assert response["Content-Type"] == "text/css; charset=utf-8"
    for label in ("Orders to payments", "Version 1.0 · Approved", f"sha256 {approved.current.content_hash}"):
        assert f'content: "{label}"' in response.content.decode()
