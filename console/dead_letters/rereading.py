"""The page that stands in for the dialog of a redrive while its messages are being reread.

After a change of a source's settings, its messages are *stale* until their cause and destination were computed anew.
"""

from http import HTTPStatus

from django.http import HttpResponse
from django.shortcuts import render

from console.requests import PageRequest
from registry.dead_letters.collection import refreshing, rereading
from registry.dead_letters.redrives.destination_plans import MAX_LETTERS
from registry.dead_letters.redrives.selector import Selector
from registry.models import DeadLetter, DeadLetterSource

POLLING_ID = "rereading"


def hold_dialog(
    request: PageRequest, source: DeadLetterSource, selector: Selector, *, back: str
) -> HttpResponse | None:
    """Return the page that waits for the selected messages, or None if the dialog can be shown."""
    is_polling = request.headers.get("HX-Trigger") == POLLING_ID
    # Any message may still join the selected cause.
    is_cause_changing = bool(selector.group) and source.is_regrouping
    letters = source.letters.all() if is_cause_changing else selector.select(source).of_state(DeadLetter.State.OPEN)
    # `catch_up` refreshes a few messages at once, and returns whether stale ones remain.
    is_stale = refreshing.catch_up(source, letters) or is_cause_changing
    if not is_stale and not is_polling:
        return None
    if request.htmx and is_stale != is_polling:
        # The browser has the other one of the two pages.
        return HttpResponse(headers={"HX-Redirect": request.get_full_path()})
    stale_count = letters.filter(rereading.build_stale_condition(source)).order_by()[:MAX_LETTERS].count()
    context = {"source": source, "stale_count": stale_count, "is_capped": stale_count == MAX_LETTERS, "back": back}
    status = HTTPStatus.CONFLICT if request.method == "POST" else HTTPStatus.OK
    return render(request, "console/dead_letters/reread_first.html", context, status=status)
