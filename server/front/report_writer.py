"""Gathers the reports that the front has accepted, and stores many in one transaction.

Every instance reports regularly, and a commit for each report would keep the database busy.
"""

import asyncio
import logging
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

from registry.delivery.feed import connect
from registry.delivery.release_loading import Database
from registry.delivery.report_store import Allotments, store_reports
from registry.delivery.reports import Report

log = logging.getLogger(__name__)

GATHER_S = 0.2
"""The time between two writes, unless the first one left reports waiting."""
MAX_BATCH_SIZE = 1_000
Waiting = tuple[Report, "asyncio.Future[Allotments | None]"]


class ReportWriter:
    """Writes from its own thread, so that a slow database doesn't hold up settings. Other methods run in the event
    loop.
    """

    def __init__(self, database_url: str, interval_s: int) -> None:
        self.database_url = database_url
        self.interval_s = interval_s
        self._waiting: list[Waiting] = []
        self._task: asyncio.Task[None] | None = None
        self._thread = ThreadPoolExecutor(1, thread_name_prefix="reports")
        self._database: Database | None = None
        self._is_failing = False

    async def store(self, report: Report) -> Allotments | None:
        """Return the instance's shares once its report is committed, or None if it couldn't be stored."""
        loop = asyncio.get_running_loop()
        outcome: asyncio.Future[Allotments | None] = loop.create_future()
        self._waiting.append((report, outcome))
        if self._task is None or self._task.done():
            self._task = loop.create_task(self._write_waiting())
        return await outcome

    def stop(self) -> None:
        if self._task:
            self._task.cancel()
        self._thread.submit(self._disconnect)
        self._thread.shutdown()

    async def _write_waiting(self) -> None:
        loop = asyncio.get_running_loop()
        while batch := self._take_batch():
            next_at = loop.time() + (0 if self._waiting else GATHER_S)
            answers = await loop.run_in_executor(self._thread, self._write, [report for report, _ in batch])
            for index, (_, outcome) in enumerate(batch):
                if not outcome.done():
                    outcome.set_result(None if answers is None else answers[index])
            await asyncio.sleep(next_at - loop.time())

    def _take_batch(self) -> list[Waiting]:
        """Take the oldest reports. A second report of the same instance waits for the next batch."""
        batch: dict[tuple[str, str, str], Waiting] = {}
        later = []
        for report, outcome in self._waiting[:MAX_BATCH_SIZE]:
            key = (report.system, report.environment, report.instance)
            if key in batch:
                later.append((report, outcome))
            else:
                batch[key] = (report, outcome)
        self._waiting[:MAX_BATCH_SIZE] = later
        return list(batch.values())

    def _write(self, reports: list[Report]) -> list[Allotments] | None:
        try:
            self._database = self._database or connect(self.database_url)
            with self._database.transaction(), self._database.cursor() as cursor:
                answers = store_reports(cursor, reports, datetime.now(UTC), self.interval_s)
        except Exception as error:  # whatever it is, a web process answers each report as it would without the front
            if not self._is_failing:
                log.warning("reports are passed to the web processes: %s", type(error).__name__)
            self._is_failing = True
            self._disconnect()
            return None
        self._is_failing = False
        return answers

    def _disconnect(self) -> None:
        if self._database is not None:
            self._database.close()
        self._database = None
