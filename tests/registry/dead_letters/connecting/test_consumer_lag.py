"""The lag of the consumer groups that design records name, from their brokers to the metrics."""

from typing import Any

import pytest
from django.conf import settings
from django.test import Client
from redis import Redis

from registry.dead_letters.connecting import connections
from registry.models import ConsumerLag, Integration, Person
from registry.models.monitoring import history
from registry.monitoring import sampling
from tests import background, letters
from tests.sample_data import Catalog

TOPIC = "orders.events"


@pytest.fixture
def design_document() -> dict[str, Any]:
    document = letters.build_document()
    changed = {"broker": "streams", "consumer_groups": ["payment-workers", "unknown"]}
    document["topics"] = [topic | changed for topic in document["topics"]]
    return document


@pytest.fixture
def stream() -> Any:
    with Redis.from_url(settings.REDIS_URL) as client:
        client.delete(TOPIC)
        client.xgroup_create(TOPIC, "payment-workers", id="0", mkstream=True)
        for _ in range(3):
            client.xadd(TOPIC, {"body": "{}"})
        yield client
        client.delete(TOPIC)


def measure_lags() -> dict[str, int | None]:
    background.count_lags()
    return dict(ConsumerLag.objects.values_list("consumer_group", "messages"))


@pytest.mark.long("dead_letters")
def test_groups_of_records_in_force_are_counted_and_published(
    approved: Integration, catalog: Catalog, ada: Person, stream: Any, client: Client
) -> None:
    assert measure_lags() == {}, "no broker is connected"
    production = catalog.environments["production"]
    broker = connections.save(
        slug="streams", environment=production, kind="redis-streams", url=settings.REDIS_URL, by=ada
    )
    assert measure_lags() == {"payment-workers": 3, "unknown": None}
    sampling.sample()
    lags = {place.slug: row.get("consumer_lag") for place, row in history.load_last_hour(approved, {}).items()}
    assert lags == {"local": None, "staging": None, "production": 3}
    labels = f'consumer_group="payment-workers",environment="production",integration="{approved.slug}",'
    labels += f'registry_environment="production",topic="{TOPIC}"'
    assert f"registry_consumer_lag{{{labels}}} 3.0" in client.get("/metrics").content.decode()
    stream.delete(TOPIC)
    assert measure_lags() == {"payment-workers": None, "unknown": None}
    type(broker).objects.update(is_active=False)
    assert measure_lags() == {}
