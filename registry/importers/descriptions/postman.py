"""Imports a Postman collection (2.0 or 2.1) as a REST contract, by converting it to OpenAPI."""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import parse_qsl

from registry.design.record.findings import InvalidRecord
from registry.design.untrusted import parse_untrusted

from ..base import Importer, ImportOptions, ImportResult, Path, accept_nothing
from ..coercion import as_dict, as_list, as_text, to_line
from ..reading.files import MAX_FILE_SIZE, refuse
from ..reading.source import Source, read_source, strip_comments
from .openapi import OpenApiReader

_VARIABLE = re.compile(r"\{\{([^{}]{1,100})\}\}")
_ADDRESS = re.compile(r"((?:[\w{}]+://)?[^/?#]*)([^?#]*)\??([^#]*)")
_SECRET_NAME = re.compile(r"(?:authorization|cookie|token|secret|password|(?:api|secret|private).?key)$", re.IGNORECASE)
IMPLIED_HEADERS = ("accept", "content-type", "authorization")
FORMS = {"urlencoded": "application/x-www-form-urlencoded", "formdata": "multipart/form-data"}


@dataclass(frozen=True, slots=True)
class _Request:
    item: dict[str, Any]
    path: Path
    folders: tuple[str, ...]
    auth: dict[str, Any]


def read(text: str, options: ImportOptions) -> ImportResult:
    """Read a collection. Raises InvalidRecord for anything else."""
    source = read_source(text)
    root: Path = ("collection",) if "collection" in as_dict(source.value) else ()
    collection = as_dict(source.value["collection"] if root else source.value)
    if not isinstance(collection.get("item"), list):
        refuse("line 1, column 1: is not a Postman collection of version 2", "Export it as Collection v2.1.")
    converter = _PostmanConverter(source, collection)
    source.value = converter.convert_collection(root)
    secret = next(_find_secrets(collection, root), None)
    if secret:
        note = "This looks like a credential, so the file is not kept with the contract. Use an environment variable."
        converter.report.note_left_out(secret, note)
    imported = OpenApiReader(source, options, converter.report).read()
    return replace(imported, format="postman", reference=None if secret else imported.reference)


class _PostmanConverter:
    def __init__(self, source: Source, collection: dict[str, Any]) -> None:
        self.source = source
        self.collection = collection
        self.report = source.create_report()
        self.variables = _read_pairs(collection.get("variable"))
        self.paths: dict[str, dict[str, Any]] = {}
        self.schemes: dict[str, Any] = {}
        self.servers: Counter[str] = Counter()

    def convert_collection(self, root: Path) -> dict[str, Any]:
        for request in self.iter_requests(self.collection, root, (), {}):
            self.add(request)
        servers = [{"url": url} for url, _ in self.servers.most_common(1)]
        for item in self.paths.values():
            for operation in item["additionalOperations"].values():
                if operation["servers"] == servers:
                    del operation["servers"]
        info = as_dict(self.collection.get("info"))
        about = {"title": info.get("name"), "description": _get_description(info)}
        return {"info": about, "servers": servers, "paths": self.paths, "components": {"securitySchemes": self.schemes}}

    def iter_requests(
        self, item: dict[str, Any], path: Path, folders: tuple[str, ...], auth: dict[str, Any]
    ) -> Iterator[_Request]:
        item_auth = as_dict(as_dict(item.get("request")).get("auth") or item.get("auth"))
        auth = item_auth if item_auth and item_auth.get("type") != "inherit" else auth
        if item.get("event"):
            self.report.note_skipped((*path, "event"), "Scripts are not part of a design record.")
        if "request" in item:
            yield _Request(item, path, folders[:-1], auth)
        for index, child in enumerate(map(as_dict, as_list(item.get("item")))):
            yield from self.iter_requests(child, (*path, "item", index), (*folders, as_text(child.get("name"))), auth)

    def add(self, entry: _Request) -> None:
        request = as_dict(entry.item["request"]) or {"url": entry.item["request"]}
        raw_url = _format_url(request.get("url"))
        if not raw_url:
            self.report.note_left_out(entry.path, "This request has no URL.")
            return
        server, template, query = self.split(raw_url)
        method = as_text(request.get("method")).upper() or "GET"
        operations = self.paths.setdefault(template, {"additionalOperations": {}})["additionalOperations"]
        responses = dict(self.iter_responses(entry))
        if method in operations:
            operations[method]["responses"] = responses | operations[method]["responses"]
            self.report.note_left_out(
                entry.path, f"Another request to {method[:20]} {template[:200]}: only new statuses are used."
            )
            return
        self.servers[server] += 1
        # Notes about the converted operation then have the line of its request.
        self.source.moved["paths", template, "additionalOperations", method] = entry.path
        operations[method] = {
            "operationId": entry.item.get("name"),
            "summary": entry.item.get("name"),
            "description": _get_description(request),
            "tags": list(entry.folders),
            "servers": [{"url": server}],
            "parameters": [
                *_convert_headers(request),
                *({"name": to_line(name), "in": "query"} for name, _ in parse_qsl(query, True)),
            ],
            "security": self.convert_security(entry, request) or None,
            "responses": responses,
            **self.convert_body(as_dict(request.get("body")), (*entry.path, "request", "body")),
        }

    def split(self, url: str) -> tuple[str, str, str]:
        """Return the server, the path with its parameters in braces, and the query."""
        parts = _ADDRESS.match(url[:4_000])
        assert parts is not None
        template = re.sub(r"(?<=/):([\w-]+)", r"{\1}", _VARIABLE.sub(r"{\1}", parts[2])) or "/"
        return re.sub(r"(?<=//)[^/]*@", "", self.expand_variables(parts[1]).rstrip("/")), template, parts[3]

    def expand_variables(self, text: str) -> str:
        for _ in range(3):
            text = _VARIABLE.sub(lambda match: self.variables.get(match[1], "")[:300] or match[0], text[:2_000])
        return text

    def convert_security(self, entry: _Request, request: dict[str, Any]) -> list[dict[str, list[str]]]:
        headers = {name.lower(): value for name, value in _read_pairs(request.get("header")).items()}
        by_header = headers.get("authorization", "").lower().partition(" ")[0]
        kind = as_text(entry.auth.get("type"))
        if kind in ("", "noauth"):
            kind = by_header if by_header in ("", "basic", "bearer") else "header"
        if not kind:
            return []
        values = _read_pairs(entry.auth.get(kind))
        scheme: dict[str, Any] = {"type": "http", "scheme": "bearer" if kind == "jwt" else kind}
        if kind in ("apikey", "header"):
            scheme = {"type": "apiKey", "in": values.get("in", "header"), "name": values.get("key", "Authorization")}
        elif kind == "oauth2":
            flow = "clientCredentials" if values.get("grant_type") == "client_credentials" else "authorizationCode"
            token_url = self.expand_variables(values.get("accessTokenUrl", ""))
            scheme = {"type": "oauth2", "flows": {flow: {"tokenUrl": token_url}}}
        self.schemes.setdefault(kind, scheme)
        self.source.moved.setdefault(("components", "securitySchemes", kind), entry.path)
        return [{kind: values.get("scope", "").split()}]

    def convert_body(self, body: dict[str, Any], path: Path) -> dict[str, Any]:
        mode = as_text(body.get("mode")).strip().lower()
        if mode not in body and any(map(body.get, ("raw", *FORMS))):
            self.report.note_left_out(path, "The mode of this body doesn't match its content: add an example yourself.")
        if not body.get(mode) or body.get("disabled"):
            return {}
        if mode in FORMS:
            schema = {"type": "object", "properties": {name: {"type": "string"} for name in _read_pairs(body[mode])}}
            return {"requestBody": {"content": {FORMS[mode]: {"schema": schema}}}}
        return {"requestBody": self.convert_example(as_text(body[mode]), path)}

    def iter_responses(self, entry: _Request) -> Iterator[tuple[str, dict[str, Any]]]:
        seen = set()
        for index, response in enumerate(map(as_dict, as_list(entry.item.get("response")))):
            path = (*entry.path, "response", index)
            status = as_text(response.get("code")).removesuffix(".0")
            body = as_text(response.get("body"))
            if status in seen:
                self.report.note_skipped(path, "A response has one example: the first with this status is used.")
                continue
            seen.add(status)
            converted: dict[str, Any] = {
                "description": response.get("name"),
                "headers": {name: {} for name in _read_pairs(response.get("header"))},
            }
            yield status, converted | (self.convert_example(body, path) if body.strip() else {})

    def convert_example(self, text: str, path: Path) -> dict[str, Any]:
        try:
            return {"content": {"application/json": {"example": parse_untrusted(strip_comments(text))}}}
        except InvalidRecord:
            self.report.note_left_out(
                path, "This body is not JSON, or has variables outside quotes: add an example yourself."
            )
            return {}


def _format_url(url: Any) -> str:
    if not isinstance(url, dict) or url.get("raw"):
        return as_text(as_dict(url).get("raw") or url).strip()
    host = _join_parts(url.get("host"), ".")
    path = _join_parts(url.get("path"), "/")
    if not host and not path:
        return ""
    origin = host
    if scheme := as_text(url.get("protocol")):
        origin = f"{scheme}://{origin}"
    if port := as_text(url.get("port")):
        origin = f"{origin}:{port}"
    query = "&".join(_read_pairs(url.get("query")))
    return f"{origin}/{path.lstrip('/')}?{query}"


def _join_parts(parts: Any, separator: str) -> str:
    """Postman writes a host or a path either as text or as a list of its parts."""
    return as_text(parts) or separator.join(map(as_text, as_list(parts)))


def _convert_headers(request: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield the headers without their values, which may be secret."""
    for header in map(as_dict, as_list(request.get("header"))):
        if not header.get("disabled") and as_text(header.get("key")).lower() not in IMPLIED_HEADERS:
            yield {"name": header.get("key"), "in": "header", "description": _get_description(header)}


def _read_pairs(value: Any) -> dict[str, str]:
    """Read a list of keys and values. Version 2.0 writes some of them as a mapping."""
    enabled = [entry for entry in map(as_dict, as_list(value)) if not entry.get("disabled")]
    pairs = [*as_dict(value).items(), *((entry.get("key"), entry.get("value")) for entry in enabled)]
    return {as_text(name): as_text(raw) for name, raw in pairs}


def _get_description(holder: dict[str, Any]) -> str:
    return as_text(holder.get("description")) or as_text(as_dict(holder.get("description")).get("content"))


def _find_secrets(value: Any, path: Path) -> Iterator[Path]:
    """Yield the locations of tokens, keys and passwords that are neither variables nor placeholders."""
    fields = as_dict(value)
    pairs = [(as_text(fields.get("key")), fields.get("value")), *fields.items()]
    if path[-1:] == ("apikey",):
        pairs.append(("apikey", _read_pairs(value).get("value")))
    for name, text in pairs:
        if isinstance(text, str) and text and _SECRET_NAME.search(name) and not re.search(r"\{\{|<", text):
            yield path
    children: list[tuple[str | int, Any]] = [*fields.items(), *enumerate(as_list(value))]
    for step, child in children:
        if isinstance(child, dict | list):
            yield from _find_secrets(child, (*path, step))


NAMES = (("info", "item"), ("collection",), ("requests", "order"))
POSTMAN = Importer("postman", "Postman collection", accept_nothing, read, NAMES, MAX_FILE_SIZE)
