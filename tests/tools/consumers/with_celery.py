"""A task that retries itself, in a queue whose routing key isn't its name. With `audited`, another queue gets it."""

import sys

from celery import Celery
from celery.exceptions import Reject
from kombu.entity import Exchange, Queue

from tests.tools.consumers.billing import NAME, URL, bill, start_publishing

EXCHANGE = Exchange(NAME, "topic")
DEAD_LETTERING = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": f"{NAME}-dlq"}
app = Celery("shop", broker=URL)
app.conf.update(
    task_acks_late=True,
    task_default_queue=f"{NAME}-billing",
    task_queues=[Queue(f"{NAME}-billing", EXCHANGE, routing_key="invoice.#", queue_arguments=DEAD_LETTERING)],
    worker_enable_remote_control=False,
    worker_redirect_stdouts=False,
)


@app.task(bind=True, name="shop.invoice", max_retries=2)
def invoice(task, order):
    try:
        bill(order)
    except LookupError as error:
        if task.request.retries < 2:
            raise task.retry(countdown=0.2) from error
        raise Reject(error, requeue=False) from error


with app.connection() as connection:
    Queue(f"{NAME}-dlq")(connection).declare()
    if "audited" in sys.argv:
        Queue(f"{NAME}-audit", EXCHANGE, routing_key="invoice.create")(connection).declare()
start_publishing(lambda order: invoice.apply_async([order], routing_key="invoice.create"))
app.worker_main(["worker", "--pool=solo", "--without-gossip", "--without-mingle", "--without-heartbeat"])
