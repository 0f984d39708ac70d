"""The main navigation, and the links to related pages."""

import functools
from typing import Any

from django import template
from django.utils.html import format_html
from django.utils.safestring import SafeString, mark_safe

from console import navigation
from console.navigation import NavEntry, Page

register = template.Library()


@register.simple_tag(takes_context=True)
def main_navigation(context: dict[str, Any], *, with_pages: bool = False) -> SafeString:
    """Render the main navigation with the current entry marked. With `with_pages`, include the pages of each entry."""
    request = context["request"]
    current_entry = navigation.find_entry(request.path)
    is_restricted = request.user.is_restricted
    is_first = (
        current_entry is not None and current_entry.list_pages(is_restricted=is_restricted)[0].url == request.path
    )
    return _render_navigation(current_entry, is_first=is_first, with_pages=with_pages, is_restricted=is_restricted)


@functools.cache
def _render_navigation(
    current_entry: NavEntry | None, *, is_first: bool, with_pages: bool, is_restricted: bool
) -> SafeString:
    links = []
    for entry in navigation.ENTRIES:
        first, *others = entry.list_pages(is_restricted=is_restricted)
        current = format_html(' aria-current="{}"', "page" if is_first else "true") if entry is current_entry else ""
        links.append(format_html('<a href="{}"{}>{}</a>', first.url, current, entry.label))
        if with_pages:
            links += [format_html('<a class="is-below" href="{}">{}</a>', page.url, page.label) for page in others]
    return mark_safe("".join(links))  # noqa: S308 - each piece is escaped above


@register.simple_tag(takes_context=True)
def sibling_pages(context: dict[str, Any]) -> list[tuple[Page, bool]]:
    """Return the pages of the same navigation entry and whether each is the current one. Pages of single objects have
    none.
    """
    request = context["request"]
    entry = navigation.find_entry(request.path)
    if entry is None or not navigation.is_listed(entry, request.path):
        return []
    pages = entry.list_pages(is_restricted=not request.user.is_authenticated or request.user.is_restricted)
    return [(page, _is_current(page, entry, request)) for page in pages]


@register.simple_tag(takes_context=True)
def settings_pages(context: dict[str, Any]) -> list[Page]:
    """Return the settings pages that this user can open."""
    return navigation.list_settings_pages(context["request"].user)


def _is_current(page: Page, entry: NavEntry, request: Any) -> bool:
    """Whether this is the current page. If two pages have the same address, the filter in the query decides."""
    if page.url.partition("?")[0] != request.path:
        return False
    query = f"?{request.GET.urlencode()}"
    return query == page.query if page.query else query not in {other.query for other in entry.pages}
