"""Builds releases."""

import hashlib
import json

from registry.delivery.wire import Release


def build_release(
    integration: str, number: int, *parties: str, environment: str = "production", epoch: int = 1
) -> Release:
    body = json.dumps({"integration": integration, "release": number}).encode()
    sha256 = hashlib.sha256(body).hexdigest()
    return Release(environment, integration, number, epoch, sha256, body, "k", "s", frozenset(parties))
