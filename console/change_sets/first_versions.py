"""Draws a first version as its document, for a fold inside the signing form."""

import re

from bs4 import BeautifulSoup, Tag
from django.http import HttpResponse
from django.shortcuts import get_object_or_404
from django.template.loader import render_to_string

from console.document.screen_view import ScreenView
from registry.document.reading.assembling import draw_document
from registry.models import ChangeSet
from registry.support.validation import is_storable

_ID_LISTS = ("id", "for", "headers", "aria-labelledby", "aria-describedby", "aria-controls")
_REFERENCE = re.compile(r"^(?:url\()?#")
_REFERRING = ("href", "marker-start", "marker-end", "clip-path", "fill")


def render_document(change_set: ChangeSet, slug: str) -> HttpResponse:
    submitted = change_set.entries.exclude(review=None).select_related("review")
    entry = get_object_or_404(submitted, integration__slug=slug if is_storable(slug) else "")
    assert entry.review is not None
    view = ScreenView(entry.review.record, slug=slug)
    view.unfolded = ["all"]
    html = render_to_string("console/change_sets/document.html", draw_document(view))
    document = BeautifulSoup(html, "html.parser", multi_valued_attributes=None)
    for tag in document.find_all():
        _fit_into_form(tag, f"read-{entry.pk}-")
    return HttpResponse(str(document))


def _fit_into_form(tag: Tag, prefix: str) -> None:
    """Prefix the tag's IDs, disarm its button, and open its link in a new tab.

    Several documents share the page, and nothing in them may send the form or lose its ticks.
    """
    for name, text in list(tag.attrs.items()):
        if name in _ID_LISTS:
            tag[name] = " ".join(prefix + own_id for own_id in str(text).split())
        elif name in _REFERRING:
            tag[name] = _REFERENCE.sub(rf"\g<0>{prefix}", str(text))
    if tag.name == "button":
        tag["type"] = "button"
    if tag.name == "a" and not str(tag.get("href", "#")).startswith("#"):
        tag["target"] = "_blank"
