"""Imports a .proto source as a gRPC contract, or as events if it has no service."""

import re
from collections.abc import Iterable, Iterator
from typing import Any

from registry.design.compatibility.protobuf import ProtoApi
from registry.design.definitions import proto
from registry.design.definitions.proto import Method, Service
from registry.design.record.base import MAX_LIST_LENGTH

from ..base import DescribedApi, Group, Importer, ImportOptions, ImportResult, Note, Offer
from ..coercion import MAX_CODE_LENGTH, make_unique, to_kebab_case, to_line, to_slug
from ..reading.files import refuse
from ..reference.proto import iter_entries
from ..report import ImportReport
from .proto_imports import ProtoSource, join_sources, keep_services, read_with_imports
from .schemas import MAX_TOTAL_LENGTH


def read(text: str, options: ImportOptions) -> ImportResult:
    """Read a .proto source. Raises InvalidRecord with line and column for anything else."""
    files = read_with_imports(text, options.file)
    parsed = files[0].parsed
    if not parsed.services and not parsed.messages:
        refuse("line 1, column 1: declares no service and no message", "Choose the .proto with them.")
    return _ProtoReader(files, ImportReport.by_line()).read(options)


def list_service_names(selectors: Iterable[str]) -> set[str]:
    """A service may be chosen with its package, as in `/shop.Stock`."""
    return {selector.strip("/").rpartition(".")[2] for selector in selectors}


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
        services = [service for file in files if file.package == self.parsed.package for service in file.services]
        names = list_service_names(options.only)
        chosen = [service for service in services if service.name in names]
        for name in sorted(names - {service.name for service in chosen}):
            outcome = "" if chosen else " The whole file is imported."
            self.report.note_guessed((), "", f"This file has no service {name[:100]}.{outcome}")
        unselected = self.list_paths(services) - self.list_paths(chosen or services)
        if services:
            document = self.read_contract(chosen or services, is_part=bool(unselected))
            events = None
        else:
            document = self.read_events(options)
            events = {event["name"]: event["proto_message"] for event in document["events"]}
        return self.report.finish(
            "proto",
            document,
            title=self.parsed.package if events else "",
            groups=[Group(service.name, len(service.methods)) for service in services],
            offers=[_build_offer(service, is_selected=not chosen or service.name in names) for service in services],
            reference=lambda: iter_entries(files),
            build_api=lambda: DescribedApi(ProtoApi(files, events), unselected),
        )

    def list_paths(self, services: list[Service]) -> frozenset[str]:
        return frozenset(self.format_path(service, method) for service in services for method in service.methods)

    def format_path(self, service: Service, method: Method) -> str:
        return "/" + f"{self.parsed.package}.{service.name}/{method.name}".lstrip(".")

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
            event = {"name": message.name, "proto_schema": source, "proto_message": message.name}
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

    def read_contract(self, services: list[Service], *, is_part: bool) -> dict[str, Any]:
        pointer = f"contracts[{self.name}]"
        source, remark = self.build_source(f"{pointer}.definition.proto"), "The whole source is kept as it is."
        if is_part:
            source, remark = keep_services(source, [service.name for service in services]), "The chosen services."
        self.report.note_taken((1, "file"), f"{pointer}.definition.proto", remark)
        operations = list(self.iter_operations(pointer, services))
        contract = {"name": self.name, "protocol": "grpc", "definition": {"proto": source}, "operations": operations}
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

    def iter_operations(self, pointer: str, services: list[Service]) -> Iterator[dict[str, str | None]]:
        used_names: set[str] = set()
        for service in services:
            for method in service.methods:
                name = make_unique(to_kebab_case(method.name) or "method", used_names)
                place = (method.at.line, service.name, method.name)
                self.report.note_taken(place, f"{pointer}.operations[{name}]", format_signature(method))
                self._check_types(method, service)
                summary = to_line(method.doc) or format_signature(method)
                yield {"name": name, "path": to_line(self.format_path(service, method)), "summary": summary}

    def _check_types(self, method: Method, service: Service) -> None:
        for name in (method.request, method.response):
            if "." not in name and not any(file.parsed.find_message(name) for file in self.files):
                self.report.note_left_out(
                    (method.at.line, service.name, method.name), f"{name[:100]} is not declared in this file."
                )


def _build_offer(service: Service, *, is_selected: bool) -> Offer:
    """The methods of a service stay together, as in its definition."""
    methods = to_line(", ".join(method.name for method in service.methods), 100) or ""
    return Offer(selector=service.name, name=service.name, is_selected=is_selected, summary=methods)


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
