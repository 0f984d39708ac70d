"""Imports a Postman collection (2.0 or 2.1) as a REST contract, by converting it to OpenAPI."""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import parse_qsl

from ..record.findings import InvalidRecord
from ..untrusted import parse_untrusted
from .base import Imported, Importer, ImportOptions, Path, by_names
from .files import MAX_FILE_SIZE, refuse
from .fitting import dict_of, line, list_of, text_of
from .openapi import read_parsed
from .source import Source, read_source, without_comments

__all__ = ["POSTMAN"]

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


def read(text: str, asked: ImportOptions) -> Imported:
    """Read a collection. Raises InvalidRecord for anything else."""
    source = read_source(text)
    root: Path = ("collection",) if "collection" in dict_of(source.value) else ()
    collection = dict_of(source.value["collection"] if root else source.value)
    if not isinstance(collection.get("item"), list):
        refuse("line 1, column 1: is not a Postman collection of version 2", "Export it as Collection v2.1.")
    converting = _Converting(source, collection)
    source.value = converting.document(root)
    secret = next(_secrets(collection, root), None)
    if secret:
        said = "This looks like a credential, so the file is not kept with the contract. Use an environment variable."
        converting.ledger.left(secret, said)
    found = read_parsed(source, asked, converting.ledger)
    return replace(found, format="postman", reference=None if secret else found.reference)


class _Converting:
    def __init__(self, source: Source, collection: dict[str, Any]) -> None:
        self.source = source
        self.collection = collection
        self.ledger = source.ledger()
        self.variables = _pairs(collection.get("variable"))
        self.paths: dict[str, dict[str, Any]] = {}
        self.schemes: dict[str, Any] = {}
        self.servers: Counter[str] = Counter()

    def document(self, root: Path) -> dict[str, Any]:
        for each in self.requests(self.collection, root, (), {}):
            self.add(each)
        servers = [{"url": url} for url, _ in self.servers.most_common(1)]
        for item in self.paths.values():
            for operation in item["additionalOperations"].values():
                if operation["servers"] == servers:
                    del operation["servers"]
        info = dict_of(self.collection.get("info"))
        about = {"title": info.get("name"), "description": _described(info)}
        return {"info": about, "servers": servers, "paths": self.paths, "components": {"securitySchemes": self.schemes}}

    def requests(
        self, item: dict[str, Any], path: Path, folders: tuple[str, ...], auth: dict[str, Any]
    ) -> Iterator[_Request]:
        own = dict_of(dict_of(item.get("request")).get("auth") or item.get("auth"))
        auth = own if own and own.get("type") != "inherit" else auth
        if item.get("event"):
            self.ledger.passed((*path, "event"), "Scripts are not part of a design record.")
        if "request" in item:
            yield _Request(item, path, folders[:-1], auth)
        for index, each in enumerate(map(dict_of, list_of(item.get("item")))):
            yield from self.requests(each, (*path, "item", index), (*folders, text_of(each.get("name"))), auth)

    def add(self, found: _Request) -> None:
        request = dict_of(found.item["request"]) or {"url": found.item["request"]}
        written = _url(request.get("url"))
        if not written:
            self.ledger.left(found.path, "This request has no URL.")
            return
        server, template, query = self.split(written)
        method = text_of(request.get("method")).upper() or "GET"
        operations = self.paths.setdefault(template, {"additionalOperations": {}})["additionalOperations"]
        responses = dict(self.responses(found))
        if method in operations:
            operations[method]["responses"] = responses | operations[method]["responses"]
            self.ledger.left(
                found.path, f"Another request to {method[:20]} {template[:200]}: only new statuses are used."
            )
            return
        self.servers[server] += 1
        self.source.moved["paths", template, "additionalOperations", method] = found.path
        operations[method] = {
            "operationId": found.item.get("name"),
            "summary": found.item.get("name"),
            "description": _described(request),
            "tags": list(found.folders),
            "servers": [{"url": server}],
            "parameters": [
                *_headers(request),
                *({"name": line(name), "in": "query"} for name, _ in parse_qsl(query, True)),
            ],
            "security": self.security(found, request),
            "responses": responses,
            **self.body(dict_of(request.get("body")), (*found.path, "request", "body")),
        }

    def split(self, url: str) -> tuple[str, str, str]:
        """Return the server, the path with its parameters in braces, and the query."""
        parts = _ADDRESS.match(url[:4_000])
        assert parts is not None
        template = re.sub(r"(?<=/):([\w-]+)", r"{\1}", _VARIABLE.sub(r"{\1}", parts[2])) or "/"
        return re.sub(r"(?<=//)[^/]*@", "", self.filled(parts[1]).rstrip("/")), template, parts[3]

    def filled(self, text: str) -> str:
        for _ in range(3):
            text = _VARIABLE.sub(lambda found: self.variables.get(found[1], "")[:300] or found[0], text[:2_000])
        return text

    def security(self, found: _Request, request: dict[str, Any]) -> list[dict[str, list[str]]]:
        headers = {name.lower(): value for name, value in _pairs(request.get("header")).items()}
        by_header = headers.get("authorization", "").lower().partition(" ")[0]
        kind = text_of(found.auth.get("type"))
        if kind in ("", "noauth"):
            kind = by_header if by_header in ("", "basic", "bearer") else "header"
        if not kind:
            return []
        values = _pairs(found.auth.get(kind))
        scheme: dict[str, Any] = {"type": "http", "scheme": "bearer" if kind == "jwt" else kind}
        if kind in ("apikey", "header"):
            scheme = {"type": "apiKey", "in": values.get("in", "header"), "name": values.get("key", "Authorization")}
        elif kind == "oauth2":
            flow = "clientCredentials" if values.get("grant_type") == "client_credentials" else "authorizationCode"
            scheme = {"type": "oauth2", "flows": {flow: {"tokenUrl": self.filled(values.get("accessTokenUrl", ""))}}}
        self.schemes.setdefault(kind, scheme)
        self.source.moved.setdefault(("components", "securitySchemes", kind), found.path)
        return [{kind: values.get("scope", "").split()}]

    def body(self, body: dict[str, Any], path: Path) -> dict[str, Any]:
        mode = text_of(body.get("mode")).strip().lower()
        if mode not in body and any(map(body.get, ("raw", *FORMS))):
            self.ledger.left(path, "The mode of this body doesn't match its content: add an example yourself.")
        if not body.get(mode) or body.get("disabled"):
            return {}
        if mode in FORMS:
            schema = {"type": "object", "properties": {name: {"type": "string"} for name in _pairs(body[mode])}}
            return {"requestBody": {"content": {FORMS[mode]: {"schema": schema}}}}
        return {"requestBody": self.example(text_of(body[mode]), path)}

    def responses(self, found: _Request) -> Iterator[tuple[str, dict[str, Any]]]:
        seen = set()
        for index, each in enumerate(map(dict_of, list_of(found.item.get("response")))):
            at, status, body = (
                (*found.path, "response", index),
                text_of(each.get("code")).removesuffix(".0"),
                text_of(each.get("body")),
            )
            if status in seen:
                self.ledger.passed(at, "A response has one example: the first with this status is used.")
                continue
            seen.add(status)
            about: dict[str, Any] = {
                "description": each.get("name"),
                "headers": {name: {} for name in _pairs(each.get("header"))},
            }
            yield status, about | (self.example(body, at) if body.strip() else {})

    def example(self, text: str, path: Path) -> dict[str, Any]:
        try:
            return {"content": {"application/json": {"example": parse_untrusted(without_comments(text))}}}
        except InvalidRecord:
            self.ledger.left(path, "This body is not JSON, or has variables outside quotes: add an example yourself.")
            return {}


def _url(url: Any) -> str:
    if not isinstance(url, dict) or url.get("raw"):
        return text_of(dict_of(url).get("raw") or url).strip()
    host, path = (
        text_of(url.get(name)) or sign.join(map(text_of, list_of(url.get(name))))
        for name, sign in (("host", "."), ("path", "/"))
    )
    scheme, port = text_of(url.get("protocol")), text_of(url.get("port"))
    query = "&".join(_pairs(url.get("query")))
    return f"{scheme and f'{scheme}://'}{host}{port and f':{port}'}/{path.lstrip('/')}?{query}" if host or path else ""


def _headers(request: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield the headers without their values, which may be secret."""
    for each in map(dict_of, list_of(request.get("header"))):
        if not each.get("disabled") and text_of(each.get("key")).lower() not in IMPLIED_HEADERS:
            yield {"name": each.get("key"), "in": "header", "description": _described(each)}


def _pairs(value: Any) -> dict[str, str]:
    """Read a list of keys and values. Version 2.0 writes some of them as a mapping."""
    enabled = [each for each in map(dict_of, list_of(value)) if not each.get("disabled")]
    pairs = [*dict_of(value).items(), *((each.get("key"), each.get("value")) for each in enabled)]
    return {text_of(name): text_of(each) for name, each in pairs}


def _described(holder: dict[str, Any]) -> str:
    return text_of(holder.get("description")) or text_of(dict_of(holder.get("description")).get("content"))


def _secrets(value: Any, path: Path) -> Iterator[Path]:
    """Yield the locations of tokens, keys and passwords that are neither variables nor placeholders."""
    fields = dict_of(value)
    named = [(text_of(fields.get("key")), fields.get("value")), *fields.items()]
    if path[-1:] == ("apikey",):
        named.append(("apikey", _pairs(value).get("value")))
    for name, each in named:
        if isinstance(each, str) and each and _SECRET_NAME.search(name) and not re.search(r"\{\{|<", each):
            yield path
    inside: list[tuple[str | int, Any]] = [*fields.items(), *enumerate(list_of(value))]
    for step, each in inside:
        if isinstance(each, dict | list):
            yield from _secrets(each, (*path, step))


NAMES = (("info", "item"), ("collection",), ("requests", "order"))
POSTMAN = Importer("postman", "Postman collection", by_names, read, NAMES, MAX_FILE_SIZE)
