"""Imports OpenAPI 3 and Swagger 2.0 as a REST contract, and webhooks and callbacks as one in the other direction."""

import itertools
import re
from collections.abc import Iterator
from typing import Any, get_args

from registry.design.record.base import MAX_LIST_LENGTH
from registry.design.record.contracts import ParameterLocation, ParameterType
from registry.design.rules.keyless_writes import KEY_HEADER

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
    to_url,
)
from ..reading.files import MAX_FILE_SIZE, refuse
from ..reading.linking import read_linked_source
from ..reading.source import Source
from ..reference.openapi import iter_entries
from ..report import ImportReport
from . import swagger
from .error_responses import ErrorResponses
from .hints import find_policy_hints
from .interfaces import build_http_api
from .paths import Operation, build_groups, iter_callbacks, list_operations, select_operations
from .purpose import extract_purpose
from .schemas import Schemas, find_example_problem, mask_secrets
from .servers import read_base_urls

TRACING = ("x-request-id", "x-correlation-id", "traceparent", "tracestate", "b3", "x-b3-traceid")
READ_VERBS = ("get", "head", "options")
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
            self.report.note_guessed(
                ("info", "description"),
                "overview.purpose",
                "The beginning of the API's description. Check the wording.",
            )
        return {"type": kind, "purpose": purpose}

    def iter_parties(self) -> Iterator[dict[str, Any]]:
        contact = as_dict(self.info.get("contact"))
        contact_text = to_line(contact.get("email")) or to_line(contact.get("url")) or to_line(contact.get("name"))
        role: Role = "consumer" if self.calls else "provider"
        note = f"{self.system} {'calls' if self.calls else 'answers'}: it is the {role}."
        self.report.note_guessed(("info", "title"), f"parties[{self.system}]", note)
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
        self.name = name
        self.all = offered
        self.selected = selected
        self.root = root
        self.at = f"contracts[{name}]"
        self.key_header: tuple[str, Path] | None = None
        self.credential = self.read_authentication()
        self.failures = ErrorResponses(self.at, self.credential, self.schemas, self.report)

    def read_contract(self, role: Role) -> dict[str, Any]:
        contract = {
            "name": self.name,
            "protocol": "rest",
            role: self.system,
            "authentication": self.credential,
            "base_urls": list(read_base_urls(self.root, self.selected, self.at, self.report)),
            "operations": list(self.iter_operations()),
            "errors": list(self.failures.iter_rows()),
            "policy": self.read_policy(),
        }
        return self.add_idempotency(contract)

    def read_authentication(self) -> dict[str, Any]:
        components = as_dict(self.source.value.get("components"))
        schemes = as_dict(components.get("securitySchemes"))
        required_schemes = self._find_required_schemes()
        if not self.root:
            schemes = {name: definition for name, definition in schemes.items() if name in required_schemes}
        candidates = [name for name in required_schemes if name in schemes] or list(schemes)
        # A key in the query ends up in logs, so another way is preferred.
        scheme_name = min(candidates, key=lambda name: as_dict(schemes[name]).get("in") == "query", default=None)
        for name in schemes:
            if name != scheme_name:
                self.report.note_left_out(
                    ("components", "securitySchemes", name), "A contract has one way to authenticate."
                )
        if scheme_name is None:
            return self._read_missing_authentication()
        scheme, path = self.schemas.follow(schemes[scheme_name], ("components", "securitySchemes", scheme_name))
        target = f"{self.at}.authentication"
        authentication = _convert_security_scheme(as_dict(scheme), required_schemes.get(scheme_name, ()))
        if authentication:
            self.report.note_taken(path, target, f"Authentication by {scheme_name[:100]}.")
        else:
            self.report.note_left_out(path, "This kind of authentication is not supported in a contract.", target)
        return authentication

    def _read_missing_authentication(self) -> dict[str, Any]:
        """Read `security: []`, which explicitly means no authentication. A missing value does not."""
        if self.root.get("security") == []:
            self.report.note_taken(("security",), f"{self.at}.authentication", "No authentication.")
            return {"type": "none"}
        self.report.note_left_out(("info",), "Authentication is not described.", f"{self.at}.authentication")
        return {}

    def _find_required_schemes(self) -> dict[str, tuple[str, ...]]:
        """Return the names of the security schemes with their scopes. The one for the whole API comes first."""
        scopes_by_scheme: dict[str, tuple[str, ...]] = {}
        for holder in (self.root, *self.index_operations().values()):
            for requirement in as_list(holder.get("security")):
                for name, scopes in as_dict(requirement).items():
                    scopes_by_scheme.setdefault(name, tuple(filter(None, map(to_line, as_list(scopes)))))
        return scopes_by_scheme

    def index_operations(self) -> dict[Path, dict[str, Any]]:
        """Return the operations by location. One that several paths refer to is included once."""
        return {operation.path: operation.value for operation in self.all}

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
        fields: dict[str, Any] = {"name": name, "method": verb.upper(), "path": to_line(source_operation.template)}
        fields["operation_id"] = None if operation_id == name else operation_id
        fields["webhook"] = to_line(source_operation.name)
        fields["parameters"] = list(self._read_parameters(parameters))
        fields["summary"] = to_line(operation.get("summary")) or to_line(operation.get("description"))
        fields["headers"] = list(self._read_headers(path, parameters))
        fields |= self._read_request(path, operation)
        fields["responses"] = list(self._read_responses(path, operation))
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
        parameters_path = (*path, "parameters")
        if KEY_HEADER.fullmatch(name) and self.key_header is None:
            self.key_header = (name, parameters_path)
        if name.lower() in TRACING and name not in self.tracing:
            self.tracing.append(name)
            self.report.note_taken(parameters_path, "monitoring.tracing.headers", f"{name} is forwarded.")

    def add_idempotency(self, contract: dict[str, Any]) -> dict[str, Any]:
        if self.key_header:
            return self._add_key(contract, *self.key_header)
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
        self.report.note_guessed(path, target, f"{header} makes a call safe to repeat.")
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
        holders += self.index_operations().items()
        for path, holder in holders:
            for name, hints in find_policy_hints(as_dict(holder)):
                hint_path: Path = (*path, name)
                new_hints = [hint for hint in hints if hint[1] not in policy.get(hint[0], {})]
                for part, field, value in new_hints:
                    policy.setdefault(part, {})[field] = value
                    setting = f"{field.replace('_', ' ')}: {to_line(value) or value}"
                    self.report.note_taken(hint_path, f"{self.at}.policy.{part}.{field}", f"{name}, {setting}")
                if not hints:
                    self.report.note_left_out(hint_path, f"{name} looks like a setting, but was not recognized.")
                elif not new_hints and len(path) > 2:
                    self.report.note_left_out(
                        hint_path, f"{name}: not imported, a contract has one policy for all operations."
                    )
        return policy

    def _read_request(self, path: Path, operation: dict[str, Any]) -> dict[str, Any]:
        if "requestBody" not in operation:
            return {}
        body, body_path = self.schemas.follow(operation["requestBody"], (*path, "requestBody"))
        media_type, schema, example = self._read_content(as_dict(body), body_path)
        return {"request_media_type": media_type, "request_schema": schema, "request_example": example}

    def _read_responses(self, path: Path, operation: dict[str, Any]) -> Iterator[dict[str, Any]]:
        responses = self.schemas.follow(operation.get("responses"), (*path, "responses"))[0]
        for status, raw in as_dict(responses).items():
            status_path: Path = (*path, "responses", status)
            response, response_path = self.schemas.follow(raw, status_path)
            if re.fullmatch("[45](?:[0-9]{2}|[xX]{2})", status):
                self.failures.add(status.lower(), as_dict(response), status_path)
            elif status == "default":
                self.failures.default_path = self.failures.default_path or status_path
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
        """Return the first stated example, if it is valid for the schema."""
        if "example" in media:
            value, path = media["example"], (*path, "example")
        else:
            name, raw = next(iter(as_dict(media.get("examples")).items()), ("", None))
            path = (*path, "examples", name)
            if "value" not in (example := as_dict(self.schemas.follow(raw, path)[0])):
                return None
            value = example["value"]
        text = self.schemas.dump_value(self.source.follow(value), path, "example")
        if text and (mismatch := find_example_problem(schema, text)):
            self.report.note_left_out(path, f"Example does not match its schema: {mismatch[:200]}.")
            return None
        return text


def _convert_security_scheme(scheme: dict[str, Any], scopes: tuple[str, ...]) -> dict[str, Any]:
    kind = scheme.get("type")
    http_scheme = as_text(scheme.get("scheme")).lower()
    if kind == "apiKey":
        where = as_text(scheme.get("in"))
        name = as_text(scheme.get("name"))
        return {"type": "api_key", "header": to_line(name if where == "header" else f"{where} parameter {name}")}
    if kind == "http" and http_scheme == "bearer":
        return {"type": "bearer_jwt", "header": "Authorization: Bearer <token>"}
    if kind == "http" and http_scheme == "basic":
        return {"type": "basic", "header": "Authorization: Basic <credentials>"}
    if kind == "mutualTLS":
        return {"type": "mtls"}
    if kind == "openIdConnect":
        # Not "openid_connect": earlier imports wrote this, and a followed source would seem to have changed.
        return {"type": "bearer_jwt", "header": "Authorization: Bearer <token>", "scopes": list(scopes)}
    flow = as_dict(as_dict(scheme.get("flows")).get("clientCredentials"))
    if kind == "oauth2" and flow:
        scope_names: list[str | None] = [*scopes] or [to_line(scope) for scope in as_dict(flow.get("scopes"))]
        return {
            "type": "oauth2_client_credentials",
            "header": "Authorization: Bearer <access token>",
            "scopes": [scope for scope in scope_names if scope],
            "token_endpoint": to_url(flow.get("tokenUrl")),
        }
    if kind == "oauth2":
        return {"type": "bearer_jwt", "header": "Authorization: Bearer <access token>", "scopes": list(scopes)}
    return {}


OPENAPI = Importer(
    "openapi", "OpenAPI 3 or Swagger 2.0", accept_nothing, read, (("openapi",), ("swagger",)), MAX_FILE_SIZE
)
