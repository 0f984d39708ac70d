"""What all export formats have in common."""

import hashlib
import re
from collections.abc import Callable, Container, Iterable, Iterator
from dataclasses import dataclass
from itertools import chain, count

from registry.design.record import DesignRecord

from .markdown import Cover

MAX_NAME_LENGTH = 58
"""Backstage allows 63 characters, which leaves room for a number."""


class CannotExport(Exception):
    """The record has content for the format, but the file would be wrong."""

    def __init__(self, message: str, fix: str) -> None:
        super().__init__(f"{message} {fix}")
        self.message = message
        self.fix = fix


@dataclass(frozen=True, slots=True)
class Exporter:
    """A file format for exporting records. `write` returns an empty string if the record has nothing to export."""

    name: str
    label: str
    use: str
    """What the format is good for, as a sentence for users."""
    ending: str
    media_type: str
    write: Callable[[DesignRecord, Cover], str | bytes]
    is_text: bool = True
    """Whether users read the file as source text. Other files are never empty."""
    protocol: str = ""
    """The protocol of the contracts that each have a file of their own in this format."""


@dataclass(frozen=True, slots=True)
class File:
    """An export of a whole record, or of one of its contracts."""

    exporter: Exporter
    contract: str = ""

    def build_name(self, cover: Cover) -> str:
        return "-".join(filter(None, (cover.slug, cover.version, self.contract))) + self.exporter.ending

    def write(self, record: DesignRecord, cover: Cover) -> str | bytes:
        if self.contract:
            contracts = tuple(contract for contract in record.contracts if contract.name == self.contract)
            record = record.model_copy(update={"contracts": contracts})
        return self.exporter.write(record, cover)


def list_files(record: DesignRecord, exporters: Iterable[Exporter]) -> Iterator[File]:
    """List the files in these formats. Some of them may be empty."""
    for exporter in exporters:
        names = dict.fromkeys(
            contract.name or "" for contract in record.contracts if contract.protocol == exporter.protocol
        )
        yield from (File(exporter, name) for name in (names if len(names) > 1 else [""]))


def to_identifier(text: str | None, used_names: Container[str] = ()) -> str:
    """Return a name that OpenAPI, AsyncAPI and Backstage allow, and that isn't taken."""
    name = re.sub(r"[^A-Za-z0-9._-]+", "-", text or "unnamed").strip("._-")
    if not name or len(name) > MAX_NAME_LENGTH:
        name = f"{name[: MAX_NAME_LENGTH - 9]}-{hashlib.sha256(str(text).encode()).hexdigest()[:8]}".lstrip("-")
    return next(
        candidate
        for candidate in chain([name], (f"{name}-{number}" for number in count(2)))
        if candidate not in used_names
    )
