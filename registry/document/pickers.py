"""Shows and reads systems, teams, environments and topics by their names. The record stores their slugs."""

from collections.abc import Iterable
from functools import cached_property
from itertools import chain

from django.db.models import Value

from registry.catalog.catalog_names import MODELS
from registry.design.custom_values import Definition
from registry.design.definitions.graphql_operations import list_graphql_operations
from registry.design.record import DesignRecord
from registry.design.record.durations import UNIT_MS
from registry.design.record.overview import CustomValue
from registry.design.record.system_names import collect_spellings
from registry.design.writing.identities import MARK
from registry.design.writing.safe_to_repeat import read_answer
from registry.document.answered_places import AnsweredNode
from registry.document.fields import lists
from registry.document.fields.text import format_for_control
from registry.models import Broker, CustomField, Environment, System, Team

SAFE_TO_REPEAT = "contracts.*.idempotent"
"""The pattern of the control "Idempotent", whose choices stand for several fields."""
MAX_SUGGESTIONS = 500
"""The most names that are suggested. The others are found when they are typed in full."""


class Names:
    """The names that one record refers to. Each kind is read when it is first needed."""

    def __init__(self, record: DesignRecord, before: DesignRecord | None = None) -> None:
        self.record = record
        self.before = before

    @cached_property
    def _systems_and_teams(self) -> tuple[dict[str, str], dict[str, str], set[str]]:
        return load_names(*filter(None, (self.record, self.before)))

    @cached_property
    def _environments(self) -> dict[str, str]:
        return dict(Environment.objects.values_list("slug", "name"))

    @cached_property
    def custom_fields(self) -> dict[str, Definition]:
        return {definition.slug: definition for definition in CustomField.load(CustomField.Subject.INTEGRATION)}

    @cached_property
    def external_systems(self) -> set[str]:
        *_, external_slugs = self._systems_and_teams
        return external_slugs.intersection(party.system for party in self.record.parties)

    def get_by_slug(self, kind: str) -> dict[str, str]:
        if kind == "environments":
            return self._environments
        systems, teams, _ = self._systems_and_teams
        return systems if kind == "systems" else teams

    def list_names(self, node: AnsweredNode) -> list[str]:
        slugs = list_slugs(node)
        names = self.get_by_slug(node.spec.suggestions) if slugs else {}
        return [names.get(slug, slug) for slug in slugs]

    def write(self, node: AnsweredNode) -> str:
        """Return a stored value as the text of its control."""
        if node.answer:
            return node.answer.text
        if node.pattern == SAFE_TO_REPEAT and node.parent:
            current = {child.spec.name: child.stored for child in node.parent if child.is_value}
            return read_answer(node.parent.stored.model_copy(update=current))
        if node.spec.suggestions in MODELS and node.spec.is_list:
            return ", ".join(map(lists.escape_value, self.list_names(node)))
        if node.spec.suggestions in MODELS:
            return "".join(self.list_names(node))
        if node.spec.unit in UNIT_MS and node.spec.quantity and node.spec.quantity.measure == "whole":
            return node.spec.format_value(node.stored)
        return format_for_control(node.spec, node.stored)

    def list_options(self, kind: str, node: AnsweredNode) -> Iterable[str]:
        if kind == "topics":
            names = [topic.name for topic in self.record.topics] + [topic.dead_letter for topic in self.record.topics]
            return dict.fromkeys(filter(None, names))
        if kind == "operations":
            if node.contract is None:
                return []
            if node.contract.stored.protocol == "graphql":
                operations = list_graphql_operations(node.contract.stored)[:MAX_SUGGESTIONS]
                # The line that adds settings understands real names. Their field holds the record's name.
                return filter(
                    None, (operation.name if node.is_value else operation.graphql_title for operation in operations)
                )
            return [operation.name for operation in node.contract.stored.operations if operation.name]
        if kind == "brokers":
            return Broker.objects.order_by("slug").values_list("slug", flat=True).distinct()[:MAX_SUGGESTIONS]
        if kind == "environments":
            return self._environments.values()
        return list(MODELS[kind].objects.order_by("name").values_list("name", flat=True)[:MAX_SUGGESTIONS])

    def list_missing_custom_rows[P: AnsweredNode](self, items: P) -> list[P]:
        """Return an empty row for each custom field that is defined, and that the record doesn't have."""
        rows: list[P] = []
        for slug in sorted(self.custom_fields.keys() - {row.stored.name for row in items}):
            identity = f"{MARK}field-{slug.replace('.', '_')}"
            rows.append(items.build_row(CustomValue(name=slug), len(items.children) + len(rows), identity))
        return rows

    def find_custom_field(self, node: AnsweredNode) -> Definition | None:
        """Return the definition, if the node is the value of a custom field."""
        if node.parent is None or node.pattern != "overview.custom_fields.*.value":
            return None
        slug = node.parent["name"].stored or ""
        return self.custom_fields.get(slug) or Definition(slug, slug or "Unnamed", "text")


def list_slugs(node: AnsweredNode) -> list[str]:
    if node.spec.is_list:
        return list(node.stored)
    return [node.stored] if node.stored else []


def load_names(*records: DesignRecord) -> tuple[dict[str, str], dict[str, str], set[str]]:
    """Return by slug the names of the records' systems and of their teams, and the external systems. One query."""
    spellings = set().union(*map(collect_spellings, records))
    team_slugs = [party.team for party in chain.from_iterable(record.parties for record in records)]
    systems = System.objects.with_spellings(spellings)
    teams = Team.objects.filter(slug__in=team_slugs).order_by()
    team_rows = teams.values_list("slug", "name", Value(False), Value(False))
    rows = sorted(systems.values_list("slug", "name", Value(True), "is_external").union(team_rows).order_by())
    system_names = {slug: name for slug, name, is_system, _ in rows if is_system}
    team_names = {slug: name for slug, name, is_system, _ in rows if not is_system}
    return system_names, team_names, {slug for slug, *_, is_external in rows if is_external}
