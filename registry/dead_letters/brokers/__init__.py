"""The clients of the message brokers that dead letters are read from and sent to. Each is imported on demand."""

from importlib import import_module

from .base import (
    ATTEMPT,
    ELSEWHERE,
    MAX_BYTES,
    MESSAGE_ID,
    Broker,
    BrokerBusy,
    BrokerError,
    BrokerMessage,
    Headers,
    IdKind,
    ListedQueue,
    LoginRefused,
    MessageBatch,
    Mode,
    NoSuchQueue,
    OutgoingMessage,
    QueueAddress,
    QueueBusy,
    SendingForbidden,
    SendOutcome,
    SendStatus,
    Unreachable,
    UnsupportedOperation,
    Value,
    get_header,
    to_text,
)
from .description import Description
from .kafka_description import KAFKA
from .nats_description import NATS
from .rabbitmq_description import RABBITMQ
from .redis_streams_description import REDIS_STREAMS
from .sqs_description import SQS

BROKERS = {"kafka": KAFKA, "nats": NATS, "rabbitmq": RABBITMQ, "redis-streams": REDIS_STREAMS, "sqs": SQS}


def connect(broker: str, place: QueueAddress) -> Broker:
    """Open a connection to `place`. Raises KeyError if the broker isn't in BROKERS, and BrokerError if it can't be
    reached.
    """
    module, _, name = BROKERS[broker].client.rpartition(".")
    client: Broker = getattr(import_module(f".{module}", __name__), name)(place)
    return client
