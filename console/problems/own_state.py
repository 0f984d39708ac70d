"""The self-check of the registry, for administrators."""

from collections.abc import Iterator

from django.http import HttpResponse
from django.shortcuts import render
from django.urls import reverse
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.inbox.action_rows import LATE, NOW, ActionRow
from registry.services import alerting_tokens
from registry.services.operations import self_check
from registry.services.operations.self_check import State

CHECKS_OF_PROBLEMS = ("pool", "valkey", "worker", "beat", "deliveries", "backup", "backup_client", "host_names")
"""A page that is being drawn needn't ask whether PostgreSQL answers."""
ORDER = (State.DOWN, State.PROBLEM, State.UNKNOWN, State.OK)


def describe_problems() -> Iterator[ActionRow]:
    for name, results in self_check.run(*CHECKS_OF_PROBLEMS).items():
        check = self_check.CHECKS[name]
        for result in results:
            if result.state in (State.PROBLEM, State.DOWN):
                stops_work = check.stops_work or result.stops_work
                yield ActionRow(
                    NOW if stops_work else LATE,
                    None,
                    "",
                    "error" if stops_work else "warning",
                    f"The registry: {check.label}",
                    "",
                    f"{result.text} {result.fix}",
                    result.path or reverse("self-check"),
                    "Show",
                )
    for problem in alerting_tokens.list_problems():
        text = f"{problem} Replace the token, and send a test alert."
        yield ActionRow(
            LATE,
            None,
            "",
            "warning",
            "A token for alerts no longer works",
            "",
            text,
            reverse("alerts-set-up"),
            "Set up",
        )


@require_safe
def show_self_check(request: PageRequest) -> HttpResponse:
    permissions.require_self_check_reader(get_user(request))
    rows = [(self_check.CHECKS[name].label, result) for name, results in self_check.run().items() for result in results]
    rows.sort(key=lambda row: ORDER.index(row[1].state))
    problem_count = sum(result.state in (State.PROBLEM, State.DOWN) for _, result in rows)
    unknown_count = sum(result.state is State.UNKNOWN for _, result in rows)
    context = {"rows": rows, "problem_count": problem_count, "unknown_count": unknown_count}
    return render(request, "console/problems/self_check.html", context)
