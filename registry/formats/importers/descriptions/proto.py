"""Imports a .proto source as a gRPC contract, or as events if it has no service."""

import re
from collections.abc import Iterator
from typing import Any

from registry.design.compatibility.protobuf import ProtoApi
from registry.design.definitions import proto
from registry.design.definitions.proto import Method, Service
from registry.design.record.base import MAX_LIST_LENGTH

from ..base import DescribedApi, Importer, ImportOptions, ImportResult, Note
from ..coercion import MAX_CODE_LENGTH, make_unique, to_kebab_case, to_line, to_slug
from ..reading.files import refuse
from ..reference.proto import iter_entries
from ..report import ImportReport
from .proto_imports import ProtoSource, join_sources, read_with_imports
from .schemas import MAX_TOTAL_LENGTH


def read(text: str, options: ImportOptions) -> ImportResult:
    """Read a .proto source. Raises InvalidRecord with line and column for anything else."""
    files = read_with_imports(text, options.file)
    parsed = files[0].parsed
    if not parsed.services and not parsed.messages:
        refuse("line 1, column 1: declares no service and no message", "Choose the .proto with them.")
    report = ImportReport.by_line()
    return _ProtoReader(files, report).read(options)


class _ProtoReader:
    def __init__(self, files: list[ProtoSource], report: ImportReport) -> None:
        self.files = files
        self.parsed = parsed = files[0].parsed
        self.report = report
        first = parsed.services[0].name if len(parsed.services) == 1 else ""
        self.name = to_kebab_case(first) or to_slug(parsed.package) or "grpc-service"
        dialect = (parsed.package, parsed.syntax)
        self.included = [file for file in files if (file.parsed.package, file.parsed.syntax) == dialect]
        """The files that are in the record."""
        if len(join_sources(self.included)) > MAX_CODE_LENGTH:
            self.included = self.included[:1]

    def read(self, options: ImportOptions) -> ImportResult:
        self.report_missing_imports()
        files = [file.parsed for file in self.files]
        if any(file.services for file in files if file.package == self.parsed.package):
            document = self.read_contract()
            events = None
        else:
            document = self.read_events(options)
            events = {event["name"]: event["proto_message"] for event in document["events"]}
        return self.report.finish(
            "proto",
            document,
            title=self.parsed.package if events else "",
            reference=lambda: iter_entries(files),
            build_api=lambda: DescribedApi(ProtoApi(files, events)),
        )

    def read_events(self, options: ImportOptions) -> dict[str, Any]:
        """Each message that no other one contains is an event."""
        source = self.build_source("events")
        sides = options.sides
        parts = {
            field.type.rpartition(".")[2]
            for message in self.parsed.walk()
            for field in message.fields
            if field.type != message.name
        }
        messages = [message for message in self.parsed.messages if message.name not in parts] or [
            *self.parsed.messages[:1]
        ]
        limit = min(MAX_LIST_LENGTH, MAX_TOTAL_LENGTH // len(source))
        for message in messages[limit:]:
            self.report.note_left_out(
                (message.at.line, message.name), "The events of this file are too large together."
            )
        events = []
        for message in messages[:limit]:
            note = "The file has no service, so this message is read as an event."
            self.report.note_guessed((message.at.line, message.name), f"events[{message.name}]", note)
            event = {"name": message.name, "envelope": "none", "proto_schema": source, "proto_message": message.name}
            consumers = [sides.consumer] if sides.consumer else []
            events.append(event | {"published_by": sides.provider, "consumed_by": consumers})
        return {"overview": {"type": "asynchronous"}, "events": events}

    def report_missing_imports(self) -> None:
        for file in self.files:
            for import_ in proto.list_missing_imports(file.parsed):
                if import_.name not in file.import_paths:
                    note = "Refers to another file, which is not imported."
                    self.report.left_out.append(
                        Note(import_.at.line, f"import › {import_.name[:100]}", "", note, "left", file.path)
                    )

    def read_contract(self) -> dict[str, Any]:
        pointer = f"contracts[{self.name}]"
        self.report.note_taken((1, "file"), f"{pointer}.definition.proto", "The whole source is kept as it is.")
        contract = {
            "name": self.name,
            "protocol": "grpc",
            "definition": {"proto": self.build_source(f"{pointer}.definition.proto")},
            "operations": list(self.iter_operations(pointer)),
        }
        return {"overview": {"type": "synchronous"}, "contracts": [contract]}

    def build_source(self, pointer: str) -> str:
        """Return the file with the imported files of its package, if they fit into a contract."""
        paths = {file.path for file in self.included}
        for file in self.files[1:]:
            note = (
                "Added to the source."
                if file.path in paths
                else "Kept with the API description, but not in the record."
            )
            self.report.understood.append(Note(1, "file", pointer, note, "taken", file.path))
        return join_sources(self.included)

    def iter_operations(self, pointer: str) -> Iterator[dict[str, str | None]]:
        used_names: set[str] = set()
        package = [file.parsed for file in self.files if file.parsed.package == self.parsed.package]
        for service in (service for file in package for service in file.services):
            for method in service.methods:
                name = make_unique(to_kebab_case(method.name) or "method", used_names)
                qualified = f"{self.parsed.package}.{service.name}" if self.parsed.package else service.name
                path = f"/{qualified}/{method.name}"
                self.report.note_taken(
                    (method.at.line, service.name, method.name),
                    f"{pointer}.operations[{name}]",
                    format_signature(method),
                )
                self._check_types(method, service)
                summary = to_line(method.doc) or format_signature(method)
                yield {"name": name, "path": to_line(path), "summary": summary}

    def _check_types(self, method: Method, service: Service) -> None:
        for name in (method.request, method.response):
            if "." not in name and not any(file.parsed.find_message(name) for file in self.files):
                self.report.note_left_out(
                    (method.at.line, service.name, method.name), f"{name[:100]} is not declared in this file."
                )


def format_signature(method: Method) -> str:
    """Return the signature of a method, such as `Watch(stream WatchRequest) → stream WatchResponse`."""
    request = f"stream {method.request}" if method.request_streams else method.request
    response = f"stream {method.response}" if method.response_streams else method.response
    return to_line(f"{method.name}({request}) → {response}") or ""


def _accepts(filename: str, head: str) -> bool:
    declares = re.search(
        r'^\s*(?:syntax\s*=\s*["\']proto[23]|service\s+\w+\s*\{\s*(?:$|//|rpc\b)|message\s+\w+\s*\{)', head, re.M
    )
    return filename.lower().endswith(".proto") or declares is not None


PROTO = Importer("proto", "Protocol Buffers (.proto)", _accepts, read)
