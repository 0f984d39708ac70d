"""The worker's application, with processes that start slowly and tasks that take long."""

import os
import time
import uuid
from pathlib import Path

from celery.signals import worker_process_init

from server.celery import app

FOLDER = Path(os.environ["STATE_DIR"])


@worker_process_init.connect
def start_slowly(**_):
    (FOLDER / f"process-{os.getpid()}").touch()
    time.sleep(float(os.environ.get("START_S", "0")))


@app.task(name="compute")
def compute():
    ends_at = time.monotonic() + 1.2
    while time.monotonic() < ends_at:
        pass
    (FOLDER / "computed").touch()


@app.task(name="occupy")
def occupy(how):
    """Computes or sleeps until the test lets it end."""
    (FOLDER / f"started-{uuid.uuid4()}").touch()
    while not (FOLDER / "end").exists():
        if how == "sleep":
            time.sleep(0.1)
