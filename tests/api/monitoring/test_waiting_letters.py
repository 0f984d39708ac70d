"""The dead letters that wait for a person, in each reading mode."""

from datetime import timedelta
from typing import Any

import pytest
from django.test import Client
from django.utils import timezone

from registry.dead_letters import ledger
from registry.models import DeadLetter, DeadLetterSource, Environment, HealthPoint, Integration, Person, RedriveJob
from registry.models.monitoring import history
from registry.monitoring import sampling
from tests import letters
from tests.api.monitoring.scraping import scrape_metrics

pytestmark = pytest.mark.long("dead_letters")

GAUGE = "registry_dead_letters_waiting{environment=production,integration=orders-to-payments,place=dead}"


def add_source(integration: Integration, by: Person, **fields: Any) -> DeadLetterSource:
    broker = letters.create_broker(Environment.objects.get(slug="production"))
    return letters.create_source(integration, broker, by=by, place="dead", **fields)


def count_waiting(client: Client) -> float | None:
    """Return the metric, which must be the number on the monitoring page."""
    ledger.check()
    waiting = scrape_metrics(client).get(GAUGE)
    HealthPoint.objects.all().delete()  # A minute keeps its highest count.
    sampling.sample()
    rows = history.load_last_hour(Integration.objects.get(), {})
    assert [row.get("dead_letters") for place, row in rows.items() if place.slug == "production"] == [waiting]
    return waiting


@pytest.mark.parametrize(("mode", "depth"), [("cursor", 2), ("consume", 0), ("consume", 2)])
def test_collected_messages_wait_until_they_are_decided(
    approved: Integration, ops: Person, client: Client, mode: str, depth: int
) -> None:
    source = add_source(approved, ops, mode=mode, depth=depth)
    first, second = letters.create_letter(source), letters.create_letter(source)
    assert count_waiting(client) == 2
    letters.create_redrive_attempt(first, by=ops)
    assert ledger.move(second, DeadLetter.State.PARKED, by=ops, reason="For the next release")
    assert count_waiting(client) == 0


@pytest.mark.parametrize("depth", [7, 0, None])
def test_the_brokers_count_is_used_where_nothing_is_read(
    approved: Integration, ops: Person, client: Client, depth: int | None
) -> None:
    add_source(approved, ops, mode="counts", depth=depth)
    assert count_waiting(client) == depth


@pytest.mark.parametrize(("mode", "expected"), [("cursor", 5), ("consume", 6)])
def test_messages_that_cannot_be_collected_wait_too(
    approved: Integration, ops: Person, client: Client, mode: str, expected: int
) -> None:
    hour_ago = timezone.now() - timedelta(hours=1)
    letters.create_letter(add_source(approved, ops, mode=mode, depth=5, read_through_at=hour_ago))
    assert count_waiting(client) == expected


def test_messages_of_a_paused_redrive_wait(approved: Integration, ops: Person, client: Client) -> None:
    source = add_source(approved, ops)
    letters.create_redrive_attempt(letters.create_letter(source), by=ops)
    assert ledger.move(letters.create_letter(source), DeadLetter.State.QUEUED)
    assert count_waiting(client) == 0
    RedriveJob.objects.update(state=RedriveJob.State.PAUSED, paused_because="Too many failed again.")
    assert count_waiting(client) == 1
