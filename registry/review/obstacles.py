"""What keeps a draft from being submitted. Submitting refuses it, and the editor counts it."""

import hashlib
from functools import lru_cache

from registry.delivery.document import compile_settings
from registry.design.phrases import format_count
from registry.design.record import DesignRecord, documents
from registry.design.record.findings import Finding, Problem, Severity
from registry.models import Environment
from registry.models.releases.releases import MAX_BODY_SIZE
from registry.support.errors import Invalid


def list_obstacles(record: DesignRecord, findings: list[Finding]) -> list[Problem]:
    """Return the errors. The size of the settings only counts once there are none."""
    errors = [finding for finding in findings if finding.severity == Severity.ERROR]
    return [Problem(error.path, error.message, error.fix) for error in errors] or _check_size(record)


def refuse_obstacles(record: DesignRecord, findings: list[Finding]) -> None:
    obstacles = list_obstacles(record, findings)
    if any(finding.severity == Severity.ERROR for finding in findings):
        raise Invalid(obstacles, f"{format_count(len(obstacles), 'error')} must be fixed before this can be reviewed.")
    if obstacles:
        raise Invalid(obstacles)


def refuse_oversized(record: DesignRecord) -> None:
    if problems := _check_size(record):
        raise Invalid(problems)


def _check_size(record: DesignRecord) -> list[Problem]:
    environments = list(Environment.objects.all())
    if _estimate_size(record, tuple(environment.slug for environment in environments)) < MAX_BODY_SIZE / 2:
        return []
    for environment in environments:
        size = _measure_settings(record, environment.slug)
        if size > MAX_BODY_SIZE - 1_000:
            message = f"gives {size:,} bytes of settings in {environment.name}; the limit is {MAX_BODY_SIZE:,}"
            return [Problem("contracts", message, "Split the integration in two.")]
    return []


def _estimate_size(record: DesignRecord, slugs: tuple[str, ...]) -> int:
    """Add up the largest settings of each part. The editor asks after every edit, which changes at most a few parts."""
    parts = [DesignRecord(contracts=(contract,)) for contract in record.contracts]
    total = 0
    for part in (record.model_copy(update={"contracts": ()}), *parts):
        sizes = _get_known_sizes(hashlib.sha256(part.model_dump_json().encode()).digest())
        sizes.update({slug: _measure_settings(part, slug) for slug in slugs if slug not in sizes})
        total += max((sizes[slug] for slug in slugs), default=0)
    return total


@lru_cache(maxsize=256)
def _get_known_sizes(digest: bytes) -> dict[str, int]:
    """Return the cached sizes by environment of the part with this hash. The caller fills the dictionary."""
    return {}


def _measure_settings(record: DesignRecord, slug: str) -> int:
    return len(documents.to_canonical_bytes(compile_settings(record, slug)))
