"""Connects environments to their Alertmanager."""

import re
from dataclasses import asdict, replace

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.background import back_off, queues
from registry.models import Alertmanager, Environment, Person
from registry.monitoring.server_access import Access, clean_access, set_secret
from registry.support.validation import Validator
from registry.withholding import guards


@transaction.atomic
def connect(environment: Environment, access: Access, *, secret: str | None = None, by: Person) -> Alertmanager:
    """Connect one, or change it. Without `secret`, the stored one stays; "" removes it."""
    permissions.require_telemetry_editor(by)
    Environment.objects.select_for_update(no_key=True).get(pk=environment.pk)
    server = Alertmanager.objects.select_for_update(no_key=True).filter(environment=environment).first()
    server = server or Alertmanager(environment=environment)
    validator = Validator(verbatim=True)
    # People copy the address of Alertmanager's page, or that of its API.
    cleaned = clean_access(validator, replace(access, url=re.sub(r"(#/|/api/v2\b).*", "", access.url)))
    set_secret(validator, server, cleaned, secret)
    validator.raise_if_invalid()
    guards.refuse_typed(asdict(cleaned), vars(server))
    changed = [name for name, setting in asdict(cleaned).items() if getattr(server, name) != setting]
    for name in changed:
        setattr(server, name, getattr(cleaned, name))
    server.changed_at, server.read_at, server.problem = timezone.now(), None, ""
    if "url" in changed:
        server.notification_counts, server.member_counts = [], []
    server.save()
    details = {"url": server.url, "changed": changed + ([] if secret is None else ["secret"])}
    events.record("alertmanager.connected", by=by, subject=f"environment/{environment.slug}", data=details)
    back_off.forget(f"alertmanager/{server.pk}")
    transaction.on_commit(lambda: queues.wake_worker("registry.tasks.read_alerting"))
    return server


@transaction.atomic
def disconnect(server: Alertmanager, *, by: Person) -> None:
    permissions.require_telemetry_editor(by)
    server.delete()
    subject = f"environment/{server.environment.slug}"
    events.record("alertmanager.disconnected", by=by, subject=subject, data={"url": server.url})
