"""How far consumer groups are behind, as brokers report it."""

from django.db import models

from .brokers import Broker


class ConsumerLag(models.Model):
    """The messages of a topic that one consumer group has not finished."""

    broker = models.ForeignKey(Broker, on_delete=models.CASCADE, related_name="+", db_index=False)
    topic = models.CharField(max_length=300)
    consumer_group = models.CharField(max_length=300)
    messages = models.PositiveBigIntegerField(null=True)
    """Null if the broker doesn't know the group, or can't be reached."""
    counted_at = models.DateTimeField()

    class Meta:
        constraints = (models.UniqueConstraint(fields=("broker", "topic", "consumer_group"), name="consumer_lag_once"),)
