"""Reads a schema with its references from the Confluent Schema Registry API, or from Apicurio Registry 2 or 3."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any
from urllib.parse import quote, unquote

from registry.importers import Folder
from registry.importers.coercion import as_dict, as_list, as_text
from registry.importers.reading.archives import clean_path
from registry.importers.reading.files import refuse

from .client import Client

_CONFLUENT = re.compile(r"(.+)/subjects/([^/]+)(?:/versions(?:/([^/]+)(?:/schema)?)?)?")
_APICURIO = re.compile(r"(.+/apis/registry/v[23])/groups/([^/]+)/artifacts/([^/]+)(?:/versions/([^/]+)(?:/content)?)?")
_FILE = re.compile(r"/(?:blob|raw|src)/|\.(?:ya?ml|json|avsc|zip)$")
EXTENSIONS = {"AVRO": ".avsc", "PROTOBUF": ".proto", "GRAPHQL": ".graphql"}
Key = tuple[str, str, str]
"""The group, the subject or artifact, and the version."""


@dataclass(frozen=True, slots=True)
class _Schema:
    kind: str
    content: bytes
    references: dict[str, Key]


def open_folder(url: str, client: Client) -> Folder | None:
    """Return None if the address is not that of a subject or artifact."""
    address = url.partition("?")[0].rstrip("/")
    if match := _APICURIO.fullmatch(address):
        key = (unquote(match[2]), unquote(match[3]), unquote(match[4] or "latest"))
        return _fetch_folder(key, partial(_fetch_apicurio, client, match[1]))
    if (match := _CONFLUENT.fullmatch(address)) and not _FILE.search(address):
        return _fetch_folder(
            ("", unquote(match[2]), unquote(match[3] or "latest")), partial(_fetch_confluent, client, match[1])
        )
    return None


def _fetch_folder(key: Key, fetch: Callable[[Key], _Schema]) -> Folder:
    first = fetch(key)
    extension = EXTENSIONS.get(first.kind, ".json" if first.content.lstrip().startswith(b"{") else ".yaml")
    main = clean_path(key[1].replace("/", "-")).removesuffix(extension) + extension
    files = {main: first.content}
    pending = list(first.references.items())
    while pending:
        name, referred = pending.pop()
        path = clean_path(name.partition("#")[0]) + (".avsc" if first.kind == "AVRO" else "")
        if path not in files:
            schema = fetch(referred)
            files[path] = schema.content
            pending += schema.references.items()
    return Folder(files, main=main)


def _fetch_confluent(client: Client, base: str, key: Key) -> _Schema:
    _, subject, version = (quote(part, safe="") for part in key)
    response = as_dict(client.fetch_json(f"{base}/subjects/{subject}/versions/{version}", key[1]))
    if not isinstance(response.get("schema"), str):
        refuse("the response contains no schema", "Check that this is the URL of a subject.", key[1])
    kind = as_text(response.get("schemaType")) or "AVRO"
    return _Schema(kind, response["schema"].encode(), _parse_references(response.get("references"), "subject"))


def _fetch_apicurio(client: Client, base: str, key: Key) -> _Schema:
    group, name, version = (quote(part, safe="=") for part in key)
    artifact = f"{base}/groups/{group}/artifacts/{name}"
    is_v3 = base.endswith("v3")
    if is_v3:
        metadata = f"/versions/{'branch=latest' if version == 'latest' else version}"
    else:
        metadata = "/meta" if version == "latest" else f"/versions/{version}/meta"
    response = as_dict(client.fetch_json(artifact + metadata, key[1]))
    if not (number := as_text(response.get("version"))):
        refuse("the response names no version", "Check that this is the URL of an artifact.", key[1])
    version_url = f"{artifact}/versions/{quote(number, safe='')}"
    return _Schema(
        as_text(response.get("artifactType") or response.get("type")),
        client.get(f"{version_url}/content" if is_v3 else version_url, key[1]),
        _parse_references(client.fetch_json(f"{version_url}/references", key[1]), "artifactId"),
    )


def _parse_references(raw_references: Any, name_field: str) -> dict[str, Key]:
    return {
        as_text(reference.get("name")): (
            as_text(reference.get("groupId")) or "default",
            as_text(reference.get(name_field)),
            as_text(reference.get("version")) or "latest",
        )
        for reference in map(as_dict, as_list(raw_references))
    }
