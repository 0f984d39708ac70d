"""Dramatiq's tasks are read and retried without any settings."""

import sys
from urllib.parse import urlsplit

import pytest

from registry.dead_letters.collection import collecting
from registry.models import DeadLetterSource
from tests import background
from tests.registry.dead_letters.brokers import servers, worlds
from tests.registry.dead_letters.brokers.applications import read_work, wait_for
from tests.registry.dead_letters.brokers.on_call import add_broker, open_dialog, submit
from tests.registry.dead_letters.brokers.on_call import founder as founder

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]


def test_tasks_get_all_their_tries_again_and_are_recognized_if_they_fail(founder, urls, monkeypatch, tmp_path):
    url, queue, log = urls[servers.run_rabbitmq], worlds.generate_name().replace(".", "-"), tmp_path / "shop.log"
    login = urlsplit(url).netloc.rpartition("@")[0]
    monkeypatch.setenv("BROKER_TESTS", login)
    command = [sys.executable, "-u", "-m", "tests.tools.shop_actors", url, queue, str(tmp_path)]

    def collect(count):
        wait_for(lambda: collecting.collect(source.pk) == 0 and source.letters.count() == count)

    def retry():
        submit(founder, open_dialog(founder, group=billing.pk), "retry", act="send")
        assert background.drive_redrives() == 2

    with servers.run_server(command, log, is_ready=lambda: log.exists() and "started" in log.read_text()):
        queues = add_broker(founder, kind="rabbitmq", url=url.replace(f"{login}@", ""), credentials="env:BROKER_TESTS")
        submit(founder, queues, "pick", place=f"{queue}.XQ", place_kind="classic", team="Shop", act="take_over")
        source = DeadLetterSource.objects.get()
        collect(3)
        billing, shipping = source.groups.order_by("-letters")
        assert (billing.title, billing.location) == ("ConnectionError", "shop_actors.py charge")
        assert (shipping.title, shipping.consumer) == ("KeyError", queue)
        assert [letter.attempts for letter in billing.dead_letters.all()] == [3, 3]

        retry()
        collect(5)
        assert log.read_text().count("tried A-1040\n") == 6
        lineage = billing.dead_letters.order_by("pk").values_list("state", "redrive_count")
        assert list(lineage) == [("returned", 0)] * 2 + [("open", 1)] * 2

        (tmp_path / "repaired").touch()
        retry()
        wait_for(lambda: len(read_work(log)) == 2)
        collect(5)
    assert read_work(log) == ["billed A-1040", "billed A-1041"]
