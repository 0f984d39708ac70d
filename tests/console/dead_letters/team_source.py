"""A team's source on a real Valkey."""

import json
import os
from typing import Any

import pytest
from django.conf import settings

from registry.dead_letters.collection import first_look
from registry.models import DeadLetterSource, Team
from tests import letters
from tests.registry.dead_letters.redrives import redriving

TOPIC = f"orders.events.{os.getpid()}"
DEAD, RETRY = f"{TOPIC}.dead", f"{TOPIC}.billing-retry"


@pytest.fixture
def valkey():
    client = redriving.create_stream().client
    client.xgroup_create(TOPIC, "billing")
    client.xgroup_create(RETRY, "billing", mkstream=True)
    for number, (origin, group) in enumerate(
        [(TOPIC, "billing"), (TOPIC, "billing"), (TOPIC, "mail"), ("refunds", "")]
    ):
        failure: dict[Any, Any] = {"kafka_dlt-original-topic": origin, "kafka_dlt-original-consumer-group": group}
        client.xadd(
            DEAD, {"body": json.dumps({"order": number, "email": "pat@example.com"}), "ce_type": "placed", **failure}
        )
    yield client
    client.delete(TOPIC, DEAD, RETRY)
    client.close()


@pytest.fixture
def broker(catalog, valkey):
    return letters.create_broker(catalog.environments["production"], slug="valkey", url=settings.REDIS_URL)


@pytest.fixture
def source(broker, paul):
    team_source = first_look.add_source(Team.objects.get(slug="payments"), broker, place=DEAD, by=paul)
    DeadLetterSource.objects.update(read_through_at=redriving.get_future_time(2))
    return team_source
