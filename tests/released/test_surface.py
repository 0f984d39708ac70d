"""Released names remain: routes, fields, commands, variables, metrics, the SDKs and events."""

import json

from server.places import PROJECT
from tests.released.running import LAST_MIGRATIONS
from tests.released.surface import RELEASED_NAMES, RELEASED_TASKS, collect_surface, list_tasks


def test_no_released_name_was_removed():
    released, today = json.loads(RELEASED_NAMES.read_text()), collect_surface()
    assert all(released.values())
    removed = {kind: sorted(set(names) - set(today[kind])) for kind, names in released.items()}
    assert {kind: names for kind, names in removed.items() if names} == {}


def test_each_task_that_a_running_release_may_send_remains():
    last_release_by_task = json.loads(RELEASED_TASKS.read_text())
    sent_tasks = {task for task, release in last_release_by_task.items() if release in LAST_MIGRATIONS}
    assert sent_tasks
    assert sent_tasks - set(list_tasks()) == set()


def test_the_upgrade_steps_name_the_oldest_release_that_may_keep_running():
    oldest = next(iter(LAST_MIGRATIONS))
    assert f"If you run a version before {oldest}, stop" in (PROJECT / "UPGRADING.md").read_text("utf-8")
