"""The record as files, to read in the browser or download."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from django.http import Http404, HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.vary import vary_on_headers

from console.integration import subject
from console.requests import PageRequest
from registry import exporting
from registry.authoring.exports import build_cover
from registry.document.downloads import build_download
from registry.exporting.markdown import Cover
from registry.models import Revision
from registry.models.review.versions import to_version


@dataclass(frozen=True, slots=True)
class Row:
    """A file with its address, or with the reason why it can't be written."""

    file: exporting.File
    url: str = ""
    problem: str = ""

    @property
    def label(self) -> str:
        return ": ".join(filter(None, (self.file.exporter.label, self.file.contract)))


@vary_on_headers("HX-Request")
def exports(request: PageRequest, slug: str) -> HttpResponse:
    """Fill the Export menu when it opens, because each file has to be written to know whether it has content."""
    integration = subject.find(slug)
    revision = subject.get_revision(integration, request.GET.get("revision", ""))
    if not request.htmx:
        return redirect(reverse("design", args=[slug], query={"revision": revision.version, "export": 1}))
    context = {"integration": integration, "revision": revision, "export_groups": list_groups(revision)}
    return render(request, "console/document/exports.html", context)


def list_groups(revision: Revision) -> list[tuple[str, list[Row]]]:
    cover_page = build_cover(revision)
    return [(title, list(_build_rows(revision, cover_page, group))) for title, group in exporting.GROUPS.items()]


def _build_rows(revision: Revision, cover_page: Cover, group: Iterable[exporting.Exporter]) -> Iterator[Row]:
    for file in exporting.list_files(revision.record, group):
        query = {"revision": revision.version} | ({"contract": file.contract} if file.contract else {})
        try:
            if not file.exporter.is_text or file.write(revision.record, cover_page):
                yield Row(file, reverse("export", args=[revision.integration.slug, file.exporter.name], query=query))
        except exporting.CannotExport as error:
            yield Row(file, problem=str(error))


def export(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Download one file, or with `?view=1` show its text."""
    exporter = exporting.find(name)
    if exporter is None:
        raise Http404(f"There is no export called {name!r}.")
    revision = subject.get_revision(subject.find(slug), request.GET.get("revision", ""))
    file = build_download(to_version(revision), exporter, request.GET.get("contract", ""))
    if file is None:
        raise Http404("This record has no content for this file.")
    if exporter.is_text and "view" in request.GET:
        return HttpResponse(file.content, content_type="text/plain; charset=utf-8")
    return HttpResponse(file.content, headers=file.headers)
