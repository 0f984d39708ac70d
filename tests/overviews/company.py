"""A small company that changes at random. What is live there is read from the settings API, as a service would."""

import random
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass
from datetime import date
from typing import Any

from django.test import Client
from django.utils import timezone

from registry.accounts import tokens
from registry.authoring import integrations, lifecycle, revisions
from registry.catalog import entries
from registry.models import Environment, Integration, Organisation, ReviewMode, Revision, Rollout, System
from registry.releases import instances, releases, rollouts
from registry.releases.plans.state import RolloutOptions
from registry.review import submitting
from registry.support.errors import Conflict
from tests import sample_data

SYSTEMS = ("alpha", "beta", "gamma", "delta")
ENVIRONMENTS = ("staging", "production")
SLUGS = ("first", "second", "third")
STEPS = ("draft", "approve", "approve", "promote", "roll_out", "roll_out", "end_rollout", "roll_back")


@dataclass(frozen=True)
class Design:
    consumer: str
    provider: str
    classification: str


@dataclass(frozen=True)
class Served:
    slug: str
    environment: str
    version: str
    design: Design


def build_document(design: Design, number: int = 0) -> dict[str, Any]:
    """The provider also publishes an event on a topic, and each system has a team of its own."""
    consumer, provider = design.consumer, design.provider
    document = sample_data.build_document()
    document["overview"]["type"] = "bidirectional"
    document["overview"]["impact_if_down"] = f"{consumer} misses {provider}."
    for party, system in zip(document["parties"], (consumer, provider), strict=True):
        party.update(system=system, team=f"{system}-team", contact=f"signed-{system}@example.com")
    contract = document["contracts"][0]
    contract.update(consumer=consumer, provider=provider, classification=design.classification)
    contract["policy"]["timeouts"]["total_ms"] += number
    del contract["base_urls"][0]
    document["topics"] = [
        {"name": f"{provider}.events", "producer": provider, "consumer_groups": [consumer], "broker": "kafka"}
    ]
    event = {"name": "Changed", "source": "/x", "type": f"com.example.{provider}", "topic": f"{provider}.events"}
    document["events"] = [event | {"published_by": provider, "consumed_by": [consumer], "classification": "public"}]
    return document


class Company:
    def __init__(self, ada, ann, zoe, seed=0):
        self.ada, self.ann, self.zoe = ada, ann, zoe
        self.random = random.Random(seed)
        self.designs: dict[str, Design] = {}
        self.retired: set[str] = set()
        self.history: dict[date, set[Served]] = defaultdict(set)
        Organisation.objects.create(pk=1, review_mode=ReviewMode.ONE_APPROVER, requires_completeness=False)
        staging = entries.save_environment(slug="staging", name="Staging", by=ada)
        self.production = entries.save_environment(
            slug="production", name="Production", position=1, is_production=True, promoted_from=staging, by=ada
        )
        self.secrets: list[str] = []
        for slug in SYSTEMS:
            lead = sample_data.create_person(f"{slug}-lead", f"{slug.title()} Lead", group="architects")
            team = entries.save_team(
                slug=f"{slug}-team", name=f"Team {slug}", contact=f"{slug}@example.com", leads=[lead], by=ada
            )
            system = entries.save_system(slug=slug, name=slug, team=team, by=ada)
            for environment in Environment.objects.all():
                _, secret = tokens.issue_service(name=slug, system=system, environment=environment, by=ada)
                self.secrets.append(secret)

    def read_served(self) -> set[Served]:
        served = set()
        for secret in self.secrets:
            response = Client().get("/api/v1/settings", headers={"Authorization": f"Bearer {secret}"})
            for settings in response.json()["integrations"].values():
                if settings["integration"] in self.retired:
                    continue
                for side in (settings, settings.get("rollout", settings)):
                    design = self.designs[side["content_hash"]]
                    served.add(Served(settings["integration"], settings["environment"], side["revision"], design))
        self.history[timezone.now().date()] |= served
        return served

    def choose_steps(self, count):
        steps = [(step, slug) for slug in SLUGS[:2] for step in ("approve", "promote")]
        steps += [("roll_out", "second"), ("draft", "first"), ("approve", "first"), ("end_rollout", "second")]
        steps += [(self.random.choice(STEPS), self.random.choice(SLUGS)) for _ in range(count)]
        steps.insert(-2, ("retire", "first"))
        return steps

    def take(self, step, slug):
        """Take the step if it is possible."""
        if slug in self.retired:
            return
        if step != "draft" and not Integration.objects.filter(slug=slug, state="active").exists():
            step = "approve"
        with suppress(Conflict):
            getattr(self, step)(slug)

    def draft(self, slug, design=None, document=None):
        if design is None:
            consumer, provider = self.random.sample(SYSTEMS, 2)
            design = Design(consumer, provider, self.random.choice(("personal", "internal")))
        document = document or build_document(design, len(self.designs))
        if integration := Integration.objects.filter(slug=slug).first():
            draft = integration.revisions.latest("number")
            if not draft.may_change:
                draft = revisions.start_draft(integration, by=self.ann)
            draft = revisions.save(draft, document, by=self.ann, if_match=draft.etag)
        else:
            draft = integrations.create(name=slug, slug=slug, document=document, by=self.ann).revisions.get()
        self.designs[draft.content_hash] = design
        return draft

    def submit(self, slug, design=None, document=None):
        draft = self.draft(slug, design, document)
        assert not [finding.message for finding in revisions.list_findings(draft) if finding.severity == "error"]
        notes = {
            finding.key: "It is a test." for finding in revisions.list_findings(draft) if finding.severity != "hint"
        }
        return submitting.submit(draft, by=self.ann, if_match=draft.etag, change_note="Next", justifications=notes)

    def approve(self, slug, design=None, document=None):
        self.sign(self.submit(slug, design, document))

    def sign(self, review):
        sample_data.make_signer({"author": self.ann, "approver": self.zoe})(review)

    def promote(self, slug):
        releases.promote(Integration.objects.get(slug=slug), self.production, by=self.zoe)

    def roll_out(self, slug):
        """A rollout can't remove a system, so the new version swaps the sides."""
        before = releases.get_in_force(Integration.objects.get(slug=slug), self.production)
        if before is None:
            self.promote(slug)
            return
        old = self.designs[before.content_hash]
        self.approve(slug, Design(old.provider, old.consumer, self.random.choice(("personal", "internal"))))
        counters = {"payments-api": instances.Counters(100, 0)}
        for name in ("one", "two"):
            instances.report(
                system=System.objects.get(slug=old.consumer),
                environment=self.production,
                instance=f"{slug}-{name}",
                sdk="integration-registry-sdk-node/0.1.0",
                started_at=timezone.now(),
                integrations={slug: instances.IntegrationReport(before.number, before.content_hash, counters=counters)},
                features=frozenset({"rollouts"}),
            )
        rollouts.start(
            Revision.objects.get(integration__slug=slug, state="approved"),
            self.production,
            RolloutOptions(),
            by=self.zoe,
        )

    def end_rollout(self, slug):
        for rollout in Rollout.objects.running().filter(integration__slug=slug):
            self.random.choice((rollouts.complete, rollouts.roll_back))(rollout, by=self.zoe)

    def roll_back(self, slug):
        release = self.random.choice(list(Integration.objects.get(slug=slug).releases.order_by("id")))
        releases.roll_back(release, by=self.zoe, reason="It failed.")

    def retire(self, slug):
        lifecycle.retire(Integration.objects.get(slug=slug), by=self.ann, reason="It was replaced.")
        self.retired.add(slug)
