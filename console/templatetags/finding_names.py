"""Names for the slugs in sentences about other integrations. The stored sentences keep the slugs, for programs.

Filters wrap the slugs in `<data-name>`, and the block `with_names` around them replaces all of those at once.
"""

import re
from collections.abc import Sequence

from django import template
from django.db.models import Value
from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.design.record.field_names import spell_path
from registry.design.record.findings import Finding, RelatedPlace
from registry.document.text.visible_text import make_visible
from registry.models import Environment, Integration, System, Team

_SLUG = r"(?<![\w./-])([a-z0-9][a-z0-9-]*)(?![\w/-]|\.\w)"
_PLACES = (
    ("environment", re.compile(rf" in {_SLUG}")),
    ("system", re.compile(rf"(?:→|consumers of|contracts may send) {_SLUG}")),
    ("system", re.compile(rf"{_SLUG} →")),
    ("system", re.compile(rf" from {_SLUG} to \S+ before\)")),
    ("system", re.compile(rf" to {_SLUG} before\)")),
)
"""A slug can be an ordinary word, so only its place in the sentence tells that it is one."""
_MARK = re.compile(r"<data-name (\w+)>([^<]*)</data-name>")
register = template.Library()
register.filter("place_name", spell_path)


@register.filter
def mark_fix(finding: Finding) -> SafeString:
    """A fix repeats the systems that its message names."""
    return mark_slugs(finding.fix, finding.others, finding.message)


@register.filter
def mark_slugs(sentences: str, others: Sequence[RelatedPlace], lead: str = "") -> SafeString:
    """Mark the slugs in a finding or an effect for `with_names`."""
    kinds = {}
    for kind, place in _PLACES:
        for slug in place.findall(f"{lead} {sentences}"):
            kinds[slug] = kind
    if not others and "system" not in kinds.values():
        return make_visible(sentences)
    for other in others:
        if kinds.get(other.integration) != "system":
            kinds[other.integration] = "integration"
    pieces = []
    for piece in re.split(_SLUG, sentences):
        if piece in kinds:
            pieces.append(mark_slug(piece, kinds[piece]))
        else:
            pieces.append(make_visible(piece))
    return SafeString("".join(pieces))


@register.filter
def mark_slug(slug: str, kind: str) -> SafeString:
    return format_html("<data-name {}>{}</data-name>", kind, slug)


@register.simple_block_tag
def with_names(content: SafeString) -> SafeString:
    """Replace the marked slugs with one query. What the user can't see, or no longer exists, keeps its slug."""
    slugs = {slug for _, slug in _MARK.findall(content)}
    if not slugs:
        return content
    queries = []
    for model in (System, Team, Integration, Environment):
        rows = model.objects.filter(slug__in=slugs).order_by()
        queries.append(rows.values_list(Value(model.__name__.lower()), "slug", "name"))
    names = {
        (kind, slug): make_visible(name) for kind, slug, name in queries[0].union(*queries[1:], all=True).order_by()
    }
    return SafeString(_MARK.sub(lambda mark: names.get((mark[1], mark[2]), mark[2]), content))
