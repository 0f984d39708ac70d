"""The Celery application for the worker."""

import gc
import os

from celery import Celery
from celery.signals import worker_before_create_process, worker_init, worker_process_init

from registry.background import queues
from server import tracing
from server.worker_steps import Heartbeat, Reserve, StandIns

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
# Django's checks import all views, which tasks don't need. `migrate` runs the same checks.
os.environ.setdefault("CELERY_SKIP_CHECKS", "1")

app = Celery("registry")
app.config_from_object("django.conf:settings", namespace="CELERY")
app.autodiscover_tasks()
app.steps["worker"].update((Heartbeat, Reserve, StandIns))


@worker_init.connect  # type: ignore[untyped-decorator]
def make_room(**_: object) -> None:
    """Drop the oldest tasks, because a worker can't connect to a Valkey that is out of memory."""
    queues.drop_oldest_tasks()


@worker_before_create_process.connect  # type: ignore[untyped-decorator]
def share_memory(**_: object) -> None:
    """Hide the loaded modules from the garbage collector, whose writes would copy them into each child."""
    gc.freeze()


@worker_process_init.connect  # type: ignore[untyped-decorator]
def trace_tasks(**_: object) -> None:
    tracing.start("registry-worker")
