"""Reads a schema with its references from the Confluent Schema Registry API, or from Apicurio Registry 2 or 3."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any
from urllib.parse import quote, unquote

from ..importers import Folder
from ..importers.archives import clean_path
from ..importers.files import refuse
from ..importers.fitting import as_dict, as_list, as_text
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
    plain = url.partition("?")[0].rstrip("/")
    if found := _APICURIO.fullmatch(plain):
        key = (unquote(found[2]), unquote(found[3]), unquote(found[4] or "latest"))
        return _folder(key, partial(_apicurio, client, found[1]))
    if (found := _CONFLUENT.fullmatch(plain)) and not _FILE.search(plain):
        return _folder(("", unquote(found[2]), unquote(found[3] or "latest")), partial(_confluent, client, found[1]))
    return None


def _folder(key: Key, fetch: Callable[[Key], _Schema]) -> Folder:
    first = fetch(key)
    extension = EXTENSIONS.get(first.kind, ".json" if first.content.lstrip().startswith(b"{") else ".yaml")
    main = clean_path(key[1].replace("/", "-")).removesuffix(extension) + extension
    files, waiting = {main: first.content}, list(first.references.items())
    while waiting:
        name, referred = waiting.pop()
        path = clean_path(name.partition("#")[0]) + (".avsc" if first.kind == "AVRO" else "")
        if path not in files:
            schema = fetch(referred)
            files[path] = schema.content
            waiting += schema.references.items()
    return Folder(files, main=main)


def _confluent(client: Client, base: str, key: Key) -> _Schema:
    _, subject, version = (quote(each, safe="") for each in key)
    found = as_dict(client.json(f"{base}/subjects/{subject}/versions/{version}", key[1]))
    if not isinstance(found.get("schema"), str):
        refuse("the response contains no schema", "Check that this is the address of a subject.", key[1])
    kind = as_text(found.get("schemaType")) or "AVRO"
    return _Schema(kind, found["schema"].encode(), _references(found.get("references"), "subject"))


def _apicurio(client: Client, base: str, key: Key) -> _Schema:
    group, name, version = (quote(each, safe="=") for each in key)
    artifact, is_third = f"{base}/groups/{group}/artifacts/{name}", base.endswith("v3")
    if is_third:
        metadata = f"/versions/{'branch=latest' if version == 'latest' else version}"
    else:
        metadata = "/meta" if version == "latest" else f"/versions/{version}/meta"
    found = as_dict(client.json(artifact + metadata, key[1]))
    if not (number := as_text(found.get("version"))):
        refuse("the response names no version", "Check that this is the address of an artifact.", key[1])
    exact = f"{artifact}/versions/{quote(number, safe='')}"
    return _Schema(
        as_text(found.get("artifactType") or found.get("type")),
        client.get(f"{exact}/content" if is_third else exact, key[1]),
        _references(client.json(f"{exact}/references", key[1]), "artifactId"),
    )


def _references(stated: Any, name_field: str) -> dict[str, Key]:
    return {
        as_text(each.get("name")): (
            as_text(each.get("groupId")) or "default",
            as_text(each.get(name_field)),
            as_text(each.get("version")) or "latest",
        )
        for each in map(as_dict, as_list(stated))
    }
