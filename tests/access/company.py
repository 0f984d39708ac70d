"""Two integrations of the demo: one that the team Customer may see, and one that it may not.

Each has one of everything that has a URL, so that tests of access can try every route on both.
"""

import re
from dataclasses import asdict, dataclass
from datetime import timedelta
from typing import Any
from urllib.parse import quote

from django.conf import settings
from django.urls import URLResolver, get_resolver
from django.utils import timezone
from model_bakery import baker

from registry.authoring import descriptions, putting_aside, revisions, uploads
from registry.design.change_sets.summaries import Summary
from registry.models import (
    Alert,
    ChangeSet,
    Comment,
    Environment,
    FileExcuse,
    FileFeed,
    Integration,
    Membership,
    Person,
    Revision,
    Rollout,
    ScheduledRelease,
    Team,
    Thread,
)
from registry.releases import overrides
from registry.support.sdk_packages import list_packages
from tests import database, letters, sample_data, states

KINDS = {
    "member": (),
    "architect": ("architects",),
    "operator": ("administrators", "approvers", "on-call"),
    "auditor": ("auditors",),
    "external": ("lead-architects", "administrators", "approvers", "on-call"),
}
"""The roles of each kind of user. The external user has all that there are, so that every page is rendered."""
IN_TEAM = ("member", "architect", "external")
FOREIGN_BODY = "foreign-card-number"
FOREIGN = re.compile(
    r"(?<!e\.g\. )orders.to.payments|payments.to.ledger|orders.to.stock|supplier.price|supplier.hub|"
    "Paul Okafor|Greta Nilsson|Mallory|"
    f"Finance systems|/teams/payments/|/systems/payment-service/|Peak season by|(?-i:Foreign)|{FOREIGN_BODY}",
    re.IGNORECASE,
)
"""Names that nothing of the team Customer refers to."""
ANYWHERE = {
    "section": "overview",
    "role": "approver",
    "format": "csv",
    "page": "integrations",
    "version": "in-force",
    "environment": "production",
    "rendering": "prometheus-rules",
    "upload": "00000000-0000-0000-0000-000000000000",
    "form": "yml",
    "sdk/file_name": list_packages()["node"].file_name,
    "manual/address": "start/concepts",
    "manual/attachment": "images/concepts.svg",
}
QUERIES = {
    "/live/diff/": "?environment=staging&to=<release>",
    "/live/roll-back/": "?environment=staging&to=<release>",
    "/live/release/": "?environment=belgium",
    "/live/override/": "?environment=production",
    "/live/change/": "?environment=production",
    "/promote/": "?environment=production",
    "/roll-back/": "?environment=production",
    "/release-plan": "?environment=production",
    "/can-release": "?environment=production",
    "/lists/integrations/labels/": "?act=tag&all=1",
}
"""The query that a route needs, by its end."""
_cache: dict[str, Any] = {}
PARAMETER = re.compile(r"<(?:(\w+):)?(\w+)>")


@dataclass
class Side:
    """Builds the URLs of one integration's pages.

    `values` fills in the parameters of routes. A key is a parameter's name, alone or with the segment before it.
    """

    values: dict[str, object]

    def url(self, route):
        def substitute(match):
            before = route[: match.start()].rstrip("/").rpartition("/")[2]
            value = self.values.get(f"{before}/{match[2]}") or self.values.get(match[2])
            return quote(str(value or (0 if match[1] == "int" else "none")))

        return PARAMETER.sub(substitute, route + QUERIES.get(route.rpartition(">")[2], ""))


def iter_routes(patterns=None, prefix="/"):
    """Yield every route. Django's admin has permissions of its own, and is represented by its first page."""
    for pattern in get_resolver().url_patterns if patterns is None else patterns:
        if isinstance(pattern, URLResolver) and pattern.app_name != "admin":
            yield from iter_routes(pattern.url_patterns, prefix + str(pattern.pattern))
        else:
            yield prefix + str(pattern.pattern)


def set_up(kind):
    """Return a user of this kind, and the own and the foreign side."""
    own_side, foreign = load_sides()
    states.forget_caches()
    person = sample_data.create_person("kim", "Kim Kerr")
    person.groups.set(map(sample_data.get_group, KINDS.get(kind, ())))
    person.is_external = kind == "external"
    person.save()
    if kind in IN_TEAM:
        Membership.objects.create(person=person, team=Team.objects.get(slug="customer"))
    return person, own_side, foreign


def load_sides():
    """Create both sides the first time, and restore their rows afterwards."""
    if _cache:
        database.restore_rows(_cache["rows"])
        return _cache["sides"]
    states.restore_demo()
    own_side = create_side("orders-to-loyalty", "Own", system="loyalty-service", team="customer")
    foreign = create_side(
        "orders-to-payments", "Foreign", system="payment-service", team="payments", topics_of="delivery-slots"
    )
    _cache.update(rows=database.copy_rows(), sides=(own_side, foreign))
    return own_side, foreign


def create_side(slug, word, *, system, team, topics_of=""):
    integration, environment = Integration.objects.get(slug=slug), Environment.objects.get(slug="staging")
    by, approved, now = integration.created_by, integration.in_force, timezone.now()
    assert approved is not None
    draft_aside = putting_aside.put_aside(revisions.start_draft(integration, by=by), by=by)
    draft, soon = revisions.start_draft(integration, by=by), now + timedelta(hours=1)
    [description] = uploads.read(f"openapi: 3.1.0\ninfo: {{title: {word}}}".encode(), "api.yaml").descriptions
    descriptions.save(draft, description, by=by)
    followed = integration.followed_sources.create(
        url=word, schedule="manual", followed_by=by, read_at=now, outcome="unchanged"
    )
    source = letters.create_source(
        integration,
        letters.create_broker(environment, slug=word.lower(), url=settings.REDIS_URL),
        by=by,
        place=f"{word}.dead",
    )
    secret = f"{word.lower()}-card-number"
    letter = letters.create_letter(source, body=secret.encode(), error_class=f"{word}Error", facts={"card": secret})
    job = letters.create_redrive_attempt(letter, by=by, state="refused").item.job
    thread = baker.make(Thread, revision=draft, opened_by=by)
    comment = Comment.objects.create(thread=thread, by=by, at=now, text=word)
    scope: dict[str, Any] = {"integration": integration, "environment": environment}
    contract, ops = approved.record.contracts[0], Person.objects.get(username="ops")
    patch = {"contracts": {contract.name: {"circuit_breaker": {"forced": "open"}}}}
    override = overrides.begin(integration, environment, patch=patch, minutes=60, reason=word, by=ops)
    scheduled = baker.make(ScheduledRelease, **scope, revision=approved, due_at=soon, reason=word, scheduled_by=by)
    excuse = baker.make(FileExcuse, feed=baker.make(FileFeed, **scope), starts_at=now, ends_at=soon, reason=word)
    rollout = Rollout.objects.create(
        **scope,
        revision=approved,
        release=integration.releases.filter(environment=environment).earliest("number"),
        chosen_instances=1,
        total_instances=2,
        tolerance_percent=5,
        started_by=by,
        started_at=now,
        due_at=soon,
    )
    alert = baker.make(Alert, **scope, fingerprint=word, name=word, severity="critical")
    change_set = baker.make(ChangeSet, title=word, created_by=by, author=by, submitted_at=now)
    change_set.entries.create(integration=integration, review=approved.reviews.latest("pk"), summary=asdict(Summary()))
    messaging = Revision.objects.filter(integration__slug=topics_of or slug).latest("id").record
    return Side(
        ANYWHERE
        | dict.fromkeys(("source", "dead-letters/key", "dead-letter-sources/key"), source.pk)
        | dict.fromkeys(("letter", "letters/key"), letter.pk)
        | dict.fromkeys(("job", "redrives/key"), job.pk)
        | dict.fromkeys(("topics/name", "topic"), messaging.topics[-1].name)
        | dict.fromkeys(("type", "event"), messaging.events[-1].type)
        | {
            "slug": slug,
            "systems/slug": system,
            "teams/slug": team,
            "environments/slug": "production",
            "descriptions/name": description.name,
            "sources/key": followed.pk,
            "exports/name": "markdown",
            "libraries/name": "resilience4j",
            "problems/name": "not-found",
            "code": "chain-retries",
            "group": letter.group_id,
            "brokers/key": source.broker_id,
            "change-sets/key": change_set.pk,
            "put-aside/key": draft_aside.pk,
            "threads/key": thread.pk,
            "comments/key": comment.pk,
            "proposals/key": comment.pk,
            "alerts/key": alert.pk,
            "overrides/key": override.pk,
            "excuses/key": excuse.pk,
            "rollouts/key": rollout.pk,
            "scheduled/key": scheduled.pk,
            "schedules/key": scheduled.pk,
            "release": integration.releases.filter(environment=environment).earliest("number").number,
            "digest": approved.content_hash,
            "contract": contract.name,
            "consumer": contract.consumer,
            "provider": contract.provider,
        }
    )
