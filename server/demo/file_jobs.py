"""The demo's jobs that fetch files. They report each one, also those of the time in which the demo didn't run."""

import json
import logging
import time
from datetime import UTC, datetime, timedelta
from urllib.request import ProxyHandler, Request, build_opener

from registry.demo.services import load_file_definition
from registry.design.definitions import due_times
from registry.design.definitions.files import list_examples

LOOK_EVERY_S = 20
log = logging.getLogger(__name__)


def keep_reporting(registry_url: str, token: str, slug: str) -> None:
    definition = load_file_definition(slug)
    timetable = due_times.read(due_times.Timing(definition["schedule"], definition["deadline"]))
    url = f"{registry_url.rstrip('/')}/api/v1/integrations/{slug}/file-deliveries"
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    opener = build_opener(ProxyHandler({}))
    reported_times = set()
    while True:
        now = datetime.now(UTC)
        for run in timetable.list_runs(now - timedelta(days=10), now):
            due_at = run.due_at
            arrived_at = due_at - timedelta(minutes=85 - due_at.toordinal() * 17 % 60)
            if arrived_at > now or arrived_at in reported_times:
                continue
            body = {
                "file_name": list_examples(definition["file_pattern"].replace("{supplier}", "greenfarms"), due_at)[0],
                "arrived_at": arrived_at.isoformat(),
            }
            try:
                opener.open(Request(url, json.dumps(body).encode(), headers), timeout=10).close()  # noqa: S310
            except OSError as error:
                log.warning("A file of %s is reported later: %s", slug, error)
                break
            reported_times.add(arrived_at)
        time.sleep(LOOK_EVERY_S)
