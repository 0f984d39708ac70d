"""One row for each integration that has a problem, for *Problems* and a team's page.

A suspect is an integration or a team's queue that may have a problem. The readings of calls and the conditions then
decide.
"""

from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from django.utils.text import Truncator

from console.forms.form_pages import Link
from registry.design.phrases import join_words
from registry.models import DeadLetterSource, Environment, Integration
from registry.models.monitoring.health import ALL_ENVIRONMENTS
from registry.models.monitoring.owners import load_owners
from registry.monitoring import outages, queue_states
from registry.monitoring.promises.condition import Condition
from registry.monitoring.promises.queues import judge_queue
from registry.monitoring.promises.situation import Situation, select_situation
from registry.monitoring.promises.suspects import list_suspects
from registry.monitoring.queue_counts import QUEUE
from registry.support.page_paths import build_path
from registry.support.shortening import shorten, widen
from registry.telemetry.current import Reading

MAX_ROWS = 25


@dataclass
class Row:
    name: str
    url: str
    problems: list[Condition]
    """The worst first."""
    teams: dict[str, str] = field(default_factory=dict)
    """The names by slug."""
    integration: Integration | None = None
    environment_names: list[str] = field(default_factory=list)
    further: list[Link] = field(default_factory=list)
    """The problems other than the worst."""

    @property
    def worst(self) -> Condition:
        return self.problems[0]

    @property
    def team_names(self) -> list[str]:
        return list(self.teams.values())


def _is_alike(problem: Condition, other: Condition) -> bool:
    return (problem.title, problem.detail) == (other.title, other.detail)


class Board:
    """`rows` and `is_cut` have the key True for production, and False for the other environments.

    The problems of `team_slugs` come first, and with `only_own` no others are listed.
    """

    def __init__(self, environments: list[Environment], team_slugs: list[str], *, only_own: bool = False) -> None:
        self.environments = {environment.pk: environment for environment in environments}
        self.rows: dict[bool, list[Row]] = {True: [], False: []}
        self.broken_readings: list[tuple[Integration, Reading]] = []
        self._owners: dict[tuple[int, int], list[Any]] = {}
        limit = widen(MAX_ROWS)
        suspects = list_suspects(team_slugs, only_own=only_own, limit=limit + 1)
        self.is_cut = {suspect.is_production: suspect.position > limit for suspect in suspects}
        keys = outages.list_suspect_ids(limit=widen(outages.MAX_INTEGRATIONS) + 1)
        keys = shorten(keys, outages.MAX_INTEGRATIONS, "failing integrations")
        self._add_integrations(keys + [suspect.integration_id for suspect in suspects if suspect.integration_id])
        self._add_team_queues([suspect.source_id for suspect in suspects if suspect.source_id])
        for rows in self.rows.values():
            rows.sort(key=lambda row: (row.worst.level, row.teams.keys().isdisjoint(team_slugs)))
            if only_own:
                rows[:] = [row for row in rows if row.teams.keys() & team_slugs]

    def _add_integrations(self, keys: list[int]) -> None:
        self._owners = load_owners(keys)
        integrations = Integration.objects.filter(pk__in=keys).only("slug", "name", "state", "in_force", "criticality")
        for integration in integrations.annotate(**select_situation(ALL_ENVIRONMENTS)).order_by(
            "-criticality_rank", "name"
        ):
            situation = Situation(integration)
            self.broken_readings += [(integration, reading) for reading in situation.readings if reading.is_broken]
            problems_by_side = defaultdict(list)
            for problem in situation.problems:
                environment = self.environments.get(problem.environment_id or 0)
                problems_by_side[environment is None or environment.is_production].append(problem)
            for is_production, problems in problems_by_side.items():
                self.rows[is_production].append(self._build_row(integration, problems))

    def _build_row(self, integration: Integration, problems: list[Condition]) -> Row:
        row = Row(integration.name, build_path("integration", integration.slug), problems, integration=integration)
        environment_ids = {problem.environment_id for problem in problems}
        worst_ids = {problem.environment_id for problem in problems if _is_alike(problem, row.worst)}
        for key, environment in self.environments.items():
            if key in environment_ids or (None in environment_ids and environment.is_production):
                row.teams |= {owner.team_slug: owner.team_name for owner in self._owners[integration.pk, key]}
            if key in worst_ids:
                row.environment_names.append(environment.name)
            if key == row.worst.environment_id:
                row.url += f"?environment={environment.slug}"
        row.further = self._describe_further(
            [problem for problem in problems if not _is_alike(problem, row.worst)], worst_ids
        )
        return row

    def _describe_further(self, problems: list[Condition], named_ids: set[int | None]) -> list[Link]:
        """Name the environments of each problem, unless they are those that its row names."""
        by_title = defaultdict(list)
        for problem in problems:
            by_title[problem.title].append(problem)
        links = []
        for title, same_problems in by_title.items():
            keys = {problem.environment_id for problem in same_problems}
            names = [environment.name for key, environment in self.environments.items() if key in keys]
            place = f" in {join_words(names)}" if names and keys != named_ids else ""
            links.append(Link(Truncator(title).chars(100) + place, same_problems[0].step.path))
        return links

    def _add_team_queues(self, keys: list[int]) -> None:
        sources = DeadLetterSource.objects.filter(pk__in=keys).order_by("pk")
        for counts, team_slug, team_name in sources.values_list(QUEUE, "team__slug", "team__name"):
            queue = queue_states.parse(counts)
            if problems := judge_queue(queue):
                environment = self.environments[queue.environment_id]
                row = Row(queue.place, queue.path, problems, {team_slug: team_name}, None, [environment.name])
                row.further = self._describe_further(problems[1:], {environment.pk})
                self.rows[environment.is_production].append(row)

    def list_rows_beside(self, shown_outages: list[outages.Outage], *, is_production: bool) -> list[Row]:
        """Return the rows without the failing calls that these outages already name."""
        named_places = set()
        for outage in shown_outages:
            for caller in (*outage.callers, *outage.elsewhere):
                named_places.add((caller.integration, caller.environment.pk, caller.reading.contract))
        rows = []
        for row in self.rows[is_production]:
            remaining = []
            for problem in row.problems:
                if (
                    not problem.is_outage
                    or (row.integration, problem.environment_id, problem.subject) not in named_places
                ):
                    remaining.append(problem)
            if remaining == row.problems:
                rows.append(row)
            elif remaining and row.integration:
                rows.append(self._build_row(row.integration, remaining))
        return sorted(rows, key=lambda row: row.worst.level)

    def list_outages(self, *, is_production: bool) -> list[outages.Outage]:
        """An outage in production also names the other environments in which its provider fails."""
        callers = outages.load_callers(self.broken_readings)
        if not is_production:
            callers = [caller for caller in callers if not caller.environment.is_production]
        grouped = outages.group_by_provider(callers)
        return [outage for outage in grouped if outage.environment.is_production == is_production]
