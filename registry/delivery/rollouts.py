"""Which instances try a new version. Pure functions."""

import hashlib
import math


def hash_instance_name(instance: str) -> str:
    """Return how a release names an instance. All parties read the release, so it doesn't contain host names."""
    return hashlib.sha256(instance.encode()).hexdigest()[:16]


def compute_share(instances: int, percent: int) -> int:
    """Return how many instances get the new version: rounded up, but never all."""
    return max(0, min(math.ceil(instances * percent / 100), instances - 1))
