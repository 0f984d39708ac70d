"""Copies the schemas that messages name from schema registries. A failure only delays reading those messages."""

import time
from collections.abc import Iterable
from datetime import timedelta

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import refreshing
from registry.dead_letters.connecting import schema_registry
from registry.dead_letters.connecting.schema_registry import UnavailableSchema
from registry.dead_letters.decoding import framing
from registry.models import Broker, MessageSchema
from registry.support.validation import truncate

MAX_RUN_S = 3
MAX_WAIT = timedelta(minutes=10)


def fetch_for(broker: Broker, messages: Iterable[BrokerMessage]) -> None:
    """Fetch schemas that these messages name for the first time, so that they can be decoded when they are stored."""
    if not broker.schema_registry_url:
        return
    frames = []
    for message in messages:
        frames.append(framing.find_frame(message.body, message.headers, "value"))
        frames.append(framing.find_frame(message.key or b"", message.headers, "key"))
    schema_ids = {frame.schema_id for frame in frames if frame}
    refreshing.request_schemas(broker, schema_ids)
    _fetch_due(broker.schemas.filter(schema_id__in=schema_ids, attempts=0))


def list_due_brokers() -> list[int]:
    due = MessageSchema.objects.filter(broker__is_active=True, due_at__lte=timezone.now())
    return list(due.order_by().values_list("broker", flat=True).distinct())


def fetch_due(broker_id: int) -> None:
    """Try again to fetch the missing schemas of one broker."""
    _fetch_due(MessageSchema.objects.filter(broker=broker_id))


def _fetch_due(rows: QuerySet[MessageSchema]) -> None:
    deadline = time.monotonic() + MAX_RUN_S
    for row in rows.filter(due_at__lte=timezone.now()).select_related("broker").order_by("due_at")[:100]:
        _fetch(row)
        if time.monotonic() > deadline:
            return


def _fetch(row: MessageSchema) -> None:
    stored_row = MessageSchema.objects.filter(pk=row.pk, text="")
    try:
        schema = schema_registry.fetch(row.broker, row.schema_id)
    except UnavailableSchema as error:
        wait = min(timedelta(seconds=5 * 2 ** min(row.attempts, 10)), MAX_WAIT)
        stored_row.update(problem=truncate(str(error), 500), attempts=row.attempts + 1, due_at=timezone.now() + wait)
        return
    with transaction.atomic():
        if stored_row.update(text=schema.text, references=schema.references, problem="", due_at=None):
            refreshing.decode_again(row.broker.sources.all())
