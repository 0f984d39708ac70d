"""Shows search results with their links and highlighted words."""

from django import template
from django.urls import reverse
from django.utils.html import format_html, format_html_join
from django.utils.http import urlencode
from django.utils.safestring import SafeString

from console.integration import status
from registry.access import permissions
from registry.models import Person, Release, Revision
from registry.search.finder import Hit
from registry.search.fragments import Marked
from registry.search.question import SearchQuery

register = template.Library()


@register.filter
def hit_url(hit: Hit, by: Person) -> str:
    """Return the address of a result. For a match in a document, it leads to the exact field."""
    match hit.kind:
        case "topic" if hit.row:
            return reverse("source", args=[hit.row.pk])
        case "system" | "team" | "environment":
            return reverse(hit.kind, args=[hit.slug])
        case "tag":
            return f"{reverse('integrations')}?{urlencode({'tag': hit.slug})}"
        case "person" if not permissions.may_read_audit_log(by):
            return f"{reverse('integrations')}?{urlencode({'owner': hit.slug})}"
        case "person":
            return f"{reverse('audit-log')}?{urlencode({'actor': hit.slug})}"
        case "act":
            return f"{reverse('audit-log')}?{urlencode({'request': hit.slug})}"
        case "release":
            assert isinstance(hit.row, Release)
            return f"{reverse('live', args=[hit.slug])}?{urlencode({'environment': hit.row.environment.slug})}"
        case "revision":
            assert isinstance(hit.row, Revision)
            return f"{reverse('design', args=[hit.slug])}?{urlencode({'revision': hit.row.version})}"
    if hit.anchor:
        return f"{reverse('design', args=[hit.slug])}#{hit.anchor}"
    return reverse("integration", args=[hit.slug])


@register.filter
def highlight_matches(text: Marked) -> SafeString:
    parts = (format_html("<mark>{}</mark>", part) if is_match else part for part, is_match in text)
    return format_html_join("", "{}", ((part,) for part in parts))


@register.filter
def search_url_for_kind(query: SearchQuery, kind: str) -> str:
    """Return the address of the same search for one kind of result."""
    return f"{reverse('search')}?{urlencode({'q': f'{query.text} in:{kind}'})}"


@register.filter
def search_url_for_all(query: SearchQuery) -> str:
    """Return the address of the same search for all kinds of results."""
    text = " ".join(word for word in query.text.split() if not word.startswith("in:"))
    return f"{reverse('search')}?{urlencode({'q': text})}"


@register.simple_tag
def design_status(state: str, current_state: str) -> SafeString:
    return status.decide_by_design(state, current_state).render()
