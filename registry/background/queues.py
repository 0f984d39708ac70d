"""The queues of tasks, and how to start a task before its next regular run."""

import functools

import redis
from celery import Celery
from django.conf import settings

from registry.background import heartbeats

OWN = "celery"
"""Work that only needs PostgreSQL and Valkey. It also gets the tasks of queues that no worker reads."""
DELIVERIES = "deliveries"
BROKERS = "brokers"
REQUESTS = "requests"

CALLS_SERVER = "calls_server"
"""The header of a task that calls another server, in whichever queue it is."""
UNREAD_AFTER_S = 30
MAX_WAITING = 1_000
"""The tasks that a queue keeps. They take about a megabyte."""


def choose(queue: str) -> str:
    """Return this queue if a worker reads it, or else the one that every installation reads."""
    heartbeat = heartbeats.name_queue(queue)
    age_s = heartbeats.load_ages_s([heartbeat]).get(heartbeat)
    if age_s is None or age_s > UNREAD_AFTER_S:
        return OWN
    return queue


def name_urgent(queue: str) -> str:
    """Return the queue for the urgent tasks of this one. A worker reads it even while long work holds up the others."""
    return f"{queue}.urgent"


def drop_oldest_tasks() -> None:
    """Keep the queues from filling Valkey, where tasks never expire. Their work stays in PostgreSQL."""
    prefix = settings.CELERY_BROKER_TRANSPORT_OPTIONS["global_keyprefix"]
    try:
        with redis.Redis.from_url(settings.REDIS_URL, socket_connect_timeout=2, socket_timeout=2) as valkey:
            # A full Valkey accepts this command, but no transaction.
            for queue in settings.CELERY_TASK_QUEUES:
                for name in (queue, name_urgent(queue)):
                    valkey.ltrim(f"{prefix}{name}", 0, MAX_WAITING - 1)
    except redis.RedisError:
        heartbeats.valkey_log.warning("old tasks were not dropped: Valkey does not answer")


def wake_worker(task: str) -> None:
    """Start a task now. If this fails, its work is only delayed, because beat starts it too."""
    try:
        _get_sender_app().send_task(task, retry=False, ignore_result=True)
    except Exception as error:
        heartbeats.valkey_log.warning("could not wake a worker; %s runs at its next regular time: %s", task, error)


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
