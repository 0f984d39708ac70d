"""Settings as configuration files: the page for authors, and the section for reviewers."""

from collections.abc import Callable
from typing import Any

import pytest
from django.test import Client
from django.urls import reverse

from registry.authoring import integrations, revisions
from registry.models import Environment, Integration, Person, Review, Revision
from registry.releases.dialects import DIALECTS, find
from tests.console.browsing import text

PAGE = reverse("dialects", args=["orders-to-payments"])


def build_dialect_url(name: str) -> str:
    return reverse("dialect", args=["orders-to-payments", name])


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


def test_every_library_is_listed_with_its_differences(by_ann: Client, approved: Integration) -> None:
    page = by_ann.get(PAGE)
    page_text = text(page)
    assert all(library.label in page_text for library in DIALECTS)
    assert "Production: version 1.0, as it is live" in page_text
    assert (
        ".NET (Http.Resilience) Untested At once 1 Max retries "
        "Retry on statuses, Connect timeout, Read timeout, Idempotent, Rate limit" in page_text
    )
    assert "gRPC service config Supported None of these contracts" in page_text


@pytest.mark.long("releases")
def test_pages_default_to_the_first_production_environment(by_ann: Client, approved: Integration) -> None:
    """Pages show the first production environment, not the one that was released to last."""
    Environment.objects.create(slug="belgium", name="Belgium", position=9, is_production=True)
    assert "Production: version 1.0, as it is live" in text(by_ann.get(PAGE))
    assert "1.0 is live in Production" in text(by_ann.get(reverse("live", args=["orders-to-payments"])))


@pytest.mark.slow
@pytest.mark.parametrize("dialect", DIALECTS, ids=lambda dialect: dialect.name)
def test_library_page_shows_losses_and_offers_the_file(by_ann: Client, approved: Integration, dialect: Any) -> None:
    page = by_ann.get(build_dialect_url(dialect.name))
    assert page.status_code == 200
    reading = page.context["reading"]
    assert all(loss.instead in text(page) for loss in reading.serious)
    download = by_ann.get(f"{build_dialect_url(dialect.name)}file/?{page.context['query']}")
    assert download.content.decode() == reading.rendering.text
    ending = f'filename="orders-to-payments-production-{dialect.name}{dialect.ending}"'
    assert ending in download["Content-Disposition"]


def test_names_are_unique_unless_short_ones_are_chosen(by_ann: Client, approved: Integration) -> None:
    page_text = text(by_ann.get(build_dialect_url("nginx")))
    assert "upstream orders-to-payments--payments-api" in page_text and "/as/nginx?names=unique" in page_text
    page_text = text(by_ann.get(build_dialect_url("nginx"), {"names": "short"}))
    assert "upstream payments-api" in page_text and "Collides with" in page_text


def test_draft_can_be_previewed_in_a_dialect(by_ann: Client, approved: Integration, ann: Person) -> None:
    draft = revisions.start_draft(approved, by=ann)
    document = draft.document
    document["contracts"][0]["policy"]["circuit_breaker"]["minimum_calls"] = 1
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    served, drafted = by_ann.get(build_dialect_url("dotnet")), by_ann.get(f"{build_dialect_url('dotnet')}?revision=1.1")
    assert "Refused Minimum calls" not in text(served)
    assert "Refused Minimum calls: 1 .NET refuses less than 2: the file contains 2." in text(drafted)
    assert "version 1.1, as written" in text(drafted)


def test_the_environment_is_chosen(by_ann: Client, approved: Integration) -> None:
    assert "payments.staging.example.com" in text(by_ann.get(f"{build_dialect_url('envoy')}?environment=staging"))


@pytest.mark.parametrize("query", ["?environment=none", "?revision=9.9", "?revision=x", "?environment=%00"])
def test_unknown_environment_or_version_returns_404(by_ann: Client, approved: Integration, query: str) -> None:
    assert by_ann.get(PAGE + query).status_code == 404
    assert by_ann.get(build_dialect_url("envoy") + query).status_code == 404


def test_an_unknown_library_is_not_found(by_ann: Client, approved: Integration) -> None:
    assert find("cobol") is None
    assert by_ann.get(build_dialect_url("cobol")).status_code == 404
    assert by_ann.get(f"{build_dialect_url('cobol')}file/").status_code == 404


def test_integration_without_contracts_shows_an_empty_state(by_ann: Client, approved: Integration, ann: Person) -> None:
    integrations.create(name="Empty", slug="empty", document={}, by=ann)
    assert "There is no contract yet" in text(by_ann.get(reverse("dialects", args=["empty"])))


def test_without_environments_there_is_nothing_to_read(by_ann: Client, ann: Person, db: None) -> None:
    integrations.create(name="Alone", slug="alone", document={}, by=ann)
    assert not Environment.objects.exists()
    assert "There are no environments" in text(by_ann.get(reverse("dialects", args=["alone"]), follow=True))
    assert by_ann.get(reverse("dialect-file", args=["alone", "envoy"])).status_code == 404


@pytest.mark.long("releases")
def test_review_page_links_to_library_differences(
    client: Client, cora: Person, draft: Revision, review: Review, sign: Callable[..., None]
) -> None:
    client.force_login(cora)
    page = client.get(reverse("review", args=["orders-to-payments"]))
    assert "Check whether your library supports these settings" in text(page)
    link = f"{reverse('dialects', args=['orders-to-payments'])}?revision={review.version}"
    assert f'href="{link}"' in page.content.decode()
    assert "Kong Untested At once nothing Retry on statuses, Delays, Attempt timeout" in text(client.get(link))
