"""A line that only states a fact doesn't keep the settings of its contract out."""

import pytest

from registry.importers import read

from .document_shapes import CONTRACT

TIMEOUT = "#### Timeout Configuration\n\nRead timeout: 7s\n\n"
URL = "https://refunds.example.com/v1"


def read_page(above="", below=""):
    return read(f"{CONTRACT}{above}\n\n{TIMEOUT}{below}", "page.md")


def has_timeout(imported):
    return "policy" in imported.document["contracts"][0]


@pytest.mark.parametrize(
    "line",
    [
        f"**Base URL:** {URL}",
        f"- Base URL (EU): `{URL}`",
        f"Staging URL: <{URL}>",
        f"**Runbook:** {URL} | **Owner:** Payments team",
        "Contact: refunds@example.com",
        "API version: v2",
    ],
)
def test_a_fact_stays_text_and_limits_nothing(line):
    imported = read_page(line)
    assert has_timeout(imported)
    assert line in imported.document["notes"][0]["text"]


@pytest.mark.parametrize(
    "line",
    [
        f"Applies to: {URL}",
        "Umgebung: Abnahme",
        f"Base URL: {URL} and all values below are for the pilot",
        f"Base URL (only for the pilot): {URL}",
        f"**Runbook:** {URL} | **Status:** Rejected",
        "Version: old",
        "Owner: Sam, who rejected these values",
    ],
)
def test_another_labeled_line_may_limit_the_settings(line):
    assert not has_timeout(read_page(line))


def test_a_fact_among_the_values_may_be_their_caption():
    assert not has_timeout(read_page(below=f"Staging URL: {URL}"))


def test_a_base_url_that_names_its_environment_fills_its_field():
    imported = read_page(f"**Base URL (production):** {URL}\n**Base URL (Staging):** {URL}-beta")
    assert imported.document["contracts"][0]["base_urls"] == [
        {"environment": "production", "url": URL},
        {"environment": "staging", "url": f"{URL}-beta"},
    ]
    assert has_timeout(imported) and "notes" not in imported.document
