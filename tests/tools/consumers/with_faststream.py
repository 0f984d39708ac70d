"""Two quorum queues behind one exchange. Dead letters are routed by the message's own key."""

import asyncio
from typing import Any

from faststream import FastStream
from faststream.rabbit import QueueType, RabbitBroker, RabbitExchange, RabbitQueue

from tests.tools.consumers.billing import NAME, URL, bill, ship, start_publishing

KEY = "order.placed"
EXCHANGE, DEAD_EXCHANGE = RabbitExchange(NAME), RabbitExchange(f"{NAME}-dlx")
broker = RabbitBroker(URL, logger=None)
app = FastStream(broker)


def build_queue(suffix):
    arguments: Any = {"x-dead-letter-exchange": DEAD_EXCHANGE.name}
    return RabbitQueue(f"{NAME}-{suffix}", QueueType.QUORUM, durable=True, routing_key=KEY, arguments=arguments)


broker.subscriber(build_queue("billing"), EXCHANGE)(bill)
broker.subscriber(build_queue("shipping"), EXCHANGE)(ship)


@app.after_startup
async def publish_orders():
    dead_queue = await broker.declare_queue(RabbitQueue(f"{NAME}-dlq", durable=True))
    await dead_queue.bind(await broker.declare_exchange(DEAD_EXCHANGE), KEY)
    loop = asyncio.get_running_loop()
    start_publishing(
        lambda order: asyncio.run_coroutine_threadsafe(broker.publish(order, exchange=EXCHANGE, routing_key=KEY), loop)
    )


asyncio.run(app.run())
