"""One cause of failures: the error, whether it still occurs, what happened before it, and the available actions."""

from datetime import timedelta
from typing import Any

from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render

from console import charts
from console.dead_letters.letters import COUNTED_UP_TO, placed
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.dead_letters import actions, trends
from registry.dead_letters.advice import advise
from registry.dead_letters.redrives.route import load_route
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, count_capped
from registry.models.letters import UNDECIDED, select_undecided
from registry.services.monitoring import timeline
from registry.services.monitoring.timeline import TimelineEntry

BEFORE = timedelta(days=1)
MAX_CHANGES = 5


def cause(request: PageRequest, source: int, group: int) -> HttpResponse:
    by, held = signed_in(request), get_object_or_404(placed(), pk=source)
    groups: Any = DeadLetterGroup.objects.filter(source=held)
    found = get_object_or_404(
        groups.annotate(opened=count_capped(select_undecided("group"), up_to=COUNTED_UP_TO)), pk=group
    )
    trend = trends.load_group_trends([found.pk])[found.pk]
    route = load_route(held)
    letters: Any = DeadLetter.objects.filter(pk__in=_newest_of_each_state(found)).select_related("source")
    newest = letters.annotate(**route.build_failure_annotations()).order_by("-died_at", "-pk").first()
    clause = route.find_clause(newest.failed_status, newest.failed_code) if newest else None
    may_read = permissions.may_read_messages(by, held.pk)
    context = {
        "source": held,
        "group": found,
        "trend": charts.trend(trend, with_axes=True),
        "recent": trend.recent,
        "newest": newest,
        "shown": actions.get_masked_content(newest, by=by) if newest and may_read else None,
        "may_read": may_read,
        "clause": clause,
        "advice": advise(
            open_count=found.opened, trend=trend, clause=clause, fails_schema=bool(newest and newest.schema_problem)
        ),
        "changes": _changes_before(held, found),
        "counted_up_to": COUNTED_UP_TO,
        "may_redrive": permissions.may_redrive(by),
    }
    return render(request, "console/dead_letters/cause_page.html", context)


def _newest_of_each_state(group: DeadLetterGroup) -> Any:
    """Return the keys of the latest undecided messages. Reads each state separately, which an index makes fast."""
    letters = DeadLetter.objects.filter(group=group).order_by("-died_at", "-pk").values("pk")
    first, *others = (letters.filter(state=state)[:1] for state in UNDECIDED)
    return first.union(*others, all=True)


def _changes_before(held: DeadLetterSource, group: DeadLetterGroup) -> list[TimelineEntry]:
    """Return what happened in this environment in the day before the first failure, newest first."""
    place, until = held.broker.environment, group.first_at
    return timeline.list_latest(
        held.integration_id, environment=place, since=until - BEFORE, until=until, limit=MAX_CHANGES
    )
