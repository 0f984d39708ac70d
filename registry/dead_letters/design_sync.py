"""Applies to a source what designs say about bodies: which fields are personal, and which schemas they have."""

import hashlib

from django.db import transaction

from registry.dead_letters import sources
from registry.dead_letters.collection import refreshing
from registry.dead_letters.content.source_schemas import list_event_schemas
from registry.dead_letters.designs import get_served_design, list_designed_masks
from registry.models import DeadLetterSource


def sync(source: DeadLetterSource) -> None:
    """Add the design's masks, and have unread bodies decoded again if its schemas have changed.

    Masks are only added: stored messages still contain a field that a later version drops.
    """
    record = get_served_design(source)
    if new_names := [name for name in list_designed_masks(source) if name not in source.masked]:
        sources.add_masks(source, new_names)
    schemas_hash = hashlib.sha256(repr(list_event_schemas(record)).encode()).hexdigest()
    if schemas_hash != source.schemas_hash:
        with transaction.atomic():
            source_row = DeadLetterSource.objects.filter(pk=source.pk)
            refreshing.decode_again(source_row)
            source_row.update(schemas_hash=schemas_hash)


def sync_idle_sources() -> None:
    """Sync the sources that have messages, but aren't read any more. The others are synced before each collection."""
    read_sources = DeadLetterSource.objects.active().exclude(mode=DeadLetterSource.Mode.COUNTS)
    for source in DeadLetterSource.objects.filter(harvested__gt=0).exclude(pk__in=read_sources).with_related():
        sync(source)
