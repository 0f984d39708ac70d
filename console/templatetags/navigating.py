"""The main navigation, the side list of the settings, and links to the manual."""

import functools
from typing import Any

from django import template
from django.urls import reverse
from django.utils.html import format_html, format_html_join
from django.utils.safestring import SafeString

from console import navigation
from console.manual import help_links
from console.navigation import Page

register = template.Library()


@register.simple_tag(takes_context=True)
def main_navigation(context: dict[str, Any], *, with_count: bool = False) -> SafeString:
    """Render the main navigation with the current entry marked. `with_count` adds the count of the inbox."""
    path = context["request"].path
    current = navigation.find_entry(path)
    return _render_entries(current, is_exact=current is not None and current.url == path, with_count=with_count)


@register.simple_tag(takes_context=True)
def settings_navigation(context: dict[str, Any]) -> str:
    """Render the side list, if this page belongs to the settings."""
    request = context["request"]
    current = navigation.find_page(request.path)
    if current is None or current not in navigation.SETTINGS_PAGES:
        return ""
    links = [
        (page.url, _mark(is_exact=page.url == request.path) if page.label == current.label else "", page.label)
        for page in navigation.list_settings_pages(request.user)
    ]
    return format_html(
        '<nav class="side-list no-print" aria-label="Settings">{}</nav>',
        format_html_join("", '<a href="{}"{}>{}</a>', links),
    )


@register.simple_tag(takes_context=True)
def help_url(context: dict[str, Any]) -> str:
    """Return the URL of the manual's page about this page, or of its contents."""
    match = context["request"].resolver_match
    target = match and help_links.find_target(match.route)
    return help_links.build_url(target or "README.md")


@functools.cache
def _render_entries(current: Page | None, *, is_exact: bool, with_count: bool) -> SafeString:
    count = format_html(
        '<span class="bar-notices" hx-get="{}" hx-trigger="load, every 60s"></span>', reverse("notices-count")
    )
    links = [
        (
            entry.url,
            _mark(is_exact=is_exact) if entry is current else "",
            entry.label,
            count if with_count and entry is navigation.INBOX else "",
        )
        for entry in navigation.ENTRIES
    ]
    return format_html_join("", '<a href="{}"{}>{}{}</a>', links)


def _mark(*, is_exact: bool) -> SafeString:
    return format_html(' aria-current="{}"', "page" if is_exact else "true")
