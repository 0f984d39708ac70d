"""Redrives: the messages that are sent again, their rate, approvals, and each attempt."""

from collections.abc import Collection
from datetime import datetime
from typing import Self

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Count, Exists, F, OuterRef, Q

from ..accounts.people import Person
from ..checks import both_or_neither, set_exactly_when
from .letters import DeadLetter, PayloadEdit
from .sources import DeadLetterSource

QUIET_SECONDS = 10
"""The time that a consumer gets to fail, apart from its wait queues."""


class RedriveJobQuerySet(models.QuerySet["RedriveJob"]):
    def needing_worker(self) -> Self:
        """Select redrives that need to be processed by a worker."""
        return self.filter(state__in=[RedriveJob.State.SELECTING, RedriveJob.State.CANARY, RedriveJob.State.RUNNING])

    def without_lease(self, at: datetime) -> Self:
        """Select redrives without an active lease."""
        return self.filter(Q(lease_until__isnull=True) | Q(lease_until__lte=at))

    def listing(self) -> Self:
        """Load the related objects that a list displays."""
        related = ("source__integration", "source__team", "source__broker__environment")
        return self.select_related(*related, "requested_by").defer("plan", "source__integration__search_text")

    def with_failure_counts(self) -> Self:
        """Add the counts that lists show beside the state, named as in a redrive's progress."""
        items = RedriveItem.objects.filter(job=OuterRef("pk")).values("job").annotate(count=Count("*")).values("count")
        # With `is_unfit`, the index of failed items applies.
        came_back = items.filter(came_back=True, is_unfit=False)
        sent_items = RedriveItem.objects.filter(IS_SENT, job=OuterRef("pk"))
        return self.annotate(
            came_back=came_back,
            refused=items.filter(state=RedriveItem.State.REFUSED),
            result_unknown=Exists(sent_items.filter(letter__state=DeadLetter.State.UNCERTAIN)),
            awaited=Exists(sent_items.filter(letter__state=DeadLetter.State.PUBLISHED)),
            sent=Exists(sent_items),
        )

    def ended(self) -> Self:
        """Select finished and cancelled redrives."""
        return self.filter(state__in=[RedriveJob.State.FINISHED, RedriveJob.State.CANCELLED])

    def under_way(self) -> Self:
        """Select redrives that haven't ended, including drafts."""
        return self.exclude(state__in=[RedriveJob.State.FINISHED, RedriveJob.State.CANCELLED])

    def awaiting_approval_by(self, person: Person) -> Self:
        """Select redrives that the user may approve as second user; see `permissions.may_approve_redrive`."""
        may_approve = person.has_any("redrive_letters", "approve_revision")
        return self.filter(may_approve, state=RedriveJob.State.AWAITING_APPROVAL).exclude(requested_by=person)

    def awaiting_decision(self) -> Self:
        """Select started redrives that only continue if a person acts."""
        return self.under_way().filter(Q(state=RedriveJob.State.PAUSED) | ~Q(question=""), is_report_due=True)


class RedriveJob(models.Model):
    """A redrive of messages of one source."""

    class State(models.TextChoices):
        DRAFT = "draft", "Draft"
        SELECTING = "selecting", "Collecting messages"
        AWAITING_APPROVAL = "awaiting_approval", "Awaiting approval"
        CANARY = "canary", "Sending a few first"
        RUNNING = "running", "Running"
        PAUSED = "paused", "Paused"
        FINISHED = "finished", "Finished"
        CANCELLED = "cancelled", "Cancelled"

    class Question(models.TextChoices):
        PAUSED = "paused", "It has paused itself. Is the cause fixed?"
        NOT_TAKEN = "not_taken", "Nothing shows that the messages are taken. Is the consumer running?"
        NOT_KNOWN = "not_known", "The broker can't tell what became of the messages. Did the consumer process them?"
        UNCERTAIN = "uncertain", "Some deliveries are uncertain. Did these messages arrive?"
        BLOCKED = "blocked", "The registry can't send or collect messages. Is the broker working?"
        FULL = "full", "The destination is full. Are its consumers running?"

    source = models.ForeignKey(DeadLetterSource, on_delete=models.PROTECT, related_name="redrives")
    destination = models.CharField(max_length=300, blank=True, db_default="")
    """Empty for the source's topic. Read `topic` instead."""
    destination_kind = models.CharField(max_length=20, blank=True, db_default="")
    further_destinations = models.JSONField(default=dict, db_default={})
    """The kind of each other topic to which it sends."""
    choices = models.JSONField(default=dict, db_default={})
    """Where its requester sends messages of unknown origin: see `targets`."""
    idempotency_key = models.CharField(max_length=100, unique=True)
    selector = models.JSONField()
    """The selected messages: {"letters": [ids]}, or filters such as {"group": id, "since": …}. See `selector.Selector`.
    """
    plan = models.JSONField(default=dict)
    """The plan that was displayed when the redrive was created: see `plan.Plan`."""
    reason = models.CharField(max_length=500)
    override_reason = models.CharField(max_length=500, blank=True)
    """Why messages are sent that the design says not to retry."""
    included = ArrayField(models.TextField(), default=list)
    """The kinds of messages that are sent although they are usually left out: see `holds.Hold`."""
    rate_per_minute = models.PositiveIntegerField()
    stop_percent = models.PositiveSmallIntegerField(default=10)
    stop_window = models.PositiveSmallIntegerField(default=50)
    state = models.CharField(max_length=20, choices=State, default=State.DRAFT)
    version = models.PositiveIntegerField(default=1)
    total = models.PositiveIntegerField(default=0)
    wave = models.PositiveSmallIntegerField(default=0)
    """The current wave. 0: one message; 1: ten more; 2: the rest."""
    needs_second = models.BooleanField(default=False)
    second_because = models.CharField(max_length=500, blank=True)
    """Why a second person has to approve it."""
    requested_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    requested_at = models.DateTimeField()
    approved_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    approved_at = models.DateTimeField(null=True)
    started_at = models.DateTimeField(null=True)
    ended_at = models.DateTimeField(null=True)
    paused_because = models.CharField(max_length=500, blank=True)
    next_send_at = models.DateTimeField(null=True)
    """The earliest time of the next message, according to the rate."""
    trouble = models.CharField(max_length=500, blank=True)
    """What the redrive is waiting for, such as a circuit breaker, an unavailable broker, or messages that may fail
    again.
    """
    is_trouble_skippable = models.BooleanField(default=False, db_default=False)
    """Whether a person may end the wait that `trouble` describes."""
    setbacks = models.PositiveSmallIntegerField(default=0)
    """The number of consecutive failures to reach the broker."""
    resumed_at = models.DateTimeField(null=True)
    """When the redrive was last resumed. Earlier results don't count towards the stop limit."""
    wait_skipped_at = models.DateTimeField(null=True)
    """When a user last ended a wait. The redrive doesn't wait for messages that were sent before."""
    next_check_at = models.DateTimeField(null=True)
    """The earliest time at which the broker is asked again about unread and uncertain messages."""
    needs_evidence = models.BooleanField(default=False, db_default=False)
    """Whether a wave waits for a person if the broker can't tell what became of the one before."""
    skipped_envelopes = models.PositiveIntegerField(default=0, db_default=0)
    sends_envelopes = models.BooleanField(default=False, db_default=False)
    """Whether its requester chose to send envelopes that the source's conventions don't open."""
    retry_seconds = models.PositiveIntegerField(default=0, db_default=0)
    """How long a message that fails again spends in wait queues before it comes back, as far as the broker shows."""
    consumer_groups = models.JSONField(default=dict, db_default={})
    """For each topic, the group that its requester named for the messages that name none."""
    question = models.CharField(max_length=20, choices=Question, blank=True, db_default="")
    """What a person has to answer before it continues."""
    is_question_new = models.BooleanField(default=False, db_default=False)
    is_unattended = models.BooleanField(default=False, db_default=False)
    """Whether others were told that it waits, and that its requester has lost the right to continue it."""
    is_report_due = models.BooleanField(default=False, db_default=False)
    """Whether it was started, and its requester hasn't been told its result."""
    lease_until = models.DateTimeField(null=True)
    fence = models.PositiveBigIntegerField(default=0)

    objects = RedriveJobQuerySet.as_manager()

    class Meta:
        ordering = ("-requested_at", "-id")
        constraints = (
            models.CheckConstraint(condition=~Q(reason=""), name="redrive_has_reason"),
            models.CheckConstraint(condition=Q(rate_per_minute__gte=1), name="redrive_has_rate"),
            models.CheckConstraint(condition=both_or_neither("approved_by", "approved_at"), name="redrive_approved"),
            models.CheckConstraint(
                condition=Q(approved_by__isnull=True) | ~Q(approved_by=F("requested_by")),
                name="redrive_approved_by_another",
            ),
            models.CheckConstraint(
                condition=~Q(state__in=["canary", "running"]) | Q(needs_second=False) | Q(approved_by__isnull=False),
                name="redrive_runs_with_second",
            ),
        )
        indexes = (
            models.Index(fields=("source", "-requested_at", "-id"), name="redrive_of_source"),
            models.Index(
                fields=("next_send_at",),
                condition=Q(state__in=["selecting", "canary", "running"]),
                name="redrive_moving",
            ),
            models.Index(fields=("requested_by",), condition=Q(is_report_due=True), name="redrive_report_due"),
        )

    @property
    def returns_within_seconds(self) -> int:
        """How long after a consumer took a message it is presumed resolved, unless it fails again."""
        if not self.retry_seconds:
            return self.source.returns_within_seconds
        return max(self.source.returns_within_seconds, self.retry_seconds + QUIET_SECONDS)

    @property
    def topic(self) -> str:
        """The topic, queue or exchange to which the messages are sent."""
        return self.destination or self.source.topic

    @property
    def topic_kind(self) -> str:
        return self.destination_kind if self.destination else self.source.topic_kind

    @property
    def topics(self) -> dict[str, str]:
        """The kind of each of its destinations."""
        return {self.topic: self.topic_kind, **self.further_destinations}

    def get_planned(self, topic: str, name: str) -> object:
        """Return a field of the plan for this destination, or None if its plan has no such field."""
        parts = (self.plan, *self.plan.get("further_plans", ()))
        return next((part.get(name) for part in parts if part.get("topic") == topic), None)


class RedriveItem(models.Model):
    """A message in a redrive, and its state."""

    class State(models.TextChoices):
        WAITING = "waiting", "Waiting"
        SENDING = "sending", "Sending"
        SENT = "sent", "Sent"
        REFUSED = "refused", "Refused"
        UNCERTAIN = "uncertain", "Uncertain"
        SKIPPED = "skipped", "Skipped"
        CANCELLED = "cancelled", "Cancelled"

    job = models.ForeignKey(RedriveJob, on_delete=models.PROTECT, related_name="items")
    letter = models.ForeignKey(DeadLetter, on_delete=models.PROTECT, related_name="items")
    edit = models.ForeignKey(PayloadEdit, on_delete=models.PROTECT, null=True, related_name="+")
    """The edit that is sent instead of the original."""
    position = models.PositiveIntegerField()
    state = models.CharField(max_length=10, choices=State, default=State.WAITING)
    came_back = models.BooleanField(default=False)
    """Whether the message failed again."""
    is_unfit = models.BooleanField(default=False)
    """Whether the message was refused because of its content. This says nothing about other messages, so it doesn't
    stop the redrive.
    """
    note = models.CharField(max_length=500, blank=True)
    settled_at = models.DateTimeField(null=True)
    read_at = models.DateTimeField(null=True)
    """When the broker first reported that a consumer has taken the message."""
    is_read_assumed = models.BooleanField(default=False, db_default=False)
    """Whether the broker can't report that, so that `read_at` is only when the message no longer seemed to wait."""
    broker_note = models.CharField(max_length=500, blank=True, db_default="")
    """Why the message didn't count as taken when the broker was last asked."""
    evidence = models.CharField(max_length=20, blank=True, db_default="")
    """The name of the `brokers.receipts.Evidence` that the broker gave then."""
    missing_since = models.DateTimeField(null=True)
    """Since when the broker has given the same answer, if one reading of it is not enough."""
    doubt = models.CharField(max_length=500, blank=True, db_default="")
    """Why the result is not known, whatever the broker says later."""
    is_reopened = models.BooleanField(default=False, db_default=False)
    """Whether a person reopened the message after it was sent. Its state then says nothing about this redrive."""
    searched_at = models.DateTimeField(null=True)
    """When the destination was last searched for the uncertain message."""

    class Meta:
        ordering = ("job", "position")
        constraints = (
            models.UniqueConstraint(fields=("job", "letter"), name="item_once_per_redrive"),
            models.UniqueConstraint(fields=("job", "position"), name="item_position_once"),
            models.UniqueConstraint(
                fields=("letter",),
                condition=Q(state__in=["waiting", "sending", "uncertain"]),
                name="item_one_redrive_at_a_time",
            ),
        )
        indexes = (
            models.Index(fields=("job", "state", "position"), name="item_by_state"),
            models.Index(
                fields=("job", "-settled_at", "-id"),
                condition=Q(state__in=["sent", "refused"], is_unfit=False),
                name="item_by_settling",
            ),
            models.Index(
                fields=("job", "-settled_at"),
                condition=Q(is_unfit=False) & (Q(came_back=True) | Q(state="refused")),
                name="item_that_failed",
            ),
            models.Index(fields=("job", "position"), condition=Q(edit__isnull=False), name="item_edited"),
        )


IS_SENT = Q(state=RedriveItem.State.SENT, is_reopened=False)
IS_AWAITED = IS_SENT & Q(letter__state__in=(DeadLetter.State.PUBLISHED, DeadLetter.State.UNCERTAIN))
IS_TAKEN = Q(read_at__isnull=False, is_read_assumed=False, doubt="")


class RedriveAttempt(models.Model):
    """One attempt to send a message, committed before it is sent."""

    class State(models.TextChoices):
        CLAIMED = "claimed", "Claimed"
        CONFIRMED = "confirmed", "Confirmed"
        REFUSED = "refused", "Refused"
        UNKNOWN = "unknown", "Unknown"
        RETURNED = "returned", "Failed again"

    item = models.ForeignKey(RedriveItem, on_delete=models.PROTECT, related_name="attempts")
    letter = models.ForeignKey(DeadLetter, on_delete=models.PROTECT, related_name="redrive_attempts")
    number = models.PositiveSmallIntegerField()
    """The number of the attempt for this message, starting at 1."""
    fence = models.PositiveBigIntegerField()
    """The fence of the redrive's lease when the attempt was created."""
    wire_id = models.CharField(max_length=500)
    destination = models.CharField(max_length=300, null=True)
    """Null if the attempt is older than this column. It went to the source's topic."""
    state = models.CharField(max_length=10, choices=State, default=State.CLAIMED)
    claimed_at = models.DateTimeField()
    lease_until = models.DateTimeField()
    settled_at = models.DateTimeField(null=True)
    why = models.CharField(max_length=500, blank=True)
    position = models.CharField(max_length=200, blank=True, db_default="")
    """See `brokers.SendOutcome.position`."""
    broker_run = models.TextField(blank=True, db_default="")
    """See `brokers.SendOutcome.broker_run`."""
    body_hash = models.CharField(max_length=32, blank=True, db_default="")
    """Recognizes the message if it fails again without its headers: see `messages.hash_body`."""
    group_hash = models.CharField(max_length=32, blank=True, default="", db_default="")
    """Identifies the consumer group that failed, whose name may be masked. Empty unless an SDK named it."""
    needs_named_report = models.BooleanField(default=False, db_default=False)
    """Whether a report without a group is ignored: the group that failed names itself, and others may get it too."""
    sent_with = models.BigIntegerField(null=True)
    """The attempt whose message stands for this one too, because it is the same event. It may be deleted."""

    class Meta:
        ordering = ("letter", "number")
        constraints = (
            models.UniqueConstraint(fields=("letter", "number"), name="attempt_number_once"),
            models.UniqueConstraint(
                fields=("letter",), condition=Q(state="claimed"), name="attempt_one_outstanding_per_letter"
            ),
            models.CheckConstraint(
                condition=set_exactly_when("settled_at", ~Q(state="claimed")),
                name="attempt_settled_has_moment",
            ),
        )
        indexes = (
            models.Index(fields=("lease_until",), condition=Q(state="claimed"), name="attempt_outstanding"),
            models.Index(fields=("body_hash",), name="attempt_by_body"),
            models.Index(fields=("sent_with",), condition=Q(sent_with__isnull=False), name="attempt_by_message"),
        )

    @property
    def sent_number(self) -> int:
        """The number in the message's header."""
        return self.sent_with or self.pk


def filter_by_sent_number(numbers: Collection[int]) -> Q:
    """Select all attempts for which the messages with these numbers were sent."""
    return Q(pk__in=numbers) | Q(sent_with__in=numbers)
