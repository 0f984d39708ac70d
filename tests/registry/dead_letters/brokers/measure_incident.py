"""Collects 10,000 messages of twelve causes from five brokers, and reads the pages as the person on call. Not part of
the suite: `make test ARGS="-n0 tests/registry/dead_letters/brokers/measure_incident.py"`.
"""

from contextlib import closing

import pytest
from django.urls import reverse

from registry.dead_letters import collecting
from registry.models import DeadLetter, DeadLetterSource, Environment
from tests import landscape, letters
from tests.registry.dead_letters.brokers import servers, worlds

CAUSES = [
    *(("HttpException", f"Status {status} for order {{}}") for status in (404, 409, 429, 500, 503)),
    *(("ValidationException", f"Missing field '{field}' in order {{}}") for field in ("amount", "tenant", "currency")),
    *(("SocketException", f"{what} after {{}} ms") for what in ("Connection reset", "Read timed out")),
    ("JsonParseException", "Unexpected character at position {}"),
    ("SQLException", "Deadlock detected in transaction {}"),
]
BROKERS = [
    (worlds.KafkaWorld, servers.kafka, 2_460),
    (worlds.QuorumWorld, servers.rabbitmq, 2_460),
    (worlds.RedisStreamsWorld, None, 2_460),
    (worlds.NatsWorld, servers.nats, 2_500),
    (worlds.SqsWorld, servers.sqs, 120),
]


def message(number):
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
        broker = letters.broker(
            production,
            kind=world.broker,
            url=world.url.replace(f"{login}@", ""),
            credentials=login and "env:BROKER_TESTS",
        )
        mode = "cursor" if world.is_log else "consume"
        source = letters.source(approved, broker, by=ops, place=place.name, place_kind=place.kind, mode=mode)
        world.put(place, *map(message, range(count)))
        for _ in range(20):
            if DeadLetter.objects.count() < count:
                DeadLetterSource.objects.update(lease_until=None)
                collecting.collect(source.pk)
    assert DeadLetterSource.objects.get().trouble == ""
    ops.groups.add(landscape.group_of("on-call"))
    client.force_login(ops)
    causes = client.get(reverse("source", args=[source.pk])).context["page"].rows
    assert (len(causes), sum(each.letters for each in causes)) == (len(CAUSES), count)
    for each in causes:
        assert each.error_class in client.get(reverse("cause", args=[source.pk, each.pk])).text
    found = client.get(reverse("letters", args=[source.pk]), {"q": "deadlock"}).context["page"].rows
    assert {each.error_class for each in found} == {"SQLException"}
