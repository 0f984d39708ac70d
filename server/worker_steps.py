"""What the main process of a worker does besides handing out tasks."""

import time
from pathlib import Path
from typing import Any

from celery import bootsteps
from celery.worker import state

from registry.background import heartbeats, queues

WAITING_AFTER_S = 0.5
"""A task that calls another server is taken to be waiting for it after this time."""
LATE_AFTER_S = 0.5
"""If two looks at the tasks are this far apart, the worker is short of processor time."""
MAX_STAND_INS = 32
UNNEEDED_AFTER_S = 30.0
LONG_AFTER_S = 2.0
"""Urgent tasks come every five seconds, and expire when the next one is due."""
MAX_RESERVES = 3
"""Urgent tasks can be long too. On a machine that is short of processor time, all are."""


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

    def create(self, worker: Any) -> None:
        self.queue_names = _list_ordinary_queues(worker)

    def start(self, worker: Any) -> None:
        super().start(worker)
        self.run(worker)

    def run(self, worker: Any) -> None:
        heartbeats.record(*map(heartbeats.name_queue, self.queue_names))


class Reserve(RepeatedStep):
    """While long tasks occupy all processes, adds one, and reads only the urgent queues so that it stays free."""

    interval_s = 0.2
    count = 0
    is_holding_back = False

    def create(self, worker: Any) -> None:
        self.queue_names = _list_ordinary_queues(worker)
        for name in self.queue_names:
            urgent_queue = worker.app.amqp.queues[queues.name_urgent(name)]
            worker.app.amqp.queues.select_add(urgent_queue)

    def run(self, worker: Any) -> None:
        is_connected = worker.consumer.blueprint.state == bootsteps.RUN and worker.consumer.task_consumer
        if not is_connected or not _has_fixed_pool(worker):
            return
        long_count = sum(map(_is_long, state.active_requests))
        if long_count >= worker.pool.num_processes and self.count < MAX_RESERVES:
            self._hold_back(worker)
            self.count += 1
            _add_processes(worker, 1)
        elif self.count and _can_remove_process(worker):
            self.count -= 1
            _remove_process(worker)
        elif self.is_holding_back and not self.count:
            self._resume(worker)

    def _hold_back(self, worker: Any) -> None:
        self.is_holding_back = True
        for name in self.queue_names:
            worker.consumer.cancel_task_queue(name)

    def _resume(self, worker: Any) -> None:
        for name in self.queue_names:
            worker.consumer.add_task_queue(name)
        self.is_holding_back = False


class StandIns(RepeatedStep):
    """When all processes are busy, adds one for each task that waits for another server, and removes it later.

    Celery's own autoscaler would also fork for every burst of short tasks, which beat sends every few seconds.
    """

    interval_s = 0.2
    count = 0
    needed_at = 0.0
    looked_at = 0.0

    def include_if(self, worker: Any) -> bool:
        return _has_fixed_pool(worker)

    def run(self, worker: Any) -> None:
        is_late = time.monotonic() - self.looked_at > LATE_AFTER_S
        self.looked_at = time.monotonic()
        waiting_count = min(sum(map(_is_waiting, state.active_requests)), MAX_STAND_INS)
        is_full = len(state.reserved_requests) >= worker.pool.num_processes
        if waiting_count >= self.count:
            self.needed_at = time.monotonic()
        if is_full and waiting_count > self.count and not is_late:
            _add_processes(worker, waiting_count - self.count)
            self.count = waiting_count
        elif time.monotonic() - self.needed_at > UNNEEDED_AFTER_S and _can_remove_process(worker):
            self.count -= 1
            # The next one goes a second later, when this one has ended.
            self.needed_at = time.monotonic() - UNNEEDED_AFTER_S + 1
            _remove_process(worker)


def _list_ordinary_queues(worker: Any) -> list[str]:
    """Return the queues that the worker was started with."""
    names = list(worker.app.amqp.queues.consume_from)
    urgent_names = set(map(queues.name_urgent, names))
    return [name for name in names if name not in urgent_names]


def _has_fixed_pool(worker: Any) -> bool:
    return hasattr(worker.pool_cls, "Pool") and not worker.autoscale


def _is_long(request: Any) -> bool:
    return bool(time.time() - request.time_start > LONG_AFTER_S)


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
    """Whether another process would still be free.

    A process looks idle until it confirms its task, so none is removed while a task is on its way.
    """
    active_count = len(state.active_requests)
    return len(state.reserved_requests) == active_count and active_count + 1 < worker.pool.num_processes


def _add_processes(worker: Any, count: int) -> None:
    """Also reserve more tasks, in the same way as Celery's command pool_grow."""
    worker.pool.grow(count)
    worker.pool.maintain_pool()
    worker.consumer._update_prefetch_count(count)


def _remove_process(worker: Any) -> None:
    worker.pool.shrink(1)
    worker.consumer._update_prefetch_count(-1)
