"""Open messages by error class, event type, origin or consumer, and the actions that change causes."""

from collections import Counter
from dataclasses import dataclass

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms.action_forms import ActionForm, NumberField
from console.requests import PageRequest
from registry.dead_letters import causes
from registry.models import DeadLetter, DeadLetterSource
from registry.models.dead_letters.letters import UNDECIDED
from registry.support.shortening import shorten

GROUPINGS = {"error_class": "Error class", "event_type": "Event type", "origin": "Origin", "consumer": "Consumer"}
MAX_COUNTED = 10_000
MAX_ROWS = 50


@dataclass(frozen=True, slots=True)
class Breakdown:
    """The most frequent values of a column, with their numbers of open messages."""

    column: str
    rows: list[tuple[str, int]]
    is_partial: bool

    @property
    def label(self) -> str:
        return GROUPINGS[self.column]


class CauseForm(ActionForm):
    group = NumberField()


class MergeForm(CauseForm):
    into = NumberField()


def load_breakdown(source: DeadLetterSource, column: str) -> Breakdown:
    """Count the newest messages of each undecided state, which an index provides in order."""
    values = DeadLetter.objects.filter(source=source).order_by("-died_at", "-pk").values_list(column, flat=True)
    values_by_state = [list(values.filter(condition)[: MAX_COUNTED + 1]) for condition in UNDECIDED]
    counts: Counter[str] = Counter()
    for state_values in values_by_state:
        counts.update(state_values[:MAX_COUNTED])
    is_partial = any(len(state_values) > MAX_COUNTED for state_values in values_by_state)
    return Breakdown(column, shorten(counts.most_common(), MAX_ROWS, "values"), is_partial)


@require_POST
def merge(request: PageRequest, source: int) -> HttpResponse:
    groups, typed = _get_source(source).groups, MergeForm.read(request)
    target = get_object_or_404(groups, pk=typed["into"])
    causes.merge(get_object_or_404(groups, pk=typed["group"]), target, by=get_user(request))
    messages.success(request, "Merged. New messages of either cause appear here.")
    return redirect("cause", source, target.pk)


@require_POST
def separate(request: PageRequest, source: int) -> HttpResponse:
    group = get_object_or_404(_get_source(source).groups, pk=CauseForm.read(request)["group"])
    causes.separate(group, by=get_user(request))
    return redirect("source", source)


@require_POST
def regroup(request: PageRequest, source: int) -> HttpResponse:
    causes.regroup(_get_source(source), by=get_user(request))
    return redirect("source", source)


def _get_source(key: int) -> DeadLetterSource:
    return get_object_or_404(DeadLetterSource.objects.with_related(), pk=key)
