"""Gives the package the locked versions as its dependencies: they are tested, and pip needn't search for others."""

from pathlib import Path
from typing import Any

from hatchling.metadata.plugin.interface import MetadataHookInterface


class Dependencies(MetadataHookInterface):
    def update(self, metadata: dict[str, Any]) -> None:
        lines = Path(self.root, "requirements", "embedded.txt").read_text("utf-8").splitlines()
        metadata["dependencies"] = [line.rstrip(" \\") for line in lines if line[:1].isalpha()]
