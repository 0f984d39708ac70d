"""Fetches a schema by its ID, with the API of Confluent's Schema Registry or of Apicurio Registry 2 and 3."""

import json
import re
import time
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote

from registry.dead_letters.brokers import BrokerError
from registry.dead_letters.connecting import connections
from registry.dead_letters.decoding import WriterSchema
from registry.importers.coercion import as_dict, as_list, as_text
from registry.models import Broker
from registry.support.validation import is_storable

MAX_SECONDS = 5
MAX_REFERENCES = 100
MAX_SCHEMA_SIZE = 1_000_000
_APICURIO = re.compile(r"/apis/registry/v([23])$")
Reference = tuple[str, str]
"""The name by which a schema refers to another, and the path of the other."""


class UnavailableSchema(Exception):
    """The message says why the schema registry didn't deliver a schema."""


def fetch(broker: Broker, schema_id: str) -> WriterSchema:
    """Raises UnavailableSchema."""
    apicurio = _APICURIO.search(broker.schema_registry_url)
    client = _ApicurioClient(broker, apicurio[1]) if apicurio else _ConfluentClient(broker)
    text, references = client.fetch_schema(client.locate(*schema_id.split()))
    return WriterSchema(text, tuple(_fetch_references(client, references, set())))


def _fetch_references(
    client: _ConfluentClient | _ApicurioClient, references: list[Reference], fetched_paths: set[str]
) -> Iterator[tuple[str, str]]:
    """Yield each schema after those that it refers to."""
    for name, path in references:
        if path in fetched_paths:
            continue
        fetched_paths.add(path)
        if len(fetched_paths) > MAX_REFERENCES:
            raise UnavailableSchema(f"It refers to more than {MAX_REFERENCES} other schemas.")
        text, inner_references = client.fetch_schema(path)
        yield from _fetch_references(client, inner_references, fetched_paths)
        yield _require_text(name), text


class _Client:
    def __init__(self, broker: Broker) -> None:
        self.broker = broker
        self.ends_at = time.monotonic() + MAX_SECONDS

    def fetch_text(self, path: str) -> str:
        try:
            response = connections.get_from_schema_registry(self.broker, path, MAX_SCHEMA_SIZE + 1, self.ends_at)
        except BrokerError as error:
            raise UnavailableSchema(f"The schema registry can't be reached: {str(error).rstrip('.')}.") from None
        if response.status == 404:
            raise UnavailableSchema("The schema registry doesn't know it.")
        if response.status in (401, 403):
            raise UnavailableSchema(f"The schema registry refuses the credentials ({response.status}).")
        if response.status != 200:
            raise UnavailableSchema(f"The schema registry answers {response.status}.")
        if len(response.body) > MAX_SCHEMA_SIZE:
            raise UnavailableSchema(f"It is larger than {MAX_SCHEMA_SIZE:,} bytes.")
        return _require_text(response.body.decode(errors="replace"))

    def fetch_json(self, path: str) -> Any:
        try:
            return json.loads(self.fetch_text(path))
        except ValueError, RecursionError:
            raise UnavailableSchema("The schema registry's answer is not JSON. Check its URL.") from None


class _ConfluentClient(_Client):
    def locate(self, kind: str, number: str) -> str:
        return f"/schemas/guids/{number}" if kind == "guid" else f"/schemas/ids/{number}"

    def fetch_schema(self, path: str) -> tuple[str, list[Reference]]:
        answer = as_dict(self.fetch_json(path))
        entries = map(as_dict, as_list(answer.get("references")))
        references = [(as_text(entry.get("name")), self._locate_version(entry)) for entry in entries]
        return _require_text(answer.get("schema")), references

    def _locate_version(self, entry: dict[str, Any]) -> str:
        """A version that was deleted softly is still needed for the messages that were written with it."""
        return f"/subjects/{_quote(entry, 'subject')}/versions/{_quote(entry, 'version')}?deleted=true"


class _ApicurioClient(_Client):
    def __init__(self, broker: Broker, version: str) -> None:
        super().__init__(broker)
        self.version = version

    def locate(self, kind: str, number: str) -> str:
        """A plain number is what the serializers of that version write by default."""
        is_content_id = kind == "contentId" or (kind == "id" and self.version == "3")
        return f"/ids/{'contentIds' if is_content_id else 'globalIds'}/{number}"

    def fetch_schema(self, path: str) -> tuple[str, list[Reference]]:
        has_content_path = self.version == "3" and path.startswith("/groups/")
        text = self.fetch_text(f"{path}/content" if has_content_path else path)
        entries = map(as_dict, as_list(self.fetch_json(f"{path}/references")))
        return text, [(as_text(entry.get("name")), self._locate_version(entry)) for entry in entries]

    def _locate_version(self, entry: dict[str, Any]) -> str:
        group = _quote(entry, "groupId") or "default"
        return f"/groups/{group}/artifacts/{_quote(entry, 'artifactId')}/versions/{_quote(entry, 'version')}"


def _quote(entry: dict[str, Any], name: str) -> str:
    return quote(as_text(entry.get(name)), safe="", errors="replace")


def _require_text(text: Any) -> str:
    if not isinstance(text, str) or not text.strip() or text.lstrip().startswith("<") or not is_storable(text):
        raise UnavailableSchema("The schema registry's answer is not a schema. Check its URL.")
    return text
