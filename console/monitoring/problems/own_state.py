"""The self-check of the registry, for administrators."""

from collections.abc import Iterator

from django.http import HttpResponse
from django.shortcuts import render
from django.urls import reverse
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.monitoring.problems.board import Row
from console.requests import PageRequest
from registry.access import permissions
from registry.models.monitoring.conditions import Level
from registry.monitoring import alerting_tokens
from registry.monitoring.promises.condition import Condition
from registry.monitoring.promises.promise import Kind, Step
from registry.operations import self_check
from registry.operations.self_check import State

CHECKS_OF_PROBLEMS = ("pool", "valkey", "worker", "beat", "deliveries", "backup", "backup_client", "host_names")
"""The checks that *Problems* runs. A page that is being drawn needn't ask whether PostgreSQL answers."""
MARKS = {State.DOWN: "broken", State.PROBLEM: "attention", State.UNKNOWN: "unknown", State.OK: "met"}
"""The worst first."""


def list_rows() -> Iterator[Row]:
    for name, results in self_check.run(*CHECKS_OF_PROBLEMS).items():
        check = self_check.CHECKS[name]
        for result in results:
            if result.state in (State.PROBLEM, State.DOWN):
                level = Level.BROKEN if check.stops_work or result.stops_work else Level.ATTENTION
                yield _build_row(check.label, level, result.text, result.fix, result.path or reverse("self-check"))
    for problem in alerting_tokens.list_problems():
        title, text = "A token for alerts no longer works", f"{problem} Replace the token, and send a test alert."
        yield _build_row("Alerts", Level.ATTENTION, title, text, reverse("alerts-set-up"))


def _build_row(part: str, level: Level, title: str, detail: str, path: str) -> Row:
    problem = Condition(Kind.JUDGEMENT, level, "", title, detail, Step("Show", path), environment_id=None)
    return Row(f"The registry: {part}", path, [problem])


@require_safe
def show_self_check(request: PageRequest) -> HttpResponse:
    permissions.require_self_check_reader(get_user(request))
    rows = [(self_check.CHECKS[name].label, result) for name, results in self_check.run().items() for result in results]
    rows.sort(key=lambda row: list(MARKS).index(row[1].state))
    problem_count = sum(result.state in (State.PROBLEM, State.DOWN) for _, result in rows)
    unknown_count = sum(result.state is State.UNKNOWN for _, result in rows)
    marked_rows = [(MARKS[result.state], label, result) for label, result in rows]
    context = {"rows": marked_rows, "problem_count": problem_count, "unknown_count": unknown_count}
    return render(request, "console/monitoring/problems/self_check.html", context)
