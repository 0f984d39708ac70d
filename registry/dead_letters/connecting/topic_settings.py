"""Asks the brokers in production about the topics that designs name, without side effects."""

import logging
import time
from datetime import UTC, datetime, timedelta

from django.utils import timezone

from registry.dead_letters.brokers import BROKERS, BrokerError, LoginRefused, NoSuchQueue, Unreachable
from registry.dead_letters.connecting import connections
from registry.models import Broker, IndexedTopic, Observation, ObservedTopic
from registry.support.errors import locate_error
from registry.support.validation import truncate

log = logging.getLogger(__name__)

MAX_AGE = timedelta(minutes=10)
MAX_AGE_IF_WRONG = timedelta(seconds=30)
"""Someone may be repairing it, and waits for the page to agree."""
MAX_RUN_S = 30
NEVER = datetime.min.replace(tzinfo=UTC)


def read_due(broker_id: int) -> None:
    """Ask one broker about the topics that were read longest ago, until the time is up."""
    broker = Broker.objects.select_related("environment").filter(pk=broker_id).first()
    if broker is None:
        return
    kinds = _load_designed_kinds(broker)
    stored_topics = ObservedTopic.objects.filter(broker=broker)
    stored_times = dict(stored_topics.values_list("name", "read_at"))
    stored_topics.filter(name__in=stored_times.keys() - kinds.keys()).delete()
    read_times = {name: stored_times.get(name, NEVER) for name in kinds}
    wrong_names = _list_wrong_names(broker)
    deadline = time.monotonic() + MAX_RUN_S
    outage = cause = ""
    for name, read_at in sorted(read_times.items(), key=lambda entry: entry[1]):
        if time.monotonic() > deadline:
            break
        if read_at > timezone.now() - (MAX_AGE_IF_WRONG if name in wrong_names else MAX_AGE):
            continue
        topic = ObservedTopic(broker=broker, name=name, problem=outage, cause=cause, read_at=timezone.now())
        if not outage and not _ask(broker, topic, kinds[name]):
            outage, cause = topic.problem, topic.cause
        columns = ("exists", "partitions", "retention_ms", "consumer_groups", "problem", "cause", "read_at")
        ObservedTopic.objects.bulk_create(
            [topic], update_conflicts=True, unique_fields=("broker", "name"), update_fields=columns
        )


def _list_wrong_names(broker: Broker) -> set[str]:
    """Return the topics that were missing, couldn't be asked about, or differ from a design."""
    unconfirmed = ObservedTopic.objects.filter(broker=broker).exclude(exists=True)
    names = set(unconfirmed.exclude(cause=ObservedTopic.Cause.NOT_LOOKED_UP).values_list("name", flat=True))
    differences = Observation.objects.unaccepted().filter(state=Observation.State.DIFFERENT, consumer="")
    return names | set(differences.filter(environment=broker.environment_id).values_list("subject", flat=True))


def _load_designed_kinds(broker: Broker) -> dict[str, str]:
    if not (broker.is_active and broker.environment.is_production):
        return {}
    kinds: dict[str, str] = {}
    topics = IndexedTopic.objects.in_force() | IndexedTopic.objects.live(broker.environment.slug)
    topics = topics.filter(broker=broker.slug).exclude(name="")
    for name, kind, dead_letter in topics.values_list("name", "kind", "dead_letter"):
        kinds[name] = kind
        if dead_letter:
            kinds.setdefault(dead_letter, kind)
    return kinds


def _ask(broker: Broker, topic: ObservedTopic, kind: str) -> bool:
    """Fill in what the broker reports. Return whether it could be reached."""
    try:
        with connections.open(broker, topic.name) as client:
            topic.partitions = client.count_partitions()
            if topic.partitions is None:
                client.measure_depth()  # fails if the place doesn't exist
            topic.exists = True
            if BROKERS[broker.kind].has_plain_topics:
                topic.consumer_groups = sorted(truncate(name, 300) for name in client.list_readers())
            topic.retention_ms = client.fetch_retention_ms()
    except NoSuchQueue as error:
        # Elsewhere, a design's topic may be an exchange or a subject, which the client doesn't look up.
        if kind == "queue" or BROKERS[broker.kind].has_plain_topics:
            topic.exists = False
        else:
            topic.problem = truncate(f"{error} It may be an exchange or a subject, which isn't looked up.", 500)
            topic.cause = ObservedTopic.Cause.NOT_LOOKED_UP
    except BrokerError as error:
        topic.problem = truncate(str(error), 500)
        if isinstance(error, LoginRefused):
            topic.cause = ObservedTopic.Cause.LOGIN_REFUSED
        return not isinstance(error, Unreachable)
    except Exception as error:
        error_type, location = locate_error(error)
        log.error("%s while asking about the topic %s, at %s", error_type, topic.name, location)
        topic.problem = f"{error_type} while asking the broker. See the worker's log."
    return True
