"""The badge for README files is read without signing in, by those who know its URL."""

from urllib.parse import urlsplit
from xml.etree import ElementTree

import pytest
from django.test import Client
from django.urls import reverse

from api.monitoring.badge import draw
from registry.models import Integration, Person
from registry.monitoring import badges
from registry.releases import overrides
from tests.console.browsing import sign_in
from tests.sample_data import Catalog


def read(url: str) -> str:
    parts = urlsplit(url)
    response = Client().get(f"{parts.path}?{parts.query}")
    assert response.status_code == 200
    assert response["Content-Type"] == "image/svg+xml"
    title = ElementTree.fromstring(response.content).find("{http://www.w3.org/2000/svg}title")
    assert title is not None
    return title.text or ""


def test_badge_shows_whether_newest_version_can_be_released(
    approved: Integration, catalog: Catalog, oncall: Person
) -> None:
    url = badges.build_url(approved.slug, "production")
    assert read(url) == "Production: 1.0 can be released"
    patch = {"contracts": {"payments-api": {"timeouts": {"read_ms": 900}}}}
    overrides.begin(approved, catalog.environments["production"], patch=patch, reason="x", minutes=15, by=oncall)
    assert read(url) == "Production: 1.0 blocked: override"
    page = sign_in(oncall).get(reverse("integration", args=[approved.slug]), {"show": "checks"}).content.decode()
    assert url.replace("&", "&amp;") in page


@pytest.mark.parametrize("place", ["staging", "production"])
def test_a_key_only_opens_its_own_badge(approved: Integration, place: str) -> None:
    key = urlsplit(badges.build_url("another", place)).query
    assert Client().get(f"/api/v1/integrations/{approved.slug}/badges/{place}.svg?{key}").status_code == 404


def test_badge_escapes_markup_in_names() -> None:
    title = ElementTree.fromstring(draw("A & <b>", '1.0 "ready"', "#000"))[0]
    assert title.text == 'A & <b>: 1.0 "ready"'
