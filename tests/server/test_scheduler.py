"""Beat keeps its own time, and needs no state."""

from collections import Counter
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from celery import Celery

from server import scheduler
from server.settings import schedule_every


@pytest.fixture
def beat(tmp_path, monkeypatch):
    beat = SimpleNamespace(seconds=0.0, jump=timedelta(), file=tmp_path / "beat-schedule")
    beat.file.write_text("what another release left")
    monkeypatch.setattr(scheduler, "monotonic", lambda: beat.seconds)
    app = Celery(broker="memory://", set_as_current=False, fixups=[])
    app.now = lambda: datetime.now(UTC) + beat.jump
    app.conf.beat_schedule = {"often": schedule_every(10.0, "often"), "hourly": schedule_every(3_600.0, "hourly")}
    running = scheduler.Scheduler(app, schedule_filename=str(beat.file))

    def count_tasks(until_s):
        while beat.seconds <= until_s:
            beat.seconds += running.tick()
        with app.connection_for_read() as connection, connection.SimpleQueue("celery", no_ack=True) as queue:
            return Counter(queue.get().headers["task"].rpartition(".")[2] for _ in range(queue.qsize()))

    beat.count_tasks = count_tasks
    return beat


@pytest.mark.parametrize("hours", [-2, 0, 2])
def test_a_jump_of_the_clock_changes_nothing(beat, hours):
    assert beat.count_tasks(until_s=30) == {"often": 3}
    beat.jump = timedelta(hours=hours)
    assert beat.count_tasks(until_s=60) == {"often": 3}


@pytest.mark.long("servers")
def test_frequent_restarts_do_not_starve_a_rare_task(beat):
    assert beat.count_tasks(until_s=300)["hourly"] == 1
    assert beat.count_tasks(until_s=3_890)["hourly"] == 0
    assert beat.count_tasks(until_s=3_900)["hourly"] == 1


def test_the_file_is_touched_for_the_probes(beat):
    beat.file.unlink()
    beat.count_tasks(until_s=10)
    assert beat.file.exists()


def test_tasks_are_sent_although_the_file_cannot_be_written(beat):
    beat.file.unlink()
    beat.file.symlink_to("missing/file")
    assert beat.count_tasks(until_s=20) == {"often": 2}
