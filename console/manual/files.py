"""The files of the manual, and their addresses. A request only chooses from these lists, and never names a path."""

import functools
from pathlib import PurePosixPath

from django.conf import settings
from django.urls import reverse

CONTENTS = "docs/README.md"
PAGE_PATTERNS = (
    "docs/**/*.md",
    "CHANGELOG.md",
    "SECURITY.md",
    "UPGRADING.md",
    "sdk/README.md",
    "sdk/*/README.md",
    "sdk/*/CHANGELOG.md",
    "sdk/examples/*/README.md",
)
"""Files outside `docs` also have to be named in pyproject.toml and .dockerignore."""
DEVELOPER_GUIDES = "docs/development/"
"""They lead to source files, so they are read in the repository."""
ATTACHMENT_PATTERNS = ("docs/images/*.png", "docs/images/*.svg", "docs/examples/**/*.y*ml", "LICENSE")
PICTURE_TYPES = {".png": "image/png", ".svg": "image/svg+xml"}


@functools.cache
def list_pages() -> dict[str, str]:
    """Return the path of each page in the project, by its address below /manual/."""
    return {_build_page_address(path): path for path in _find_paths(PAGE_PATTERNS)}


@functools.cache
def list_attachments() -> dict[str, str]:
    """Return the path of each picture and example file in the project, by its address below /manual/."""
    return {path.removeprefix("docs/"): path for path in _find_paths(ATTACHMENT_PATTERNS)}


def find_url(path: str) -> str | None:
    """Return the URL at which a file of the project is served, if it is part of the manual."""
    return _list_urls().get(path)


def read_bytes(path: str) -> bytes:
    return (settings.PROJECT / path).read_bytes()


def get_content_type(path: str) -> str:
    return PICTURE_TYPES.get(PurePosixPath(path).suffix, "text/plain; charset=utf-8")


@functools.cache
def _list_urls() -> dict[str, str]:
    root = reverse("manual")
    page_urls = {path: f"{root}{address}/" for address, path in list_pages().items()}
    attachment_urls = {path: f"{root}{address}" for address, path in list_attachments().items()}
    return page_urls | attachment_urls | {CONTENTS: root}


def _find_paths(patterns: tuple[str, ...]) -> list[str]:
    paths = list[str]()
    for pattern in patterns:
        paths += [file.relative_to(settings.PROJECT).as_posix() for file in settings.PROJECT.glob(pattern)]
    # Tools leave a README in their hidden folders, such as .pytest_cache.
    return sorted(path for path in paths if "/." not in path and not path.startswith(DEVELOPER_GUIDES))


def _build_page_address(path: str) -> str:
    return path.removeprefix("docs/").removesuffix(".md").removesuffix("README").rstrip("/").lower()
