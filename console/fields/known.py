"""Fields that refer to names in the catalog, and common ways to type these names."""

import re
from typing import Any, get_args

from registry import names
from registry.record.base import Part, is_slug
from registry.record.contracts import BaseUrl, Contract, Method, Operation
from registry.record.events import Event
from registry.record.monitoring import Sampling
from registry.record.ordering import Ordering
from registry.record.parties import Party
from registry.record.policy import EnvironmentPolicy
from registry.record.testing import TestEnvironment
from registry.record.topics import Topic
from registry.record.topology import Topology

CHOICES: dict[tuple[type[Part], str], str] = {
    (Party, "system"): "systems",
    (Party, "team"): "teams",
    (Contract, "consumer"): "systems",
    (Contract, "provider"): "systems",
    (Event, "published_by"): "systems",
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


def apart(part: type[Part], data: dict[str, Any]) -> dict[str, Any]:
    """Split `GET /stock`, typed as the path of an operation, into method and path. A chosen method is kept."""
    path = data.get("path")
    if part is not Operation or not isinstance(path, str) or not (found := METHOD.match(path.strip())):
        return data
    return {"method": found[1].upper(), **data, "path": path.strip()[found.end() :]}


def within_base(part: type[Part], data: dict[str, Any]) -> dict[str, Any]:
    """Remove the contract's base URL from operations that were typed as complete URLs."""
    if part is not Contract or not isinstance(data.get("operations"), list):
        return data
    bases = [str(each.get("url", "")).strip().rstrip("/") for each in data.get("base_urls", ()) if each.get("url")]

    def below(path: Any) -> Any:
        base = next((each for each in bases if isinstance(path, str) and path.startswith(f"{each}/")), "")
        return path[len(base) :] if base else path

    operations = [{**each, "path": below(each["path"])} if "path" in each else each for each in data["operations"]]
    return {**data, "operations": operations}


def as_slug(text: str) -> str:
    """Convert a name such as `Web Shop` to `web-shop`. Names that are valid or cannot be converted stay unchanged."""
    typed = text.strip()
    return typed if not typed or is_slug(typed) else names.slugify(typed) or text
