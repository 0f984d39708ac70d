"""What happened in operation, in one list."""

from datetime import timedelta

from django.utils import timezone
from model_bakery import baker

from registry.models import Alert, Integration, Person, SyntheticCheckOutage
from registry.monitoring import synthetic_checks, timeline
from registry.releases import overrides
from registry.support import shortening
from tests.sample_data import Catalog


def test_releases_overrides_alerts_and_outages_are_in_order(
    approved: Integration, catalog: Catalog, oncall: Person, ada: Person
) -> None:
    production, now = catalog.environments["production"], timezone.now()
    baker.make(Alert, integration=approved, environment=production, started_at=now + timedelta(hours=1))
    patch = {"contracts": {"payments-api": {"timeouts": {"read_ms": 900}}}}
    overrides.begin(approved, production, patch=patch, reason="Slow", minutes=15, by=oncall)
    check = synthetic_checks.start(approved, production, "payments-api", path="/payments/1", by=ada)
    baker.make(SyntheticCheckOutage, synthetic_check=check, started_at=now + timedelta(hours=2))

    entries = timeline.list_latest(approved, environment=production)
    assert [entry.kind for entry in entries] == ["outage", "alert", "release", "release"]
    assert [entry.row.kind for entry in entries[2:]] == ["overridden", "approval"]
    assert {entry.environment for entry in entries} == {production}
    with shortening.collect(None) as omissions:
        assert [entry.kind for entry in timeline.list_latest(approved, limit=2)] == ["outage", "alert"]
    assert omissions.nouns == {"events"}
    earlier = timeline.list_latest(approved, environment=production, until=timezone.now() + timedelta(minutes=1))
    assert [entry.kind for entry in earlier] == ["release", "release"]
