"""The record as files, to read on the page, copy or download."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from django.http import Http404, HttpResponse
from django.shortcuts import render

from console import subject
from console.current_user import get_user
from console.requests import PageRequest
from registry.design.record import DesignRecord
from registry.formats import exporters
from registry.formats.exporters.markdown import Cover
from registry.models.review.versions import to_version
from registry.services.authoring.exports import build_cover, build_download


@dataclass(frozen=True, slots=True)
class Row:
    """A file with its text, or with the reason why it can't be written."""

    file: exporters.File
    text: str = ""
    problem: str = ""

    @property
    def anchor(self) -> str:
        return "-".join(filter(None, (self.file.exporter.name, self.file.contract)))

    @property
    def label(self) -> str:
        return ": ".join(filter(None, (self.file.exporter.label, self.file.contract)))


def exports(request: PageRequest, slug: str) -> HttpResponse:
    integration = subject.find(slug)
    revision = subject.get_revision(integration, request.GET.get("revision", ""))
    cover_page = build_cover(revision)
    context = subject.build_head_context(integration, by=get_user(request), tab="exports") | {
        "revision": revision,
        "groups": [
            (title, list(_build_rows(revision.record, cover_page, group))) for title, group in exporters.GROUPS.items()
        ],
    }
    return render(request, "console/authoring/exports.html", context)


def _build_rows(record: DesignRecord, cover_page: Cover, group: Iterable[exporters.Exporter]) -> Iterator[Row]:
    for file in exporters.list_files(record, group):
        try:
            if not file.exporter.is_text:
                yield Row(file)
            elif text := str(file.write(record, cover_page)):
                yield Row(file, text)
        except exporters.CannotExport as error:
            yield Row(file, problem=str(error))


def export(request: PageRequest, slug: str, name: str) -> HttpResponse:
    """Download one file."""
    exporter = exporters.find(name)
    if exporter is None:
        raise Http404(f"There is no export called {name!r}.")
    revision = subject.get_revision(subject.find(slug), request.GET.get("revision", ""))
    file = build_download(to_version(revision), exporter, request.GET.get("contract", ""))
    if file is None:
        raise Http404("This record has no content for this file.")
    return HttpResponse(file.content, headers=file.headers)
