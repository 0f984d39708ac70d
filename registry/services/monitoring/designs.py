"""The design records in force, as the files for monitoring tools are written from them. Read-only."""

import hashlib
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

from django.conf import settings
from django.contrib.postgres.fields import ArrayField
from django.db.models import Func, JSONField, TextField, Value
from django.db.models.functions import Cast

from registry import monitoring
from registry.models import Environment, Integration
from registry.monitoring import MonitoredEnvironment, Subject
from registry.record import SECTIONS, DesignRecord
from registry.record.upgrades import upgrade

UNUSED = [name for name in SECTIONS if name not in ("overview", "sla", "parties", "monitoring")]
"""The sections that are not read whole. They are much larger than the others."""
CHUNK = 500
_BREAKERS = """coalesce((
    SELECT jsonb_agg(jsonb_strip_nulls(jsonb_build_object('name', contract -> 'name', 'policy', jsonb_build_object(
        'circuit_breaker', contract #> '{policy,circuit_breaker}', 'environments', contract #> '{policy,environments}'
    ))) ORDER BY position)
    FROM jsonb_array_elements(%(expressions)s -> 'contracts') WITH ORDINALITY AS contracts(contract, position)
), '[]')"""
"""The only part of the contracts that is read."""
_NAMES = ArrayField(TextField())


def fingerprint(slug: str = "") -> str:
    """Return a hash of everything the files depend on, for one integration or for all. Empty if none is in force."""
    said = ("slug", "name", "in_force__major", "in_force__minor", "in_force__content_hash")
    found = list(_in_force(slug).values_list(*said))
    if not found:
        return ""
    about = (_code(), settings.PUBLIC_URL, _places(), found)
    return hashlib.sha256(repr(about).encode()).hexdigest()


def subjects(slug: str = "") -> Iterator[Subject]:
    """Yield one integration or all, by slug."""
    places, url = _places(), settings.PUBLIC_URL.rstrip("/")
    unused = Cast(Value(UNUSED, output_field=_NAMES), _NAMES)
    used = Func("in_force__document", unused, template="(%(expressions)s)", arg_joiner=" - ", output_field=JSONField())
    about = ("slug", "name", "in_force__major", "in_force__minor", "in_force__format", "used", "breakers")
    breakers = Func("in_force__document", template=_BREAKERS, output_field=JSONField())
    found = _in_force(slug).annotate(used=used, breakers=breakers).values_list(*about)
    for slug_, name, major, minor, stored_as, document, contracts in found.iterator(chunk_size=CHUNK):
        record = DesignRecord.model_validate(upgrade(document | {"contracts": contracts}, stored_format=stored_as))
        yield Subject(slug_, name, f"{major}.{minor}", record, places, url)


def _in_force(slug: str) -> Any:
    found = Integration.objects.filter(in_force__isnull=False).exclude(state=Integration.State.RETIRED)
    return (found.filter(slug=slug) if slug else found).order_by("slug")


def _places() -> tuple[MonitoredEnvironment, ...]:
    found = Environment.objects.order_by("slug").values_list("slug", "is_production")
    return tuple(MonitoredEnvironment(slug, is_production) for slug, is_production in found)


@cache
def _code() -> str:
    """Return a hash of the code that writes the files, so that their ETags change when it does."""
    files = sorted(Path(monitoring.__file__).parent.glob("*.py"))
    return hashlib.sha256(b"".join(each.read_bytes() for each in files)).hexdigest()
