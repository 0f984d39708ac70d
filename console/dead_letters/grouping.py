"""Open messages by error class, event type, origin or consumer, and the actions that change causes."""

from collections import Counter
from dataclasses import dataclass

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.dead_letters import causes
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource
from registry.models.dead_letters.letters import UNDECIDED

GROUPINGS = {"error_class": "Error class", "event_type": "Event type", "origin": "Origin", "consumer": "Consumer"}
MAX_COUNTED = 10_000
MAX_ROWS = 50


@dataclass(frozen=True, slots=True)
class Breakdown:
    """The most frequent values of a column, with their numbers of open messages."""

    column: str
    rows: list[tuple[str, int]]
    other_value_count: int
    is_partial: bool

    @property
    def label(self) -> str:
        return GROUPINGS[self.column]


def load_breakdown(source: DeadLetterSource, column: str) -> Breakdown:
    """Count the newest messages of each undecided state, which an index provides in order."""
    values = DeadLetter.objects.filter(source=source).order_by("-died_at", "-pk").values_list(column, flat=True)
    values_by_state = [list(values.filter(condition)[: MAX_COUNTED + 1]) for condition in UNDECIDED]
    counts: Counter[str] = Counter()
    for state_values in values_by_state:
        counts.update(state_values[:MAX_COUNTED])
    is_partial = any(len(state_values) > MAX_COUNTED for state_values in values_by_state)
    return Breakdown(column, counts.most_common(MAX_ROWS), max(len(counts) - MAX_ROWS, 0), is_partial)


@require_POST
def change_causes(request: PageRequest, source: int) -> HttpResponse:
    """Merge two causes, separate merged ones, or regroup all messages."""
    by = get_user(request)
    letter_source = get_object_or_404(DeadLetterSource.objects.with_related(), pk=source)

    def get_group(field: str) -> DeadLetterGroup:
        return get_object_or_404(letter_source.groups, pk=parse_number(request.POST.get(field, "")))

    match request.POST.get("act"):
        case "merge":
            target = get_group("into")
            causes.merge(get_group("group"), target, by=by)
            messages.success(request, "Merged. New messages of either cause appear here.")
            return redirect("cause", source, target.pk)
        case "separate":
            causes.separate(get_group("group"), by=by)
        case _:
            causes.regroup(letter_source, by=by)
    return redirect("source", source)
