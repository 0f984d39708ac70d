"""The queues of tasks, and how to start a task before its next regular run."""

import functools
import logging

from celery import Celery
from django.conf import settings

log = logging.getLogger(__name__)

OWN = "celery"
"""Work that only needs PostgreSQL and Valkey. Older versions send every task to this queue."""
DELIVERIES = "deliveries"
BROKERS = "brokers"
REQUESTS = "requests"


def wake_worker(task: str) -> None:
    """Start a task now. If this fails, its work is only delayed, because beat starts it too."""
    try:
        _get_sender_app().send_task(task, retry=False, ignore_result=True)
    except Exception:
        log.warning("could not wake a worker; %s runs at its next regular time", task, exc_info=True)


@functools.cache
def _get_sender_app() -> Celery:
    """Return a Celery app that only sends, and fails fast so that saving isn't delayed."""
    app = Celery("sender", set_as_current=False)
    app.config_from_object(settings, namespace="CELERY")
    fail_fast_options = {
        "max_retries": 1,
        "interval_start": 0,
        "interval_step": 0,
        "socket_connect_timeout": 1,
        "socket_timeout": 1,
    }
    app.conf.broker_transport_options = {**app.conf.broker_transport_options, **fail_fast_options}
    app.conf.broker_connection_timeout = 1
    return app
