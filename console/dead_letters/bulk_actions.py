"""Actions on all matching messages, after a page that shows the effect and the number of messages."""

from collections.abc import Mapping
from dataclasses import dataclass
from http import HTTPStatus

from django.contrib import messages
from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.dead_letters import search_notes
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import get_readable_source
from console.dead_letters.statuses import STATUSES, build_condition
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, TextField
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.dead_letters import bulk_actions
from registry.dead_letters.bulk_actions import MAX_AT_ONCE, BulkPreview, Confirmation
from registry.design.phrases import format_count
from registry.models import DeadLetterGroup, DeadLetterSource, Person
from registry.models.dead_letters.letters import IS_POSSIBLE_DUPLICATE
from registry.support.errors import DomainError, Invalid, NotAllowed


@dataclass(frozen=True, slots=True)
class ActionTexts:
    """The texts of an action: its label, its success message, and its effect."""

    verb: str
    done: str
    effect: str
    after: str = ""
    """The words that follow "messages" in the label."""


ACTION_TEXTS: Mapping[str, ActionTexts] = {
    "archive": ActionTexts("Set", "set aside", "You can reopen them until their retention ends.", after="aside"),
    "reopen": ActionTexts("Reopen", "open again", "They are open again."),
    "take": ActionTexts("Assign", "assigned to you", "They are assigned to you.", after="to me"),
    "discard": ActionTexts(
        "Discard",
        "discarded",
        "The content of all their failures and edits is deleted permanently.",
        after="permanently",
    ),
}


class ConfirmationForm(ActionForm):
    confirmed = TextField()
    why = TextField()


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def bulk_action(request: PageRequest, source: int) -> HttpResponse:
    """GET shows what an action would do to all matching messages. POST applies it to the messages that were shown."""
    by = get_user(request)
    letter_source = get_readable_source(source, by)
    filters = LetterFilters.from_query(request.GET, letter_source)
    action = request.GET.get("act") or "archive"
    if action not in ACTION_TEXTS:
        raise Http404("Unknown action.")
    try:
        rows = filters.narrow_to_selection().select_letters(letter_source, by)
    except Invalid:
        # The list shows which filter is invalid.
        return redirect(f"{reverse('source', args=[letter_source.pk])}?{request.GET.urlencode()}")
    plan = bulk_actions.build_preview(letter_source, rows, action, by=by)
    refusal: DomainError | None = None
    if request.method == "POST":
        try:
            return _apply(request, plan, filters, by)
        except NotAllowed:
            raise
        except DomainError as error:
            refusal = error
    group = DeadLetterGroup.objects.filter(source=letter_source, pk=parse_number(filters.texts["group"]) or 0).first()
    selector = filters.narrow_to_selection().build_selector(letter_source, by)
    states = build_condition(filters.narrow_to_selection().state)
    context = {
        "notes": search_notes.build(letter_source, selector, selector.find_search(letter_source), states),
        "source": letter_source,
        "group": group,
        "marked": filters.selected,
        "filters": [label for label, _ in filters.narrow_to_selection().chips(group)],
        "sweep": plan,
        "states": [(state, *STATUSES[state], count) for state, count in plan.states.items()],
        "duplicate_count": rows.filter(IS_POSSIBLE_DUPLICATE).count(),
        "act": action,
        "words": ACTION_TEXTS[action],
        "tabs": [
            (name, texts, _build_action_url(letter_source, filters, name)) for name, texts in ACTION_TEXTS.items()
        ],
        "back": filters.build_url(letter_source),
        "first": _build_action_url(letter_source, filters, "archive"),
        "needs_reason": bulk_actions.BULK_ACTIONS[action].needs_reason,
        "most": MAX_AT_ONCE,
        "refused": refusal,
        "reason": ConfirmationForm.read(request)["why"] or request.GET.get("why", ""),
    }
    status = get_status(refusal) if refusal else HTTPStatus.OK
    return render(request, "console/dead_letters/all.html", context, status=status)


def _apply(request: PageRequest, plan: BulkPreview, filters: LetterFilters, by: Person) -> HttpResponse:
    """Apply the action and report the number of messages. If some are left, return to the same page. Raises
    DomainError.
    """
    typed = ConfirmationForm.read(request)
    seen = Confirmation.decode(typed["confirmed"])
    outcome = bulk_actions.apply(plan, seen, reason=typed["why"], by=by)
    subject = "message is" if outcome.done == 1 else "messages are"
    messages.success(request, f"{outcome.done:,} {subject} {ACTION_TEXTS[plan.act].done}.")
    if outcome.done < seen.count and not outcome.error:
        changed = format_count(seen.count - outcome.done, "message has", "messages have")
        messages.warning(request, f"{changed} been left out, because of a change in the meantime.")
    if outcome.error:
        messages.warning(request, f"It then stopped. {outcome.error.message} {outcome.error.fix}")
    if outcome.error or not plan.fits_one_run:
        return redirect(_build_action_url(plan.source, filters, plan.act))
    return redirect(filters.build_url(plan.source))


def _build_action_url(source: DeadLetterSource, filters: LetterFilters, action: str) -> str:
    return f"{reverse('letters-all', args=[source.pk])}?{'&'.join(filter(None, (filters.query, f'act={action}')))}"
