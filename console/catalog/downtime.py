"""Who is hit if a system is down, and whom to tell.

An agreement is one version of an integration, reduced to the names that the map needs. An RTO is the longest time that
a recovery may take.
"""

from dataclasses import asdict, dataclass
from typing import Any

from django.db.models import JSONField
from django.db.models.fields.json import KT
from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import get_object_or_404, render

from console.catalog import appearances
from console.lists import list_exports
from console.lists.listings import clean_param
from console.requests import PageRequest
from registry.catalog import map_rows, mentions
from registry.design.record.answers import Answer, describe_answers, parse_answers
from registry.design.record.base import to_seconds
from registry.design.record.contracts import Contract
from registry.design.record.overview import Overview
from registry.design.record.pointers import format_key_step
from registry.design.record.sla import ServiceLevels
from registry.exporting.maps import Agreement, build_graph, find_blast_radius
from registry.exporting.maps.graph import LEVELS, get_topic_key
from registry.models import Environment, Revision, System, contacts
from registry.models.authoring.stages import is_unsigned_version
from registry.models.live_periods import select_environment_names
from registry.models.sql import Sql

_OBJECTIVES = """SELECT jsonb_agg(jsonb_build_array(contract -> 'rto', contract -> 'name'))
    FROM jsonb_array_elements({} -> 'contracts') contract"""


@dataclass(frozen=True, slots=True)
class Hit:
    """A system that loses one of its integrations. The fields are the columns of the export."""

    system: str
    system_name: str
    steps: int
    """1 if it needs the failed system itself, 2 with one system in between, and so on."""
    needs: str
    """The name of the system that it depends on directly."""
    integration: str
    integration_name: str
    criticality: str
    impact_if_down: str
    rto: str
    team: str
    contact: str
    rto_in_words: str
    is_unsigned: bool
    is_stated: bool
    """False if it only may read a topic. This is no column."""


@dataclass(frozen=True, slots=True)
class Dependency:
    system: str
    steps: int
    needs: str
    agreement: Agreement
    is_stated: bool


def show(request: PageRequest, slug: str) -> HttpResponse:
    system = get_object_or_404(System, slug=slug)
    filters = _parse_filters(request)
    hits, is_complete = list_hits(slug, filters)
    direct = [hit for hit in hits if hit.steps == 1]
    direct_systems = {hit.system for hit in direct}
    environments = list(Environment.objects.all())
    context = {
        "system": system,
        "filters": filters,
        "environments": environments,
        "has_production": any(environment.is_production for environment in environments),
        "hits": hits,
        # The direct hits come first in `hits`.
        "groups": (("direct", "Directly", direct), ("indirect", "Through others", hits[len(direct) :])),
        "direct_count": len(direct_systems),
        "indirect_count": len({hit.system for hit in hits} - direct_systems),
        "addresses": sorted({hit.contact for hit in hits} - {""}),
        "unreachable": sorted({hit.system_name for hit in hits if not hit.contact}),
        "planned": _list_planned(slug, filters, direct),
        "unknown_readers": mentions.list_unknown_readers(slug, filters),
        "is_complete": is_complete,
        "still_called": appearances.list_still_called(slug),
        "inherited_urls": appearances.list_inherited_urls(slug, filters.environment),
        # Doubts are records that may depend on the system, but don't say so in a field.
        **appearances.describe_doubts(slug, filters),
    }
    return render(request, "console/catalog/downtime.html", context)


def export(request: PageRequest, slug: str, format: str) -> HttpResponseBase:  # noqa: A002 - the address's own word
    get_object_or_404(System, slug=slug)
    write = list_exports.make_writer(request, format, "this page")
    hits, is_complete = list_hits(slug, _parse_filters(request))
    return write(f"{slug}-down", (_build_row(hit, is_complete) for hit in hits))


def _build_row(hit: Hit, is_complete: bool) -> dict[str, Any]:
    """Return a row of the export. Newer columns come last, so that those of earlier releases don't move."""
    row = asdict(hit)
    del row["is_stated"]
    newer_columns = {name: row.pop(name) for name in ("rto_in_words", "is_unsigned")}
    return row | {"is_list_complete": is_complete} | newer_columns


def _parse_filters(request: PageRequest) -> map_rows.MapFilters:
    if slug := clean_param(request.GET.get("environment", "")):
        return map_rows.MapFilters(environment=get_object_or_404(Environment, slug=slug).slug)
    return map_rows.MapFilters(only_production=True)


def list_hits(slug: str, filters: map_rows.MapFilters) -> tuple[list[Hit], bool]:
    """Return the direct hits and then the others, each the most critical first, and whether these are all."""
    agreements, is_complete = map_rows.list_agreements_near(slug, filters)
    dependencies = _list_dependencies(slug, agreements)
    revision_ids = {dependency.agreement.revision_id for dependency in dependencies}
    revisions = Revision.objects.filter(pk__in=revision_ids).order_by()
    objectives = Sql(_OBJECTIVES, "document", output_field=JSONField())
    columns = (
        "pk",
        KT("document__overview__impact_if_down"),
        KT("document__sla__rto"),
        objectives,
        "document__answers",
    )
    designs = {row[0]: row[1:] for row in revisions.values_list(*columns)}
    party_contacts = {(party.revision_id, party.system_slug): party for party in contacts.list_contacts(revision_ids)}
    slugs = {slug} | {dependency.system for dependency in dependencies}
    systems = {name: System(slug=name, name=name) for name in slugs}
    systems |= System.objects.select_related("team").in_bulk(slugs, field_name="slug")
    stated = {(own.system, own.needs, own.agreement.slug) for own in dependencies if own.is_stated}
    hits = []
    for dependency in dependencies:
        agreement, system = dependency.agreement, systems[dependency.system]
        impact, common_rto, contracts, stored_answers = designs[agreement.revision_id]
        answers = parse_answers(stored_answers)
        rto, rto_in_words = _find_rto(dependency, common_rto, contracts or [], answers)
        # The reader of an event needn't be a party.
        team, address = str(system.team or ""), contacts.find_address(system)
        if contact := party_contacts.get((agreement.revision_id, system.slug)):
            team, address = contact.team_name, contact.address
        hit = Hit(
            system=system.slug,
            system_name=system.name,
            steps=dependency.steps,
            needs=systems[dependency.needs].name,
            integration=agreement.slug,
            integration_name=agreement.name,
            criticality=agreement.criticality,
            impact_if_down=impact or describe_answers(answers, "overview", Overview)["impact_if_down"],
            rto=rto,
            rto_in_words=rto_in_words,
            team=team,
            contact=address,
            is_unsigned=agreement.is_unsigned,
            is_stated=(dependency.system, dependency.needs, agreement.slug) in stated,
        )
        hits.append(hit)
    return sorted(dict.fromkeys(hits), key=_rank), is_complete


def _list_planned(slug: str, filters: map_rows.MapFilters, direct: list[Hit]) -> list[tuple[str, Revision]]:
    """Return the name of each planned user with its version. The next version of a live use is no new user."""
    dependents = map_rows.list_planned_dependents(slug, filters)
    versions = Revision.objects.select_related("integration").defer("document", "integration__search_text")
    versions = versions.annotate(live_in=select_environment_names("pk"), is_unsigned=is_unsigned_version("pk"))
    revisions = versions.in_bulk([key for _, key in dependents])
    names = dict(System.objects.filter(slug__in=[system for system, _ in dependents]).values_list("slug", "name"))
    listed = {(hit.system, hit.integration) for hit in direct}
    planned: list[tuple[str, Revision]] = []
    for system, key in dependents:
        revision = revisions.get(key)
        if revision and (system, revision.integration.slug) not in listed:
            listed.add((system, revision.integration.slug))
            planned.append((names.get(system, system), revision))
    return planned


def _list_dependencies(slug: str, agreements: list[Agreement]) -> list[Dependency]:
    """Return what other systems lose if this one is down, directly or through others."""
    graph = build_graph(agreements)
    reached = find_blast_radius(graph, slug)
    dependencies = []
    for dependent, needed, own_agreements in graph.list_needs():
        if dependent == slug or graph.places[dependent].kind != "system":
            continue
        # `place` stays the system or topic on the map. For a topic, `needed` becomes `reach.through`: the system from
        # which the outage reaches that topic.
        steps, place = 1, needed
        if reach := reached.get(needed):
            steps += reach.steps
            if reach.place.kind == "topic" and reach.through:
                needed = reach.through.key
        elif needed != slug:
            continue
        for agreement in own_agreements:
            is_stated = all(topic.are_readers_stated for topic in agreement.topics if get_topic_key(topic) == place)
            dependencies.append(Dependency(dependent, steps, needed, agreement, is_stated))
    # With two directions, an outage comes back to a system over the integration that it has already lost.
    lost_directly = {(own.system, own.agreement.slug) for own in dependencies if own.steps == 1}
    return [own for own in dependencies if own.steps == 1 or (own.system, own.agreement.slug) not in lost_directly]


def _find_rto(
    dependency: Dependency, common_rto: str | None, contracts: list[Any], answers: list[Answer]
) -> tuple[str, str]:
    """Return the shortest RTO, and separately any answers such as "not known", which can't be compared with it."""
    common_answer = "" if common_rto else describe_answers(answers, "sla", ServiceLevels)["rto"]
    need = dependency.system, dependency.needs
    names = {
        contract.name
        for contract in dependency.agreement.contracts
        if contract.consumer == dependency.system or need in contract.flow.list_needs()
    }
    own_contracts = [(rto, name) for rto, name in contracts if name in names] or [(None, "")]
    durations, texts = [], []
    for rto, name in own_contracts:
        durations.append(rto or common_rto)
        if not rto:
            own_answer = describe_answers(answers, f"contracts{format_key_step(name or '')}", Contract)["rto"]
            texts.append(own_answer or common_answer)
    return min(filter(None, durations), key=to_seconds, default=""), "; ".join(dict.fromkeys(filter(None, texts)))


def _rank(hit: Hit) -> tuple[bool, int, int, str]:
    return hit.steps > 1, -("", *LEVELS).index(hit.criticality), hit.steps, hit.system_name
