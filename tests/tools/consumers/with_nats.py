"""A pull consumer with `max_deliver`, and a stream of its advisories."""

import asyncio
import json

import nats
from nats.js.api import ConsumerConfig

from tests.tools.consumers.billing import NAME, URL, bill, start_publishing


async def main():
    loop, stream = asyncio.get_running_loop(), (await nats.connect(URL)).jetstream()
    await stream.add_stream(name=NAME, subjects=[f"{NAME}.>"])
    await stream.add_stream(name=f"{NAME}-dlq", subjects=[f"$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.{NAME}.*"])
    subscription = await stream.pull_subscribe(f"{NAME}.>", "billing", config=ConsumerConfig(max_deliver=3))

    def publish(order):
        asyncio.run_coroutine_threadsafe(stream.publish(f"{NAME}.placed", json.dumps(order).encode()), loop)

    start_publishing(publish)
    while True:
        try:
            [message] = await subscription.fetch()
        except TimeoutError:
            continue
        try:
            await asyncio.to_thread(bill, json.loads(message.data))
        except LookupError:
            await message.nak()
        else:
            await message.ack()


asyncio.run(main())
