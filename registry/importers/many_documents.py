"""Tells the design documents of an upload from its other files."""

import posixpath
from collections.abc import Iterable
from contextlib import suppress

from registry.design.record.findings import InvalidRecord

from .documents.design_document import ENDINGS, MARKDOWN
from .formats import detect_importer
from .many_files import EXTENSIONS
from .one_file import IMPORTERS
from .reading import archives
from .reading.conversion import ARCHIVE_ENDINGS, PAGE_ENDINGS, STORAGE_ENDINGS
from .reading.folders import Folder

DOCUMENT_ENDINGS = (*ENDINGS, *PAGE_ENDINGS, *ARCHIVE_ENDINGS, ".docx", ".txt")
ASSET_ENDINGS = (".png", ".jpg", ".jpeg", ".gif", ".svg", ".webp", ".ico", ".css", ".js", ".woff", ".woff2", ".ttf")
"""What comes with a saved web page. It is no document of its own."""


def is_document(folder: Folder, path: str) -> bool:
    name = path.lower()
    return name.endswith(DOCUMENT_ENDINGS) or (name.endswith(STORAGE_ENDINGS) and folder.is_converted(path))


def is_description(folder: Folder, path: str) -> bool:
    """Whether it is an API description, a schema or a design record."""
    if path.lower().endswith(EXTENSIONS) and not is_document(folder, path):
        with suppress(InvalidRecord):
            return detect_importer(folder.read_text(path), path, IMPORTERS) is not MARKDOWN
    return False


def number_namesakes(files: Iterable[tuple[str, bytes]]) -> dict[str, bytes]:
    """Return the files by path. Documents that were chosen from different folders can have one name."""
    by_path: dict[str, bytes] = {}
    for name, content in files:
        path = archives.clean_path(name)
        stem, ending = posixpath.splitext(path)
        number = 1
        while path in by_path:
            number += 1
            path = f"{stem} ({number}){ending}"
        by_path[path] = content
    return by_path
