"""Turns calls without a design into drafts, with what was observed or typed, headroom and an error alert."""

import re
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from django.db import transaction

from registry.access import permissions
from registry.authoring import revisions, starting
from registry.design.record import DesignRecord, documents
from registry.design.record.parties import Party
from registry.models import ChangeSet, Integration, Measurement, Membership, Observation, Person, System
from registry.review import grouping, submitting
from registry.support.errors import Conflict, DomainError
from registry.telemetry import proposals
from registry.telemetry.instrumentation import BY_NAME
from registry.telemetry.names import is_nameless
from registry.telemetry.summary import Summary

NOTE = "Describes calls that already run, as they were observed."
_ALERT_TARGET = re.compile(r"[\w.+-]+@[\w.-]*\w|(?<![\w/])#[\w-]+")
LOAD_KNOWN_AFTER_S = 900
"""The first averages of five minutes include time without calls, so they are too low."""


@dataclass(frozen=True, slots=True)
class Answers:
    """What a person says about all selected calls. A team only applies to systems that have none."""

    consumer_team: str = ""
    provider_team: str = ""
    is_external: bool = False
    criticality: str = ""
    protocol: str = ""
    purpose: str = ""
    alert_target: str = ""
    """For consumers whose contact is no e-mail address or channel."""


def find_selected(keys: Collection[int]) -> tuple[list[Observation], int]:
    """Return one listed entry for each selected pair of systems, and how many selected entries are no longer listed."""
    selected = Observation.objects.filter(pk__in=keys, state=Observation.State.UNDESIGNED).order_by("-calls_per_minute")
    entries = [entry for row in selected if (entry := _find_successor(row) if row.ended_at else row)]
    # The same calls may be listed for several environments.
    by_pair = {(entry.consumer, entry.provider): entry for entry in entries}
    return list(by_pair.values()), len(keys) - len(entries)


def _find_successor(entry: Observation) -> Observation | None:
    """Find the entry that replaced this one after one of its unknown names was added as a system."""
    slugs = dict(System.objects.filter(name__in=entry.unknown_names).values_list("name", "slug"))
    consumer, provider = (slugs.get(name, name) for name in (entry.consumer, entry.provider))
    return Observation.objects.current().filter(state=entry.state, consumer=consumer, provider=provider).first()


@transaction.atomic
def start_design(observation: Observation, answers: Answers, *, by: Person) -> tuple[Integration, list[str]]:
    """Return the integration with a draft for these calls, and what was added to the catalog. Names become systems."""
    permissions.require_observation_editor(by)
    pair = {"consumer": observation.consumer, "provider": observation.provider}
    undesigned = Observation.objects.current().filter(state=Observation.State.UNDESIGNED, **pair)
    draft_slugs = list(undesigned.select_for_update(no_key=True).order_by("pk").values_list("draft_slug", flat=True))
    if integration := Integration.objects.filter(slug__in=draft_slugs).first():
        _fill_gaps(integration, answers, by)
        return integration, []
    measurements = Measurement.objects.filter(**pair).select_related("environment")
    measurement = min(measurements, key=lambda candidate: candidate.environment.distance, default=None)
    if not draft_slugs or measurement is None:
        raise Conflict("These calls are no longer in the list of calls without a design.", "Reload the list.")
    if nameless := next(filter(is_nameless, observation.unknown_names), None):
        raise Conflict(f"{nameless} is not the name of a system.", "Match it to a system first.")
    owned_slugs = set(
        System.objects.filter(team__isnull=False).values_list("slug", flat=True).filter(slug__in=pair.values())
    )
    is_external = answers.is_external and observation.provider in observation.unknown_names
    consumer_team, provider_team = (
        "" if name in owned_slugs else team
        for name, team in zip(pair.values(), (answers.consumer_team, answers.provider_team), strict=True)
    )
    integration, additions = starting.start(
        name="",
        slug="",
        overview={"type": "synchronous"},
        address="",
        template=None,
        consumer=starting.Side("consumer", observation.consumer, consumer_team),
        provider=starting.Side("provider", observation.provider, provider_team, is_external),
        by=by,
    )
    draft = integration.revisions.get()
    document = draft.document | _describe_calls(measurement, draft.document["parties"])
    document["monitoring"] = {"metrics": [_describe_alert(measurement)]}
    revisions.save(draft, document, by=by, if_match=draft.etag)
    _fill_gaps(integration, answers, by)
    undesigned.update(draft_slug=integration.slug)
    return integration, additions


@transaction.atomic
def submit(integrations: list[Integration], *, by: Person) -> tuple[ChangeSet | None, dict[Integration, DomainError]]:
    """Submit the drafts as one change set. Return it, and why others were refused."""
    reviews = []
    refusals = {}
    for integration in sorted(set(integrations), key=lambda integration: integration.pk):
        draft = integration.revisions.latest("number")
        try:
            review = submitting.submit(
                draft,
                by=by,
                if_match=draft.etag,
                change_note=NOTE,
                justification=NOTE,
                describes_observed_calls=True,
                asks_signers=False,
            )
        except DomainError as error:
            refusals[integration] = error
        else:
            reviews.append(review)
    if not reviews:
        return None, refusals
    return grouping.group(reviews, title="Adopted designs", reason=NOTE, by=by), refusals


def _fill_gaps(integration: Integration, answers: Answers, by: Person) -> None:
    """State the answers where the draft says nothing. So a second try completes drafts that couldn't be submitted."""
    draft = integration.revisions.latest("number")
    document = documents.dump(draft.record)
    overview = document.setdefault("overview", {})
    gaps = [
        (overview, "criticality"),
        (overview, "purpose"),
        *((part, "protocol") for part in document.get("contracts", ())),
    ]
    for part, name in gaps:
        if text := getattr(answers, name):
            part.setdefault(name, text)
    monitoring = draft.record.monitoring
    if monitoring.metrics and not monitoring.alert_routes and (route := _describe_route(draft.record, answers, by)):
        document["monitoring"]["alert_routes"] = [route]
    revisions.save(draft, document, by=by, if_match=draft.etag)


def _describe_alert(measurement: Measurement) -> dict[str, str]:
    return {
        "name": "integration_error_rate",
        "type": "gauge",
        "condition": "above",
        "threshold": str(proposals.propose_alert_percent(Summary.from_json(measurement.summary))),
        "unit": "%",
        "severity": "high",
    }


def _describe_route(record: DesignRecord, answers: Answers, by: Person) -> dict[str, str] | None:
    """Return a route to the consumer's team: to its contact, to what was typed, to a lead, or to the adopter."""
    consumer = next((party for party in record.parties if party.role == "consumer"), Party())
    contact = _ALERT_TARGET.search(consumer.contact or "")
    members = Membership.objects.filter(team__slug=consumer.team or "", person__is_active=True).exclude(
        person__email=""
    )
    target = (
        (contact and contact[0])
        or answers.alert_target
        or members.order_by("-is_lead", "pk").values_list("person__email", flat=True).first()
        or by.email
    )
    if not target:
        return None
    channel = "pagerduty"
    if target.startswith("#"):
        channel = "slack"
    elif target.startswith(("https://", "http://")):
        channel = "webhook"
    elif "@" in target:
        channel = "email"
    return {"condition": "Any alert", "channel": channel, "target": target}


def _describe_calls(measurement: Measurement, parties: list[dict[str, str]]) -> dict[str, Any]:
    consumer, provider = (party["system"] for party in parties)
    summary = Summary.from_json(measurement.summary)
    contract: dict[str, Any] = {"name": provider, "consumer": consumer, "provider": provider}
    if measurement.protocol:
        contract["protocol"] = measurement.protocol
    if BY_NAME[measurement.source].is_sampled or not summary.usual_per_minute:
        return {"contracts": [contract]}
    if summary.active_seconds >= LOAD_KNOWN_AFTER_S:
        contract["expected_requests_per_minute"] = proposals.propose_load(summary)
    latency_ms = proposals.propose_latency_ms(summary)
    return {"contracts": [contract], **({"sla": {"latency_p99_ms": latency_ms}} if latency_ms else {})}
