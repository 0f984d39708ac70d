"""Imports a .proto source as a gRPC contract."""

import re
from collections.abc import Iterator

from ..definitions import proto
from ..definitions.proto import Method, Service
from ..record.findings import InvalidRecord, Problem
from .base import Imported, Importer, ImportOptions, Ledger, Note
from .fitting import MAX_CODE_LENGTH, kebab, line, slug, unique
from .proto_imports import ProtoSource, joined, with_imports
from .reference.proto import build_interface, entries

__all__ = ["PROTO", "read", "signature"]


def read(text: str, asked: ImportOptions) -> Imported:
    """Read a .proto source. Raises InvalidRecord with line and column for anything else."""
    files = with_imports(text, asked.file)
    parsed = files[0].parsed
    if not parsed.services and not parsed.messages:
        raise InvalidRecord(
            [Problem("", "line 1, column 1: declares no service and no message", "Choose the .proto with them.")]
        )
    ledger = Ledger.by_line()
    return _Reading(files, ledger).imported()


class _Reading:
    def __init__(self, files: list[ProtoSource], ledger: Ledger) -> None:
        self.files = files
        self.parsed = parsed = files[0].parsed
        self.ledger = ledger
        first = parsed.services[0].name if len(parsed.services) == 1 else ""
        self.name = kebab(first) or slug(parsed.package) or "grpc-service"
        dialect = (parsed.package, parsed.syntax)
        self.included = [file for file in files if (file.parsed.package, file.parsed.syntax) == dialect]
        """The files that are in the record."""
        if len(joined(self.included)) > MAX_CODE_LENGTH:
            self.included = self.included[:1]

    def imported(self) -> Imported:
        at = f"contracts[{self.name}]"
        self.ledger.took((1, "file"), f"{at}.definition.proto", "The whole source is kept as it is.")
        operations = list(self.operations(at))
        if not self.parsed.services:
            self.ledger.left((1, "file"), "This file has messages but no service: enter the calls yourself.", at)
        for file in self.files:
            for each in proto.list_missing_imports(file.parsed):
                if each.name not in file.found:
                    said = "Refers to another file, which is not imported."
                    self.ledger.left_out.append(
                        Note(each.at.line, f"import › {each.name[:100]}", "", said, "left", file.path)
                    )
        contract = {
            "name": self.name,
            "protocol": "grpc",
            "definition": {"proto": self.source(f"{at}.definition.proto")},
            "operations": operations,
        }
        document = {"overview": {"type": "synchronous"}, "contracts": [contract]}
        return self.ledger.imported(
            "proto",
            document,
            reference=lambda: entries([each.parsed for each in self.files]),
            interface=lambda: build_interface([file.parsed for file in self.files if file not in self.included]),
        )

    def source(self, at: str) -> str:
        """Return the file with the imported files of its package, if they fit into a contract."""
        paths = {each.path for each in self.included}
        for each in self.files[1:]:
            said = (
                "Added to the source."
                if each.path in paths
                else "Kept with the API description, but not in the record."
            )
            self.ledger.understood.append(Note(1, "file", at, said, "taken", each.path))
        return joined(self.included)

    def operations(self, at: str) -> Iterator[dict[str, str | None]]:
        taken: set[str] = set()
        package = [each.parsed for each in self.files if each.parsed.package == self.parsed.package]
        for service in (service for each in package for service in each.services):
            for method in service.methods:
                name = unique(kebab(method.name) or "method", taken)
                qualified = f"{self.parsed.package}.{service.name}" if self.parsed.package else service.name
                path = f"/{qualified}/{method.name}"
                self.ledger.took(
                    (method.line, service.name, method.name), f"{at}.operations[{name}]", signature(method)
                )
                self._check_types(method, service)
                summary = line(method.doc) or signature(method)
                yield {"name": name, "path": line(path), "summary": summary}

    def _check_types(self, method: Method, service: Service) -> None:
        for name in (method.request, method.response):
            if "." not in name and not any(each.parsed.message(name) for each in self.files):
                self.ledger.left(
                    (method.line, service.name, method.name), f"{name[:100]} is not declared in this file."
                )


def signature(method: Method) -> str:
    """Return the signature of a method, such as `Watch(stream WatchRequest) → stream WatchResponse`."""
    request = f"stream {method.request}" if method.request_streams else method.request
    response = f"stream {method.response}" if method.response_streams else method.response
    return line(f"{method.name}({request}) → {response}") or ""


def _accepts(filename: str, head: str) -> bool:
    declares = re.search(
        r'^\s*(?:syntax\s*=\s*["\']proto[23]|service\s+\w+\s*\{\s*(?:$|//|rpc\b)|message\s+\w+\s*\{)', head, re.M
    )
    return filename.lower().endswith(".proto") or declares is not None


PROTO = Importer("proto", "Protocol Buffers (.proto)", _accepts, read)
