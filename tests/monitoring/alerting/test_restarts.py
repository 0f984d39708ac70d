"""Members of a cluster restart, leave and return. The judge is the list of failures that really happened."""

import random
from dataclasses import dataclass

import pytest

from registry.monitoring.alerting.notifications import list_failing
from tests.monitoring.alerting.readings import Readings

HOUR_S = 3_600


@dataclass
class Process:
    started_at_s: int
    failed: int = 0
    accepted: int = 0


def list_answers(processes):
    answers = []
    for position, process in enumerate(processes):
        lines = [
            f'alertmanager_notifications_failed_total{{integration="slack"}} {process.failed}',
            f'alertmanager_notification_requests_failed_total{{integration="slack"}} {process.failed}',
            f'alertmanager_notification_requests_total{{integration="slack"}} {process.failed + process.accepted}',
            f"alertmanager_cluster_members {len(processes)}",
            f"alertmanager_peer_position {position}",
            f"process_start_time_seconds {process.started_at_s}",
        ]
        answers.append("\n".join(lines))
    return answers


@pytest.mark.parametrize("seed", range(5))
def test_a_failure_is_reported_once_whatever_the_other_members_do(seed):
    draw, readings = random.Random(seed), Readings()
    processes = [Process(number + 1) for number in range(3)]
    failures = 0
    for now_s in range(HOUR_S, 100 * HOUR_S, HOUR_S):
        if draw.random() < 0.4:
            processes[draw.randrange(3)] = Process(now_s - 10)
        # Positions shift, and a member that has already been read may be out of reach.
        draw.shuffle(processes)
        reached = processes[:2] if now_s > HOUR_S and processes[2].started_at_s < now_s - 10 else processes
        reached = draw.choice([reached, processes])
        has_failed = draw.random() < 0.2
        draw.choice(reached).failed += has_failed
        draw.choice(reached).accepted += draw.randrange(3)
        failures += has_failed

        failing = list_failing(readings.read(list_answers(reached), now_s))

        assert any(max(count.retried_until_s, count.next_try_by_s) > now_s for count in failing) == has_failed
    assert failures


def test_what_a_member_counted_before_it_was_first_read_is_no_new_failure():
    readings, process = Readings(last_read_s=HOUR_S), Process(1, failed=1, accepted=900)
    assert not list_failing(readings.read(list_answers([process]), 2 * HOUR_S))
    process.failed += 1
    assert list_failing(readings.read(list_answers([process]), 3 * HOUR_S))
