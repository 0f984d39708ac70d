"""A Dramatiq application whose two actors share a queue.

Arguments: the broker's URL, the queue's name, and a folder. Billing fails until the folder has a file named repaired.
"""

import signal
import sys
from pathlib import Path

import dramatiq
from dramatiq.brokers.rabbitmq import RabbitmqBroker

url, queue, folder = sys.argv[1:]
broker = RabbitmqBroker(url=url)
dramatiq.set_broker(broker)


@dramatiq.actor(queue_name=queue, max_retries=2, min_backoff=1, max_backoff=2)
def charge(number: str) -> None:
    sys.stdout.write(f"tried {number}\n")
    if not Path(folder, "repaired").exists():
        raise ConnectionError(f"The bank doesn't answer for {number}")
    sys.stdout.write(f"billed {number}\n")


@dramatiq.actor(queue_name=queue, max_retries=1, min_backoff=1, max_backoff=2)
def ship(number: str) -> None:
    raise KeyError(number)


for order_number in ("A-1040", "A-1041"):
    charge.send(order_number)
ship.send("A-1040")
dramatiq.Worker(broker, worker_timeout=50, worker_threads=1).start()
sys.stdout.write("started\n")
signal.pause()
