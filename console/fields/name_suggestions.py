"""Fields that refer to names in the catalog, and common ways to type these names."""

import re
from typing import Any, get_args

from registry.design.record.base import Part, is_slug
from registry.design.record.contracts import BaseUrl, Contract, Method, Operation
from registry.design.record.events import Event
from registry.design.record.monitoring import Sampling
from registry.design.record.ordering import Ordering
from registry.design.record.parties import Party
from registry.design.record.policy import EnvironmentPolicy
from registry.design.record.testing import TestEnvironment
from registry.design.record.topics import Topic
from registry.design.record.topology import Topology
from registry.support import names

from . import lists

CHOICES: dict[tuple[type[Part], str], str] = {
    (Party, "system"): "systems",
    (Party, "team"): "teams",
    (Contract, "consumer"): "systems",
    (Contract, "provider"): "systems",
    (Event, "published_by"): "systems",
    (Event, "topic"): "topics",
    (Topic, "producer"): "systems",
    (Topic, "broker"): "brokers",
    (Ordering, "topic"): "topics",
    (Topology, "queue"): "topics",
    (BaseUrl, "environment"): "environments",
    (EnvironmentPolicy, "environment"): "environments",
    (Sampling, "environment"): "environments",
    (TestEnvironment, "name"): "environments",
}
"""The suggestions for a field. Other names can be typed, too."""
METHOD = re.compile(rf"({'|'.join(get_args(Method))})\s+(?=\S)", re.IGNORECASE)


def split_method(part: type[Part], data: dict[str, Any]) -> dict[str, Any]:
    """Split `GET /stock`, typed as the path of an operation, into method and path. A chosen method is kept."""
    path = data.get("path")
    if part is not Operation or not isinstance(path, str) or not (match := METHOD.match(path.strip())):
        return data
    return {"method": match[1].upper(), **data, "path": path.strip()[match.end() :]}


def strip_base_urls(part: type[Part], data: dict[str, Any]) -> dict[str, Any]:
    """Remove the contract's base URL from operations that were typed as complete URLs."""
    if part is not Contract or not isinstance(data.get("operations"), list):
        return data
    bases = [
        str(base_url.get("url", "")).strip().rstrip("/")
        for base_url in data.get("base_urls", ())
        if base_url.get("url")
    ]

    def strip_base(path: Any) -> Any:
        base = next((url for url in bases if isinstance(path, str) and path.startswith(f"{url}/")), "")
        return path[len(base) :] if base else path

    operations = [
        {**operation, "path": strip_base(operation["path"])} if "path" in operation else operation
        for operation in data["operations"]
    ]
    return {**data, "operations": operations}


def split_names(text: str) -> list[str]:
    """Split a list of names. A space separates short names such as `web-shop ledger`, but not `Web shop`."""
    typed_names = []
    for entry in lists.split_values(text):
        are_slugs = "-" in entry and all(is_slug(word) for word in entry.split())
        typed_names += entry.split() if are_slugs else [entry]
    return typed_names


def to_slug(text: str) -> str:
    """Convert a name such as `Web Shop` to `web-shop`. Names that are valid or cannot be converted stay unchanged."""
    stripped = text.strip()
    if not stripped or is_slug(stripped):
        return stripped
    return names.slugify(stripped) or text
