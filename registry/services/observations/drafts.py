"""Turns entries of the lists into drafts. Nothing that is served changes without signatures."""

import functools
import operator
from itertools import count
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.design import skeletons
from registry.design.record import documents, pointers
from registry.models import IndexedContract, Integration, Measurement, Observation, Person, Revision, System
from registry.services import locks
from registry.services.authoring import integrations, revisions
from registry.services.catalog import entries
from registry.services.observations.designs import OTHER_THAN_HTTP
from registry.services.observations.traffic import Names
from registry.services.review import threads
from registry.services.validation import MAX_LINE_LENGTH
from registry.support import names
from registry.support.errors import Conflict
from registry.telemetry import proposals
from registry.telemetry.names import strip_decoration
from registry.telemetry.summary import Summary


@transaction.atomic
def start_design(observation: Observation, *, by: Person) -> Integration:
    """Create an integration with a draft from measured calls. Unknown names become systems of the catalog."""
    permissions.require_observation_editor(by)
    permissions.require_creator(by)
    pair = {"consumer": observation.consumer, "provider": observation.provider}
    undesigned = Observation.objects.current().filter(state=Observation.State.UNDESIGNED, **pair)
    is_listed = bool(undesigned.select_for_update(no_key=True).order_by("pk"))
    measurements = Measurement.objects.filter(**pair).select_related("environment")
    measurement = min(measurements, key=lambda candidate: candidate.environment.distance, default=None)
    if not is_listed or measurement is None:
        raise Conflict("These calls are no longer listed without a design.", "Reload the list.")
    undesigned.update(ended_at=timezone.now())
    consumer, provider = (_find_or_add_system(name, by) for name in pair.values())
    contracts = IndexedContract.objects.not_retired().filter(consumer_slug=consumer.slug, provider_slug=provider.slug)
    if consumer == provider or contracts.exclude(protocol__in=OTHER_THAN_HTTP).exists():
        raise Conflict(f"{consumer.name} to {provider.name} needs no new design.", "The list follows within a minute.")
    slug = _choose_slug(f"{consumer.slug[:42]}-to-{provider.slug[:42]}")
    template = skeletons.find_template("rest")
    assert template is not None
    parties = [_build_party("consumer", consumer), _build_party("provider", provider)]
    document = template.build_document(slug, parties=parties)
    proposals.apply_measurements(document, Summary.from_json(measurement.summary))
    name = f"{consumer.name} to {provider.name}"[:MAX_LINE_LENGTH]
    return integrations.create(name=name, slug=slug, document=document, by=by)


def _find_or_add_system(name: str, by: Person) -> System:
    if system := System.objects.filter(slug=name).first():
        return system
    if slug := Names().find_system(name):
        return System.objects.get(slug=slug)
    plain_name = strip_decoration(name)
    slug = names.slugify(plain_name)
    if not slug:
        raise Conflict(f"No name for a system follows from {name}.", "Say which system it is first.")
    return entries.save_system(slug=slug, name=plain_name[:MAX_LINE_LENGTH], by=by)


def _build_party(role: str, system: System) -> dict[str, str]:
    team = system.team
    contact = system.contact or (team.contact if team else "")
    party = {"role": role, "system": system.slug, "team": team.slug if team else "", "contact": contact}
    return {name: text for name, text in party.items() if text}


def _choose_slug(text: str) -> str:
    stem = names.slugify(text)
    taken = set(Integration.objects.filter(slug__startswith=stem).values_list("slug", flat=True))
    slugs = (stem if number == 1 else f"{stem}-{number}" for number in count(1))
    return next(slug for slug in slugs if slug not in taken)


@transaction.atomic
def propose_fix(observation: Observation, *, by: Person) -> Revision:
    """Put the proposed values into the open draft or a new one, and the evidence into a comment for the reviewers."""
    if not observation.fix or observation.integration is None or observation.ended_at:
        raise Conflict("There is no value to propose for this entry.", "Reload the list.")
    permissions.require_writer(by, observation.integration)
    integration = locks.lock_integration(observation.integration.pk)
    draft = integration.current
    if draft is None or integration.current_id == integration.in_force_id:
        draft = revisions.start_draft(integration, by=by)
    revisions.require_open(integration, draft)
    document = documents.dump(draft.record)
    old_hash = draft.content_hash
    for pointer, proposed in observation.fix.items():
        _set_value(document, draft, pointer, proposed)
    draft = revisions.save(draft, document, by=by, if_match=draft.etag)
    if draft.content_hash != old_hash:
        evidence = (
            f"{observation.title} in {observation.environment.name}. Designed: {observation.designed}. "
            f"Observed: {observation.observed}. {observation.evidence}, as of {timezone.now():%d %B %Y}."
        )
        threads.open_thread(draft, path=next(iter(observation.fix)), text=evidence, by=by, notify=False)
    return draft


def _set_value(document: dict[str, Any], draft: Revision, pointer: str, proposed: Any) -> None:
    try:
        *steps, last = pointers.to_location(draft.record, pointer)
        parent: Any = functools.reduce(operator.getitem, steps, document)  # type: ignore[arg-type]
    except (KeyError, IndexError, ValueError):
        raise Conflict(f"The open draft no longer has {pointer}.", "Change the value in the editor.") from None
    parent[last] = proposed
