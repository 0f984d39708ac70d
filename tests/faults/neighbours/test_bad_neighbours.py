"""A server that hangs, refuses or answers nonsense holds up no other work. The working servers are the judges."""

import time

import pytest

from tests.database import database_url
from tests.faults.neighbours.world import MAIL_COUNT, run_world, wait_until

pytestmark = [pytest.mark.faults, pytest.mark.django_db(transaction=True)]
REPORTED_WITHIN_S = 120


@pytest.mark.long("kills")
@pytest.mark.parametrize(
    "behaviour", ["hang", *(pytest.param(name, marks=pytest.mark.long("kills")) for name in ("refuse", "nonsense"))]
)
def test_other_work_goes_on_while_every_kind_of_server_fails(behaviour, tmp_path):
    with run_world(tmp_path, database_url()) as world:
        world.add_bad_neighbours(behaviour)
        deadline = time.monotonic() + REPORTED_WITHIN_S
        unreported_kinds = True
        while unreported_kinds:
            for work in world.list_other_work().values():
                work()
            unreported_kinds = world.list_unreported_kinds()
            assert time.monotonic() < deadline, unreported_kinds
            time.sleep(1)

        mail_server = world.bad["mail"]
        assert mail_server.connection_count < MAIL_COUNT, "each e-mail was tried, without a pause for the server"
        if behaviour != "refuse":
            assert [kind for kind, server in world.bad.items() if not server.connection_count] == []
        mail_server.behave("work")
        world.deliver_mail()
        wait_until(lambda: sum(b"Subject: Waits" in mail for mail in mail_server.messages) == MAIL_COUNT, "old e-mails")


@pytest.mark.long("kills")
def test_worker_of_the_queue_celery_does_all_the_work(tmp_path):
    with run_world(tmp_path, database_url(), ["--queues", "celery"]) as world:
        world.add_bad_neighbours("hang")
        for work in world.list_other_work().values():
            work()
