"""Systems and teams by their names, where a page only has the slugs from design records."""

import re
from collections.abc import Iterable

from django import template
from django.utils.html import escape, format_html_join
from django.utils.safestring import SafeString

from registry.document.templatetags.basics import NOT_STATED
from registry.models import System, Team
from registry.models.reorganising import find_merger

MARKED_SLUG = re.compile(r"<data-system>([^<]*)</data-system>")
register = template.Library()
register.filter(find_merger)


@register.filter
def system_name(slugs: str | Iterable[str]) -> SafeString:
    """Mark one or several slugs for `with_system_names`."""
    listed = [slugs] if isinstance(slugs, str) else slugs
    return format_html_join(", ", "<data-system>{}</data-system>", ((slug,) for slug in listed if slug)) or NOT_STATED


@register.simple_block_tag
def with_system_names(content: SafeString) -> SafeString:
    """Replace the marked slugs with one query. A system that isn't in the catalog keeps its slug."""
    names = dict(System.objects.filter(slug__in=set(MARKED_SLUG.findall(content))).values_list("slug", "name"))
    return SafeString(
        MARKED_SLUG.sub(lambda match: escape(names[match[1]]) if match[1] in names else match[1], content)
    )


@register.filter
def team_name(slugs: str | list[str], separator: str = ", ") -> str:
    """Name one or several teams, with one query. A team that isn't in the catalog keeps its slug."""
    listed = [slugs] if isinstance(slugs, str) else slugs
    return separator.join(Team.load_names(listed))
