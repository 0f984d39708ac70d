"""Creates topics."""

from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[attr-defined]


def create_topics(server: str, *names: str, partitions: int = 1, max_bytes: int = 12_000_000) -> None:
    admin = AdminClient({"bootstrap.servers": server, "log_level": 0})
    topics = [NewTopic(name, partitions, 1, config={"max.message.bytes": str(max_bytes)}) for name in names]
    for creation in admin.create_topics(topics).values():
        creation.result(30)
