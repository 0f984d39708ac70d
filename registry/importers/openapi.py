"""Imports OpenAPI 3 and Swagger 2.0 as a REST contract, and webhooks and callbacks as one in the other direction."""

import itertools
import re
from collections.abc import Iterator
from typing import Any

from ..record.base import MAX_LIST_LENGTH
from ..record.findings import InvalidRecord, Problem
from . import swagger
from .base import Imported, Importer, ImportOptions, Ledger, Path, Role, by_names
from .failures import Failures
from .files import MAX_FILE_SIZE
from .fitting import kebab, line, prose, slug, system_name, text_of, unique, url
from .hints import policy_hints
from .linking import linked_source
from .paths import Operation, callbacks, groups, operations, selected
from .reference.openapi import build_interface, entries
from .schemas import Schemas, misfit
from .servers import base_urls
from .source import Source

__all__ = ["OPENAPI", "read_parsed"]

IDEMPOTENCY = re.compile(r"(?:x-)?idempotency-?(?:key|id|token)", re.IGNORECASE)
TRACING = ("x-request-id", "x-correlation-id", "traceparent", "tracestate", "b3", "x-b3-traceid")
READING = ("get", "head", "options")
MAX_CALLBACKS = 10_000
MAX_LISTED = 500
"""The maximum number of operations that are reported one by one as not imported."""


def read(text: str, asked: ImportOptions) -> Imported:
    """Read an OpenAPI 3 or Swagger 2.0 document. Raises InvalidRecord for anything else."""
    source = linked_source(text, asked.file)
    _check(source)
    if "swagger" in source.value:
        swagger.upgrade(source)
    return read_parsed(source, asked, source.ledger())


def read_parsed(source: Source, asked: ImportOptions, ledger: Ledger) -> Imported:
    """Read data that has the structure of OpenAPI 3."""
    return _Reading(source, asked, ledger).imported()


def _check(source: Source) -> None:
    value = source.value
    if not isinstance(value, dict):
        raise InvalidRecord(
            [Problem("", "line 1, column 1: is not OpenAPI: no named fields", "Begin with openapi: 3.1.0.")]
        )
    if "swagger" in value and text_of(value["swagger"]).partition(".")[0] != "2":
        at = source.line_at(("swagger",))
        message = f"line {at}, column 1: is Swagger {text_of(value['swagger'])[:10]}, which is not supported"
        raise InvalidRecord([Problem("", message, "Convert it to Swagger 2.0 or OpenAPI 3.")])
    version = text_of(value.get("openapi"))
    if "swagger" not in value and not version.startswith("3."):
        at = source.line_at(("openapi",)) or 1
        raise InvalidRecord([Problem("", f"line {at}, column 1: names no OpenAPI version 3", "Write openapi: 3.1.0.")])
    if not isinstance(value.get("paths", value.get("webhooks", {})), dict):
        at = source.line_at(("paths",)) or 1
        raise InvalidRecord(
            [Problem("", f"line {at}, column 1: paths is not a group of fields", "Write one path below it.")]
        )


class _Reading:
    def __init__(self, source: Source, asked: ImportOptions, ledger: Ledger) -> None:
        self.source = source
        self.asked = asked
        self.ledger = ledger
        self.schemas = Schemas(source, ledger)
        self.paths = operations(source, "paths", self.schemas, ledger)
        section = "webhooks" if "webhooks" in source.value else "x-webhooks"
        self.webhooks = operations(source, section, self.schemas, ledger)
        # A file with only webhooks describes the caller, so the sides of the contract are exchanged.
        self.calls = bool(source.value.get(section)) and not source.value.get("paths")
        self.info = _dict(source.value.get("info"))
        self.name = system_name(self.info.get("title")) or "api"
        self.system = asked.sides.own or self.name
        self.tracing: list[str] = []

    def imported(self) -> Imported:
        offered = self.webhooks if self.calls else self.paths
        wanted = self.selection(offered)
        first = _Contract(self, self.name, offered, wanted, self.source.value)
        contracts = [first.values("consumer" if self.calls else "provider")]
        called_back = self.callbacks(wanted)
        back = [] if self.calls else [*self.selection(self.webhooks), *called_back]
        if back:
            contracts.append(_Contract(self, f"{self.name}-webhooks", back, back, {}).values("consumer"))
        self.leave_rest()
        document = {
            "overview": self.overview(is_both_ways=len(contracts) > 1),
            "parties": list(self.parties()),
            "contracts": contracts,
            "monitoring": {"tracing": {"headers": self.tracing}},
        }
        return self.ledger.imported(
            "openapi",
            document,
            title=line(self.info.get("title"), 100) or "",
            groups=groups(offered),
            reference=lambda: entries(self.source, [*self.paths, *self.webhooks, *called_back]),
            interface=lambda: build_interface(self.source, self.schemas, [wanted, back]),
        )

    def selection(self, offered: list[Operation]) -> list[Operation]:
        wanted = selected(offered, self.asked.only)
        chosen = set(map(id, wanted))
        others = [each for each in offered if id(each) not in chosen]
        for each in others[:MAX_LISTED]:
            self.ledger.passed(each.path, "Not selected.")
        if rest := others[MAX_LISTED:]:
            self.ledger.passed(rest[0].path, f"{len(rest):,} more operations are not selected.")
        return wanted

    def callbacks(self, wanted: list[Operation]) -> list[Operation]:
        found = (back for each in wanted[:MAX_LIST_LENGTH] for back in callbacks(each, self.schemas, self.ledger))
        return list({each.path: each for each in itertools.islice(found, MAX_CALLBACKS)}.values())

    def leave_rest(self) -> None:
        value = self.source.value
        for each in self.asked.only:
            if not selected([*self.paths, *self.webhooks], (each,)):
                self.ledger.left(("paths",), f"No operation has the tag or path {each[:200]}.")
        for field in ("termsOfService", "license", "version"):
            if field in self.info:
                self.ledger.passed(("info", field), f"The {field} of an API is not part of a design record.")
        for field in ("tags", "externalDocs"):
            if field in value:
                self.ledger.passed((field,), f"{field} are not part of a design record.")

    def overview(self, *, is_both_ways: bool) -> dict[str, Any]:
        kind = "bidirectional" if is_both_ways else "synchronous"
        said = "Each side calls the other" if is_both_ways else "A REST API is called"
        self.ledger.took(("openapi",), "overview.type", f"{said}: {kind}.")
        purpose = prose(self.info.get("description"))
        if purpose:
            self.ledger.guessed(
                ("info", "description"), "overview.purpose", "Taken from the API's description. Check the wording."
            )
        return {"type": kind, "purpose": purpose}

    def parties(self) -> Iterator[dict[str, Any]]:
        contact = self.info.get("contact")
        contact = contact if isinstance(contact, dict) else {}
        reach = line(contact.get("email")) or line(contact.get("url")) or line(contact.get("name"))
        role: Role = "consumer" if self.calls else "provider"
        said = f"{self.system} {'calls' if self.calls else 'answers'}: it is the {role}."
        self.ledger.guessed(("info", "title"), f"parties[{self.system}]", said)
        yield {"role": role, "system": self.system, "contact": reach}


class _Contract:
    """The calls in one direction. `root` has the servers, security and extensions that apply to all of them."""

    def __init__(
        self, reading: _Reading, name: str, offered: list[Operation], wanted: list[Operation], root: dict[str, Any]
    ) -> None:
        self.source, self.ledger, self.schemas = reading.source, reading.ledger, reading.schemas
        self.system, self.tracing = reading.system, reading.tracing
        self.name, self.all, self.wanted, self.root = name, offered, wanted, root
        self.at = f"contracts[{name}]"
        self.idempotency: str | None = None
        self.credential = self.authentication()
        self.failures = Failures(self.at, self.credential, self.schemas, self.ledger)

    def values(self, role: Role) -> dict[str, Any]:
        contract = {
            "name": self.name,
            "protocol": "rest",
            role: self.system,
            "authentication": self.credential,
            "base_urls": list(base_urls(self.root, self.wanted, self.at, self.ledger)),
            "operations": list(self.operations()),
        }
        return contract | {"errors": list(self.failures.rows()), **self.idempotent(), "policy": self.policy()}

    def authentication(self) -> dict[str, Any]:
        components = _dict(self.source.value.get("components"))
        known = _dict(components.get("securitySchemes"))
        wanted = self._wanted_schemes()
        known = known if self.root else {name: each for name, each in known.items() if name in wanted}
        chosen = next((name for name in (*wanted, *known) if name in known), None)
        for name in known:
            if name != chosen:
                self.ledger.left(("components", "securitySchemes", name), "A contract has one way to authenticate.")
        if chosen is None:
            return self._open_to_all()
        scheme, path = self.schemas.follow(known[chosen], ("components", "securitySchemes", chosen))
        target = f"{self.at}.authentication"
        made = _authentication(_dict(scheme), wanted.get(chosen, ()))
        if made:
            self.ledger.took(path, target, f"Authentication by {chosen[:100]}.")
        else:
            self.ledger.left(path, "This kind of authentication is not supported in a contract.", target)
        return made

    def _open_to_all(self) -> dict[str, Any]:
        """Read `security: []`, which explicitly means no authentication. A missing value does not."""
        if self.root.get("security") == []:
            self.ledger.took(("security",), f"{self.at}.authentication", "No authentication.")
            return {"type": "none"}
        self.ledger.left(("info",), "Authentication is not described.", f"{self.at}.authentication")
        return {}

    def _wanted_schemes(self) -> dict[str, tuple[str, ...]]:
        """Return the names of the security schemes with their scopes. The one for the whole API comes first."""
        found: dict[str, tuple[str, ...]] = {}
        stated = [self.root.get("security")]
        stated += [each.get("security") for each in self.described().values()]
        for each in stated:
            for requirement in _list(each):
                for name, scopes in _dict(requirement).items():
                    found.setdefault(name, tuple(filter(None, (line(scope) for scope in _list(scopes)))))
        return found

    def described(self) -> dict[Path, dict[str, Any]]:
        """Return the operations by location. One that several paths refer to is included once."""
        return {each.path: each.value for each in self.all}

    def operations(self) -> Iterator[dict[str, Any]]:
        taken: set[str] = set()
        for each in self.wanted[:MAX_LIST_LENGTH]:
            yield self._operation(swagger.upgraded_operation(each, self.source), taken)
        for each in self.wanted[MAX_LIST_LENGTH:][:MAX_LISTED]:
            self.ledger.left(
                each.path, f"A contract has at most {MAX_LIST_LENGTH} operations: select them by tag or path."
            )
        if rest := self.wanted[MAX_LIST_LENGTH + MAX_LISTED :]:
            self.ledger.left(rest[0].path, f"{len(rest):,} more operations are left out: select them by tag or path.")

    def _operation(self, found: Operation, taken: set[str]) -> dict[str, Any]:
        verb, operation, path = found.verb, found.value, found.path
        called = found.name or found.template
        name = unique(kebab(operation.get("operationId")) or slug(f"{verb}-{called}") or verb, taken)
        made: dict[str, Any] = {"name": name, "method": verb.upper(), "path": line(found.template)}
        made["summary"] = line(operation.get("summary")) or line(operation.get("description"))
        made["headers"] = list(self._headers(path, found.parameters(self.source)))
        made |= self._request(path, operation)
        made["responses"] = list(self._responses(path, operation))
        self.ledger.took(path, f"{self.at}.operations[{name}]", f"{verb.upper()} {called[:200]}")
        if found.name and operation.get("callbacks"):
            said = "Callbacks of a webhook or callback are not imported: add them yourself."
            self.ledger.left((*path, "callbacks"), said)
        if operation.get("deprecated") is True:
            self.ledger.left(
                (*path, "deprecated"), f"{name} is marked as deprecated. Consider using another operation."
            )
        return made

    def _headers(self, path: Path, parameters: list[Any]) -> Iterator[dict[str, Any]]:
        others = []
        seen = set()
        for raw in parameters:
            parameter = _dict(self.schemas.follow(raw, (*path, "parameters"))[0])
            name, place = line(parameter.get("name"), 100), text_of(parameter.get("in")).strip().lower()
            if name and place == "header" and name not in seen:
                seen.add(name)
                value = line(parameter.get("description")) or line(_dict(parameter.get("schema")).get("type"))
                self._note_header(name, path)
                yield {"name": name, "value": value, "required": parameter.get("required") is True}
            elif name and place not in ("header", "path"):
                others.append(f"{place[:20]} {name}".strip())
        if others:
            self.ledger.passed(
                (*path, "parameters"), f"These parameters are not part of a contract: {line(', '.join(others))}."
            )

    def _note_header(self, name: str, path: Path) -> None:
        """Handle headers with a special meaning."""
        at = (*path, "parameters")
        if IDEMPOTENCY.fullmatch(name) and self.idempotency is None:
            self.idempotency = name
            self.ledger.guessed(at, f"{self.at}.idempotency_header", f"{name} makes a call safe to repeat.")
        if name.lower() in TRACING and name not in self.tracing:
            self.tracing.append(name)
            self.ledger.took(at, "monitoring.tracing.headers", f"{name} is forwarded.")

    def idempotent(self) -> dict[str, Any]:
        if self.idempotency:
            return {"idempotent": True, "idempotency_header": self.idempotency}
        if self.wanted and all(each.verb in READING for each in self.wanted):
            self.ledger.guessed(("paths",), f"{self.at}.idempotent", "Only reads: a call may be repeated.")
            return {"idempotent": True}
        return {}

    def policy(self) -> dict[str, Any]:
        """Read retries, rate limits and timeouts from extensions of the API, its servers and its operations."""
        made: dict[str, dict[str, Any]] = {}
        holders: list[tuple[Path, Any]] = [((), self.root), (("info",), self.root.get("info"))]
        holders += [(("servers", index), each) for index, each in enumerate(_list(self.root.get("servers")))]
        holders += self.described().items()
        for path, holder in holders:
            for name, hints in policy_hints(_dict(holder)):
                at: Path = (*path, name)
                fresh = [hint for hint in hints if hint[1] not in made.get(hint[0], {})]
                for part, field, value in fresh:
                    made.setdefault(part, {})[field] = value
                    shown = f"{field.replace('_', ' ')}: {line(value) or value}"
                    self.ledger.took(at, f"{self.at}.policy.{part}.{field}", f"{name}, {shown}")
                if not hints:
                    self.ledger.left(at, f"{name} looks like a setting, but was not recognized.")
                elif not fresh and len(path) > 2:
                    self.ledger.left(at, f"{name}: not imported, a contract has one policy for all operations.")
        return made

    def _request(self, path: Path, operation: dict[str, Any]) -> dict[str, Any]:
        if "requestBody" not in operation:
            return {}
        body, at = self.schemas.follow(operation["requestBody"], (*path, "requestBody"))
        schema, example = self._content(_dict(body), at)
        return {"request_schema": schema, "request_example": example}

    def _responses(self, path: Path, operation: dict[str, Any]) -> Iterator[dict[str, Any]]:
        stated = self.schemas.follow(operation.get("responses"), (*path, "responses"))[0]
        for status, raw in _dict(stated).items():
            at: Path = (*path, "responses", status)
            response, place = self.schemas.follow(raw, at)
            if re.fullmatch("[45](?:[0-9]{2}|[xX]{2})", status):
                self.failures.add(status.lower(), _dict(response), at)
            elif status == "default":
                self.failures.usual = self.failures.usual or at
            elif re.fullmatch("[1-3][0-9]{2}", status):
                schema, example = self._content(_dict(response), place)
                yield {"status": int(status), "body_schema": schema, "body_example": example}
            else:
                self.ledger.left(at, f"The response “{status[:40]}” has no status: add it to the error table yourself.")

    def _content(self, holder: dict[str, Any], path: Path) -> tuple[str | None, str | None]:
        """Return the schema and the example of a body, preferring JSON if it has several formats."""
        content = _dict(holder.get("content"))
        kinds = sorted(content, key=lambda kind: ("json" not in kind, kind))
        for kind in kinds[1:]:
            said = f"{kind[:100]}: not imported, because {kinds[0][:100]} describes the same body."
            self.ledger.passed((*path, "content", kind), said)
        if not kinds:
            return None, None
        found, at = self.schemas.follow(content[kinds[0]], (*path, "content", kinds[0]))
        media = _dict(found)
        schema = self._schema(media, at)
        return schema, self._example(media, schema, at)

    def _schema(self, media: dict[str, Any], path: Path) -> str | None:
        if "schema" in media:
            return self.schemas.code(media["schema"], (*path, "schema"))
        if "itemSchema" not in media:
            return None
        at = (*path, "itemSchema")
        self.ledger.guessed(at, f"{self.at}.operations", "The body is a stream: its schema is that of a list of items.")
        return self.schemas.code({"type": "array", "items": media["itemSchema"]}, at)

    def _example(self, media: dict[str, Any], schema: str | None, path: Path) -> str | None:
        """Return the first stated example, if it is valid for the schema."""
        stated: list[tuple[Any, Path]] = [(media["example"], (*path, "example"))] if "example" in media else []
        for name, raw in list(_dict(media.get("examples")).items())[:1]:
            value = _dict(self.schemas.follow(raw, (*path, "examples", name))[0])
            stated += [(value["value"], (*path, "examples", name))] if "value" in value else []
        for value, at in stated[:1]:
            text = self.schemas.text(self.source.followed(value, at)[0], at, "example")
            why = misfit(schema, text) if text else ""
            if not why:
                return text
            self.ledger.left(at, f"Example does not match its schema: {why[:200]}.")
        return None


def _authentication(scheme: dict[str, Any], scopes: tuple[str, ...]) -> dict[str, Any]:
    kind, how = scheme.get("type"), text_of(scheme.get("scheme")).lower()
    if kind == "apiKey":
        where, name = text_of(scheme.get("in")), text_of(scheme.get("name"))
        return {"type": "api_key", "header": line(name if where == "header" else f"{where} parameter {name}")}
    if kind == "http" and how == "bearer":
        return {"type": "bearer_jwt", "header": "Authorization: Bearer <token>"}
    if kind == "http" and how == "basic":
        return {"type": "basic", "header": "Authorization: Basic <credentials>"}
    if kind == "mutualTLS":
        return {"type": "mtls"}
    if kind == "openIdConnect":
        return {"type": "bearer_jwt", "header": "Authorization: Bearer <token>", "scopes": list(scopes)}
    flow = _dict(_dict(scheme.get("flows")).get("clientCredentials"))
    if kind == "oauth2" and flow:
        named: list[str | None] = [*scopes] or [line(each) for each in _dict(flow.get("scopes"))]
        return {
            "type": "oauth2_client_credentials",
            "header": "Authorization: Bearer <access token>",
            "scopes": [each for each in named if each],
            "token_endpoint": url(flow.get("tokenUrl")),
        }
    if kind == "oauth2":
        return {"type": "bearer_jwt", "header": "Authorization: Bearer <access token>", "scopes": list(scopes)}
    return {}


def _dict(value: Any) -> dict[str, Any]:
    return value if isinstance(value, dict) else {}


def _list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else []


OPENAPI = Importer("openapi", "OpenAPI 3 or Swagger 2.0", by_names, read, (("openapi",), ("swagger",)), MAX_FILE_SIZE)
