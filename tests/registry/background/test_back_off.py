"""A destination that fails is paused in background tasks, and nowhere else."""

import threading
import time

import pytest

from registry.background import back_off, turns
from registry.dead_letters import brokers
from registry.dead_letters.connecting import connections
from tests import letters
from tests.faults.neighbours.servers import Server

pytestmark = [pytest.mark.usefixtures("empty_cache"), pytest.mark.quick]


def test_the_pause_doubles_up_to_a_minute():
    assert [back_off.compute_pause_s(count) for count in (1, 2, 3, 4, 5, 10_000)] == [5, 10, 20, 40, 60, 60]


def test_only_tasks_wait_for_the_pause():
    with back_off.enforce():
        back_off.record_failure("one", "It hangs.")
        assert (back_off.find_problem("one"), back_off.find_problem("another")) == ("It hangs.", "")
    assert back_off.find_problem("one") == ""


def test_one_task_tries_after_the_pause_and_the_others_wait_for_its_result(monkeypatch):
    monkeypatch.setattr(back_off, "FIRST_PAUSE_S", 0)
    with back_off.enforce():
        back_off.record_failure("one", "It hangs.")
        assert [back_off.find_problem("one"), back_off.find_problem("one")] == ["", ""]
    with back_off.enforce():
        assert back_off.find_problem("one") == "It hangs."
        back_off.forget("one")
        assert back_off.find_problem("one") == ""


def test_a_broker_that_is_down_is_asked_once_for_all_its_places(catalog):
    server = Server(behaviour="nonsense")
    broker = letters.create_broker(
        catalog.environments["staging"], kind="rabbitmq", url=f"amqp://127.0.0.1:{server.port}"
    )
    errors = set()
    with back_off.enforce():
        for place in ("first", "second", "third"):
            with pytest.raises(brokers.Unreachable) as error, connections.open(broker, place):
                pass
            errors.add(str(error.value))
    server.close()
    assert (server.connection_count, len(errors)) == (1, 1)


def test_a_problem_of_one_place_does_not_pause_its_broker(catalog, settings):
    broker = letters.create_broker(catalog.environments["staging"], url=settings.REDIS_URL)
    with back_off.enforce():
        with pytest.raises(brokers.Unreachable), connections.open(broker, "first"):
            raise brokers.Unreachable("A partition has no leader.")
        with connections.open(broker, "") as client:
            assert isinstance(client.list_places(), list)


def test_work_runs_alone_and_learns_of_a_request_that_it_missed():
    runs = []

    def work():
        runs.append("first")
        other = threading.Thread(target=turns.run_alone, args=("mail", lambda: runs.append("second")))
        other.start()
        other.join()

    assert turns.run_alone("mail", work) is True
    assert turns.run_alone("mail", lambda: runs.append("third")) is False
    assert runs == ["first", "third"]


@pytest.mark.long("authoring")
def test_the_lock_outlasts_its_lifetime_while_the_work_runs(monkeypatch):
    monkeypatch.setattr(turns, "LOCK_S", 1)
    runs = []

    def work():
        time.sleep(1.5)
        turns.run_alone("mail", lambda: runs.append("second"))

    turns.run_alone("mail", work)
    assert runs == []
