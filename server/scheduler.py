"""Beat's scheduler. It measures intervals on the monotonic clock and stores nothing, so no clock jump stops it."""

from contextlib import suppress
from pathlib import Path
from time import monotonic
from typing import Any

from celery import beat

from registry.background import heartbeats, queues

FIRST_RUN_WITHIN_S = 300
"""An hourly task would otherwise never run in a process that is restarted more often."""
RETRY_AFTER_S = 5.0


class Scheduler(beat.Scheduler):  # type: ignore[misc]
    def __init__(self, *arguments: Any, schedule_filename: str, **options: Any) -> None:
        self.probe_file = Path(schedule_filename)
        self.due_at: dict[str, float] = {}
        super().__init__(*arguments, **options)

    def setup_schedule(self) -> None:
        self.update_from_dict(self.app.conf.beat_schedule)
        for name, entry in self.schedule.items():
            self.due_at[name] = monotonic() + min(entry.schedule.seconds, FIRST_RUN_WITHIN_S)

    def tick(self) -> float:
        """Send the task that is due first, or return the seconds until then."""
        entry = self.schedule[min(self.due_at, key=self.due_at.__getitem__)]
        wait_s = self.due_at[entry.name] - monotonic()
        if wait_s > 0:
            return wait_s
        try:
            self.apply_async(entry, advance=False)
        except beat.SchedulingError as error:
            heartbeats.valkey_log.error("tasks wait for Valkey: %s", error)
            queues.drop_oldest_tasks()
            return RETRY_AFTER_S
        if entry.task == "registry.tasks.keep_time":
            queues.drop_oldest_tasks()
            heartbeats.record(heartbeats.BEAT)
        self.due_at[entry.name] = monotonic() + entry.schedule.seconds
        return 0

    def sync(self) -> None:
        """Celery calls this every three minutes. A full disk must not stop the tasks that free it."""
        with suppress(OSError):
            self.probe_file.touch()
