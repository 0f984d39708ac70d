"""Imports OpenAPI 3 and Swagger 2.0 as a REST contract, and webhooks and callbacks as one in the other direction."""

import itertools
import re
from collections.abc import Iterator
from typing import Any, get_args

from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.contracts import ParameterLocation, ParameterType
from registry.design.record.repeats import UNSAFE_METHODS
from registry.design.rules.calls.keyless_writes import KEY_HEADER

from .. import keyless_writes
from ..base import Importer, ImportOptions, ImportResult, Path, Role, accept_nothing
from ..coercion import (
    as_dict,
    as_list,
    as_text,
    make_unique,
    to_kebab_case,
    to_line,
    to_slug,
    to_system_name,
)
from ..reading.files import MAX_FILE_SIZE, refuse
from ..reading.linking import read_linked_source
from ..reading.source import Source
from ..reference.openapi import iter_entries
from ..report import ImportReport
from . import swagger
from .credentials import SCHEMES, Credentials, Demand
from .error_responses import ErrorResponses
from .hints import find_policy_hints, list_common_hints
from .interfaces import build_http_api
from .omissions import Omissions
from .paths import Operation, build_groups, iter_callbacks, iter_offers, list_operations, select_operations
from .purpose import extract_purpose
from .schemas import ONE_EXAMPLE, Schemas, find_example_problem, mask_secrets
from .servers import read_base_urls

TRACING = ("x-request-id", "x-correlation-id", "traceparent", "tracestate", "b3", "x-b3-traceid")
READ_VERBS = ("get", "head", "options")
MAX_TRIED_EXAMPLES = 3
MAX_CALLBACKS = 10_000
MAX_REPORTED = 500
"""The maximum number of operations that are reported one by one as not imported."""


def read(text: str, options: ImportOptions) -> ImportResult:
    """Read an OpenAPI 3 or Swagger 2.0 document. Raises InvalidRecord for anything else."""
    source = read_linked_source(text, options.file)
    _check(source)
    if "swagger" in source.value:
        swagger.upgrade(source)
    return OpenApiReader(source, options, source.create_report()).read()


def _check(source: Source) -> None:
    value = source.value
    if not isinstance(value, dict):
        refuse("line 1, column 1: is not OpenAPI: no named fields", "Begin with openapi: 3.1.0.")
    if "swagger" in value and as_text(value["swagger"]).partition(".")[0] != "2":
        line_number = source.get_line(("swagger",))
        message = f"line {line_number}, column 1: is Swagger {as_text(value['swagger'])[:10]}, which is not supported"
        refuse(message, "Convert it to Swagger 2.0 or OpenAPI 3.")
    version = as_text(value.get("openapi"))
    if "swagger" not in value and not version.startswith("3."):
        line_number = source.get_line(("openapi",)) or 1
        refuse(f"line {line_number}, column 1: names no OpenAPI version 3", "Write openapi: 3.1.0.")
    if not isinstance(value.get("paths", value.get("webhooks", {})), dict):
        line_number = source.get_line(("paths",)) or 1
        refuse(f"line {line_number}, column 1: paths is not a group of fields", "Write one path below it.")


class OpenApiReader:
    """Reads data that has the structure of OpenAPI 3."""

    def __init__(self, source: Source, options: ImportOptions, report: ImportReport) -> None:
        self.source = source
        self.options = options
        self.report = report
        self.schemas = Schemas(source, report)
        self.paths = list_operations(source, "paths", self.schemas, report)
        section = "webhooks" if "webhooks" in source.value else "x-webhooks"
        self.webhooks = list_operations(source, section, self.schemas, report)
        # A file with only webhooks describes the caller, so the sides of the contract are exchanged.
        self.calls = bool(source.value.get(section)) and not source.value.get("paths")
        self.info = as_dict(source.value.get("info"))
        self.name = to_system_name(self.info.get("title")) or "api"
        self.system = options.sides.own or self.name
        self.tracing: list[str] = []
        self.omissions = Omissions(source)

    def read(self) -> ImportResult:
        offered = self.webhooks if self.calls else self.paths
        selected = self.select(offered)
        first = _ContractReader(self, self.name, offered, selected, self.source.value)
        contracts = [first.read_contract("consumer" if self.calls else "provider")]
        callbacks = self.list_callbacks(selected)
        reverse_operations = [] if self.calls else [*self.select(self.webhooks), *callbacks]
        if reverse_operations:
            second = _ContractReader(self, f"{self.name}-webhooks", reverse_operations, reverse_operations, {})
            contracts.append(second.read_contract("consumer"))
        self.leave_rest()
        self.omissions.report_to(self.report)
        document = {
            "overview": self.read_overview(is_both_ways=len(contracts) > 1),
            "parties": list(self.iter_parties()),
            "contracts": contracts,
            "monitoring": {"tracing": {"headers": self.tracing}},
        }
        return self.report.finish(
            "openapi",
            document,
            title=to_line(self.info.get("title"), 100) or "",
            groups=build_groups(offered),
            offers=[
                *iter_offers(self.paths, self.options.only, self.name),
                *iter_offers(self.webhooks, self.options.only, f"{self.name}-webhooks"),
            ],
            reference=lambda: iter_entries(self.source, [*self.paths, *self.webhooks, *callbacks]),
            build_api=lambda: build_http_api(self.source, [*self.paths, *self.webhooks], self.options.only),
        )

    def select(self, offered: list[Operation]) -> list[Operation]:
        requested = select_operations(offered, self.options.only)
        selected_ids = set(map(id, requested))
        others = [operation for operation in offered if id(operation) not in selected_ids]
        for operation in others[:MAX_REPORTED]:
            self.report.note_skipped(operation.path, "Not selected.")
        if rest := others[MAX_REPORTED:]:
            self.report.note_skipped(rest[0].path, f"{len(rest):,} more operations are not selected.")
        return requested

    def list_callbacks(self, selected: list[Operation]) -> list[Operation]:
        all_callbacks = (
            callback
            for operation in selected[:MAX_LIST_LENGTH]
            for callback in iter_callbacks(operation, self.schemas, self.report)
        )
        return list({callback.path: callback for callback in itertools.islice(all_callbacks, MAX_CALLBACKS)}.values())

    def leave_rest(self) -> None:
        """Report the selectors that match nothing, and the general information that a record has no field for."""
        value = self.source.value
        for selector in self.options.only:
            if not select_operations([*self.paths, *self.webhooks], (selector,)):
                self.report.note_left_out(("paths",), f"No operation has the tag or path {selector[:200]}.")
        for field in ("termsOfService", "license", "version"):
            if field in self.info:
                self.report.note_skipped(("info", field), f"The {field} of an API is not part of a design record.")
        for field in ("tags", "externalDocs"):
            if field in value:
                self.report.note_skipped((field,), f"{field} are not part of a design record.")

    def read_overview(self, *, is_both_ways: bool) -> dict[str, Any]:
        kind = "bidirectional" if is_both_ways else "synchronous"
        reason = "Each side calls the other" if is_both_ways else "A REST API is called"
        self.report.note_taken(("openapi",), "overview.type", f"{reason}: {kind}.")
        purpose = extract_purpose(self.info.get("description"))
        if purpose:
            self.report.note_taken(("info", "description"), "overview.purpose", "The beginning of the description.")
        return {"type": kind, "purpose": purpose}

    def iter_parties(self) -> Iterator[dict[str, Any]]:
        contact = as_dict(self.info.get("contact"))
        contact_text = to_line(contact.get("email")) or to_line(contact.get("url")) or to_line(contact.get("name"))
        role: Role = "consumer" if self.calls else "provider"
        yield {"role": role, "system": self.system, "contact": contact_text}


class _ContractReader:
    """The calls in one direction. `root` has the servers, security and extensions that apply to all of them."""

    def __init__(
        self,
        reader: OpenApiReader,
        name: str,
        offered: list[Operation],
        selected: list[Operation],
        root: dict[str, Any],
    ) -> None:
        self.source = reader.source
        self.report = reader.report
        self.schemas = reader.schemas
        self.system = reader.system
        self.tracing = reader.tracing
        self.omissions = reader.omissions
        self.name = name
        self.all = offered
        self.selected = selected
        self.root = root
        self.at = f"contracts[{name}]"
        self.key_header: tuple[str, Path] | None = None
        self.credential = self.read_authentication()
        self.failures = ErrorResponses(self.at, self.schemas, self.report)

    def read_contract(self, role: Role) -> dict[str, Any]:
        contract = {
            "name": self.name,
            "protocol": "rest",
            role: self.system,
            "authentication": self.credential,
            "base_urls": list(read_base_urls(self.root, self.selected, self.at, self.report)),
            "operations": list(self.iter_operations()),
            "errors": list(self.failures.iter_rows(len(self.selected[:MAX_LIST_LENGTH]))),
            "policy": self.read_policy(),
        }
        return self.add_idempotency(contract)

    def read_authentication(self) -> dict[str, Any]:
        target = f"{self.at}.authentication"
        credentials = Credentials(self.source.value, target, self.schemas, self.report)
        demands = [self._build_demand(operation) for operation in self.selected[:MAX_LIST_LENGTH]]
        demands = demands or [Demand("", ("security",), self.root.get("security"))]
        # `security: []` explicitly means no authentication. A missing value does not.
        if all(demand.security in ([], [{}]) for demand in demands):
            self.report.note_taken(("security",), target, "No authentication.")
            return {"type": "none"}
        authentication = credentials.read(demands)
        if not credentials.chosen and not self.root:
            note = "The contract for webhooks and callbacks has no authentication: they state none of their own."
            self.report.note_left_out(demands[0].path, note, target)
        elif not credentials.chosen and credentials.declared:
            note = "No imported operation requires a scheme, so the contract states no authentication."
            self.report.note_left_out(SCHEMES, note, target)
        elif not credentials.chosen:
            self.report.note_left_out(("info",), "Authentication is not described.", target)
        elif self.root:
            credentials.report_other_schemes()
        return authentication

    def _build_demand(self, operation: Operation) -> Demand:
        label = f"{operation.verb.upper()} {operation.name or operation.template}"
        return Demand(label, operation.path, operation.value.get("security", self.root.get("security")))

    def iter_operations(self) -> Iterator[dict[str, Any]]:
        used_names: set[str] = set()
        for operation in self.selected[:MAX_LIST_LENGTH]:
            yield self._read_operation(swagger.upgrade_operation(operation, self.source), used_names)
        for operation in self.selected[MAX_LIST_LENGTH:][:MAX_REPORTED]:
            self.report.note_left_out(
                operation.path, f"A contract has at most {MAX_LIST_LENGTH} operations: select them by tag or path."
            )
        if rest := self.selected[MAX_LIST_LENGTH + MAX_REPORTED :]:
            self.report.note_left_out(
                rest[0].path, f"{len(rest):,} more operations are left out: select them by tag or path."
            )

    def _read_operation(self, source_operation: Operation, used_names: set[str]) -> dict[str, Any]:
        verb, operation, path = source_operation.verb, source_operation.value, source_operation.path
        label = source_operation.name or source_operation.template
        base_name = to_kebab_case(operation.get("operationId")) or to_slug(f"{verb}-{label}") or verb
        name = make_unique(base_name, used_names)
        is_converted = not {"openapi", "swagger"} & self.source.value.keys()
        operation_id = None if is_converted else to_line(operation.get("operationId"))
        parameters = source_operation.list_parameters(self.source)
        self.omissions.add(source_operation)
        fields: dict[str, Any] = {"name": name, "method": verb.upper(), "path": to_line(source_operation.template)}
        fields["operation_id"] = None if operation_id == name else operation_id
        fields["webhook"] = to_line(source_operation.name)
        fields["parameters"] = list(self._read_parameters(parameters))
        fields["summary"] = to_line(operation.get("summary")) or to_line(operation.get("description"))
        fields["headers"] = list(self._read_headers(path, parameters))
        fields |= self._read_request(path, operation)
        fields["responses"] = list(self._read_responses(path, operation, f"{verb.upper()} {label}"))
        self.report.note_taken(path, f"{self.at}.operations[{name}]", f"{verb.upper()} {label[:200]}")
        if source_operation.name and operation.get("callbacks"):
            note = "Callbacks of a webhook or callback are not imported: add them yourself."
            self.report.note_left_out((*path, "callbacks"), note)
        if operation.get("deprecated") is True:
            self.report.note_left_out(
                (*path, "deprecated"), f"{name} is marked as deprecated. Consider using another operation."
            )
        return fields

    def _read_parameters(self, parameters: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
        for parameter in parameters:
            name = to_line(parameter.get("name"))
            location = as_text(parameter.get("in")).strip().lower()
            if name and location in get_args(ParameterLocation):
                kind = as_dict(self.source.follow(parameter.get("schema"))).get("type")
                yield {
                    "name": name,
                    "location": location,
                    "type": kind if kind in get_args(ParameterType) else None,
                    "required": parameter.get("required") is True or None,
                }

    def _read_headers(self, path: Path, parameters: list[Any]) -> Iterator[dict[str, Any]]:
        others = []
        seen = set()
        for raw in parameters:
            parameter = as_dict(self.schemas.follow(raw, (*path, "parameters"))[0])
            name = to_line(parameter.get("name"), 100)
            location = as_text(parameter.get("in")).strip().lower()
            if name and location == "header" and name not in seen:
                seen.add(name)
                value = to_line(parameter.get("description")) or to_line(as_dict(parameter.get("schema")).get("type"))
                self._note_header(name, path)
                yield {
                    "name": name,
                    "value": value and mask_secrets(value),
                    "required": parameter.get("required") is True,
                }
            elif name and location not in ("header", *get_args(ParameterLocation)):
                others.append(f"{location[:20]} {name}".strip())
        if others:
            self.report.note_skipped(
                (*path, "parameters"), f"These parameters are not part of a contract: {to_line(', '.join(others))}."
            )

    def _note_header(self, name: str, path: Path) -> None:
        """Remember a header for idempotency or tracing."""
        parameters_path = (*path, "parameters")
        if KEY_HEADER.fullmatch(name) and self.key_header is None:
            self.key_header = (name, parameters_path)
        if name.lower() in TRACING and name not in self.tracing:
            self.tracing.append(name)
            self.report.note_taken(parameters_path, "monitoring.tracing.headers", f"{name} is forwarded.")

    def add_idempotency(self, contract: dict[str, Any]) -> dict[str, Any]:
        if self.key_header:
            return self._add_key(contract, *self.key_header)
        # A client would also repeat the writes that were not selected.
        if any(operation.verb.upper() in UNSAFE_METHODS for operation in self.all):
            return contract
        if self.selected and all(operation.verb in READ_VERBS for operation in self.selected):
            self.report.note_guessed(("paths",), f"{self.at}.idempotent", "Only reads: a call may be repeated.")
            return contract | {"idempotent": True}
        return contract

    def _add_key(self, contract: dict[str, Any], header: str, path: Path) -> dict[str, Any]:
        """State the header only if every write that doesn't take it can be kept from being retried."""
        keyed_contract = contract | {"idempotent": True, "idempotency_header": header}
        writes = keyless_writes.list_keyless_writes(keyed_contract)
        unlisted_paths = self._list_unlisted_keyless_paths(header)
        write_paths = [write["path"] for write in writes] + unlisted_paths
        target = f"{self.at}.idempotency_header"
        if len(write_paths) > MAX_LIST_LENGTH or not all(write_paths):
            note = f"Only some writes take {header}, and the others can't all get a policy. None counts as idempotent."
            self.report.note_left_out(path, note, target)
            return contract
        self.report.note_guessed(path, target, f"{header} makes a call idempotent.")
        if write_paths:
            note = f"Writes without {header} are never retried: {to_line(', '.join(write_paths))}."
            self.report.note_guessed(path, f"{self.at}.policy.operations", note)
        used_names = {operation["name"] for operation in contract["operations"]}
        policies = []
        for write_path in unlisted_paths:
            name = make_unique(to_slug(f"unlisted-{write_path}") or "unlisted", used_names)
            policies.append(keyless_writes.forbid_retries({"operation": name, "path": write_path}))
        return keyless_writes.protect_contract(keyless_writes.replace_policies(keyed_contract, policies))

    def _list_unlisted_keyless_paths(self, header: str) -> list[str]:
        """A client also sends the key with calls of operations that were not imported."""
        listed = {id(operation) for operation in self.selected[:MAX_LIST_LENGTH]}
        paths = []
        for operation in self.all:
            if id(operation) in listed:
                continue
            parameters = operation.list_parameters(self.source)
            names = [as_text(parameter.get("name")) for parameter in parameters if parameter.get("in") == "header"]
            if keyless_writes.is_keyless_write(operation.verb, names, header):
                paths.append(to_line(operation.template) or "")
        return list(dict.fromkeys(paths))

    def read_policy(self) -> dict[str, Any]:
        """Read retries, rate limits and timeouts from extensions of the API, its servers and its operations."""
        policy: dict[str, dict[str, Any]] = {}
        holders: list[tuple[Path, Any]] = [((), self.root), (("info",), self.root.get("info"))]
        holders += [(("servers", index), server) for index, server in enumerate(as_list(self.root.get("servers")))]
        operations = {operation.path: operation.value for operation in self.selected}
        common_hints = list_common_hints(operations.values())
        for path, holder in (*holders, *operations.items()):
            for name, hints in find_policy_hints(as_dict(holder)):
                hint_path: Path = (*path, name)
                for hint in hints:
                    part, field, value = hint
                    is_general = path not in operations or hint in common_hints
                    if is_general and field not in policy.get(part, {}):
                        policy.setdefault(part, {})[field] = value
                        setting = f"{field.replace('_', ' ')}: {to_line(value) or value}"
                        self.report.note_taken(hint_path, f"{self.at}.policy.{part}.{field}", f"{name}, {setting}")
                    elif policy.get(part, {}).get(field) != value:
                        note = f"{name}: not imported, because it doesn't apply to the whole contract."
                        self.report.note_left_out(hint_path, note)
                if not hints:
                    self.report.note_left_out(hint_path, f"{name} looks like a setting, but was not recognized.")
        return policy

    def _read_request(self, path: Path, operation: dict[str, Any]) -> dict[str, Any]:
        if "requestBody" not in operation:
            return {}
        body, body_path = self.schemas.follow(operation["requestBody"], (*path, "requestBody"))
        media_type, schema, example = self._read_content(as_dict(body), body_path)
        return {"request_media_type": media_type, "request_schema": schema, "request_example": example}

    def _read_responses(self, path: Path, operation: dict[str, Any], label: str) -> Iterator[dict[str, Any]]:
        responses = self.schemas.follow(operation.get("responses"), (*path, "responses"))[0]
        for status, raw in as_dict(responses).items():
            status_path: Path = (*path, "responses", status)
            response, response_path = self.schemas.follow(raw, status_path)
            has_body = bool(as_dict(response).get("content"))
            if has_body and status.startswith(("4", "5", "default")):
                self.failures.body_path = self.failures.body_path or status_path
            if re.fullmatch("[45](?:[0-9]{2}|[xX]{2})", status):
                self.failures.add(status.lower(), as_dict(response), status_path, label)
            elif status == "default":
                self.failures.default_path = self.failures.default_path or status_path
            elif status in ("204", "304") and has_body:
                note = f"HTTP sends no body with {status}, so its schema and example are not imported."
                self.report.note_left_out((*response_path, "content"), note)
                yield {"status": int(status)}
            elif re.fullmatch("[1-3][0-9]{2}", status):
                media_type, schema, example = self._read_content(as_dict(response), response_path)
                yield {"status": int(status), "media_type": media_type, "body_schema": schema, "body_example": example}
            else:
                self.report.note_left_out(
                    status_path, f"The response “{status[:40]}” has no status: add it to the error table yourself."
                )

    def _read_content(self, holder: dict[str, Any], path: Path) -> tuple[str | None, str | None, str | None]:
        """Return the media type unless it is JSON, the schema and the example. Of several, JSON is preferred."""
        content = as_dict(holder.get("content"))
        kinds = sorted(content, key=lambda kind: ("json" not in kind, kind))
        for kind in kinds[1:]:
            note = f"{kind[:100]}: not imported, because {kinds[0][:100]} describes the same body."
            self.report.note_skipped((*path, "content", kind), note)
        if not kinds:
            return None, None, None
        raw_media, media_path = self.schemas.follow(content[kinds[0]], (*path, "content", kinds[0]))
        media = as_dict(raw_media)
        schema = self._read_schema(media, media_path)
        media_type = None if kinds[0] == "application/json" else to_line(kinds[0])
        return media_type, schema, self._read_example(media, schema, media_path)

    def _read_schema(self, media: dict[str, Any], path: Path) -> str | None:
        if "schema" in media:
            return self.schemas.dump_schema(media["schema"], (*path, "schema"))
        if "itemSchema" not in media:
            return None
        schema_path = (*path, "itemSchema")
        self.report.note_guessed(
            schema_path, f"{self.at}.operations", "The body is a stream: its schema is that of a list of items."
        )
        return self.schemas.dump_schema({"type": "array", "items": media["itemSchema"]}, schema_path)

    def _read_example(self, media: dict[str, Any], schema: str | None, path: Path) -> str | None:
        """Return the first stated example that is valid for the schema."""
        examples = {(*path, "examples", name): raw for name, raw in as_dict(media.get("examples")).items()}
        if "example" in media:
            examples = {(*path, "example"): {"value": media["example"]}} | examples
        if len(examples) > 1:
            self.report.note_skipped((*path, "examples"), ONE_EXAMPLE)
        for example_path, raw in itertools.islice(examples.items(), MAX_TRIED_EXAMPLES):
            example = as_dict(self.schemas.follow(raw, example_path)[0])
            if "value" not in example:
                self.report.note_left_out(example_path, "This example has no value in the file.")
                continue
            text = self.schemas.dump_value(self.source.follow(example["value"]), example_path, "example")
            if not text or not (mismatch := find_example_problem(schema, text)):
                return text
            self.report.note_left_out(example_path, f"Example does not match its schema: {mismatch[:200]}.")
        return None


OPENAPI = Importer(
    "openapi", "OpenAPI 3 or Swagger 2.0", accept_nothing, read, (("openapi",), ("swagger",)), MAX_FILE_SIZE
)
