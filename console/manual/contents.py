"""The parts of the manual and their pages, as its first page lists them."""

import functools
import re
from dataclasses import dataclass

from console.forms.form_pages import Link
from console.manual import files

_ENTRY = re.compile(r"^- \[(.+)\]\((.+)\)$", re.MULTILINE)
BESIDE_THE_MANUAL = {
    "sdk/README.md": "All SDKs",
    "sdk/python/README.md": "Python",
    "sdk/java/README.md": "Java",
    "sdk/node/README.md": "Node.js",
    "CHANGELOG.md": "Changelog",
    "UPGRADING.md": "Upgrading",
    "docs/adr/README.md": "Decisions",
}


@dataclass(frozen=True)
class Part:
    title: str
    links: list[Link]


@functools.cache
def list_parts() -> list[Part]:
    parts = list[Part]()
    for section in files.read_bytes(files.CONTENTS).decode().split("\n## ")[1:]:
        labels = {f"docs/{name}": label for label, name in _ENTRY.findall(section)}
        parts.append(_build_part(section.partition("\n")[0], labels))
    return [*parts, _build_part("SDKs and changes", BESIDE_THE_MANUAL)]


def find_part(url: str) -> Part | None:
    for part in list_parts():
        if any(link.url == url for link in part.links):
            return part
    return None


def _build_part(title: str, labels: dict[str, str]) -> Part:
    return Part(title, [Link(label, url) for path, label in labels.items() if (url := files.find_url(path))])
