"""Leads the links between the documents of a batch to the records that those documents went into."""

import posixpath
import re
from collections.abc import Mapping
from typing import Any
from urllib.parse import unquote

from registry.design.attached_files import to_attachment_name
from registry.design.note_markup import list_link_targets
from registry.importers.reading.folders import MainFile
from registry.importing.document_batches import Batch
from registry.support.page_paths import build_path

Values = dict[str, Any]
_LINK = re.compile(
    r"\]\(<([^<>\n]{1,500})|\]\(((?:[^\s<>()]|\([^\s<>()]*\)){1,500})|<a\s[^<>]{0,500}?href=[\"']([^\"'<>]{1,500})"
    r"|^\[[^\]\n]{1,200}\]:[ \t]*<?([^\s<>]{1,500})"
    # Code is passed over.
    r"|^```(?s:.*?)(?:^```|\Z)|`[^`\n]+`",
    re.MULTILINE,
)


def _find_page(main: MainFile, reference: str, origin: str) -> str:
    """Return the path of the file that a link in `origin` means, or "".

    Wikis in Git leave the ending out, link to a folder for its README, and begin at the repository's root.
    """
    target = posixpath.normpath(posixpath.join(posixpath.dirname(origin), unquote(reference)))
    for candidate in (target, f"{target}.md", f"{target}/README.md", f"{target}/index.md"):
        paths = [candidate]
        if candidate.startswith("/"):
            # The upload may have a folder more or less than the repository.
            paths = [candidate[1:], candidate[1:].partition("/")[2], origin.partition("/")[0] + candidate]
        if path := next(filter(main.folder.has, paths), None):
            return path
    return main.find(reference, origin) or main.find(f"{reference}.md", origin) or ""


def link_records(document: Values, batch: Batch, path: str, slugs: Mapping[str, str]) -> Values:
    """Return the document of `path` with such links, and without its copies of their files. `slugs` are by path."""
    main = MainFile(batch.folder, path)
    linked_names = set()

    def link(match: re.Match[str]) -> str:
        reference = match[match.lastindex] if match.lastindex else ""
        file, mark, heading = reference.partition("#")
        file = file.partition("?")[0]
        if not to_attachment_name(file.rstrip("/")):
            return match[0]
        slug = slugs.get(_find_page(main, file, path))
        if slug is None:
            return match[0]
        linked_names.add(to_attachment_name(file))
        return match[0].removesuffix(reference) + build_path("design", slug) + mark + heading

    notes = [dict(note) for note in document.get("notes", ())]
    texts = [note for note in notes if note.get("text")]
    for note in texts:
        note["text"] = _LINK.sub(link, note["text"])
    if not linked_names:
        return document
    for note in texts:
        linked_names -= {to_attachment_name(target) for _, target in list_link_targets(note["text"])}
    attachments = [file for file in document.get("attachments", ()) if file.get("name") not in linked_names]
    return document | {"notes": notes, "attachments": attachments}
