"""Message brokers the registry can connect to. Administrators define them; the operator limits their addresses."""

from django.db import models
from django.db.models import Q

from ..catalog import Environment
from ..checks import SLUG


class Broker(models.Model):
    """A broker in one environment, identified by its name in design records."""

    class Kind(models.TextChoices):
        RABBITMQ = "rabbitmq", "RabbitMQ"
        REDIS_STREAMS = "redis-streams", "Redis Streams"
        NATS = "nats", "NATS JetStream"
        KAFKA = "kafka", "Kafka"
        SQS = "sqs", "Amazon SQS"

    slug = models.CharField(max_length=100)
    environment = models.ForeignKey(Environment, on_delete=models.PROTECT, related_name="brokers")
    kind = models.CharField(max_length=20, choices=Kind)
    url = models.CharField(max_length=500)
    """The address without a password: host:port for Kafka, the endpoint with its region for SQS."""
    credentials = models.CharField(max_length=300, blank=True)
    """Where user:password is stored: `env:NAME` or `file:/path`. `aws:PROFILE` uses the AWS credential chain."""
    username = models.CharField(max_length=300, blank=True, db_default="")
    sealed_password = models.TextField(blank=True, db_default="")
    """A password that was typed instead, encrypted."""
    authority = models.CharField(max_length=300, blank=True, db_default="")
    """The file with the authorities that sign the broker's certificate, as `file:/path`."""
    client_certificate = models.CharField(max_length=300, blank=True, db_default="")
    client_key = models.CharField(max_length=300, blank=True, db_default="")
    """Empty if the key is in the certificate's file."""
    token_url = models.CharField(max_length=500, blank=True, db_default="")
    """The OAuth endpoint that exchanges the credentials for a token."""
    token_scope = models.CharField(max_length=300, blank=True, db_default="")
    management_url = models.CharField(max_length=500, blank=True, db_default="")
    schema_registry_url = models.CharField(max_length=500, blank=True, db_default="")
    """Where the schemas of Avro and Protobuf messages are."""
    schema_registry_credentials = models.CharField(max_length=300, blank=True, db_default="")
    """Where user:password or a token is stored, like `credentials`."""
    created_at = models.DateTimeField()
    is_active = models.BooleanField(default=True)

    class Meta:
        ordering = ("slug", "environment__position", "id")
        constraints = (
            models.UniqueConstraint(fields=("slug", "environment"), name="broker_once_per_environment"),
            models.CheckConstraint(condition=Q(slug__regex=SLUG), name="broker_slug_is_plain"),
            models.CheckConstraint(
                condition=Q(kind__in=["rabbitmq", "redis-streams", "nats", "kafka", "sqs"]), name="broker_kind_known"
            ),
            models.CheckConstraint(condition=~Q(url=""), name="broker_has_url"),
            models.CheckConstraint(
                condition=Q(credentials="") | Q(credentials__regex=r"^(env:[A-Za-z_][A-Za-z0-9_]*|file:/.+|aws:.+)$"),
                name="broker_credentials_are_referred_to",
            ),
        )

    def __str__(self) -> str:
        return self.slug


class MessageSchema(models.Model):
    """A schema that messages name by its ID, copied from the broker's schema registry."""

    broker = models.ForeignKey(Broker, on_delete=models.CASCADE, related_name="schemas", db_index=False)
    schema_id = models.CharField(max_length=50)
    text = models.TextField(blank=True)
    """Empty until the schema registry has delivered it."""
    references = models.JSONField(default=list)
    """The name and the text of each schema that it refers to, those without references first."""
    problem = models.CharField(max_length=500, blank=True)
    """Why the last attempt to fetch it failed."""
    attempts = models.PositiveIntegerField(default=0)
    due_at = models.DateTimeField(null=True)
    """When it is fetched next; null once it is there."""

    class Meta:
        constraints = (
            models.UniqueConstraint(fields=("broker", "schema_id"), name="schema_once_per_broker"),
            models.CheckConstraint(
                condition=Q(text="", due_at__isnull=False) | (~Q(text="") & Q(due_at__isnull=True)),
                name="schema_present_or_due",
            ),
        )
        indexes = (models.Index(fields=("due_at",), condition=Q(due_at__isnull=False), name="schema_due"),)
