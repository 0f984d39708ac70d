"""What the main process of a worker does besides handing out tasks."""

import time
from pathlib import Path
from typing import Any

from celery import bootsteps
from celery.worker import state

from registry.services.background import heartbeats, queues

WAITING_AFTER_S = 0.5
"""A task that calls another server is taken to be waiting for it after this time."""
LATE_AFTER_S = 0.5
"""If two looks at the tasks are this far apart, the worker is short of processor time."""
MAX_STAND_INS = 32
UNNEEDED_AFTER_S = 30.0


class RepeatedStep(bootsteps.StartStopStep):  # type: ignore[misc]
    requires = ("celery.worker.components:Timer", "celery.worker.components:Pool")
    interval_s: float
    repetition: Any = None

    def start(self, worker: Any) -> None:
        self.repetition = worker.timer.call_repeatedly(self.interval_s, self.run, (worker,))

    def close(self, worker: Any) -> None:
        if self.repetition:
            self.repetition.cancel()

    def run(self, worker: Any) -> None:
        raise NotImplementedError


class Heartbeat(RepeatedStep):
    """Records which queues have a worker, for the self-check and for choosing a task's queue."""

    interval_s = 5.0

    def start(self, worker: Any) -> None:
        super().start(worker)
        self.run(worker)

    def run(self, worker: Any) -> None:
        heartbeats.record(*map(heartbeats.name_queue, worker.app.amqp.queues.consume_from))


class StandIns(RepeatedStep):
    """When all processes are busy, adds one for each task that waits for another server, and removes it later.

    Celery's own autoscaler would also fork for every burst of short tasks, which beat sends every few seconds.
    """

    interval_s = 0.2
    count = 0
    needed_at = 0.0
    looked_at = 0.0

    def include_if(self, worker: Any) -> bool:
        return hasattr(worker.pool_cls, "Pool") and not worker.autoscale

    def run(self, worker: Any) -> None:
        is_late = time.monotonic() - self.looked_at > LATE_AFTER_S
        self.looked_at = time.monotonic()
        waiting_count = min(sum(map(_is_waiting, state.active_requests)), MAX_STAND_INS)
        is_full = len(state.reserved_requests) >= worker.pool.num_processes
        if waiting_count >= self.count:
            self.needed_at = time.monotonic()
        if is_full and waiting_count > self.count and not is_late:
            self._add(worker, waiting_count - self.count)
        elif time.monotonic() - self.needed_at > UNNEEDED_AFTER_S and _can_remove_process(worker):
            self._remove_one(worker)

    def _add(self, worker: Any, count: int) -> None:
        self.count += count
        worker.pool.grow(count)
        worker.pool.maintain_pool()
        _update_prefetch(worker, count)

    def _remove_one(self, worker: Any) -> None:
        self.count -= 1
        # The next one goes a second later, when this one has ended.
        self.needed_at = time.monotonic() - UNNEEDED_AFTER_S + 1
        worker.pool.shrink(1)
        _update_prefetch(worker, -1)


def _is_waiting(request: Any) -> bool:
    if not request.request_dict.get(queues.CALLS_SERVER):
        return False
    return time.time() - request.time_start > WAITING_AFTER_S and _is_asleep(request.worker_pid)


def _is_asleep(pid: int) -> bool:
    """Whether the process is sleeping. If it is busy or waits for the processor, another process wouldn't help.

    Only Linux reports this. Elsewhere, the process is assumed to sleep.
    """
    try:
        return b"State:\tS" in Path(f"/proc/{pid}/status").read_bytes()
    except OSError:
        return True


def _can_remove_process(worker: Any) -> bool:
    """A process looks idle until it confirms its task, so none is removed while a task is on its way."""
    active_count = len(state.active_requests)
    return len(state.reserved_requests) == active_count and active_count < worker.pool.num_processes


def _update_prefetch(worker: Any, change: int) -> None:
    """Change how many tasks the worker reserves, in the same way as Celery's command pool_grow."""
    worker.consumer._update_prefetch_count(change)
