"""The pages of the manual. They need no account, because they also help those who can't sign in."""

from http import HTTPStatus

from django.http import HttpResponse, HttpResponseRedirect
from django.shortcuts import render
from django.views.decorators.http import require_safe

from console.manual import contents, files, pages, search
from console.requests import PageRequest

MAX_QUERY_LENGTH = 100


@require_safe
def show_page(request: PageRequest, address: str = "") -> HttpResponse:
    path = files.list_pages().get(address)
    if path is None:
        return _render_missing(request)
    return _render(request, "page", {"page": pages.render_page(path), "part": contents.find_part(request.path)})


@require_safe
def send_attachment(request: PageRequest, attachment: str) -> HttpResponse:
    """Send a picture or an example. The name of a page's file, such as start/concepts.md, leads to the page."""
    if path := files.list_attachments().get(attachment):
        headers = {"Cache-Control": "max-age=3600"}
        return HttpResponse(files.read_bytes(path), content_type=files.get_content_type(path), headers=headers)
    url = files.find_url(files.list_pages().get(attachment.removesuffix(".md"), ""))
    if url is None:
        return _render_missing(request)
    return HttpResponseRedirect(url)


@require_safe
def search_pages(request: PageRequest) -> HttpResponse:
    query = request.GET.get("words", "")[:MAX_QUERY_LENGTH].strip()
    matches = search.search(query) if query else []
    return _render(request, "search", {"words": query, "matches": matches, "count": len(matches)})


def _render_missing(request: PageRequest) -> HttpResponse:
    return _render(request, "missing", {}, status=HTTPStatus.NOT_FOUND)


def _render(
    request: PageRequest, template: str, context: dict[str, object], *, status: HTTPStatus = HTTPStatus.OK
) -> HttpResponse:
    return render(request, f"console/manual/{template}.html", context | {"parts": contents.list_parts()}, status=status)
