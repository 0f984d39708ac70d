"""The verification page, and the evidence to download."""

import zipfile
from io import BytesIO
from typing import Any

import pytest
from django.test import Client

from registry.models import Integration, Person, Release, Review
from registry.review import evidence
from tests.console.browsing import markup
from tests.queries import QueryLimit


@pytest.fixture
def by_mallory(client: Client, mallory: Person) -> Client:
    """A client of a user without any rights, because every user may verify signatures."""
    client.force_login(mallory)
    return client


def test_verification_page_lists_signers_and_statements(by_mallory: Client, approved: Integration) -> None:
    digest = Review.objects.get().content_hash
    with QueryLimit(10):
        page = markup(by_mallory.get(f"/verify/{digest}/"))
    for expected in (
        "Unchanged since it was signed.",
        "Zoe Zimmer",
        "I approve this design record as a whole",
        ">Live</span>",
    ):
        assert expected in page


@pytest.mark.parametrize("form", ['"{}-{}"', "{}-{}"])
def test_an_etag_leads_to_the_page_of_its_text(by_mallory: Client, approved: Integration, form: str) -> None:
    release = Release.objects.filter(environment__slug="production").get()
    response = by_mallory.get("/verify/", {"hash": form.format(release.number, release.sha256)}, follow=True)
    assert response.redirect_chain == [(f"/verify/{release.sha256}/", 302)]
    assert "This is release 1 of Orders to payments in Production." in markup(response)


def test_a_forged_text_is_marked(by_mallory: Client, approved: Integration, without_triggers: Any) -> None:
    without_triggers("UPDATE registry_signoff SET printed_name = 'Somebody Else' WHERE role = 'approver'")
    page = by_mallory.get(f"/verify/{Review.objects.get().content_hash}/").content.decode()
    assert "Some content differs from what was signed." in page
    assert "Unchanged since it was signed." not in page


@pytest.mark.parametrize(
    ("typed", "message"),
    [
        ("0" * 64, "No review or release has"),
        ("nonsense", "Not a valid hash"),
        ("\x00<b>", "Not a valid hash"),
    ],
)
def test_unknown_or_invalid_hash_returns_404_with_a_message(by_mallory: Client, typed: str, message: str) -> None:
    response = by_mallory.get("/verify/", {"hash": typed}, follow=True)
    assert response.status_code == 404
    assert message in response.content.decode()


def test_page_without_a_hash_shows_the_public_keys(by_mallory: Client) -> None:
    response = by_mallory.get("/verify/")
    assert (response.status_code, "Public keys" in response.content.decode()) == (200, True)


def test_evidence_downloads_as_a_zip_file(by_mallory: Client, approved: Integration) -> None:
    review = Review.objects.select_related("integration", "revision").get()
    response = by_mallory.get(f"/integrations/orders-to-payments/evidence/?review={review.pk}")
    assert response["Content-Disposition"] == 'attachment; filename="evidence-orders-to-payments-1.0.zip"'
    with zipfile.ZipFile(BytesIO(response.content)) as archive:
        assert archive.testzip() is None
        assert f"{evidence.build_folder_name(review)}/check.py" in archive.namelist()


@pytest.mark.parametrize("query", ["?review=999999", "?review=x", "?review=99999999999999999999"])
def test_evidence_of_an_unknown_review_returns_404(by_mallory: Client, approved: Integration, query: str) -> None:
    assert by_mallory.get(f"/integrations/orders-to-payments/evidence/{query}").status_code == 404


def test_evidence_and_verification_require_sign_in(client: Client, approved: Integration) -> None:
    assert client.get("/integrations/orders-to-payments/evidence/")["Location"].startswith("/sign-in/")
    assert client.get("/verify/")["Location"].startswith("/sign-in/")
