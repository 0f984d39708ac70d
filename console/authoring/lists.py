"""Settings of lists: saved views, the default view, and the columns."""

from django.contrib import messages
from django.http import Http404, HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST

from console.listings import LISTINGS, Listing, ListQuery
from console.numbers import number
from console.people import signed_in
from console.requests import PageRequest
from registry.errors import Conflict, Invalid
from registry.models import ListPreference, SavedView
from registry.services.authoring import lists


def views(request: PageRequest, page: str) -> HttpResponse:
    """Show the saved views of a list: the user's own, which can be changed, and shared ones."""
    listing = _listing(page)
    if request.method == "POST":
        return _save(request, listing)
    return _page(request, listing, {})


@require_POST
def view(request: PageRequest, page: str, key: int) -> HttpResponse:
    """Rename, share or delete a view."""
    by, listing = signed_in(request), _listing(page)
    held = get_object_or_404(SavedView.objects.open_to(by, page), pk=key)
    if request.POST.get("act") == "delete":
        lists.delete(held, by=by)
        messages.success(request, f"View “{held.name}” is deleted.")
        return redirect("list-views", page)
    try:
        changed = lists.change(held, name=request.POST.get("name", ""), is_shared="is_shared" in request.POST, by=by)
    except Invalid as refused:
        return _page(request, listing, {"problem": refused.problems[0], "problem_at": held.pk}, status=400)
    messages.success(request, f"View “{changed.name}” is {'shared with everyone' if changed.is_shared else 'yours'}.")
    return redirect("list-views", page)


@require_POST
def default(request: PageRequest, page: str) -> HttpResponse:
    """Set the user's default view of a list. Without a view, the list starts unfiltered."""
    by, listing = signed_in(request), _listing(page)
    key = request.POST.get("view", "")
    chosen = get_object_or_404(SavedView.objects.open_to(by, page), pk=number(key) or 0) if key else None
    lists.make_default(page, chosen, by=by)
    begins = f"starts with “{chosen.name}”" if chosen else "has no default view"
    messages.success(request, f"Your list of {listing.page} {begins} from now on.")
    return redirect("list-views", page)


@require_POST
def columns(request: PageRequest, page: str) -> HttpResponse:
    """Show these columns and remember them."""
    by, listing = signed_in(request), _listing(page)
    asked = ListQuery.of(listing, QueryDict(request.POST.get("query", "")))
    chosen = listing.named([] if "usual" in request.POST else request.POST.getlist("column"))
    wanted = ListQuery(listing, asked.filters, asked.order, chosen, "")
    lists.choose_columns(page, wanted.column_names.split(",") if wanted.column_names else [], by=by)
    return redirect(_address(wanted))


def _save(request: PageRequest, listing: Listing) -> HttpResponse:
    """Save the list's query from the form as a view."""
    asked = ListQuery.of(listing, QueryDict(request.POST.get("query", "")))
    name, is_shared = request.POST.get("name", ""), "is_shared" in request.POST
    try:
        saved = lists.save(page=listing.page, name=name, query=asked.query, is_shared=is_shared, by=signed_in(request))
    except (Invalid, Conflict) as refused:
        problem = refused.problems[0] if isinstance(refused, Invalid) else refused
        given = {"new": asked, "name": name, "is_shared": is_shared, "problem": problem}
        return _page(request, listing, given, status=400)
    whose = "shared with everyone" if saved.is_shared else "yours alone"
    messages.success(request, f"View “{saved.name}” is saved, {whose}.")
    return redirect(_address(asked))


def _page(request: PageRequest, listing: Listing, more: dict[str, object], status: int = 200) -> HttpResponse:
    by = signed_in(request)
    found = list(SavedView.objects.open_to(by, listing.page))
    preference = ListPreference.objects.filter(person=by, page=listing.page).first()
    context = {
        "listing": listing,
        "rows": [(each, ListQuery.of(listing, QueryDict(each.query)).chips()) for each in found],
        "default_key": preference and preference.default_view_id,
    }
    return render(request, "console/lists/views.html", context | more, status=status)


def _listing(page: str) -> Listing:
    if page not in LISTINGS:
        raise Http404(f"There is no list of {page!r}.")
    return LISTINGS[page]


def _address(asked: ListQuery) -> str:
    """Return the address of the list with its query. The address always has a query, since without one the default view
    opens.
    """
    return f"{reverse(asked.listing.page)}?{asked.query or 'order=name'}"
