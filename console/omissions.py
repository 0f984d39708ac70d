"""Tells the reader of a page, and the program that gets any other answer, which lists were shortened."""

from collections.abc import Callable, Sequence
from typing import Any

from django import template
from django.http import HttpResponseBase, QueryDict
from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.requests import PageRequest
from registry.design.phrases import join_words
from registry.support import shortening

register = template.Library()
register.simple_tag(shortening.shorten)


class OmissionsMiddleware:
    def __init__(self, get_response: Callable[[PageRequest], HttpResponseBase]) -> None:
        self.get_response = get_response

    def __call__(self, request: PageRequest) -> HttpResponseBase:
        with shortening.collect(_get_page_query(request).get("more")) as omissions:
            response = self.get_response(request)
        if omissions.nouns:
            response["Registry-Incomplete"] = ", ".join(sorted(omissions.nouns))
        return response


@register.filter
def count_of(rows: Sequence[Any], plural_noun: str) -> str:
    """Count a list that may be shortened, such as "20+". Use it before `show_more`."""
    return f"{len(rows)}+" if plural_noun in shortening.get_omissions().nouns else str(len(rows))


@register.simple_tag(takes_context=True)
def show_more(context: template.Context, *nouns: str) -> SafeString:
    """Say which of these lists were shortened. Without nouns, name all that the page hasn't named so far."""
    omissions = shortening.get_omissions()
    shortened = omissions.nouns.intersection(nouns or omissions.nouns)
    request = getattr(context, "request", None)
    if not shortened or request is None:
        return SafeString()
    omissions.nouns -= shortened
    link = ""
    if omissions.next_step and (request.method == "GET" or request.htmx):
        query = _get_page_query(request).copy()
        query["more"] = str(omissions.next_step)
        link = format_html(' <a href="?{}">Show more</a>', query.urlencode())
    return format_html('<p class="omission">Not all {} are shown.{}</p>', join_words(sorted(shortened)), link)


def _get_page_query(request: PageRequest) -> QueryDict:
    """A part that refreshes itself follows the address in the browser."""
    if page_url := request.htmx.current_url:
        return QueryDict(page_url.partition("#")[0].partition("?")[2])
    return request.GET
