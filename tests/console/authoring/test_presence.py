"""Who else is in a draft."""

import re
from typing import Any

import pytest
from django.test import Client
from pytest_django import Settings

from console.authoring import presence
from registry.models import Integration, Person, Review, Revision
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, SCRIPT
from tests.queries import QueryLimit

pytestmark = pytest.mark.slow

EDIT = "/integrations/orders-to-payments/edit"


@pytest.fixture
def browser(client: Client, ann: Person, integration: Integration) -> Client:
    """Ann's browser."""
    client.force_login(ann)
    return client


@pytest.fixture
def ben(db: None) -> Person:
    """Another architect."""
    return sample_data.create_person("ben", "Ben Osei", group="lead-architects")


def poll_presence(browser: Client, section: str) -> dict[str, Any]:
    response = browser.get(f"{EDIT}/{section}/here/", headers=SCRIPT)
    assert (response.status_code, response["Cache-Control"].split(",")[0]) == (200, "max-age=0")
    return dict(response.json())


def get_presence_text(body: dict[str, Any]) -> str:
    return " ".join(re.sub("<[^>]+>", " ", body["others"]).split())


@pytest.mark.long("authoring")
def test_presence_shows_other_editors_and_their_sections(
    browser: Client, draft: Revision, ben: Person, settings: Settings
) -> None:
    assert get_presence_text(poll_presence(browser, "overview")) == ""
    other = Client()
    other.force_login(ben)
    assert "Ann Archer is here too" in get_presence_text(poll_presence(other, "overview"))
    other.get(f"{EDIT}/yaml/")
    assert get_presence_text(poll_presence(browser, "overview")) == "BO Ben Osei is in YAML"
    poll_presence(other, "overview")
    seen = poll_presence(browser, "overview")
    assert get_presence_text(seen) == "BO Ben Osei is here too"
    assert seen["person"] == "ann"
    assert seen["version"].endswith(draft.etag)


def test_presence_expires_for_users_who_left(
    draft: Revision, ann: Person, ben: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    presence.arrive(draft, "overview", ben)
    assert presence.arrive(draft, "sla", ann) == [presence.Visitor("Ben Osei", "overview")]
    monkeypatch.setattr(presence, "EXPIRY_SECONDS", -1)
    assert presence.arrive(draft, "sla", ann) == []


def test_without_valkey_the_editor_works_and_shows_nobody(
    browser: Client, ben: Person, draft: Revision, settings: Settings
) -> None:
    presence.arrive(draft, "overview", ben)
    settings.REDIS_URL = "redis://127.0.0.1:1/0"
    assert browser.get(DESIGN).status_code == 200
    assert get_presence_text(poll_presence(browser, "overview")) == ""


def test_the_poll_tells_of_a_review(browser: Client, review: Review) -> None:
    assert poll_presence(browser, "overview")["version"].startswith(Revision.State.IN_REVIEW)


def test_a_reader_is_not_told_who_edits(draft, ann, mallory):
    presence.arrive(draft, "overview", ann)
    assert get_presence_text(poll_presence(sign_in(mallory), "overview")) == ""


def test_an_unknown_section_is_not_found(browser):
    assert browser.get(f"{EDIT}/nothing/here/").status_code == 404


def test_query_count(browser):
    browser.get(DESIGN)
    with QueryLimit(4):
        poll_presence(browser, "overview")
