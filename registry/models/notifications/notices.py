"""Notices to users, and webhooks with their deliveries."""

from django.contrib.postgres.fields import ArrayField
from django.db import models
from django.db.models import Q

from ..accounts.people import Person
from ..checks import set_exactly_when
from ..review.reviews import Review


class Notice(models.Model):
    """A notice to one user, displayed until it is read."""

    person = models.ForeignKey(Person, on_delete=models.CASCADE, related_name="notices")
    kind = models.CharField(max_length=60)
    title = models.CharField(max_length=300)
    text = models.TextField(blank=True)
    url = models.CharField(max_length=500)
    subject = models.JSONField(default=dict, null=True)
    """The IDs of the rows that it is about, by the name of their model. A trigger replaces null, using `url`."""
    at = models.DateTimeField()
    read_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("-id",)
        indexes = (
            models.Index(fields=("person", "-id"), name="notice_by_person"),
            models.Index(fields=("person",), condition=Q(read_at__isnull=True), name="notice_unread"),
        )

    def get_subject_id(self, model: type[models.Model]) -> int:
        """Without such a subject, return 0, which is the ID of no row."""
        return int((self.subject or {}).get(model._meta.model_name, 0))

    def select_subject[Row: models.Model](self, model: type[Row]) -> models.QuerySet[Row]:
        return model._default_manager.filter(pk=self.get_subject_id(model))


class InboxWatch(models.Model):
    """A person's tasks at the last check, so that each is announced once."""

    person = models.OneToOneField(Person, on_delete=models.CASCADE, related_name="+")
    looked_at = models.DateTimeField()
    known_tasks = models.JSONField(default=dict)
    """For the key of each task, the Unix time until which it stays known if it disappears."""
    is_backlog = models.BooleanField(default=False)
    """Whether the next check is the first since the upgrade. The tasks that it finds are old, and aren't announced."""


class Nudge(models.Model):
    """A reminder or escalation that was sent, so that it isn't sent twice."""

    class Kind(models.TextChoices):
        REMINDER = "reminder", "Reminder"
        ESCALATION = "escalation", "Escalation"
        MANUAL = "manual", "Reminder by a person"

    review = models.ForeignKey(Review, on_delete=models.PROTECT, related_name="nudges")
    kind = models.CharField(max_length=10, choices=Kind)
    turn = models.PositiveIntegerField()
    """Numbers the repeats: by the period since the submission or the due date, or by a count for manual ones."""
    at = models.DateTimeField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("review", "kind", "turn"), name="nudge_once"),)


class Webhook(models.Model):
    """A URL that receives events, signed with a secret of its own."""

    class Format(models.TextChoices):
        CLOUDEVENTS = "cloudevents", "CloudEvents"
        SLACK = "slack", "Slack"
        TEAMS = "teams", "Microsoft Teams"

    name = models.CharField(max_length=200)
    format = models.CharField(max_length=20, choices=Format, default="cloudevents", db_default="cloudevents")
    url = models.CharField(max_length=2_000)
    sealed_url = models.TextField(default="", db_default="", blank=True)
    """The URL of a chat, with which anyone can post there. `url` then only has its host."""
    team = models.CharField(max_length=100, default="", db_default="", blank=True)
    """The slug of the team whose integrations are reported. Without one, all are."""
    kinds = ArrayField(models.CharField(max_length=60), default=list)
    sealed_secret = models.TextField()
    replaced_secret = models.TextField(default="", db_default="", blank=True)
    replaced_until = models.DateTimeField(null=True)
    """Until this time, events are also signed with the previous secret."""
    is_active = models.BooleanField(default=True)
    created_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    created_at = models.DateTimeField()

    class Meta:
        ordering = ("name", "id")
        constraints = (
            models.CheckConstraint(
                condition=Q(format="cloudevents", sealed_url="") | Q(format__in=("slack", "teams"), sealed_url__gt=""),
                name="webhook_chat_url_sealed",
            ),
        )

    def __str__(self) -> str:
        return self.name

    @property
    def is_chat(self) -> bool:
        return self.format != self.Format.CLOUDEVENTS


class Delivery(models.Model):
    """The delivery of one event to one webhook."""

    class State(models.TextChoices):
        WAITING = "waiting", "Waiting"
        DELIVERED = "delivered", "Delivered"
        GIVEN_UP = "given_up", "Given up"

    webhook = models.ForeignKey(Webhook, on_delete=models.CASCADE, related_name="deliveries")
    event_id = models.CharField(max_length=64)
    kind = models.CharField(max_length=60)
    body = models.TextField()
    state = models.CharField(max_length=10, choices=State, default=State.WAITING)
    created_at = models.DateTimeField()
    attempts = models.PositiveIntegerField(default=0)
    next_attempt_at = models.DateTimeField()
    delivered_at = models.DateTimeField(null=True)

    class Meta:
        ordering = ("-id",)
        constraints = (
            models.CheckConstraint(
                condition=set_exactly_when("delivered_at", Q(state="delivered")), name="delivery_delivered_paired"
            ),
        )
        indexes = (
            models.Index(fields=("next_attempt_at",), condition=Q(state="waiting"), name="delivery_waiting"),
            models.Index(fields=("next_attempt_at",), condition=Q(state="given_up"), name="delivery_given_up"),
            models.Index(fields=("webhook", "-id"), name="delivery_by_webhook"),
        )


class DeliveryAttempt(models.Model):
    delivery = models.ForeignKey(Delivery, on_delete=models.CASCADE, related_name="tries")
    at = models.DateTimeField()
    status = models.PositiveSmallIntegerField(null=True)
    duration_ms = models.PositiveIntegerField()
    error = models.CharField(max_length=500, blank=True)

    class Meta:
        ordering = ("id",)

    def __str__(self) -> str:
        return self.error or str(self.status)
