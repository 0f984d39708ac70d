"""Sources of dead letters, how they are read, and their measured depth."""

from datetime import datetime
from functools import cached_property
from typing import Self

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import F, Q

from ..accounts.people import Person, Team
from ..authoring.integrations import Integration
from ..catalog import Environment
from ..checks import both_or_neither
from .brokers import Broker

DEFAULT_RETENTION_DAYS = 30
READINGS_KEPT_DAYS = 14
FAILURE_CONVENTIONS = (
    *("error_class_header", "error_message_header", "stack_header", "origin_header"),
    *("consumer_header", "attempts_header", "failed_at_header", "event_type_header"),
)
ENVELOPE_CONVENTIONS = ("original_message_field", "original_key_field", "original_headers_field")
CONVENTIONS = (*FAILURE_CONVENTIONS, "id_header", *ENVELOPE_CONVENTIONS)
EXCHANGE = "exchange"
"""The kind of topic that hands each message on to queues, and keeps none."""
READING_VERSION = 1
"""Raise it after a change to decoding, masks or causes. The worker then reads the stored messages again."""


class DeadLetterSourceQuerySet(models.QuerySet["DeadLetterSource"]):
    def active(self) -> Self:
        return self.filter(is_active=True, broker__is_active=True)

    def with_related(self) -> Self:
        """Load the owner, its version in force, and the environment."""
        sources = self.select_related("integration__in_force", "team", "broker__environment")
        return sources.defer("integration__search_text")

    def awaiting_destination(self, person: Person) -> Self:
        """Select the sources of the teams that this person leads, from which nothing can be redriven."""
        own_sources = self.active().filter(team__in=person.memberships.filter(is_lead=True).values("team"))
        return own_sources.filter(destinations=None)

    def without_lease(self, at: datetime) -> Self:
        """Select sources without an active lease."""
        return self.filter(Q(lease_until__isnull=True) | Q(lease_until__lte=at))


class DeadLetterSource(models.Model):
    """A queue, stream or topic of a broker that contains dead letters. It belongs to an integration or a team."""

    class Mode(models.TextChoices):
        COUNTS = "counts", "Counts only"
        CURSOR = "cursor", "Copy"
        CONSUME = "consume", "Take over"

    class UnknownPolicy(models.TextChoices):
        """What happens to messages with uncertain delivery."""

        RESEND = "resend", "Send it again with the same id"
        HOLD = "hold", "Wait for a decision"

    class Partitioner(models.TextChoices):
        """How the partition of a redriven Kafka message is chosen."""

        ORIGINAL = "original", "The original partition, or murmur2 if it is unknown"
        MURMUR2 = "murmur2", "murmur2 (Java, KafkaJS)"
        CRC32 = "crc32", "CRC32 (librdkafka: Confluent's Python, Go and .NET clients)"
        FNV1A = "fnv1a", "FNV-1a (Sarama)"

    integration = models.ForeignKey(Integration, on_delete=models.PROTECT, null=True, related_name="sources")
    team = models.ForeignKey(Team, on_delete=models.PROTECT, null=True, related_name="sources")
    """The owner of a source without a design."""
    broker = models.ForeignKey(Broker, on_delete=models.PROTECT, related_name="sources")
    """Also determines the environment."""
    topic = models.CharField(max_length=300, blank=True)
    """The topic or queue of the design to which messages are redriven, unless another destination fits better."""
    topic_kind = models.CharField(max_length=20, blank=True)
    """The kind of the topic, for brokers that have several: see `brokers.QueueAddress.kind`."""
    place = models.CharField(max_length=300)
    """The name of the dead letter queue, stream or topic at the broker."""
    place_kind = models.CharField(max_length=20, blank=True)
    origin_aliases = ArrayField(models.CharField(max_length=200), default=list, db_default=[])
    """Other topics, queues and exchanges whose failed messages belong to the topic, such as retry topics."""
    partitioner = models.CharField(
        max_length=10, choices=Partitioner, default=Partitioner.ORIGINAL, db_default=Partitioner.ORIGINAL
    )
    mode = models.CharField(max_length=10, choices=Mode, default=Mode.COUNTS)
    consented_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    consented_at = models.DateTimeField(null=True)
    """When the owner agreed to more than counting. `consented_by` is the user."""
    masked = ArrayField(models.CharField(max_length=200), default=list)
    """Hidden body fields (by path, such as customer.email) and headers."""
    searchable = ArrayField(models.CharField(max_length=200), default=list)
    """Fields and headers whose values are stored in clear text for searching."""
    error_class_header = models.CharField(max_length=200, blank=True, db_default="")
    error_message_header = models.CharField(max_length=200, blank=True, db_default="")
    stack_header = models.CharField(max_length=200, blank=True, db_default="")
    origin_header = models.CharField(max_length=200, blank=True, db_default="")
    consumer_header = models.CharField(max_length=200, blank=True, db_default="")
    attempts_header = models.CharField(max_length=200, blank=True, db_default="")
    failed_at_header = models.CharField(max_length=200, blank=True, db_default="")
    event_type_header = models.CharField(max_length=200, blank=True, db_default="")
    id_header = models.CharField(max_length=200, blank=True, db_default="")
    """The headers, or fields of the body, in which a team's own code describes a failure."""
    original_message_field = models.CharField(max_length=200, blank=True, db_default="")
    original_key_field = models.CharField(max_length=200, blank=True, db_default="")
    original_headers_field = models.CharField(max_length=200, blank=True, db_default="")
    """The fields of an envelope that hold the message that failed."""
    is_original_base64 = models.BooleanField(default=False, db_default=False)
    removed_headers = ArrayField(models.CharField(max_length=200), default=list, db_default=[])
    is_regrouping = models.BooleanField(default=False, db_default=False)
    """Whether stale messages also get their cause anew."""
    settings_version = models.PositiveIntegerField(default=0, db_default=0)
    """Rises with each change for which the stored messages are read again: see `collection.rereading`."""
    reading_version = models.PositiveSmallIntegerField(default=READING_VERSION, db_default=0)
    """The rules by which its stored messages were read: see `collection.earlier_messages`."""
    reread_below = models.BigIntegerField(null=True)
    """The worker has yet to reach the messages with a lower ID than this. Null when all have been read again."""
    expiring_queues = ArrayField(models.CharField(max_length=300), default=list, db_default=[])
    """The queues of which the broker has confirmed that it moves their expired messages here."""
    expiries_checked_at = models.DateTimeField(null=True)
    """When the broker was last asked about the expiries of stored messages."""
    schemas_hash = models.CharField(max_length=64, blank=True, db_default="")
    """The hash of the design's schemas with which stored messages were last decoded."""
    retention_days = models.PositiveSmallIntegerField(default=DEFAULT_RETENTION_DAYS)
    max_redrives = models.PositiveSmallIntegerField(default=3)
    unknown_policy = models.CharField(max_length=10, choices=UnknownPolicy, blank=True)
    """If empty, the design's policy applies: see `guarantees.get_unknown_policy`."""
    returns_within_seconds = models.PositiveIntegerField(default=600)
    """A retried message counts as processed if it doesn't fail again within this time after its acknowledgement."""
    is_active = models.BooleanField(default=True)
    created_at = models.DateTimeField()

    cursor = models.TextField(blank=True)
    generation = models.PositiveIntegerField(default=0)
    """The number of logs of this name that were read before the current one. Positions are only unique within one log.
    """
    made_anew_at = models.DateTimeField(null=True)
    """When it was last detected that the log had been replaced."""
    harvested = models.PositiveBigIntegerField(default=0)
    """The total number of messages ever collected, for the consistency check."""
    lease_until = models.DateTimeField(null=True)
    fence = models.PositiveBigIntegerField(default=0)
    """The number of the newest lease. A stalled worker has an older number, so its writes are refused."""
    sealed_key = models.BinaryField()
    """The key that encrypts the payloads, itself encrypted with the installation's key."""
    depth = models.PositiveBigIntegerField(null=True)
    """The number of messages at the broker, as of the last count."""
    oldest_at = models.DateTimeField(null=True)
    open_since = models.DateTimeField(null=True)
    """When the oldest message without a decision failed, as of the last count."""
    looked_at = models.DateTimeField(null=True)
    read_through_at = models.DateTimeField(null=True)
    """When the last collection started that reached the end of the source: all earlier dead letters are stored."""
    trouble = models.CharField(max_length=500, blank=True)
    """`collection_trouble` if it is set, or else `count_trouble`."""
    collection_trouble = models.CharField(max_length=500, blank=True, db_default="")
    count_trouble = models.CharField(max_length=500, blank=True, db_default="")
    """Each error stays until the same work succeeds."""
    skipped_at = models.DateTimeField(null=True)
    """When the broker last dropped messages, or may have, before they were collected."""
    unrecognized_at = models.DateTimeField(null=True)
    """When a message was last collected that may be a redriven one, changed beyond recognition."""

    objects = DeadLetterSourceQuerySet.as_manager()

    class Meta:
        ordering = ("topic", "id")
        permissions = (
            ("redrive_letters", "Can redrive, edit and discard dead letters"),
            ("reveal_letters", "Can see masked values of dead letters, with a reason"),
        )
        constraints = (
            models.UniqueConstraint(fields=("broker", "place"), name="source_once_per_place"),
            models.CheckConstraint(condition=Q(mode__in=["counts", "cursor", "consume"]), name="source_mode_known"),
            models.CheckConstraint(condition=both_or_neither("consented_by", "consented_at"), name="source_consent"),
            models.CheckConstraint(
                condition=Q(mode="counts") | Q(consented_at__isnull=False), name="source_reads_with_consent"
            ),
            models.CheckConstraint(
                condition=Q(unknown_policy__in=["", "resend", "hold"]), name="source_unknown_policy_known"
            ),
            models.CheckConstraint(
                condition=Q(partitioner__in=["original", "murmur2", "crc32", "fnv1a"]), name="source_partitioner_known"
            ),
            models.CheckConstraint(condition=~Q(place=""), name="source_has_place"),
            models.CheckConstraint(
                condition=(Q(integration__isnull=False, team__isnull=True) & ~Q(topic=""))
                | Q(integration__isnull=True, team__isnull=False, topic=""),
                name="source_has_one_owner",
            ),
        )
        indexes = (
            models.Index(fields=("integration", "topic"), name="source_of_integration"),
            models.Index(fields=("open_since", "id"), condition=Q(open_since__isnull=False), name="source_by_age"),
            models.Index(fields=("id",), condition=~Q(trouble=""), name="source_in_trouble"),
        )

    def __str__(self) -> str:
        return self.place

    @property
    def owner(self) -> Integration | Team:
        owner = self.integration or self.team
        assert owner is not None
        return owner

    @property
    def owner_subject(self) -> str:
        """The owner as the subject of an event."""
        return f"{'integration' if self.integration_id else 'team'}/{self.owner.slug}"

    @cached_property
    def allowed_destinations(self) -> list[SourceDestination]:
        """Loaded once, because each message of a batch is compared with them."""
        return list(self.destinations.all())

    @property
    def is_being_reread(self) -> bool:
        return self.reread_below is not None or self.is_regrouping

    @property
    def error_headers(self) -> tuple[str, str, str]:
        return self.error_class_header, self.error_message_header, self.stack_header

    @property
    def unsent_headers(self) -> tuple[str, ...]:
        return *self.error_headers, self.attempts_header, self.failed_at_header, *self.removed_headers

    @property
    def uncollected_count(self) -> int | None:
        """How many messages still wait in a queue that is taken over. A log's depth includes the copied ones."""
        return self.depth if self.mode == self.Mode.CONSUME else None

    @property
    def reads(self) -> bool:
        """Whether messages are collected, and not only counted."""
        return self.mode != self.Mode.COUNTS


class SourceDestination(models.Model):
    """A topic or queue to which the messages of one origin may be redriven."""

    source = models.ForeignKey(DeadLetterSource, on_delete=models.CASCADE, related_name="destinations", db_index=False)
    topic = models.CharField(max_length=300)
    topic_kind = models.CharField(max_length=20, blank=True)
    origin = models.CharField(max_length=300)
    """The topic or queue in which its messages failed."""
    consumer = models.CharField(max_length=300, blank=True)
    """The consumer group in which they failed; "" for any."""
    is_designed = models.BooleanField(default=False)
    """Whether the approved design named the topic, so that nobody had to confirm it."""
    inherits_design = models.BooleanField(default=True, db_default=False)
    """Whether a signed group's own queue gets the rules of the source's topic. Those set up to 0.9.0 keep theirs."""
    proposed_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    proposed_at = models.DateTimeField()
    confirmed_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    confirmed_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("origin", "consumer")
        constraints = (
            models.UniqueConstraint(fields=("source", "origin", "consumer"), name="destination_once_per_origin"),
            models.CheckConstraint(condition=~Q(topic="") & ~Q(origin=""), name="destination_has_topic"),
            models.CheckConstraint(
                condition=both_or_neither("confirmed_by", "confirmed_at"), name="destination_confirmed"
            ),
            models.CheckConstraint(
                condition=Q(confirmed_by__isnull=True) | ~Q(confirmed_by=F("proposed_by")),
                name="destination_confirmed_by_another",
            ),
        )

    @property
    def is_unconfirmed(self) -> bool:
        """Whether the environment's rule still wants a second person to see it, in the first redrive that uses it."""
        is_seen = self.is_designed or self.confirmed_at is not None
        return not is_seen and self.source.broker.environment.second_person == Environment.SecondPerson.BY_DESIGN


class DepthReading(models.Model):
    """The number of messages at a source in one minute, and the age of the oldest, for charts."""

    source = models.ForeignKey(DeadLetterSource, on_delete=models.CASCADE, related_name="readings")
    minute = models.DateTimeField()
    messages = models.PositiveBigIntegerField()
    oldest_at = models.DateTimeField(null=True)
    open_since = models.DateTimeField(null=True)
    """When the oldest message without a decision failed. Gives an age if the broker doesn't report one."""

    class Meta:
        constraints = (models.UniqueConstraint(fields=("source", "minute"), name="depth_once_per_minute"),)
        indexes = (models.Index(fields=("minute",), name="depth_by_minute"),)
