"""Findings of one integration in relation to others, which are read from the index in their version in force."""

from collections.abc import Callable
from dataclasses import asdict
from typing import Any

import pytest
from hypothesis import given

from registry.authoring import across, integrations, lifecycle, revisions, surveys
from registry.authoring import across as landscapes
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Finding
from registry.design.rules import Owner, collect_facts
from registry.models import Environment, IndexedContract, Integration, Person, Review, Revision, SurveyFinding
from registry.review import submitting
from tests import sample_data as sample
from tests.drafts import save_section
from tests.queries import QueryLimit
from tests.strategies import records

pytestmark = pytest.mark.slow

Sign = Callable[..., None]


def build_document(name: str, consumer: str, provider: str, **policy: Any) -> dict[str, Any]:
    """Return the sample document for another integration, with this policy."""
    content = sample.build_document()
    [contract] = content["contracts"]
    contract |= {"name": name, "consumer": consumer, "provider": provider}
    for part, values in policy.items():
        contract["policy"][part] = contract["policy"][part] | values
    content["parties"][0]["system"], content["parties"][1]["system"] = consumer, provider
    return content


def list_cross_findings(integration: Integration) -> list[Finding]:
    """Return the findings across integrations for the latest version."""
    fresh = Integration.objects.select_related("current").get(pk=integration.pk)
    assert fresh.current is not None
    fresh.current.integration = fresh
    return landscapes.list_findings(fresh.current, fresh.current.record)


@pytest.fixture
def above(catalog: sample.Catalog, ann: Person) -> Integration:
    """An integration in which the shop calls orders with up to five attempts."""
    content = build_document(
        "orders-api", "shop", "order-service", retry={"max_retries": 4}, timeouts={"total_ms": 30_000}
    )
    return integrations.create(name="Shop to orders", slug="shop-to-orders", document=content, by=ann)


def test_chain_finding_shows_the_numbers_of_every_link(above: Integration, integration: Integration) -> None:
    [finding] = list_cross_findings(integration)
    assert (finding.code, finding.path) == ("chain-retries", "contracts[payments-api].policy.retry.max_retries")
    assert finding.message == (
        "5 attempts × 3 = 15 calls reach payment-service at worst: shop → order-service → payment-service."
    )
    assert [other.title for other in finding.others] == ["draft 0.1 of shop-to-orders"]
    [seen_from_above] = list_cross_findings(above)
    assert (seen_from_above.code, seen_from_above.message) == (finding.code, finding.message)
    assert [other.title for other in seen_from_above.others] == ["draft 0.1 of orders-to-payments"]


def test_version_in_force_is_compared_instead_of_a_later_draft(
    approved: Integration, above: Integration, ann: Person
) -> None:
    draft = revisions.start_draft(approved, by=ann)
    contracts = sample.build_document()["contracts"]
    contracts[0]["policy"]["retry"]["max_retries"] = 0
    save_section(draft, "contracts", contracts, by=ann, if_match=draft.etag)
    [finding] = list_cross_findings(above)
    assert [(other.title, other.state) for other in finding.others] == [("1.0 of orders-to-payments", "approved")]
    assert list_cross_findings(approved) == []


@pytest.mark.long("authoring")
def test_a_milder_approval_does_not_hide_the_figures_of_production(approved, catalog, ann, sign):
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    draft = revisions.start_draft(approved, by=ann)
    document = sample.build_document()
    document["contracts"][0]["policy"]["retry"]["max_retries"] = 1
    draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Fewer", justification="Agreed")
    sign(review, "author", "consumer_lead", "provider_lead", "platform", "approver")
    content = build_document("api", "shop", "order-service", retry={"max_retries": 5}, timeouts={"total_ms": 30_000})
    above = integrations.create(name="Shop to orders", slug="shop-to-orders", document=content, by=ann)
    surveys.run()
    [finding] = list_cross_findings(above)
    for message in (finding.message, SurveyFinding.objects.get().message):
        assert message.startswith("6 attempts × 2 = 12 calls")
        assert "still live: 6 attempts × 3 = 18 calls" in message


def test_retired_integration_is_not_compared(above: Integration, integration: Integration, ann: Person) -> None:
    assert list_cross_findings(above) != []
    lifecycle.retire(integration, by=ann, reason="Replaced")
    assert list_cross_findings(above) == []


@pytest.mark.long("authoring")
def test_index_tracks_the_compared_revision_through_the_lifecycle(review: Review, sign: Sign, ann: Person) -> None:
    def get_compared_ids() -> set[int]:
        flagged = set(IndexedContract.objects.filter(is_compared=True).values_list("revision", flat=True))
        assert flagged == set(IndexedContract.objects.compared().values_list("revision", flat=True))
        return flagged

    assert get_compared_ids() == {review.revision_id}
    sign(review)
    integration = Integration.objects.get()
    draft = revisions.start_draft(integration, by=ann)
    assert get_compared_ids() == {review.revision_id}
    later = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Again")
    sign(later)
    assert get_compared_ids() == {later.revision_id}
    lifecycle.deprecate(Integration.objects.get(), by=ann)
    assert get_compared_ids() == {later.revision_id}
    lifecycle.retire(Integration.objects.get(), by=ann, reason="Replaced")
    assert get_compared_ids() == set()


def test_unsaved_draft_is_compared(above: Integration, draft: Revision) -> None:
    unsaved = documents.parse(
        build_document("payments-api", "order-service", "payment-service", retry={"max_retries": 9})
    )
    [finding] = [candidate for candidate in revisions.check_record(draft, unsaved) if candidate.code == "chain-retries"]
    assert "5 attempts × 10 = 50 calls" in finding.message


def test_cross_warning_is_justified_and_frozen_with_the_review(
    above: Integration, draft: Revision, ann: Person
) -> None:
    key = "chain-retries contracts[payments-api].policy.retry.max_retries"
    review = submitting.submit(
        draft,
        by=ann,
        if_match=draft.etag,
        change_note="First",
        justifications={key: "The shop never retries this one."},
    )
    [frozen] = [finding for finding in review.findings if finding["key"] == key]
    assert frozen["others"] == [
        {"integration": "shop-to-orders", "version": "0.1", "state": "draft", "path": "contracts[orders-api]"}
    ]
    assert review.justifications == {key: "The shop never retries this one."}


def test_topics_and_events_are_compared_by_name_and_type(integration: Integration, ann: Person) -> None:
    def build_event_document(partitions: int, schema: str) -> dict[str, Any]:
        topics = [{"name": "orders.events", "broker": "kafka", "partitions": partitions, "retention": "P1D"}]
        events = [{"name": "order.PLACED", "type": "com.example.order.placed", "data_schema": schema}]
        return {"topics": topics, "events": events}

    first = integrations.create(
        name="First", slug="first", document=build_event_document(12, '{"type": "object"}'), by=ann
    )
    integrations.create(name="Second", slug="second", document=build_event_document(6, '{"type": "array"}'), by=ann)
    by_path = {
        finding.path: (finding.message, [other.path for other in finding.others])
        for finding in list_cross_findings(first)
    }
    assert by_path == {
        "topics[orders.events].partitions": (
            "orders.events has 12 partitions here, 6 in second.",
            ["topics[orders.events]"],
        ),
        "events[order.PLACED].data_schema": (
            "com.example.order.placed has a different schema in second.",
            ["events[order.PLACED]"],
        ),
    }


@pytest.mark.long("authoring")
def test_neighborhood_needs_no_more_queries_as_it_grows(
    above: Integration, integration: Integration, ann: Person
) -> None:
    record = documents.parse(
        sample.build_document(
            topics=[{"name": "orders.events"}], events=[{"name": "order.PLACED", "type": "com.example"}]
        )
    )
    record_facts = collect_facts(record, Owner("orders-to-payments", "0.1", "draft"))
    limit = QueryLimit(5)
    for size in (1, 30):
        for number in range(size):
            content = build_document("stock-api", "order-service", f"stock-{size}-{number}")
            integrations.create(name=f"Stock {size} {number}", slug=f"stock-{size}-{number}", document=content, by=ann)
        with limit:
            across.load_landscapes(record_facts)
    with QueryLimit(0):
        across.load_landscapes(collect_facts(DesignRecord(), Owner("empty")))


def test_oversized_neighborhood_is_cut_off_and_reported_as_a_lower_bound(
    above: Integration, integration: Integration, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(across, "MAX_REACHED", 1)
    [finding] = list_cross_findings(integration)
    assert "= at least 15 calls" in finding.message


def test_circular_calls_are_reported(catalog: sample.Catalog, ann: Person) -> None:
    ring = [f"ring-{number}" for number in range(4)]
    created = [
        integrations.create(
            name=consumer, slug=f"from-{consumer}", document=build_document("next", consumer, provider), by=ann
        )
        for consumer, provider in zip(ring, [*ring[1:], ring[0]], strict=True)
    ]
    codes = {finding.code: finding.message for finding in list_cross_findings(created[0])}
    assert codes["chain-circle"] == ("Circular calls: ring-0 → ring-1 → ring-2 → ring-3 → ring-0.")
    assert codes["chain-retries"].startswith("3 attempts × 3 × 3 = 27 calls reach ring-3 at worst: ring-0 → ring-1")


@pytest.mark.long("authoring")
@given(records())
def test_index_has_the_same_facts_as_any_record(draft: Revision, record: DesignRecord) -> None:
    """The index contains the same facts as the design record, for all items that have a unique name."""
    normalized = documents.parse(documents.dump(record))
    revisions.write(draft.integration, draft, normalized, at=draft.updated_at)
    draft.integration.save()
    expected = collect_facts(normalized, Owner("orders-to-payments", "0.1", "draft"))
    elsewhere = collect_facts(normalized, Owner("elsewhere", "0.1", "draft"))
    [around] = across.load_landscapes(elsewhere)

    def drop_path(call: Any) -> dict[str, Any]:
        return asdict(call) | {"path": ""}

    seen = [call for call in around.networks[0].numbers if call.owner.slug == "orders-to-payments"]
    assert [drop_path(call) for call in seen] == [drop_path(call) for call in expected.calls if call.is_call]
