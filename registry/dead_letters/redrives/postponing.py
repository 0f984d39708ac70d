"""Whether a consumer may still hold a message that RabbitMQ counts as finished.

An SDK that can't reach its database moves each message to a wait queue, again and again, and says so in its reports.
"""

from django.utils import timezone

from registry.brokers import BROKERS
from registry.models import DeadLetterSource
from registry.models.monitoring.messages import load_running_consumers

NOTE = "A consumer reports that it puts messages off, so this one may be in a wait queue."


def may_hold_messages(source: DeadLetterSource) -> bool:
    if source.integration_id is None or not BROKERS[source.broker.kind].has_management_api:
        return False
    now = timezone.now()
    consumers = load_running_consumers([source.integration_id], source.broker.environment, now)[source.integration_id]
    return any(own.stuck_seconds or own.is_recent(now) for own in consumers.postponements)
