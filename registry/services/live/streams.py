"""Releases up to 0.9.0 don't name their streams. Generated files get them from the release's version."""

from functools import lru_cache
from typing import Any

from registry.design.record.protocols import get_traits
from registry.design.streams import list_streams
from registry.models import Revision


def add_streams(settings: dict[str, Any]) -> dict[str, Any]:
    """Return the body of a release, with the streams that it doesn't name."""
    contracts = dict(settings["contracts"])
    for name, contract in contracts.items():
        if "streams" not in contract and get_traits(contract.get("protocol")).has_source:
            streams = _load_streams(settings["integration"], settings["content_hash"])
            contracts[name] = contract | {"streams": streams.get(name)}
    return settings | {"contracts": contracts}


@lru_cache(maxsize=1_024)
def _load_streams(slug: str, content_hash: str) -> dict[str | None, list[str] | None]:
    """Envoy asks every few seconds, and the content of a hash never changes."""
    revision = Revision.objects.filter(integration__slug=slug, content_hash=content_hash).first()
    return {contract.name: list_streams(contract) for contract in revision.record.contracts} if revision else {}
