"""Collects 10,000 messages of twelve causes from five brokers, and reads the pages as the person on call. Not part of
the suite: `make test ARGS="-n0 tests/registry/dead_letters/brokers/measure_incident.py"`.
"""

from contextlib import closing

import pytest
from django.urls import reverse

from registry.dead_letters.collection import collecting
from registry.models import DeadLetter, DeadLetterSource, Environment
from tests import landscape, letters
from tests.registry.dead_letters.brokers import servers, worlds

CAUSES = [
    *(("HttpException", f"Status {status} for order {{}}") for status in (404, 409, 429, 500, 503)),
    *(("ValidationException", f"Missing field '{field}' in order {{}}") for field in ("amount", "tenant", "currency")),
    *(("SocketException", f"{problem} after {{}} ms") for problem in ("Connection reset", "Read timed out")),
    ("JsonParseException", "Unexpected character at position {}"),
    ("SQLException", "Deadlock detected in transaction {}"),
]
BROKERS = [
    (worlds.KafkaWorld, servers.run_mock_kafka, 2_460),
    (worlds.QuorumWorld, servers.run_rabbitmq, 2_460),
    (worlds.RedisStreamsWorld, None, 2_460),
    (worlds.NatsWorld, servers.run_nats, 2_500),
    (worlds.SqsWorld, servers.run_sqs, 120),
]


def build_message(number):
    name, text = CAUSES[number % len(CAUSES)]
    headers = {
        "x-original-topic": "orders.events",
        "x-exception-fqcn": name,
        "x-exception-message": text.format(10_000 + number),
    }
    return f'{{"order": "ord{number}x"}}'.encode(), tuple(headers.items()), None, f"id-{number}"


@pytest.mark.parametrize(("kind", "server", "count"), BROKERS)
def test_each_cause_has_its_own_page(kind, server, count, urls, approved, ops, client, monkeypatch):
    with closing(kind(urls[server])) as world:
        place, login = world.place(), world.url.partition("://")[2].rpartition("@")[0]
        monkeypatch.setenv("BROKER_TESTS", login)
        production = Environment.objects.get(slug="production")
        broker = letters.create_broker(
            production,
            kind=world.broker,
            url=world.url.replace(f"{login}@", ""),
            credentials=login and "env:BROKER_TESTS",
        )
        mode = "cursor" if world.is_log else "consume"
        source = letters.create_source(approved, broker, by=ops, place=place.name, place_kind=place.kind, mode=mode)
        world.put(place, *map(build_message, range(count)))
        for _ in range(20):
            if DeadLetter.objects.count() < count:
                DeadLetterSource.objects.update(lease_until=None)
                collecting.collect(source.pk)
    assert DeadLetterSource.objects.get().trouble == ""
    ops.groups.add(landscape.get_group("on-call"))
    client.force_login(ops)
    causes = client.get(reverse("source", args=[source.pk])).context["page"].rows
    assert (len(causes), sum(cause.letters for cause in causes)) == (len(CAUSES), count)
    for cause in causes:
        assert cause.error_class in client.get(reverse("cause", args=[source.pk, cause.pk])).text
    rows = client.get(reverse("letters", args=[source.pk]), {"q": "deadlock"}).context["page"].rows
    assert {row.error_class for row in rows} == {"SQLException"}
