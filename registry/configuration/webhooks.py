"""Webhooks."""

from typing import Annotated

from django.db.models import QuerySet

from registry.access import permissions
from registry.audit.webhook_queue import KINDS
from registry.configuration.base import Entry, Fields, IdFacts, Names, Reference, Resource, Saved, list_of, one_of
from registry.models import Person, Team, Webhook
from registry.notifications import webhooks


class WebhookEntry(Entry):
    """A URL that receives events."""

    name: str
    """The display name."""
    url: str
    """Where events are sent. The URL of a chat is a secret, and is returned without its path."""
    kinds: Annotated[Names, list_of(KINDS)]
    """The kinds of event to send."""
    format: Annotated[str, one_of(Webhook.Format.values)] = "cloudevents"
    """The format of the messages."""
    team: Annotated[str | None, Reference(Team, "team")] = None
    """The slug of the team whose integrations are reported. Without one, all are."""
    is_active: bool = True
    """Whether events are sent."""


class Webhooks(Resource[Webhook]):
    name = "webhooks"
    noun = "webhook"
    entry = WebhookEntry
    facts = IdFacts
    key = ("name",)
    address = "id"
    fixed = ("format",)
    is_key_unique = False
    has_secret = True
    require_reader = require_writer = staticmethod(permissions.require_webhook_editor)
    delete = staticmethod(webhooks.delete)

    def select(self) -> QuerySet[Webhook]:
        return Webhook.objects.all()

    def read_special(self, row: Webhook) -> Fields:
        return {"team": row.team or None}

    def list_differences(self, row: Webhook, fields: Fields) -> list[str]:
        is_same_url = webhooks.posts_to(row, fields["url"])
        return super().list_differences(row, (fields | {"url": row.url}) if is_same_url else fields)

    def save(self, arguments: Fields, row: Webhook | None, *, by: Person) -> Saved[Webhook]:
        return Saved(*webhooks.save(**arguments, webhook=row, by=by))
