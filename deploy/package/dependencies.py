"""Reads the package's dependencies from requirements/*.in when it is built."""

from pathlib import Path
from typing import Any

from hatchling.metadata.plugin.interface import MetadataHookInterface


class Dependencies(MetadataHookInterface):
    def update(self, metadata: dict[str, Any]) -> None:
        files = (Path(self.root, "requirements", name) for name in ("base.in", "embedded.in"))
        lines = (line.partition("#")[0].strip() for file in files for line in file.read_text("utf-8").splitlines())
        metadata["dependencies"] = [line for line in lines if line and not line.startswith("-")]
