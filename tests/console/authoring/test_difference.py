"""Comparison of any two versions in the console."""

from typing import Any

import pytest
from django.test import Client

from registry.authoring import integrations, revisions
from registry.models import Integration, Person, Review, Revision
from registry.review import reviews, submitting
from tests import sample_data
from tests.console.browsing import text
from tests.console.document.blocks import parse, read_text
from tests.drafts import save_section
from tests.queries import QueryLimit

BASE = "/integrations/orders-to-payments"
DIFF = f"{BASE}/diff/"


@pytest.fixture
def drafted(approved: Integration, ann: Person) -> Revision:
    """A draft 1.1 that renames the contract, adds retries and rewords the purpose."""
    draft = revisions.start_draft(approved, by=ann)
    document = sample_data.build_document()
    document["overview"]["purpose"] = "Take the customer's money twice when an order is placed."
    document["contracts"][0]["name"] = "payments"
    document["contracts"][0]["policy"]["retry"]["max_retries"] = 5
    return revisions.save(draft, document, by=ann, if_match=draft.etag)


@pytest.fixture
def by_ann(client: Client, ann: Person) -> Client:
    client.force_login(ann)
    return client


def list_changes(page: Any) -> list[str]:
    changes = []
    for row in parse(page.content).select(".listed-change"):
        values = " ".join(read_text(cell) for cell in row.select("td:not(.change-effect)"))
        changes.append(f"{read_text(row.th)}: {values}")
    return changes


def test_draft_is_compared_with_its_base_version(drafted: Revision, by_ann: Client) -> None:
    page = by_ann.get(DIFF)
    assert list_changes(page) == list_changes(by_ann.get(f"{DIFF}?from=in-force&to=draft"))
    assert list_changes(page) == [
        "Contract payments, Name: payments-api payments",
        "Max retries: 2 5",
        "Overview, Purpose: Take the customer's money oncetwice when an order is placed.",
    ]
    assert text(page).lower().count("worst-case time per call 6.6 s → 10 s") == 1


@pytest.mark.long("authoring")
def test_unchanged_blocks_can_be_unfolded(drafted: Revision, by_ann: Client) -> None:
    assert "checkout@example.com" not in text(by_ann.get(DIFF))
    assert "checkout@example.com" in text(by_ann.get(DIFF, {"show": "all"}))


@pytest.mark.long("authoring")
def test_two_rounds_of_one_revision_are_compared(review: Review, ann: Person, by_ann: Client) -> None:
    reviews.withdraw(review, by=ann, reason="One thing more")
    draft = Revision.objects.get(pk=review.revision_id)
    draft = save_section(draft, "sla", {"rto": "PT1H"}, by=ann, if_match=draft.etag)
    page = by_ann.get(f"{DIFF}?from=0.1&to=0.2")
    assert list_changes(page) == ["Service levels, RTO (acceptable downtime): empty 1 h"]
    assert "0.1 Withdrawn → 0.2 Draft" in text(page)
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="With an RTO")
    assert list_changes(by_ann.get(f"{DIFF}?from=0.1&to=0.2")) == list_changes(page)


def test_formatting_only_difference_is_shown(approved: Integration, ann: Person, by_ann: Client) -> None:
    document = sample_data.build_document()
    document["contracts"][0]["operations"][0]["request_example"] = '{"a": 1, "b": 2}'
    other_integration = integrations.create(name="Other", slug="other", document=document, by=ann)
    assert other_integration.current
    review = submitting.submit(
        other_integration.current, by=ann, if_match=other_integration.current.etag, change_note="First"
    )
    reviews.withdraw(review, by=ann, reason="Layout")
    document["contracts"][0]["operations"][0]["request_example"] = '{\n  "b": 2,\n  "a": 1\n}'
    draft = Revision.objects.get(pk=review.revision_id)
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    page = text(by_ann.get("/integrations/other/diff/?from=0.1&to=0.2"))
    assert "1 change" in page
    assert "Request example changed" in page


def test_identical_versions_show_no_differences(approved: Integration, by_ann: Client) -> None:
    assert "No differences" in text(by_ann.get(f"{DIFF}?from=1.0&to=1.0"))


def test_diff_page_query_counts(drafted: Revision, by_ann: Client) -> None:
    for query in ("", "?from=1.0&to=1.1"):
        with QueryLimit(10):
            by_ann.get(DIFF + query)


@pytest.mark.parametrize("query", ["from=x", "to=9.9", "from=%00&to=1.0", "from=1.99999999999", "to=١.٠"])
def test_unknown_version_returns_404(approved: Integration, by_ann: Client, query: str) -> None:
    assert by_ann.get(f"{DIFF}?{query}").status_code == 404
