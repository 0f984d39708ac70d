"""Takes the model's steps in a real registry: through its pages and its API, with instances that report."""

import json
import re
from collections import Counter
from datetime import timedelta
from itertools import pairwise
from typing import Any
from urllib.parse import urlencode

from django.test import Client
from django.utils import timezone

from registry.accounts import tokens
from registry.authoring import lifecycle, revisions
from registry.delivery.rollouts import hash_instance_name
from registry.models import Environment, Integration, Notice, Override, Release, Rollout, ScheduledRelease
from registry.monitoring import alerts
from registry.releases import instances, overrides, rollouts, schedules
from registry.review import submitting
from tests import sample_data
from tests.console import browsing
from tests.registry.releases.sequences import documents
from tests.registry.releases.sequences.model import ENVIRONMENTS
from tests.registry.releases.sequences.steps import APPROVERS, FIRST_DESIGN, ON_CALL

SLUG = "orders-to-payments"
API, PAGES = f"/api/v1/integrations/{SLUG}", f"/integrations/{SLUG}"
QUICK_OVERRIDES = {0: "stop-retries", "open": "open-breaker", "closed": "close-breaker"}
REASON = {"reason": "It is time"}


def connect(issued):
    return Client(headers={"authorization": f"Bearer {issued[1]}"})


class Installation:
    """`plan` is what the API said before the last step, and `page` the text of the page on which it was taken."""

    def __init__(self, catalog, ada, ann, zoe, sign, monkeypatch):
        self.ann, self.sign, self.system = ann, sign, catalog.systems["order-service"]
        self.start = self.now = timezone.now().replace(second=0, microsecond=0) + timedelta(minutes=1)
        monkeypatch.setattr(timezone, "now", lambda: self.now)
        self.environments = catalog.environments
        for source, name in pairwise(ENVIRONMENTS):
            promotion = {"release_policy": "promote", "promoted_from": self.environments[source]}
            Environment.objects.filter(slug=name).update(**promotion)
        self.people = {"zoe": zoe}
        for group, names in (("approvers", APPROVERS), ("on-call", ON_CALL)):
            self.people |= {
                name: sample_data.create_person(name, f"{name.title()} Test", group=group) for name in names
            }
        self.clients = {
            name: connect(tokens.issue_personal(name="ci", person=person, by=person))
            for name, person in self.people.items()
        }
        self.services = {
            name: connect(tokens.issue_service(name="ci", system=self.system, environment=environment, by=ada))
            for name, environment in self.environments.items()
        }
        self.versions = ["1.0"]
        self.processes = dict.fromkeys(ENVIRONMENTS, (self.start, list(FIRST_DESIGN)))
        self.calls: Counter[str] = Counter()
        self.plan: Any = None
        self.page: str | None = None
        self.prefers_pages = self.prefers_api = False
        self.wait("local", 0)

    def take(self, action, environment, **arguments):
        """Return whether the registry accepted the step."""
        self.now += timedelta(seconds=1)
        self.plan = self.page = None
        Notice.objects.all().delete()
        response = getattr(self, action)(environment, **arguments)
        assert response is None or response.status_code in (200, 201, 302, 400, 409, 422)
        return response is None or response.status_code < 400

    def fetch(self, environment):
        return self.services[environment].get(f"/api/v1/settings/{SLUG}").json()

    def read(self, environment):
        body = self.fetch(environment)
        override = body.get("override", {})
        afterwards = body["contracts"] | override.get("afterwards", {}).get("contracts", {})
        return {
            "version": self.versions.index(body["revision"]),
            "contracts": documents.read_contracts(body["contracts"]),
            "override_ends_s": documents.read_seconds(override.get("expires_at"), self.start),
            "afterwards": documents.read_contracts(afterwards),
            "rollout": documents.read_contracts(body["rollout"]["contracts"]) if "rollout" in body else None,
        }

    def list_work(self):
        rows = {
            "override": Override.objects.running().values_list("environment__slug", "begun_by__username"),
            "rollout": Rollout.objects.running().values_list("environment__slug", "started_by__username"),
            "schedule": ScheduledRelease.objects.waiting().values_list("environment__slug", "scheduled_by__username"),
        }
        return {(kind, *row) for kind in rows for row in rows[kind]}

    def was_told(self, kind, environment, owner):
        notices = Notice.objects.filter(person__username=owner, title__icontains=kind)
        return notices.filter(title__icontains=environment).exists()

    def read_plan(self, action, environment, **query):
        response = self.clients["zoe"].get(
            f"{API}/release-plan", {"action": action, "environment": environment} | query
        )
        assert response.status_code == 200, response.content
        self.plan = response.json()

    def post(self, by, path, **body):
        return self.clients[by].post(f"{API}/{path}", body, content_type="application/json")

    def post_confirmed(self, by, path, **body):
        """Send the digest only after a refusal, which has to come for each plan with a risk, and name it."""
        risks = [f"drops .*{contract['name']}" for contract in self.plan["lost_contracts"]]
        risks = risks or [f"{undone['revision']} was rolled back" for undone in self.plan["undone_rollbacks"]]
        response = self.post(by, path, **body)
        if self.plan["objection"] or not risks:
            return response
        assert response.status_code == 409
        assert all(re.search(risk, response.json()["detail"]) for risk in risks), response.json()
        return self.post(by, path, **body, plan=self.plan["digest"])

    def open(self, by, path, **query):
        """Return a function that sends the page's form. It confirms what the page asks, unless `confirms` is false."""
        browser, url = browsing.sign_in(self.people[by]), f"{PAGES}/{path}/?{urlencode(query)}"
        page = browser.get(url)
        assert page.status_code == 200
        self.page = browsing.text(page)
        confirmations = dict(re.findall(r'type="checkbox" name="(\w+)" value="(\w+-confirmed)"', browsing.markup(page)))
        fields = browsing.form(page) or browsing.form(page, "roll-back")
        return lambda confirms=True, **typed: browser.post(url, fields | (confirmations if confirms else {}) | typed)

    def submit(self, design):
        draft = revisions.start_draft(Integration.objects.get(), by=self.ann)
        document = documents.build_document(design, len(self.versions))
        draft = revisions.save(draft, document, by=self.ann, if_match=draft.etag)
        reasons = {finding.key: "It is a test." for finding in revisions.list_findings(draft)}
        review = submitting.submit(draft, by=self.ann, if_match=draft.etag, change_note="Next", justifications=reasons)
        self.sign(review, "author", "consumer_lead", "provider_lead", "platform")
        return review

    def approve(self, environment, design):
        review = self.submit(design)
        self.read_plan("approve", environment)
        if self.prefers_pages:
            assert self.open("zoe", "review/sign/approver")(password="zoe").status_code == 302
        else:
            self.sign(review, "approver")
        self.versions.append(Integration.objects.get().revisions.latest("number").version)

    def open_release(self, environment, version, by):
        return self.open(by, "live/release", environment=environment, version=self.versions[version])

    def publish(self, environment, version, by):
        target = {"environment": environment, "revision": self.versions[version]}
        self.read_plan("publish", **target)
        if self.prefers_api:
            return self.post_confirmed(by, "releases/publish", **target)
        return self.open_release(environment, version, by)()

    def promote(self, environment, version, by):
        target = {"environment": environment, "revision": self.versions[version]}
        self.read_plan("promote", **target)
        return self.post_confirmed(by, "releases/promote", **target)

    def roll_back(self, environment, version, by):
        major, minor = self.versions[version].split(".")
        earlier = Release.objects.filter(environment__slug=environment, revision__major=major, revision__minor=minor)
        target = {"environment": environment, "to": earlier.latest("number").number}
        self.read_plan("roll_back", **target)
        if self.prefers_pages:
            return self.open(by, "live/roll-back", **target)(**REASON)
        return self.post_confirmed(by, "releases/roll-back", **target, **REASON)

    def schedule(self, environment, version, minutes, by):
        due_at = self.now + timedelta(minutes=minutes)
        if self.prefers_api:
            target = {
                "environment": environment,
                "revision": self.versions[version],
                "due_at": f"{due_at:%Y-%m-%dT%H:%M}:00Z",
            }
            self.read_plan("schedule", **target)
            return self.post_confirmed(by, "schedules", **target)
        return self.open_release(environment, version, by)(when="later", due_at=f"{due_at:%Y-%m-%dT%H:%M}")

    def cancel_schedule(self, environment, by):
        key = ScheduledRelease.objects.waiting().get(environment__slug=environment).pk
        self.read_plan("cancel_schedule", environment)
        return self.post(by, f"schedules/{key}/cancel", plan=self.plan["digest"])

    def start_rollout(self, environment, version, names_plan, by):
        self.report(environment)
        target = {"environment": environment, "revision": self.versions[version]}
        self.read_plan("start_rollout", **target)
        if names_plan and self.prefers_pages:
            return self.open_release(environment, version, by)(when="gradually")
        if names_plan or self.plan["undone_rollbacks"]:
            return self.post_confirmed(by, "rollouts", **target)
        names = [contract["name"] for contract in self.plan["lost_contracts"]]
        return self.post(by, "rollouts", **target, confirmed_contracts=names)

    def complete_rollout(self, environment, by):
        self.read_plan("complete_rollout", environment)
        return self.end_rollout(environment, "complete", by)

    def roll_back_rollout(self, environment, by):
        self.read_plan("roll_back_rollout", environment)
        return self.end_rollout(environment, "roll-back", by)

    def end_rollout(self, environment, act, by):
        key = Rollout.objects.running().get(environment__slug=environment).pk
        if self.prefers_pages:
            return self.open(by, f"live/rollouts/{key}")(act=act)
        return self.post(by, f"rollouts/{key}/{act}", note="Enough")

    def begin_override(self, environment, contract, values, minutes, adds, by):
        if not adds:
            patch = documents.build_patch({contract: values})
            self.read_plan("begin_override", environment, patch=json.dumps(patch), minutes=minutes)
            return self.post(by, "overrides", environment=environment, patch=patch, minutes=minutes, **REASON)
        [setting] = values.values()
        if setting in QUICK_OVERRIDES:
            send = self.open(by, f"live/{QUICK_OVERRIDES[setting]}", environment=environment)
            return send(contract=contract, **REASON)
        send = self.open(by, "live/override", environment=environment, contract=contract)
        return send(**{"retry.attempt_timeout_ms": setting, "timeouts.read_ms": setting}, **REASON)

    def extend_override(self, environment, minutes, by):
        path = f"overrides/{Override.objects.running().get(environment__slug=environment).pk}/extend"
        self.read_plan("extend_override", environment, minutes=minutes)
        if self.prefers_pages and not self.plan["objection"]:
            return self.open(by, f"live/{path}")(minutes=minutes)
        return self.post(by, path, minutes=minutes, plan=self.plan["digest"])

    def end_override(self, environment, by):
        key = Override.objects.running().get(environment__slug=environment).pk
        self.read_plan("end_override", environment)
        if self.prefers_pages:
            return self.open(by, f"live/overrides/{key}")(act="end")
        return self.post(by, f"overrides/{key}/end", note="Enough")

    def alert(self, environment):
        names = {"integration": SLUG, "environment": environment, "fingerprint": str(self.now), "name": "Errors"}
        for ended_at in (None, self.now):
            report = alerts.AlertReport(
                **names, severity="critical", summary="", started_at=self.now, ended_at=ended_at
            )
            alerts.receive([report], by=self.people["otto"])
        rollouts.watch()

    def deploy(self, environment):
        self.processes[environment] = self.now, list(self.fetch(environment)["contracts"])
        self.report(environment)

    def report(self, environment):
        body = self.fetch(environment)
        started_at, contracts = self.processes[environment]
        self.calls[environment] += 100
        counters = dict.fromkeys(contracts, instances.Counters(self.calls[environment]))
        for name in ("orders-1", "orders-2"):
            used = body["rollout"] if hash_instance_name(name) in body.get("rollout", {}).get("instances", ()) else body
            instances.report(
                system=self.system,
                environment=self.environments[environment],
                instance=name,
                sdk="rest",
                started_at=started_at,
                integrations={
                    SLUG: instances.IntegrationReport(body["release"], used["content_hash"], counters=counters)
                },
                features=frozenset({"rollouts"}),
            )

    def leave(self, environment, by):
        groups = self.people[by].groups
        groups.set([] if groups.exists() else [sample_data.get_group("approvers")])
        self.wait(environment, 0)

    def retire(self, environment):
        lifecycle.retire(Integration.objects.get(), by=self.ann, reason="Gone")
        self.wait(environment, 0)

    def wait(self, _, minutes):
        self.now += timedelta(minutes=minutes)
        for environment in (*Rollout.objects.running().values_list("environment__slug", flat=True), *ENVIRONMENTS):
            self.report(environment)
        overrides.expire_due()
        schedules.release_due()
        overrides.remind_due()
        rollouts.watch()
