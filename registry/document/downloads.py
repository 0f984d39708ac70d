"""Writes the file of a version in any export format, for the console and the API."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from registry.authoring.exports import build_cover
from registry.design.record import DesignRecord
from registry.exporting import CannotExport, Exporter, File
from registry.exporting.printing.blocks import Block
from registry.models import Version
from registry.review import readers
from registry.support.errors import Conflict
lazy from registry.document.printing.chapters import write_chapters


@dataclass(frozen=True, slots=True)
class Download:
    """An exported file."""

    content: bytes
    headers: dict[str, str]


def build_download(version: Version, exporter: Exporter, contract: str = "") -> Download | None:
    """Write a file. Return None if the version has no content for it."""
    file = File(exporter, contract if exporter.protocol else "")
    names = readers.list_agreeing_names(readers.list_statuses(version.revision, version.content_hash))
    cover = replace(build_cover(version.revision, version.review), readers=names, write_chapters=_write_chapters)
    try:
        content = file.write(version.record, cover)
    except CannotExport as error:
        raise Conflict(error.message, error.fix) from None
    media_type = exporter.media_type
    if isinstance(content, str):
        content = content.encode()
        media_type = f"{media_type}; charset=utf-8"
    headers = {"Content-Type": media_type, "Content-Disposition": f'attachment; filename="{file.build_name(cover)}"'}
    return Download(content, headers) if content else None


def _write_chapters(
    record: DesignRecord, files: Mapping[str, bytes], type_names: Mapping[frozenset[str], str], slug: str
) -> Iterator[Block]:
    return write_chapters(record, files, type_names, slug)
