"""The kinds of brokers for which the same tests run."""

from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import (
    ClassicWorld,
    KafkaWorld,
    NatsWorld,
    QuorumWorld,
    RedisStreamsWorld,
    SqsWorld,
    StreamWorld,
)

WORLDS = {
    "redis-streams": (RedisStreamsWorld, None),
    "nats": (NatsWorld, servers.run_nats),
    "kafka": (KafkaWorld, servers.run_mock_kafka),
    "sqs": (SqsWorld, servers.run_sqs),
    "rabbitmq-quorum": (QuorumWorld, servers.run_rabbitmq),
    "rabbitmq-classic": (ClassicWorld, servers.run_rabbitmq),
    "rabbitmq-stream": (StreamWorld, servers.run_rabbitmq),
}
QUEUES = ["sqs", "rabbitmq-quorum", "rabbitmq-classic"]
