"""Deletes brokers and sources that have no history."""

from django.db import transaction

from registry.access import permissions
from registry.audit import events
from registry.catalog.deletion import delete_row, refuse_if_used
from registry.models import Broker, DeadLetterSource, Person, locks


@transaction.atomic
def delete_broker(broker: Broker, *, by: Person) -> None:
    permissions.require_broker_editor(by)
    name = f"The broker {broker.slug}"
    broker = Broker.objects.select_for_update().get(pk=broker.pk)
    fix = "Delete them first, or set is_active to false."
    refuse_if_used(name, broker.sources.all(), "dead-letter sources", fix, label="place")
    delete_row(broker, name, fix)
    subject = f"broker/{broker.environment.slug}/{broker.slug}"
    events.record("broker.deleted", by=by, subject=subject, data={"before": {"kind": broker.kind, "url": broker.url}})


@transaction.atomic
def delete_source(source: DeadLetterSource, *, by: Person) -> None:
    """Delete a source from which no message was ever stored. Nothing changes at the broker."""
    locks.lock_owner(source)
    source = DeadLetterSource.objects.select_for_update().get(pk=source.pk)
    permissions.require_source_keeper(by, source.owner)
    integration = source.integration
    subject = f"{source.owner_subject}/{source.broker.environment.slug}/source/{source.pk}"
    delete_row(source, f"The source {source.place}", "Set is_active to false instead.")
    events.record("source.deleted", by=by, integration=integration, subject=subject, data={"place": source.place})
