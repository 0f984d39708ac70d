"""Reads the week before a server was connected, so that the lists are full at once. It goes from old to new.

`server.past` holds the progress: `until` is the end of that week, `step` the next index of `STEPS`, and `complete_s`
the time since which all steps were complete. It is empty once the week is read.
"""

import time
from datetime import UTC, datetime, timedelta
from itertools import pairwise

from django.db import transaction

from registry.models import TelemetryServer
from registry.monitoring.observations import comparing, reading
from registry.monitoring.promql import Client, ServerError
from registry.support.validation import truncate
from registry.telemetry.current import WINDOW_S

HOURS_AGO = (*range(174, 24, -6), *range(24, -1, -1))
"""The boundaries of the steps: six hours each, and single hours for the last day.

They reach one step beyond a week, so that a whole week without calls can be proved.
"""
STEPS = list(pairwise(HOURS_AGO))
MAX_RUN_S = 15


def list_due_servers() -> list[int]:
    return list(TelemetryServer.objects.filter(past__has_key="until").values_list("pk", flat=True))


def read_due(server_id: int) -> None:
    """Continue for a few seconds, so that other tasks get their turn."""
    deadline = time.monotonic() + MAX_RUN_S
    for server in TelemetryServer.objects.filter(pk=server_id):
        while "until" in server.past and time.monotonic() < deadline and _read_step(server):
            if not server.past:
                # The pages stop warning now, so their figures must include the past.
                comparing.compare()


def _read_step(server: TelemetryServer) -> bool:
    """Return whether the step was stored. A server that fails is asked again with the next run."""
    past, number = server.past, server.past.get("step", 0)
    start_s, end_s = (past["until"] - 3_600 * hours for hours in STEPS[number])
    step = reading.Reading(datetime.fromtimestamp(end_s, UTC), end_s - start_s, is_past=True)
    unchanged = TelemetryServer.objects.filter(pk=server.pk, past=past)
    try:
        reading.fetch_sources(Client(server, end_s), server, step)
        with transaction.atomic():
            if (locked_server := unchanged.select_for_update(no_key=True).first()) is None:
                return False
            reading.store_summaries(locked_server, step)
            # Data may begin anywhere in its first step.
            complete_s = None
            if step.is_complete:
                complete_s = past.get("complete_s") or end_s
            progress = {"step": number + 1, "percent": 100 * (number + 1) // len(STEPS), "complete_s": complete_s}
            server.past = {"until": past["until"], **progress} if number + 1 < len(STEPS) else {}
            since = locked_server.complete_since
            if not server.past and complete_s and since and since <= step.at + timedelta(seconds=WINDOW_S + 1):
                since = datetime.fromtimestamp(complete_s, UTC)
            unchanged.update(past=server.past, complete_since=since)
    except ServerError as error:
        unchanged.update(past=past | {"problem": truncate(str(error), 500)})
        return False
    return True
