"""The audit log: one immutable event per change, chained by hashes that the database computes (migration 0002)."""

import json
from collections.abc import Mapping
from types import MappingProxyType
from typing import Any

from django.db import models
from django.db.models import Case, Exists, F, OuterRef, Q, Subquery, When
from django.db.models.functions import Coalesce, Now

from .accounts.people import Person

SAVED = "revision.saved"
IMPORTED = "revision.imported"
"""A save from an imported file. It has a kind of its own, so that it can be searched for."""
WITH_TOKEN = "with_token"  # noqa: S105 - a key
"""The key in an event's data for the prefix of the token with which its actor acted."""


class EventQuerySet(models.QuerySet["Event"]):
    def listing(
        self, *, chain: str = "", kind: str = "", actor: str = "", subject: str = "", request: str = ""
    ) -> EventQuerySet:
        """Select events that match all filters, the latest first. The kind `review` also matches `review.signed`."""
        events = self.all()
        if chain:
            events = events.filter(chain=chain)
        if kind:
            events = events.filter(kind__startswith=kind)
        if actor:
            events = events.filter(actor__username=actor)
        if subject:
            events = events.filter(subject__startswith=subject)
        if request:
            events = events.filter(request_id=request)
        return events.order_by("-id")

    def collapse_saves(self) -> EventQuerySet:
        """Combine consecutive saves by one user: select the last one, with the number of `saves` it represents."""
        chain = OuterRef("chain")
        alike = {"actor": OuterRef("actor"), "subject": OuterRef("subject")}
        following = Event.objects.filter(chain=chain, sequence=OuterRef("sequence") + 1, kind=SAVED, **alike)
        others = Event.objects.filter(chain=chain, sequence__lt=OuterRef("sequence")).exclude(kind=SAVED, **alike)
        archived = ChainCheckpoint.objects.filter(chain=chain)
        # The number of the event before this series of saves, or else of the last archived one, or 0.
        before = Coalesce(
            *(Subquery(queryset.order_by("-sequence").values("sequence")[:1]) for queryset in (others, archived)), 0
        )
        saves = Case(When(kind=SAVED, then=F("sequence") - before), default=1, output_field=models.BigIntegerField())
        return self.exclude(Q(kind=SAVED) & Exists(following)).annotate(saves=saves)


class Event(models.Model):
    """Who changed what, when and from where, with the values before and after."""

    chain = models.CharField(max_length=100)
    """The slug of its integration, or "registry". A trigger sets `sequence`, `at` and both hashes."""
    sequence = models.PositiveBigIntegerField(db_default=0)
    at = models.DateTimeField(db_default=Now())
    actor = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    actor_name = models.CharField(max_length=310)
    origin_ip = models.CharField(max_length=45, blank=True)
    request_id = models.CharField(max_length=100, blank=True)
    kind = models.CharField(max_length=60)
    subject = models.CharField(max_length=300)
    data = models.TextField(default="{}")
    previous_hash = models.CharField(max_length=64, db_default="")
    hash = models.CharField(max_length=64, db_default="")

    reasons: Mapping[str, str] = MappingProxyType({})
    """What the reader may see of its reasons about dead letters: see `registry.review.log_reading`."""

    objects = EventQuerySet.as_manager()

    class Meta:
        ordering = ("-id",)
        constraints = (models.UniqueConstraint(fields=("chain", "sequence"), name="event_sequence_once"),)
        indexes = (
            models.Index(fields=("subject", "id"), name="event_by_subject"),
            models.Index(fields=("kind", "id"), name="event_by_kind"),
            models.Index(fields=("at",), name="event_by_moment"),
            models.Index(fields=("actor", "id"), name="event_by_actor"),
            models.Index(fields=("request_id",), condition=~Q(request_id=""), name="event_by_request"),
        )

    def __str__(self) -> str:
        return f"{self.kind} {self.subject}"

    @property
    def details(self) -> dict[str, Any]:
        """The parsed data of the event."""
        details: dict[str, Any] = json.loads(self.data)
        return details

    @property
    def token_prefix(self) -> str:
        return str(self.details.get(WITH_TOKEN, ""))


class ChainHead(models.Model):
    """The last event of a chain. Its row is locked to order new events, and reveals if events were removed from the
    end.
    """

    chain = models.CharField(max_length=100, primary_key=True)
    sequence = models.PositiveBigIntegerField()
    hash = models.CharField(max_length=64)

    def __str__(self) -> str:
        return f"{self.chain} {self.sequence}"


class ChainCheckpointQuerySet(models.QuerySet["ChainCheckpoint"]):
    def newest(self) -> ChainCheckpointQuerySet:
        """Select the last checkpoint of each chain."""
        return self.order_by("chain", "-sequence").distinct("chain")


class ChainCheckpoint(models.Model):
    """The last event of a chain in an archive. It is signed, so that deleted events can't pass as archived ones."""

    chain = models.CharField(max_length=100)
    sequence = models.PositiveBigIntegerField()
    hash = models.CharField(max_length=64)
    archive_sha256 = models.CharField(max_length=64)
    key_id = models.CharField(max_length=16)
    signature = models.CharField(max_length=88)

    objects = ChainCheckpointQuerySet.as_manager()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("chain", "sequence"), name="checkpoint_once"),)

    @property
    def statement(self) -> bytes:
        """What the signature covers."""
        return json.dumps(["audit-checkpoint", self.chain, self.sequence, self.hash, self.archive_sha256]).encode()
