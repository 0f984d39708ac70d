"""Runs what the manual tells the users of aio-pika."""

import asyncio
import re

import aio_pika
import pytest
from integration_registry.consumers.answers import Answer

from server.places import PROJECT

pytestmark = pytest.mark.long("consumers")


def evaluate_advice(name, argument):
    manual = (PROJECT / "docs/services/consume.md").read_text("utf-8")
    [expression] = re.findall(rf"`((?:int\()?{name}\.[^`]+)`", manual)
    return eval(expression, {name: argument})


def test_a_publish_to_a_missing_queue_raises(rabbitmq):
    async def publish():
        async with await aio_pika.connect(rabbitmq.url) as connection:
            channel = await evaluate_advice("connection", connection)
            await channel.default_exchange.publish(aio_pika.Message(b""), "missing")

    with pytest.raises(aio_pika.exceptions.PublishError):
        asyncio.run(publish())


def test_the_expiration_keeps_its_length():
    expiration = evaluate_advice("answer", Answer("publish", "retry", expiration="1500"))
    assert aio_pika.Message(b"", expiration=expiration).properties.expiration == "1500"
