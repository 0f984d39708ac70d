"""A source of the older dead-letter queue says nothing about the one that is signed now."""

import pytest
from django.utils import timezone

from console.integration.figures import NOT_KNOWN
from registry.dead_letters import designs
from registry.models import Integration
from registry.monitoring.gates import release_checks
from registry.monitoring.promises.evidence import load_evidence
from registry.monitoring.promises.listing import check_promises
from tests import letters
from tests.console import browsing
from tests.monitoring.alerting import versions


@pytest.fixture
def topic(approved, ann, sign):
    topics = [{"name": "orders.events", "broker": "streams", "producer": "order-service", "dead_letter": "orders.dead"}]
    versions.approve(versions.Design().build_document() | {"topics": topics}, ann, sign)
    approved.refresh_from_db()
    [topic] = approved.in_force.record.topics
    return topic


@pytest.fixture(params=["signed", "older"])
def is_signed(request, approved, topic, production, ann):
    broker = letters.create_broker(production, slug=designs.to_broker_slug(topic.broker))
    place = topic.dead_letter if request.param == "signed" else "older.dead"
    letters.create_source(approved, broker, by=ann, topic=topic.name, place=place, looked_at=timezone.now(), depth=0)
    return request.param == "signed"


@pytest.mark.long("monitoring")
def test_only_the_signed_queue_meets_the_promise(is_signed, production):
    [evidence] = load_evidence(Integration.objects.all(), production).values()
    promises = check_promises(evidence.record, evidence, timezone.now())
    [promise] = [promise for promise in promises if promise.kind == "dead_letter_queue"]
    assert (promise.state, promise.is_problem) == (("holds", False) if is_signed else ("not_known", True))


def test_the_signed_queue_is_proposed(is_signed, approved, topic, production):
    places = [proposal.place for proposal in designs.propose_sources(approved, production)]
    assert places == ([] if is_signed else [topic.dead_letter])


def test_the_overview_shows_no_zero_for_a_queue_that_nobody_counts(is_signed, approved, ann):
    response = browsing.sign_in(ann).get(f"/integrations/{approved.slug}/?environment=production")
    [figure] = [figure for figure in response.context["list_figures"]() if figure.name == "letters"]
    assert figure.value == ("0" if is_signed else NOT_KNOWN)


def test_a_release_check_names_the_queue_that_it_left_out(is_signed, approved, topic, production):
    checks = release_checks.check_release(approved, approved.in_force, production)
    [check] = [check for check in checks if check.name == "dead_letters"]
    assert (check.state, topic.dead_letter in check.text) == ("passed", not is_signed)
