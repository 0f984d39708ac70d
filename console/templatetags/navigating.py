"""The main navigation, and the links to related pages."""

import functools
from typing import Any

from django import template
from django.utils.html import format_html
from django.utils.safestring import SafeString, mark_safe

from console import navigation
from console.navigation import Page, Place

register = template.Library()


@register.simple_tag(takes_context=True)
def main_navigation(context: dict[str, Any], *, whole: bool = False) -> SafeString:
    """Render the main navigation with the current entry marked. With `whole`, include the pages of each entry."""
    request = context["request"]
    here, is_restricted = navigation.place_of(request.path), request.user.is_restricted
    is_first = here is not None and here.pages_for(is_restricted=is_restricted)[0].url == request.path
    return _drawn(here, is_first=is_first, whole=whole, is_restricted=is_restricted)


@functools.cache
def _drawn(here: Place | None, *, is_first: bool, whole: bool, is_restricted: bool) -> SafeString:
    drawn = []
    for place in navigation.PLACES:
        first, *others = place.pages_for(is_restricted=is_restricted)
        current = format_html(' aria-current="{}"', "page" if is_first else "true") if place is here else ""
        drawn.append(format_html('<a href="{}"{}>{}</a>', first.url, current, place.label))
        if whole:
            drawn += [format_html('<a class="is-below" href="{}">{}</a>', page.url, page.label) for page in others]
    return mark_safe("".join(drawn))  # noqa: S308 - each piece is escaped above


@register.simple_tag(takes_context=True)
def neighbours(context: dict[str, Any]) -> list[tuple[Page, bool]]:
    """Return the pages of the same navigation entry and whether each is the current one. Pages of single objects have
    none.
    """
    request = context["request"]
    here = navigation.place_of(request.path)
    if here is None or not navigation.is_listed(here, request.path):
        return []
    pages = here.pages_for(is_restricted=not request.user.is_authenticated or request.user.is_restricted)
    return [(page, _is_here(page, here, request)) for page in pages]


@register.simple_tag(takes_context=True)
def settings_pages(context: dict[str, Any]) -> list[Page]:
    """Return the settings pages that this user can open."""
    return navigation.settings_for(context["request"].user)


def _is_here(page: Page, place: Place, request: Any) -> bool:
    """Whether this is the current page. If two pages have the same address, the filter in the query decides."""
    if page.url.partition("?")[0] != request.path:
        return False
    asked = f"?{request.GET.urlencode()}"
    return asked == page.query if page.query else asked not in {each.query for each in place.pages}
