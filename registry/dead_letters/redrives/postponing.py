"""Whether a consumer may still hold a message that RabbitMQ counts as finished.

An SDK that can't reach its database moves each message to a wait queue, again and again, and says so in its reports.
"""

from django.utils import timezone

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.designs import list_naming_topics
from registry.models import DeadLetterSource
from registry.models.monitoring.messages import load_running_consumers

NOTE = "A consumer reports that it puts messages off, so this one may be in a wait queue."


def may_hold_messages(source: DeadLetterSource) -> bool:
    """Whether the source is on RabbitMQ, and a consumer of its designs is stuck or has lately put messages off."""
    if not BROKERS[source.broker.kind].has_management_api:
        return False
    # The consumers of each design that names the queue give up messages there.
    integration_ids = {topic.integration.pk for topic in list_naming_topics(source.broker, source.place)}
    if source.integration_id:
        integration_ids.add(source.integration_id)
    now = timezone.now()
    for consumers in load_running_consumers(integration_ids, source.broker.environment, now).values():
        if any(own.stuck_seconds or own.is_recent(now) for own in consumers.postponements):
            return True
    return False
