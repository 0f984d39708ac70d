"""Dead letters. The database restricts the changes of their state and records the history (migration 0023)."""

import re
from datetime import datetime
from typing import Any, Self

from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex, OpClass
from django.db import models
from django.db.models import OuterRef, Q, Subquery, Value
from django.db.models.functions import Concat, Least, Upper

from ..accounts.people import Person
from ..authoring.integrations import NOBODY
from .sources import DeadLetterSource

GENERATED_ID = "reg:"
"""Begins the ID that the registry gives to a message without one."""
EXPIRED = "expired"
"""RabbitMQ's reason for a message that outlived its TTL."""
UNKNOWN_CAUSE = "Cause not known"
_PLACEHOLDER = re.compile("<(?:url|email|uuid|time|ip|hex|text|id|key|value|ref|n)>")
_WORD = re.compile(r"(?<![\w'])'?[^\W\d_]{2,}")
"""A word, or a field's name in quotes. What Python prints as b'…' is a value."""
_CLASS_NAME = re.compile(r"[A-Za-z0-9_$+]*(?:Error|Exception|Fault)")
"""Any word can be read as a class, such as the first one of “Smith: unknown customer”. These words are classes."""
_BROKER_REASONS = ("rejected", EXPIRED, "maxlen", "delivery_limit")


def strip_package(error_class: str) -> str:
    qualified_name = re.fullmatch(r"(?:\w+\.)+([\w$+]+)", error_class)
    return qualified_name[1] if qualified_name else error_class


class GuessedFailure(models.Model):
    """Says which details of a failure only rest on an expiry that nothing confirms: see `content.expiries`.

    The API and redrives use such details, but pages don't show them. Earlier releases left both fields null.
    """

    reason = models.CharField(max_length=100, blank=True)
    is_reason_guessed = models.BooleanField(null=True)
    is_origin_guessed = models.BooleanField(null=True)

    class Meta:
        abstract = True

    @property
    def known_reason(self) -> str:
        return self.reason if self.is_reason_known else ""

    @property
    def is_reason_known(self) -> bool:
        return self._is_known(is_guessed=self.is_reason_guessed)

    @property
    def is_origin_known(self) -> bool:
        return self._is_known(is_guessed=self.is_origin_guessed)

    def _is_known(self, *, is_guessed: bool | None) -> bool:
        return self.reason != EXPIRED if is_guessed is None else not is_guessed


class DeadLetterGroup(GuessedFailure):
    """Dead letters of a source with the same cause: one error, ignoring the parts that differ from case to case."""

    source = models.ForeignKey(DeadLetterSource, on_delete=models.PROTECT, related_name="groups")
    key = models.CharField(max_length=32)
    error_class = models.CharField(max_length=300, blank=True)
    message = models.CharField(max_length=300, blank=True)
    """The normalized error message."""
    root_class = models.CharField(max_length=300, blank=True, db_default="")
    example = models.CharField(max_length=300, blank=True, db_default="")
    """The root exception's message in one of the failures, without masked values."""
    location = models.CharField(max_length=300, blank=True, db_default="")
    """The application's innermost frame, or the task."""
    consumer = models.CharField(max_length=300, blank=True, db_default="")
    """The consumer that failed, or else the place in which it did."""
    merged_into = models.ForeignKey("self", on_delete=models.PROTECT, null=True, related_name="merged_groups")
    open_letters = models.PositiveBigIntegerField(default=0, db_default=0)
    """The number of undecided messages, for sorting. It may be a minute old."""
    first_at = models.DateTimeField()
    last_at = models.DateTimeField()
    letters = models.PositiveBigIntegerField(default=0)
    """The total number of messages, including deleted ones."""

    class Meta:
        ordering = ("-last_at", "-id")
        constraints = (models.UniqueConstraint(fields=("source", "key"), name="group_once_per_source"),)
        indexes = (
            models.Index(fields=("source", "-last_at", "-id"), name="group_of_source"),
            models.Index(fields=("source", "-open_letters", "-id"), name="group_by_open"),
        )

    def __str__(self) -> str:
        return self.title

    @property
    def title(self) -> str:
        """The class of the root exception without its package, or else the error, or the broker's reason."""
        error_class = strip_package(self.root_class or self.error_class)
        return error_class or self.summary or self.known_reason or UNKNOWN_CAUSE

    @property
    def public_title(self) -> str:
        """The title for people who may not read messages. An error's text may quote a message, so it has none of it."""
        for name in map(strip_package, (self.root_class, self.error_class)):
            if _CLASS_NAME.fullmatch(name):
                return name
        if self.is_cause_unknown or self.title in _BROKER_REASONS:
            return self.title
        return f"Cause {self.pk}"

    @property
    def summary(self) -> str:
        """The error in words, with an ellipsis for each part that differs from case to case; "" without words."""
        text, placeholder_count = _PLACEHOLDER.subn("…", self.message)
        if placeholder_count and not _WORD.search(text):
            return ""
        return text

    @property
    def description(self) -> str:
        """The text of the error, if it adds to the title."""
        return next((text for text in (self.example, self.summary) if text not in ("", self.title)), "")

    @property
    def is_cause_unknown(self) -> bool:
        return not (self.root_class or self.error_class or self.summary or self.known_reason)

    @property
    def failed_in(self) -> str:
        return self.consumer if self.is_origin_known else ""


class GroupHour(models.Model):
    """The number of messages of a group that failed in one hour, for trends.

    Updated when messages are collected, because there can be a million of them, too many to count for each page.
    """

    group = models.ForeignKey(DeadLetterGroup, on_delete=models.CASCADE, related_name="hours")
    hour = models.DateTimeField()
    letters = models.PositiveBigIntegerField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("group", "hour"), name="group_hour_once"),)
        indexes = (models.Index(fields=("hour",), name="group_hour_by_hour"),)


_LINE = Value("\n")
SEARCH_TEXT = Concat(
    "error_class",
    _LINE,
    "reason",
    _LINE,
    "message",
    _LINE,
    "wire_id",
    _LINE,
    "ordering_key",
    output_field=models.TextField(),
)
"""The fields that `q` searches: the failure according to the headers, and the IDs. `LetterWords` contains the same
fields.
"""


class DeadLetterQuerySet(models.QuerySet["DeadLetter"]):
    def of_state(self, *states: str) -> Self:
        return self.filter(state__in=states)

    def matching(
        self,
        *,
        ordering_key: str = "",
        wire_id: str = "",
        assignee: str = "",
        since: datetime | None = None,
        until: datetime | None = None,
    ) -> Self:
        """Select messages that match all filters; "" and None mean no filter. An index sorts them by the time of the
        failure.

        `assignee` is a username. For NOBODY see `Selector`, because the index doesn't contain unassigned messages.
        """
        filters = {"ordering_key": ordering_key, "wire_id": wire_id}
        letters = self.filter(**{name: value for name, value in filters.items() if value})
        if assignee and assignee != NOBODY:
            letters = letters.filter(assignee=Person.objects.filter(username=assignee).values("pk")[:1])
        if since:
            letters = letters.filter(died_at__gte=since)
        return letters.filter(died_at__lte=until) if until else letters


class DeadLetter(GuessedFailure):
    """A message that its consumer could not process. Its row outlives its payload, until an operator deletes it."""

    class State(models.TextChoices):
        OPEN = "open", "Open"
        QUEUED = "queued", "Queued"
        PUBLISHING = "publishing", "Sending"
        PUBLISHED = "published", "Sent"
        UNCERTAIN = "uncertain", "Uncertain"
        RESOLVED = "resolved", "Resolved"
        PRESUMED_RESOLVED = "presumed_resolved", "Presumed resolved"
        RETURNED = "returned", "Failed again"
        PARKED = "parked", "Parked"
        ARCHIVED = "archived", "Archived"
        DISCARDED = "discarded", "Discarded"
        EXPIRED = "expired", "Expired"

    class Envelope(models.TextChoices):
        SUSPECTED = "suspected", "Looks like an envelope"
        CLOSED = "closed", "Not opened by the header mapping"
        UNREADABLE = "unreadable", "Its original message can't be decoded"

    class IdKind(models.TextChoices):
        OFFSET = "offset", "By its position in the log"
        ATTEMPT = "attempt", "By our redrive attempt"
        MESSAGE_ID = "message_id", "By its producer's id"
        WEAK = "weak", "None: identical messages count separately"

    source = models.ForeignKey(DeadLetterSource, on_delete=models.PROTECT, related_name="letters")
    group = models.ForeignKey(DeadLetterGroup, on_delete=models.PROTECT, related_name="dead_letters")
    id_kind = models.CharField(max_length=10, choices=IdKind)
    identity = models.CharField(max_length=500, blank=True)
    wire_id = models.CharField(max_length=500)
    """The ID by which consumers recognize the message: its own, or `reg:<uuid>` if it had none. It only changes if an
    edit makes the message a new event.
    """
    sealed_wire_id = models.BinaryField(null=True)
    """The encrypted ID, if it contains a masked value. `wire_id` is a digest then."""
    ordering_key = models.CharField(max_length=300, blank=True)
    state = models.CharField(max_length=20, choices=State, default=State.OPEN)
    version = models.PositiveIntegerField(default=1)
    moved_at = models.DateTimeField()
    moved_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    """The user who changed the state; null if the registry did."""
    why = models.CharField(max_length=500, blank=True)
    is_result_unknown = models.BooleanField(default=False, db_default=False)
    """Whether the message is uncertain although the broker confirmed it: nothing shows that it was processed."""
    is_sent_with_another = models.BooleanField(default=False, db_default=False)
    """Whether its latest attempt shares the message of another dead letter of the same event."""

    error_class = models.CharField(max_length=300, blank=True)
    message = models.CharField(max_length=2_000, blank=True)
    origin = models.CharField(max_length=300, blank=True)
    """The original topic or queue according to the headers. Displayed, but not trusted."""
    origin_conflict = models.CharField(max_length=300, blank=True, null=True)
    """The origin if no destination fits it; "" if one does, null if the headers allow no comparison."""
    consumer = models.CharField(max_length=300, blank=True, db_default="")
    """The consumer group, endpoint or handler that failed, according to the headers."""
    destination = models.CharField(max_length=300, blank=True, db_default="")
    """The allowed destination that the origin chooses; "" for the source's topic."""
    differences = ArrayField(models.TextField(), default=list, db_default=[])
    """What a redrive can't send as the broker had it, as sentences."""
    envelope = models.CharField(max_length=10, choices=Envelope, blank=True, default="", db_default="")
    """Empty for an ordinary message, and for an envelope that the header mapping opens."""
    is_stale = models.BooleanField(default=False, db_default=True)
    """Whether the columns have to be computed from the payload again, because the source's settings changed or an
    earlier version collected the message.
    """
    may_show_credentials = models.BooleanField(default=False, db_default=True)
    """Whether a version before 0.12.0 wrote the columns."""
    settings_version = models.PositiveIntegerField(default=0, db_default=0)
    """The source's `settings_version` with which the columns were computed."""
    has_unread_fields = models.BooleanField(default=False, db_default=True)
    """Whether the body couldn't be read as fields. It is read again when new schemas arrive."""
    attempts = models.PositiveIntegerField(null=True)
    """How often the consumer tried to process the message, according to the headers."""
    event_type = models.CharField(max_length=300, blank=True)
    content_type = models.CharField(max_length=200, blank=True)
    schema_problem = models.CharField(max_length=500, blank=True, null=True)
    """What the design's schema rejects in the body; "" if it is valid, null if it wasn't validated."""
    position = models.CharField(max_length=200, blank=True)
    stream_position = models.CharField(max_length=300, blank=True, db_default="")
    """The NATS stream and sequence number of the message. Each consumer that gives up on it makes a dead letter."""
    partition = models.CharField(max_length=100, blank=True)
    size = models.PositiveIntegerField()
    facts = models.JSONField(default=dict)
    """The values of the source's searchable fields and headers, by name."""
    died_at = models.DateTimeField()
    """When the message failed, according to its headers, or else the broker, or else the time of collection."""
    placed_at = models.DateTimeField(null=True)
    """The message's timestamp at the broker, by which it is recognized in a log that was restored."""
    harvested_at = models.DateTimeField()
    """When the registry collected it."""

    unsettled_count = models.PositiveIntegerField(null=True)
    """How often the queue had delivered the message before, while the queue may still deliver it again; null
    afterwards.
    """
    mark = models.CharField(max_length=12, default="", db_default="", editable=False)
    """Identifies a message without an ID in a queue: a hash of its body and headers."""

    root = models.ForeignKey("self", on_delete=models.PROTECT, null=True, related_name="lineage")
    """The original message of a chain of redrives; null for the original itself."""
    parent = models.ForeignKey("self", on_delete=models.PROTECT, null=True, related_name="returns")
    """The redriven message that failed again as this one."""
    redrive_count = models.PositiveSmallIntegerField(default=0)
    """How often the message and its predecessors were redriven before."""
    twin_id = models.BigIntegerField(null=True)
    """The message of which this one may be a duplicate, until a person says that it isn't. The twin may be deleted."""
    assignee = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    assigned_at = models.DateTimeField(null=True)

    objects = DeadLetterQuerySet.as_manager()

    class Meta:
        ordering = ("-died_at", "-id")
        constraints = (
            models.UniqueConstraint(
                fields=("source", "identity"), condition=~Q(id_kind="weak"), name="letter_once_per_identity"
            ),
            models.UniqueConstraint(
                fields=("source", "ordering_key"),
                condition=Q(state="publishing", is_sent_with_another=False) & ~Q(ordering_key=""),
                name="letter_one_in_flight_per_key",
            ),
            models.CheckConstraint(
                condition=Q(id_kind="weak", identity="") | (~Q(id_kind="weak") & ~Q(identity="")),
                name="letter_identity_unless_weak",
            ),
            models.CheckConstraint(condition=~Q(wire_id=""), name="letter_has_wire_id"),
            models.CheckConstraint(
                condition=Q(parent__isnull=True, root__isnull=True, redrive_count=0)
                | Q(parent__isnull=False, root__isnull=False, redrive_count__gte=1),
                name="letter_lineage_whole",
            ),
        )
        indexes = (
            models.Index(fields=("source", "-died_at", "-id"), name="letter_of_source"),
            models.Index(fields=("source", "state", "-died_at", "-id"), name="letter_by_state"),
            models.Index(fields=("group", "state", "-died_at", "-id"), name="letter_of_group"),
            models.Index(fields=("source", "ordering_key", "died_at", "id"), name="letter_by_key"),
            models.Index(fields=("source",), condition=Q(unsettled_count__isnull=False), name="letter_unsettled"),
            models.Index(fields=("source", "id"), condition=Q(is_stale=True), name="letter_stale"),
            models.Index(fields=("source", "id"), condition=Q(may_show_credentials=True), name="letter_unchecked"),
            models.Index(fields=("source",), condition=Q(has_unread_fields=True), name="letter_unread"),
            models.Index(
                fields=("source", "stream_position"), condition=~Q(stream_position=""), name="letter_by_stream_position"
            ),
            models.Index(
                fields=("moved_at",), condition=Q(state__in=["published", "uncertain"]), name="letter_awaited"
            ),
            models.Index(fields=("source", "state"), condition=Q(twin_id__isnull=False), name="letter_duplicate"),
            models.Index(fields=("mark",), condition=~Q(mark=""), name="letter_by_mark"),
            models.Index(fields=("wire_id",), name="letter_by_wire_id"),
            models.Index(fields=("root",), condition=Q(root__isnull=False), name="letter_by_root"),
            models.Index(fields=("parent",), condition=Q(parent__isnull=False), name="letter_by_parent"),
            models.Index(
                fields=("moved_at",), condition=Q(state__in=["publishing", "published"]), name="letter_on_its_way"
            ),
            models.Index(
                fields=("source", "moved_by", "moved_at"), condition=Q(state="discarded"), name="letter_discarded_by"
            ),
            models.Index(
                fields=("assignee", "source", "-died_at", "-id"),
                condition=Q(assignee__isnull=False),
                name="letter_of_assignee",
            ),
            GinIndex(
                "source", "error_class", "event_type", OpClass("facts", name="jsonb_path_ops"), name="letter_found_by"
            ),
        )

    @property
    def title(self) -> str:
        return self.error_class or self.message or self.known_reason or UNKNOWN_CAUSE

    @property
    def is_cause_unknown(self) -> bool:
        return not (self.error_class or self.message or self.known_reason)

    @property
    def known_origin(self) -> str:
        return self.origin if self.is_origin_known else ""

    @property
    def own_id(self) -> str:
        """The ID that the producer gave it, or ""."""
        return "" if self.wire_id.startswith(GENERATED_ID) else self.wire_id

    def describe_state(self) -> str:
        if self.state == self.State.RETURNED:
            return "It failed again."
        return f"It is {self.get_state_display().lower()}."

    @property
    def is_failure_time_known(self) -> bool:
        return self.died_at != self.harvested_at

    @property
    def is_undecided(self) -> bool:
        if self.state == self.State.PARKED:
            return self.moved_by_id is None
        return self.state in (self.State.OPEN, self.State.UNCERTAIN)


IS_PARKED_BY_REGISTRY = Q(state=DeadLetter.State.PARKED, moved_by__isnull=True)
UNDECIDED = (Q(state=DeadLetter.State.OPEN), Q(state=DeadLetter.State.UNCERTAIN), IS_PARKED_BY_REGISTRY)
"""The messages that still need a person's decision, by state."""
IS_UNDECIDED = Q(state__in=("open", "uncertain", "parked")) & (~Q(state="parked") | Q(moved_by__isnull=True))
"""The same as one condition, whose list of states an index can answer."""
IS_POSSIBLE_DUPLICATE = Q(state=DeadLetter.State.PARKED, twin_id__isnull=False)
IS_OPEN = Q(state__in=("open", "parked"), twin_id__isnull=True) & (Q(state="open") | Q(moved_by__isnull=True))
"""What the console calls open. Possible duplicates and unknown results have their own counts."""


def select_undecided(outer_field: str) -> models.QuerySet[Any]:
    """Select the open messages of a group in an outer query."""
    return DeadLetter.objects.filter(IS_OPEN, **{outer_field: OuterRef("pk")}).order_by().values("pk")


def select_open_since() -> Least:
    """Return when the oldest message without a decision failed, for a source in an outer query."""
    of_source = DeadLetter.objects.filter(source=OuterRef("pk")).order_by("died_at", "id").values("died_at")
    # One subquery per state, so that each reads only the first entry of an index.
    return Least(*(Subquery(of_source.filter(condition)[:1]) for condition in UNDECIDED))


class LetterWords(models.Model):
    """The searchable text of a message, updated by the database (migration 0027). It is a separate table because each
    change of state updates all indexes of a message, and a text index is expensive.
    """

    letter = models.OneToOneField(DeadLetter, on_delete=models.PROTECT, primary_key=True, related_name="words")
    source = models.ForeignKey(DeadLetterSource, on_delete=models.PROTECT, related_name="+", db_index=False)
    words = models.TextField()

    class Meta:
        indexes = (GinIndex("source", OpClass(Upper("words"), name="gin_trgm_ops"), name="letter_by_words"),)


class LetterMove(models.Model):
    """A change of a message's state. Written by the database in the same statement, and never changed."""

    letter = models.ForeignKey(DeadLetter, on_delete=models.PROTECT, related_name="moves")
    version = models.PositiveIntegerField()
    was = models.CharField(max_length=20, blank=True)
    """The previous state; "" when the message was collected."""
    became = models.CharField(max_length=20)
    at = models.DateTimeField()
    by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    why = models.CharField(max_length=500, blank=True)

    class Meta:
        ordering = ("letter", "version")
        constraints = (models.UniqueConstraint(fields=("letter", "version"), name="move_once_per_version"),)


class LedgerReading(models.Model):
    """The result of a source's consistency check, run every minute, so that the messages needn't be counted again."""

    source = models.OneToOneField(DeadLetterSource, on_delete=models.CASCADE, primary_key=True, related_name="books")
    at = models.DateTimeField()
    imbalance = models.PositiveBigIntegerField()
    states = models.JSONField(default=dict)
    """The number of messages in each state. `parked_by_registry` is a part of `parked`."""


class Payload(models.Model):
    """The body and headers of a message, encrypted with the key of its source. Deleted when the retention is over.

    Source and age are copied here, so that expired payloads are found by an index that changes of state don't update.
    """

    letter = models.OneToOneField(DeadLetter, on_delete=models.PROTECT, primary_key=True, related_name="payload")
    source = models.ForeignKey(DeadLetterSource, on_delete=models.PROTECT, related_name="+", db_index=False)
    kept_since = models.DateTimeField()
    body = models.BinaryField()
    headers = models.BinaryField()
    key = models.BinaryField(null=True)
    """The broker's message key, encrypted too."""
    sha256 = models.CharField(max_length=64)
    """The hash of the unencrypted body."""

    class Meta:
        indexes = (models.Index(fields=("source", "kept_since"), name="payload_by_age"),)


class PayloadEdit(models.Model):
    """A user's edit of a message before a redrive. The original is kept."""

    letter = models.ForeignKey(DeadLetter, on_delete=models.PROTECT, related_name="edits")
    by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    at = models.DateTimeField()
    reason = models.CharField(max_length=500)
    body = models.BinaryField()
    headers = models.BinaryField()
    sha256 = models.CharField(max_length=64)
    wire_id = models.CharField(max_length=500)
    """The ID of the message, or a new one if the edit makes it a new event."""
    schema_problem = models.CharField(max_length=500, blank=True, null=True)
    summary = models.CharField(max_length=300, blank=True)
    """A one-line summary of the changes to the original, without values: see `EditDiff`."""

    class Meta:
        ordering = ("letter", "id")
        constraints = (models.CheckConstraint(condition=~Q(reason=""), name="edit_has_reason"),)


class LetterNote(models.Model):
    """A user's note on a message."""

    letter = models.ForeignKey(DeadLetter, on_delete=models.PROTECT, related_name="notes")
    by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    at = models.DateTimeField()
    text = models.TextField()

    class Meta:
        ordering = ("letter", "id")
        constraints = (models.CheckConstraint(condition=~Q(text=""), name="letter_note_has_text"),)
