"""Writes ZIP files that are the same for the same content."""

import io
import zipfile
from collections.abc import Iterable
from datetime import datetime


def write_zip(
    files: Iterable[tuple[str, str | bytes]], compression: int = zipfile.ZIP_DEFLATED, at: datetime | None = None
) -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        for name, content in files:
            entry = zipfile.ZipInfo(name, at.timetuple()[:6]) if at else zipfile.ZipInfo(name)
            entry.external_attr = 0o644 << 16
            archive.writestr(entry, content, compression)
    return buffer.getvalue()
