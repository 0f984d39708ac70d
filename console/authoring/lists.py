"""Settings of lists: saved views, the default view, and the columns.

`page` is the name of a list, such as "integrations". A view is here a saved query of it.
"""

from django import forms
from django.contrib import messages
from django.http import Http404, HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.views.decorators.http import require_POST

from console.current_user import get_user
from console.forms import edit_pages, form_pages, older_tabs
from console.forms.action_forms import ActionForm, FlagField, TextField, TextListField
from console.forms.form_pages import FormData, Link
from console.forms.numbers import parse_number
from console.lists.listings import LISTINGS, Listing, ListQuery
from console.requests import PageRequest
from registry.authoring import lists
from registry.models import ListPreference, SavedView
from registry.support.errors import Conflict, Invalid


class ViewForm(ActionForm):
    query = TextField()
    name = TextField()
    is_shared = FlagField()


class EditViewForm(forms.Form):
    name = forms.CharField(max_length=lists.MAX_NAME_LENGTH)
    is_shared = forms.BooleanField(required=False, label="Share with everyone")


class DefaultViewForm(ActionForm):
    view = TextField()


class ColumnsForm(ActionForm):
    query = TextField()
    column = TextListField()


def views(request: PageRequest, page: str) -> HttpResponse:
    """Show the saved views of a list: the user's own, which can be changed, and shared ones."""
    listing = _get_listing(page)
    if request.method == "POST":
        return _save(request, listing)
    return _render_page(request, listing, {})


@require_POST
def view(request: PageRequest, page: str, key: int) -> HttpResponse:
    """Rename or share a view."""
    by = get_user(request)
    listing = _get_listing(page)
    saved_view = get_object_or_404(SavedView.objects.open_to(by, page), pk=key)

    def submit(cleaned: FormData) -> HttpResponse:
        changed = lists.change(saved_view, **cleaned, by=by)
        messages.success(
            request, f"View “{changed.name}” is {'shared with everyone' if changed.is_shared else 'yours'}."
        )
        return redirect("list-views", page)

    context = {"title": f"Edit {saved_view.name}", "crumb": Link("Views", reverse("list-views", args=[listing.page]))}
    return edit_pages.handle(
        request,
        form_pages.TEMPLATE,
        EditViewForm,
        submit,
        lambda: context,
        row=saved_view,
        build_initial=vars,
        lock=lambda _: lists.lock_own_view(saved_view, by=by),
        catch=Invalid,
    )


@require_POST
def delete_view(request: PageRequest, page: str, key: int) -> HttpResponse:
    by = get_user(request)
    saved_view = get_object_or_404(SavedView.objects.open_to(by, _get_listing(page).page), pk=key)
    lists.delete(saved_view, by=by)
    messages.success(request, f"View “{saved_view.name}” is deleted.")
    return redirect("list-views", page)


@require_POST
def set_default(request: PageRequest, page: str) -> HttpResponse:
    """Set the user's default view of a list. Without a view, the list starts unfiltered."""
    by = get_user(request)
    listing = _get_listing(page)
    key = DefaultViewForm.read(request)["view"]
    saved_view = get_object_or_404(SavedView.objects.open_to(by, page), pk=parse_number(key) or 0) if key else None
    lists.make_default(page, saved_view, by=by)
    outcome = f"starts with “{saved_view.name}”" if saved_view else "has no default view"
    messages.success(request, f"Your list of {listing.page} {outcome} from now on.")
    return redirect("list-views", page)


@require_POST
def set_columns(request: PageRequest, page: str) -> HttpResponse:
    """Show these columns and remember them."""
    typed = ColumnsForm.read(request)
    return _remember_columns(request, page, typed["query"], typed["column"])


@require_POST
def reset_columns(request: PageRequest, page: str) -> HttpResponse:
    return _remember_columns(request, page, ColumnsForm.read(request)["query"], [])


def _remember_columns(request: PageRequest, page: str, query: str, columns: list[str]) -> HttpResponse:
    by = get_user(request)
    listing = _get_listing(page)
    list_query = ListQuery.parse(listing, QueryDict(query))
    new_query = ListQuery(listing, list_query.filters, list_query.order, listing.pick_columns(columns), "")
    lists.choose_columns(page, new_query.column_names.split(",") if new_query.column_names else [], by=by)
    return redirect(_build_url(new_query))


def _save(request: PageRequest, listing: Listing) -> HttpResponse:
    """Save the list's query from the form as a view."""
    typed = ViewForm.read(request)
    list_query = ListQuery.parse(listing, QueryDict(typed["query"]))
    name = typed["name"]
    is_shared = typed["is_shared"]
    try:
        saved = lists.save(
            page=listing.page, name=name, query=list_query.query, is_shared=is_shared, by=get_user(request)
        )
    except (Invalid, Conflict) as error:
        problem = error.problems[0] if isinstance(error, Invalid) else error
        context = {"new": list_query, "name": name, "is_shared": is_shared, "problem": problem}
        return _render_page(request, listing, context, status=400)
    visibility = "shared with everyone" if saved.is_shared else "yours alone"
    messages.success(request, f"View “{saved.name}” is saved, {visibility}.")
    return redirect(_build_url(list_query))


def _render_page(
    request: PageRequest, listing: Listing, extra_context: dict[str, object], status: int = 200
) -> HttpResponse:
    by = get_user(request)
    saved_views = list(SavedView.objects.open_to(by, listing.page))
    preference = ListPreference.objects.filter(person=by, page=listing.page).first()
    context = {
        "listing": listing,
        "rows": [
            (saved_view, ListQuery.parse(listing, QueryDict(saved_view.query)).chips()) for saved_view in saved_views
        ],
        "etags": {
            saved_view.pk: older_tabs.build_etag(EditViewForm(initial=vars(saved_view))) for saved_view in saved_views
        },
        "default_key": preference and preference.default_view_id,
    }
    return render(request, "console/lists/views.html", context | extra_context, status=status)


def _get_listing(page: str) -> Listing:
    if page not in LISTINGS:
        raise Http404(f"There is no list of {page!r}.")
    return LISTINGS[page].load_custom_fields()


def _build_url(list_query: ListQuery) -> str:
    """Return the address of the list with its query. The address always has a query, since without one the default view
    opens.
    """
    return f"{reverse(list_query.listing.page)}?{list_query.query or 'order=name'}"
