"""Finds the files that the notes of a document show or link to: embedded in it, or beside it in its folder."""

import base64
import binascii
import re

from registry.design.attached_files import MAX_SIZE, MAX_TOTAL_SIZE, compute_digest, to_attachment_name
from registry.design.note_markup import list_link_targets
from registry.design.record.base import MAX_LIST_LENGTH

from ..reading.folders import MainFile
from ..report import ImportReport
from .template import Values

_EMBEDDED = re.compile(r"(?<=[(<\"'])data:image/(?:x-)?([a-z]{1,10})[\w.+-]{0,20};base64,([A-Za-z0-9+/]++=*+)")


def take_embedded_pictures(text: str) -> tuple[str, dict[str, bytes]]:
    """Return the text with file names instead of data URLs, and the files."""
    files: dict[str, bytes] = {}

    def replace_with_name(match: re.Match[str]) -> str:
        try:
            content = base64.b64decode(match[2])
        except binascii.Error:
            return match[0]
        name = f"picture-{compute_digest(content)[:8]}.{match[1]}"
        files[name] = content
        return name

    return _EMBEDDED.sub(replace_with_name, text), files


def attach_files(
    document: Values, embedded: dict[str, bytes], main: MainFile | None, report: ImportReport
) -> dict[str, bytes]:
    """Add the files that notes refer to as attachments. Return their content by hash, also of those already listed."""
    attachments = document.setdefault("attachments", [])
    digests = {attachment.get("name"): attachment.get("sha256") for attachment in attachments}
    texts = (note.get("text") or "" for note in document.get("notes", ()))
    references = [target for text in texts for _, target in list_link_targets(text)]
    contents: dict[str, bytes] = {}
    for reference in dict.fromkeys((*filter(None, digests), *references)):
        name = to_attachment_name(reference)
        content = embedded.get(name) or (_read_neighbor(reference, main) if name and main else None)
        if content is None:
            continue
        digest = compute_digest(content)
        if digests.get(name, digest) != digest:
            report.note_left_out((), f"{reference} is not attached: another file has the name {name}.")
        elif len(content) > MAX_SIZE:
            report.note_left_out((), f"{name} is not attached: it is larger than {MAX_SIZE:,} bytes.")
        elif len(attachments) >= MAX_LIST_LENGTH or sum(map(len, contents.values())) + len(content) > MAX_TOTAL_SIZE:
            report.note_left_out((), f"{name} is not attached: the record can't hold more attachments.")
        else:
            contents[digest] = content
            attachments += [] if name in digests else [{"name": name, "sha256": digest}]
            digests[name] = digest
            report.note_taken((), f"attachments[{name}]", f"{name}: {len(content):,} bytes")
    return contents


def _read_neighbor(reference: str, main: MainFile) -> bytes | None:
    path = main.find(reference.partition("?")[0], main.path)
    if path is None:
        return None
    main.attached.add(path)
    return main.folder.files[path]
