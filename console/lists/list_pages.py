"""Renders a list: the whole page, or only the results while the user types a search."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse

from console.current_user import get_user
from console.lists import listings
from console.lists.listings import Listing, ListQuery
from console.requests import PageRequest
from registry.design.custom_values import Definition
from registry.models.accounts import choices

MAX_CHOICES = 200
"""With more choices than this, a filter is a text field instead of a menu."""
Choice = tuple[str, str]
Menus = Sequence[tuple[str, str, Callable[[], Sequence[Choice] | None]]]


@dataclass(frozen=True, slots=True)
class Menu:
    """A filter next to the search field. Without known choices, it is a text field."""

    name: str
    label: str
    choices: Sequence[Choice] | None
    chosen: str

    @property
    def is_day(self) -> bool:
        return self.name in listings.DAY_LABELS


def render_list(
    request: PageRequest,
    listing: Listing,
    *,
    results: Callable[[ListQuery], dict[str, Any]],
    menus: Menus = (),
    page_context: Callable[[], dict[str, Any]] = dict,
) -> HttpResponse:
    """Render a list. `results` reads the rows, and `page_context` returns the context that only the whole page needs.

    `menus` are the filters, each with a name, a label, and a function that reads its choices. The template for the
    results is console/lists/<list>.html.
    """
    by = get_user(request)
    listing = listing.load_custom_fields()
    list_query = ListQuery.parse(listing, request.GET)
    is_partial = request.htmx.target == "found"
    if not is_partial and (query := listings.apply_preferences(request, list_query, by)):
        return redirect(f"{reverse(listing.page)}?{query}")
    part = f"console/lists/{listing.page}.html"
    context = (
        listings.build_head_context(list_query, by)
        | {"list_query": list_query, "is_part": is_partial, "part": part}
        | results(list_query)
    )
    if is_partial:
        return render(request, "console/lists/found.html", context)
    chosen = list_query.filters | {listings.STATUS: list_query.status}
    all_menus = [Menu(name, label, load_choices(), chosen[name]) for name, label, load_choices in menus]
    all_menus += [_build_custom_menu(definition, list_query) for definition in listing.custom_fields]
    # Menus without choices are hidden.
    visible_menus = [menu for menu in all_menus if menu.choices is None or menu.choices or menu.chosen]
    context |= {
        "menus": visible_menus,
        "hidden_params": _list_hidden_params(list_query, {menu.name for menu in visible_menus}),
    } | page_context()
    return render(request, "console/lists/list.html", context)


def _build_custom_menu(definition: Definition, list_query: ListQuery) -> Menu:
    name = listings.CUSTOM_PREFIX + definition.slug
    options = [(choice, choice) for choice in definition.choices]
    return Menu(name, definition.name, options or None, list_query.filters[name])


def load_choices(kind: str) -> Sequence[Choice] | None:
    """Return the slugs and names of "teams" or "systems" for a menu, or None if there are too many."""
    return limit_choices(choices.read(kind, limit=MAX_CHOICES + 1)[kind])


def limit_choices(options: Sequence[Choice]) -> Sequence[Choice] | None:
    return options if len(options) <= MAX_CHOICES else None


def _list_hidden_params(list_query: ListQuery, controls: set[str]) -> dict[str, str]:
    """Return the parameters that have no control on the page, so that the next search keeps them."""
    shown_names = controls | {"q", list_query.status.partition(":")[0]}
    params = {name: value for name, value in list_query.filters.items() if name not in shown_names}
    params |= {"order": "" if list_query.order == "name" else list_query.order, "columns": list_query.column_names}
    return {name: value for name, value in params.items() if value}
