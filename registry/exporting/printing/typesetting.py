"""Runs Typst in a process of its own, because it never gives back the memory of a document."""

import json
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

MAX_SECONDS = 120
# The fonts of Typst cover Latin, Greek and Cyrillic. The system's fonts are used for other scripts.
_COMPILE = """
import json, sys, typst
source, options = json.load(sys.stdin)
try:
    sys.stdout.buffer.write(typst.compile(source.encode(), **options))
except typst.TypstError as error:
    sys.exit(error.diagnostic or error.message)
"""


class TypesettingError(Exception):
    """The message is Typst's report, in which each cause is a line that begins with `error`."""


def compile_source(source: bytes, files: Mapping[str, bytes], **options: Any) -> bytes:
    """Only `files` can be read, because an SVG may name any path."""
    with tempfile.TemporaryDirectory() as folder:
        for name, content in files.items():
            Path(folder, name).write_bytes(content)
        request = json.dumps([source.decode(), options | {"root": folder}]).encode()
        command = [sys.executable, "-I", "-X", "utf8", "-c", _COMPILE]
        try:
            return subprocess.run(command, input=request, capture_output=True, timeout=MAX_SECONDS, check=True).stdout
        except subprocess.CalledProcessError as error:
            raise TypesettingError(error.stderr.decode(errors="replace")) from None
        except subprocess.TimeoutExpired:
            raise TypesettingError(f"error: it takes more than {MAX_SECONDS} seconds") from None
