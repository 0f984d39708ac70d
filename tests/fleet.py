"""Instances that report as the SDKs do, for tests of rollouts."""

import json
from collections import Counter
from datetime import datetime
from typing import Any

from django.utils import timezone

from registry.delivery.rollouts import hash_instance_name
from registry.models import Environment, Integration, Person, Release, Rollout, System
from registry.releases import instances, releases, rollouts
from registry.releases.instances import Counters, IntegrationReport
from registry.releases.plans.state import RolloutOptions

SLUG = "orders-to-payments"


class Fleet:
    """Four instances in production, which is returned to version 1.0 so that 1.1 can be rolled out."""

    def __init__(self, by: Person) -> None:
        self.by, self.started_at = by, timezone.now()
        self.integration = Integration.objects.get(slug=SLUG)
        self.environment = Environment.objects.get(slug="production")
        self.old, self.new = (self.integration.revisions.get(major=1, minor=minor) for minor in (0, 1))
        self.totals: dict[str, Counter[str]] = {f"orders-{number}": Counter() for number in range(4)}
        releases.publish(self.old, self.environment, by=by)
        self.call()

    def read_served_settings(self) -> Any:
        newest = Release.objects.filter(integration=self.integration, environment=self.environment).latest("number")
        return json.loads(bytes(newest.body))

    def start(self, **plan: int) -> Rollout:
        """Start a rollout. The next reports contain failures from before it, which must not count."""
        rollout = rollouts.start(self.new, self.environment, RolloutOptions(**plan), by=self.by)
        self.call(failures=100)
        return rollout

    def call(self, at: datetime | None = None, **with_new_version: int) -> None:
        """Report 100 more calls of each instance, with other counts for those that use the new version."""
        served = self.read_served_settings()
        for name, totals in self.totals.items():
            is_chosen = hash_instance_name(name) in served.get("rollout", {}).get("instances", ())
            totals.update({"calls": 100} | (with_new_version if is_chosen else {}))
            version = served["rollout"] if is_chosen else served
            succeeded = totals["calls"] - totals["failures"] - totals["declined"]
            counters = {
                "payments-api": Counters(
                    totals["calls"], totals["failures"], rejected=totals["rejected"], succeeded=succeeded
                )
            }
            self.report(name, IntegrationReport(served["release"], version["content_hash"], counters=counters), at)

    def report(self, name: str, reported: IntegrationReport, at: datetime | None = None) -> None:
        instances.report(
            system=System.objects.get(slug="order-service"),
            environment=self.environment,
            instance=name,
            sdk="integration-registry-sdk-node/0.1.0",
            started_at=self.started_at,
            integrations={SLUG: reported},
            features=frozenset({"rollouts"}),
            now=at,
        )
