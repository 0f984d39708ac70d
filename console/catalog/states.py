"""Whether dependencies work. Only their own contracts count, in the environments that serve their version.

An agreement is one version of an integration, reduced to its names. It is watched if it is live in the chosen
environment, or else in production. A dependency is punctual if its files have arrived in time.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.catalog.dependencies import Dependency, list_dependencies
from console.templatetags.cards import MARKS
from registry.design.phrases import join_words
from registry.exporting.maps import Agreement
from registry.models import Integration
from registry.monitoring import outages
from registry.monitoring.promises.condition import Condition
from registry.monitoring.promises.promise import Kind
from registry.monitoring.promises.situation import FIELDS, Situation, select_situation
from registry.telemetry.current import Proof, Reading

LEVEL_MARKS = {"bad": "broken", "warn": "attention", "good": "met", "unknown": "unknown", "planned": "unset"}
"""The mark of each level, the most urgent first."""


@dataclass(frozen=True, slots=True)
class State:
    level: str
    text: str
    calls_per_minute: int = 0
    """0 if no calls were measured."""
    is_outage: bool = False
    lacks_credentials: bool = False
    """Whether each call of the outage fails in its caller, and not at the provider."""

    @property
    def rank(self) -> tuple[int, int]:
        return list(LEVEL_MARKS).index(self.level), -self.calls_per_minute

    @property
    def load(self) -> str:
        return f"{self.calls_per_minute:,}" if self.calls_per_minute else ""

    @property
    def shape(self) -> SafeString:
        """The mark as SVG. It needs no word, because the text follows."""
        name = LEVEL_MARKS[self.level]
        attributes = 'fill="none" stroke-width="1.75" stroke-linecap="round" stroke-linejoin="round"'
        return SafeString(f'<g class="mark is-{name}" {attributes}>{MARKS[name][1]}</g>')

    def render(self) -> SafeString:
        html = '<span class="use-state is-{}"><svg viewBox="0 0 18 18" aria-hidden="true">{}</svg>{}</span>'
        return format_html(html, self.level, self.shape, self.text)


PLANNED = State("planned", "Not running")
"""A draft that doesn't run may be a plan, or an imported interface that has ended."""
UNSIGNED = State("unknown", "Unsigned")
NOT_MEASURED = State("unknown", "Not measured")
PARTLY_MEASURED = State("unknown", "Partly measured")


def decide_without_flows(agreements: Sequence[Agreement]) -> State:
    if all(agreement.is_planned for agreement in agreements):
        return PLANNED
    return UNSIGNED if any(agreement.is_unsigned for agreement in agreements) else NOT_MEASURED


class States:
    """Reads the health of these integrations once. By default, it is that of production."""

    def __init__(self, agreements: Iterable[Agreement], environment: str = "") -> None:
        self.environment = environment
        slugs = {agreement.slug for agreement in agreements if agreement.environments}
        integrations: Any = Integration.objects.filter(slug__in=slugs).order_by()
        rows = integrations.annotate(**select_situation(environment)).values_list(*FIELDS, named=True)
        self.situations = {row.slug: Situation(row) for row in rows}

    def decide(self, dependencies: Sequence[Dependency]) -> State:
        """Return the worst state of these dependencies. They only count as working if all of them are measured."""
        live = [dependency for dependency in dependencies if dependency.agreement.environments]
        watched = [dependency for dependency in live if self._is_watched(dependency.agreement)]
        has_unsigned = any(dependency.agreement.is_unsigned for dependency in dependencies if dependency not in watched)
        if has_unsigned and not watched:
            return UNSIGNED
        if not live:
            return PLANNED
        if not watched:
            names: dict[int, str] = {}
            for dependency in live:
                names |= {environment.id: environment.name for environment in dependency.agreement.environments}
            return State("unknown", f"Only in {join_words(names.values())}")
        conditions = self._list_conditions(watched)
        called_readings = []
        broken_readings = []
        rates = {}
        is_complete = not has_unsigned
        punctual = [dependency for dependency in watched if self._is_punctual(dependency)]
        for dependency in watched:
            slug = dependency.agreement.slug
            readings = self._list_readings(dependency)
            called_readings += [reading for reading in readings if reading.calls]
            broken_readings += [reading for reading in readings if reading.is_broken]
            if not (readings or dependency in punctual) or not all(reading.is_known for reading in readings):
                is_complete = False
            for reading in readings:
                if reading.is_known:
                    # Contracts that share a pair in the telemetry count its calls once.
                    rates[reading.environment_id, reading.pair or (slug, reading.contract)] = reading.calls_per_minute
        load = sum(max(round(rate), 1) for rate in rates.values() if rate)
        if problems := [condition for condition in conditions if condition.is_problem]:
            worst = min(problems, key=lambda problem: (problem.level, not problem.is_outage))
            lacks_credentials = bool(broken_readings) and all(reading.lacks_credentials for reading in broken_readings)
            return State("bad" if worst.is_broken else "warn", worst.label, load, worst.is_outage, lacks_credentials)
        if load and any(self.situations[dependency.agreement.slug].overdue_ids for dependency in watched):
            return State("unknown", "Not checked", load)
        if load and any(condition.kind == Kind.GRAPHQL_ERRORS for condition in conditions):
            return State("unknown", "No HTTP errors", load)
        if load:
            return replace(_describe_calls(called_readings) if is_complete else PARTLY_MEASURED, calls_per_minute=load)
        if punctual:
            return State("good", "In time") if len(punctual) == len(watched) else PARTLY_MEASURED
        return State("unknown", "No calls") if is_complete else NOT_MEASURED

    def decide_for_system(
        self, dependencies: Sequence[Dependency], provided: Sequence[Dependency], consumed: Sequence[Dependency]
    ) -> State:
        """Return the state of a system's box, which says whether calls to it or its own calls fail.

        The state has no error rate, because one caller's rate isn't that of all. Its load is what it receives.
        """
        state = self.decide(dependencies)
        received = self.decide(provided)
        level, text = state.level, state.text
        if received.is_outage and not received.lacks_credentials:
            level, text = "bad", "Calls to it fail"
        elif received.lacks_credentials and not self.decide(consumed).is_outage:
            level, text = "warn", "A caller has no credentials"
        elif state.is_outage:
            level, text = "bad", "Its own calls fail"
        elif level == "warn":
            text = "Needs attention"
        return State(level, text, received.calls_per_minute)

    def sum_expected_load(self, dependencies: Iterable[Dependency]) -> int:
        """Add the calls a minute that the watched versions state. Of several versions, the highest figure counts."""
        loads: dict[tuple[str, str], int] = {}
        for dependency in dependencies:
            if self._is_watched(dependency.agreement):
                contract = (dependency.agreement.slug, dependency.name)
                loads[contract] = max(loads.get(contract, 0), dependency.expected_per_minute)
        return sum(loads.values())

    def _is_punctual(self, dependency: Dependency) -> bool:
        situation = self.situations[dependency.agreement.slug]
        watched = [own for own in dependency.agreement.environments if self.environment or own.is_production]
        return all(situation.is_punctual(environment.id, dependency.name) for environment in watched)

    def _is_watched(self, agreement: Agreement) -> bool:
        return bool(self.environment) or any(environment.is_production for environment in agreement.environments)

    def _list_conditions(self, dependencies: list[Dependency]) -> list[Condition]:
        """Keep the order of each integration's conditions, so that its worst one is the same as in lists."""
        by_slug = defaultdict(list)
        for dependency in dependencies:
            by_slug[dependency.agreement.slug].append(dependency)
        conditions = []
        for slug, own_dependencies in by_slug.items():
            for condition in self.situations[slug].conditions:
                if any(_concerns(condition, dependency) for dependency in own_dependencies):
                    conditions.append(condition)
        return conditions

    def _list_readings(self, dependency: Dependency) -> list[Reading]:
        served_in = {environment.id for environment in dependency.agreement.environments}
        contracts = dependency.measured_contracts
        readings = self.situations[dependency.agreement.slug].readings
        return [
            reading for reading in readings if reading.contract in contracts and reading.environment_id in served_in
        ]


def _describe_calls(readings: list[Reading]) -> State:
    """Describe calls that are no problem."""
    if not all(reading.proof == Proof.WORKS for reading in readings):
        return State("unknown", "Not all calls succeed")
    return State("good", "Works" if all(reading.works for reading in readings) else "No errors")


def _names(dependency: Dependency, subject: str) -> bool:
    return subject in (dependency.name, *dependency.measured_contracts)


def _concerns(condition: Condition, dependency: Dependency) -> bool:
    """Return whether a condition of the integration shows on this dependency.

    A condition about no contract or topic with a line shows on all of them, but not on the steps of a saga.
    """
    agreement = dependency.agreement
    if condition.environment_id not in (None, *(environment.id for environment in agreement.environments)):
        return False
    if condition.subject and any(_names(other, condition.subject) for other in list_dependencies(agreement)):
        return _names(dependency, condition.subject)
    if condition.kind in (Kind.DEAD_LETTER_QUEUE, Kind.PROGRESS) and agreement.topics:
        return dependency.is_message
    return dependency.kind != "saga" or not (agreement.contracts or agreement.topics)


def list_failing_callers(environment: str = "") -> list[outages.Caller]:
    """Return the failing calls of the whole company, the worst first."""
    failing = []
    for caller in outages.list_unhealthy_callers():
        is_watched = caller.environment.slug == environment if environment else caller.environment.is_production
        if is_watched and caller.reading.is_failing:
            failing.append(caller)
    return sorted(failing, key=lambda caller: caller.reading.rank, reverse=True)
