"""Turns the body of a release into the settings from which the configuration of other programs is written."""

import json
from functools import lru_cache
from typing import Any

from registry.delivery.document import compile_settings
from registry.design.record.documents import to_canonical_bytes
from registry.design.record.protocols import get_traits
from registry.design.streams import list_streams
from registry.models import Revision


def remove_override(settings: dict[str, Any]) -> dict[str, Any]:
    """Return the body of a release with its signed values, for a reader that wouldn't learn when an override ends."""
    signed_settings = dict(settings)
    if override := signed_settings.pop("override", None):
        afterwards = override.get("afterwards") or _compile_version(settings)
        signed_settings["contracts"] = settings["contracts"] | afterwards["contracts"]
    return signed_settings


def _compile_version(settings: dict[str, Any]) -> Any:
    """Compile the signed settings again from the release's version.

    A very large release has no room for what applies after its override.
    """
    revisions = Revision.objects.filter(integration__slug=settings["integration"])
    revision = revisions.filter(content_hash=settings["content_hash"]).latest("number")
    return json.loads(to_canonical_bytes(compile_settings(revision.record, settings["environment"])))


def add_streams(settings: dict[str, Any]) -> dict[str, Any]:
    """Return the body of a release with its streams, which releases up to 0.9.0 don't name."""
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
