"""What the endpoints that answer with a file share."""

from collections.abc import Iterable
from typing import Any

from pydantic import RootModel
from rest_framework.negotiation import DefaultContentNegotiation
from rest_framework.renderers import BaseRenderer
from rest_framework.request import Request


class ExportedFile(RootModel[Any]):
    """A file in the requested format."""


class FormatFromPath(DefaultContentNegotiation):
    """Ignores the Accept header, because the path names the format."""

    def select_renderer(
        self, request: Request, renderers: Iterable[BaseRenderer], format_suffix: str | None = None
    ) -> tuple[BaseRenderer, str]:
        first = next(iter(renderers))
        return first, first.media_type
