"""Masks a withheld text in a stored value, which stays valid as JSON, as a record or as a ZIP file."""

import io
import json
import re
import zipfile
import zlib
from collections.abc import Callable
from typing import Any

from registry.design.record import addresses
from registry.design.record.base import is_slug
from registry.design.withheld_text import WithheldText
from registry.design.writing.secret_changes import is_valid_at
from registry.support.zip_files import write_zip

LOG_COLUMNS = frozenset({"data", "changes"})
"""The columns of the audit log and of a draft's history. They may contain only the beginning of a withheld text."""
FILE_COLUMNS = frozenset({"content", "body"})
ZIP_SIGNATURE = b"PK\x03\x04"
MAX_UNPACKED_BYTES = 50_000_000
_FIELD_NAME = re.compile("[a-z_]+")


def mask_column(column: str, stored: Any, withheld: WithheldText) -> Any:
    """Return an equal value if the text isn't in it."""
    masker = _Masker(withheld, with_beginnings=column in LOG_COLUMNS)
    if isinstance(stored, bytes | memoryview) and column in FILE_COLUMNS:
        return masker.mask_file(bytes(stored))
    mask: Callable[[Any], Any] = masker.mask_plain
    if column == "document":
        mask = masker.mask_record
    elif column == "changes":
        mask = masker.mask_changes
    if not isinstance(stored, str):
        return mask(stored)
    if not stored.startswith(("{", "[", '"')):
        return masker.mask_plain(stored)
    try:
        plain = json.loads(stored)
        masked = mask(plain)
    except ValueError, RecursionError:
        return masker.mask_plain(stored)
    if masked == plain:
        return stored
    return json.dumps(masked, ensure_ascii=False, separators=(",", ":"))


class _Masker:
    def __init__(self, withheld: WithheldText, *, with_beginnings: bool) -> None:
        self.withheld = withheld
        self.with_beginnings = with_beginnings

    def mask_plain(self, plain: Any, marker: str = "") -> Any:
        marker = marker or self.withheld.marker
        if isinstance(plain, list):
            return [self.mask_plain(inner, marker) for inner in plain]
        if isinstance(plain, dict):
            return {self._mask_name(name): self.mask_plain(inner, marker) for name, inner in plain.items()}
        if not isinstance(plain, str):
            return plain
        if is_slug(plain.replace("/", "-")):  # A page may make an address of it.
            marker = self.withheld.short_marker
        text = self.withheld.replace(plain, marker)
        if self.with_beginnings:
            return self.withheld.replace_beginnings(text, marker)
        return text

    def _mask_name(self, name: str) -> str:
        if _FIELD_NAME.fullmatch(name):
            return name
        return self.withheld.replace(name, self.withheld.marker)

    def mask_record(self, plain: Any, place: str = "") -> Any:
        """Replace withheld text by the most informative marker that is valid for its field, or else clear the field."""
        if isinstance(plain, dict):
            return {name: self.mask_record(inner, addresses.join(place, name)) for name, inner in plain.items()}
        if isinstance(plain, list) and plain and isinstance(plain[0], dict):
            return [self.mask_record(inner, addresses.join(place, 0)) for inner in plain]
        masked = self.mask_plain(plain)
        if masked == plain:
            return plain
        name = self.withheld.short_marker
        for candidate in (masked, self.mask_plain(plain, name), name, f"https://{name}.invalid", [name]):
            if is_valid_at(place, candidate):
                return candidate
        return None

    def mask_changes(self, changes: Any) -> Any:
        if not isinstance(changes, list):
            return self.mask_plain(changes)
        masked_changes = []
        for change in changes:
            sides = {}
            for side in ("before", "after"):
                if change[side]:
                    # A side is a list that begins with the value.
                    sides[side] = [self.mask_record(change[side][0], change["place"]), *change[side][1:]]
            masked_changes.append(change | sides)
        return masked_changes

    def mask_file(self, content: bytes) -> bytes:
        if not content.startswith(ZIP_SIGNATURE):
            return self._mask_text_file(content)
        try:
            with zipfile.ZipFile(io.BytesIO(content)) as archive:
                if sum(entry.file_size for entry in archive.infolist()) > MAX_UNPACKED_BYTES:
                    return content
                files = {}
                for entry in archive.infolist():
                    with archive.open(entry) as file:
                        files[entry.filename] = file.read(entry.file_size)
        except zipfile.BadZipFile, zlib.error, RuntimeError, OSError, EOFError, ValueError:
            return content
        masked_files = {self.mask_plain(name): self._mask_text_file(inner) for name, inner in files.items()}
        if masked_files == files:
            return content
        return write_zip(masked_files.items())

    def _mask_text_file(self, content: bytes) -> bytes:
        try:
            text = content.decode()
        except UnicodeDecodeError:
            return content
        lower_text = text.lower()
        if not any(clue in lower_text for clue in self.withheld.clues):
            return content
        return self.withheld.replace(text, self.withheld.short_marker).encode()
