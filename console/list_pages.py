"""Renders a list: the whole page, or only the results while the user types a search."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse

from console import listings
from console.listings import Listing, ListQuery
from console.people import signed_in
from console.requests import PageRequest
from registry.models import choices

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


def answer(
    request: PageRequest,
    listing: Listing,
    *,
    found: Callable[[ListQuery], dict[str, Any]],
    menus: Menus = (),
    whole: Callable[[], dict[str, Any]] = dict,
) -> HttpResponse:
    """Render a list. `found` reads the rows, and `whole` returns the context that only the whole page needs.

    `menus` are the filters, each with a name, a label, and a function that reads its choices. The template for the
    results is console/lists/<list>.html.
    """
    by = signed_in(request)
    asked = ListQuery.of(listing, request.GET)
    is_part = request.htmx.target == "found"
    if not is_part and (query := listings.elsewhere(request, asked, by)):
        return redirect(f"{reverse(listing.page)}?{query}")
    part = f"console/lists/{listing.page}.html"
    context = listings.head(asked, by) | {"asked": asked, "is_part": is_part, "part": part} | found(asked)
    if is_part:
        return render(request, "console/lists/found.html", context)
    read = [Menu(name, label, offered(), asked.filters[name]) for name, label, offered in menus]
    # Menus without choices are hidden.
    shown = [menu for menu in read if menu.choices is None or menu.choices or menu.chosen]
    context |= {"menus": shown, "kept": _kept(asked, {menu.name for menu in shown})} | whole()
    return render(request, "console/lists/list.html", context)


def named(kind: str) -> Sequence[Choice] | None:
    """Return the slugs and names of "teams" or "systems" for a menu, or None if there are too many."""
    return all_or_none(choices.read(kind, limit=MAX_CHOICES + 1)[kind])


def all_or_none(found: Sequence[Choice]) -> Sequence[Choice] | None:
    return found if len(found) <= MAX_CHOICES else None


def _kept(asked: ListQuery, controls: set[str]) -> dict[str, str]:
    """Return the parameters that have no control on the page, so that the next search keeps them."""
    said = {name: value for name, value in asked.filters.items() if name not in controls | {"q"}}
    said |= {"order": "" if asked.order == "name" else asked.order, "columns": asked.column_names}
    return {name: value for name, value in said.items() if value}
