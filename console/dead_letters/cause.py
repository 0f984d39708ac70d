"""One cause of failures: the error, whether it still occurs, what happened before it, and the available actions."""

from datetime import timedelta
from typing import Any

from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.utils import timezone

from console.current_user import get_user
from console.dead_letters.letters import MAX_COUNT, select_sources
from console.monitoring.charts import small_charts
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import trends
from registry.dead_letters.advice import STILL_FAILING, advise
from registry.dead_letters.content import contents
from registry.dead_letters.content.masking import MaskedPayload
from registry.dead_letters.redrives.route import load_route
from registry.document.text import visible_text
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, Person, count_capped
from registry.models.dead_letters.letters import UNDECIDED, select_undecided
from registry.monitoring import timeline
from registry.monitoring.timeline import TimelineEntry
from registry.support.errors import NotAllowed
from registry.support.shortening import shorten

LOOKBACK = timedelta(days=1)
MAX_MERGE_CHOICES = 100


def cause(request: PageRequest, source: int, group: int) -> HttpResponse:
    by = get_user(request)
    letter_source = get_object_or_404(select_sources(), pk=source)
    groups: Any = DeadLetterGroup.objects.filter(source=letter_source)
    letter_group = get_object_or_404(
        groups.annotate(opened=count_capped(select_undecided("group"), up_to=MAX_COUNT)), pk=group
    )
    if letter_group.merged_into_id:
        return redirect("cause", source, letter_group.merged_into_id)
    if not letter_group.letters:
        # Its messages were regrouped. Its title may come from a convention that has been taken back.
        return redirect("source", source)
    trend = trends.load_group_trends([letter_group.pk])[letter_group.pk]
    route = load_route(letter_source)
    letters: Any = DeadLetter.objects.filter(pk__in=_select_newest_per_state(letter_group)).select_related("source")
    newest = letters.annotate(**route.build_failure_annotations()).order_by("-died_at", "-pk").first()
    clause = route.find_clause(newest.failed_status, newest.failed_code) if newest else None
    content = _read_content(newest, by) if newest else None
    may_read = content is not None if newest else permissions.may_read_messages(by, letter_source.pk)
    quiet_for = timezone.now() - letter_group.last_at
    latest = letter_source.letters.filter(group=letter_group, died_at=letter_group.last_at).first() or newest
    is_time_known = latest is None or latest.is_failure_time_known
    context = {
        "is_time_known": is_time_known,
        "source": letter_source,
        "group": letter_group,
        "trend": small_charts.draw_trend(trend, with_axes=True),
        "is_failing": quiet_for < STILL_FAILING,
        "newest": newest,
        "content": content,
        "may_read": may_read,
        "clause": clause,
        "advice": advise(
            open_count=letter_group.opened,
            quiet_for=quiet_for,
            is_time_known=is_time_known,
            clause=clause,
            fails_schema=bool(newest and newest.schema_problem),
        ),
        "changes": _list_changes_before(letter_source, letter_group),
        "counted_up_to": MAX_COUNT,
        "may_keep": lambda: permissions.may_manage_sources(by, letter_source.owner),
        "may_redrive": permissions.may_redrive(by),
    }
    if context["may_redrive"]:
        context |= _build_merge_context(letter_group)
    return render(request, "console/dead_letters/cause_page.html", context)


def _build_merge_context(group: DeadLetterGroup) -> dict[str, Any]:
    others = DeadLetterGroup.objects.filter(source=group.source_id, letters__gt=0).exclude(pk=group.pk)
    labels = {
        other.pk: visible_text.replace_with_code_points(
            f"{other.title[:60]}: {(other.example or other.summary)[:80]} {other.failed_in[:40]}"
        )
        for other in shorten(others.order_by("-open_letters", "-pk"), MAX_MERGE_CHOICES, "causes to merge with")
    }
    return {"other_groups": list(labels.items()), "merged_count": group.merged_groups.count()}


def _select_newest_per_state(group: DeadLetterGroup) -> Any:
    """Return the keys of the latest undecided messages. Reads each state separately, which an index makes fast."""
    letters = DeadLetter.objects.filter(group=group).order_by("-died_at", "-pk").values("pk")
    first, *others = (letters.filter(condition)[:1] for condition in UNDECIDED)
    return first.union(*others, all=True).order_by()


def _list_changes_before(source: DeadLetterSource, group: DeadLetterGroup) -> list[TimelineEntry]:
    """Return what happened in this environment in the day before the first failure, newest first."""
    if source.integration_id is None:
        return []
    environment = source.broker.environment
    until = group.first_at
    return timeline.list_latest(source.integration_id, environment=environment, since=until - LOOKBACK, until=until)


def _read_content(letter: DeadLetter, by: Person) -> MaskedPayload | None:
    """Return the masked content, or None if the user may not read it."""
    try:
        return contents.get_masked_content(letter, by=by)
    except NotAllowed:
        return None
