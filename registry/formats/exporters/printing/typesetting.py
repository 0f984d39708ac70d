"""Runs Typst."""

import tempfile
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

import typst


def compile_source(source: bytes, files: Mapping[str, bytes], **options: Any) -> bytes:
    """Raises TypstError. Only `files` can be read, because an SVG may name any path."""
    with tempfile.TemporaryDirectory() as folder:
        for name, content in files.items():
            Path(folder, name).write_bytes(content)
        settings: dict[str, Any] = {"root": folder, "font_paths": _load_fonts(), **options}
        output = typst.compile(source, None, **settings)
    assert isinstance(output, bytes)
    return output


@cache
def _load_fonts() -> typst.Fonts:
    """The fonts of Typst cover Latin, Greek and Cyrillic. The system's fonts are used for other scripts."""
    return typst.Fonts()
