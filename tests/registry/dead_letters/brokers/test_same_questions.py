"""Every broker gets into the same situations. What its consumers received judges the redrive's plan and page."""

import sqlite3
import threading
import time
from collections import Counter
from contextlib import ExitStack, closing, contextmanager
from datetime import timedelta
from functools import partial
from urllib.parse import urlsplit

import pytest
from django.urls import reverse
from django.utils import timezone
from integration_registry import Registry, Unprocessable, schema

from registry.accounts import tokens
from registry.authoring import integrations
from registry.dead_letters.brokers import BROKERS, sqs_receipts
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import results, sending
from registry.models import DeadLetter, Environment, RedriveItem, RedriveJob
from tests import background, letters
from tests.console.browsing import sign_in, text
from tests.registry.dead_letters.brokers import on_call
from tests.registry.dead_letters.brokers.destinations import DESTINATIONS, LIMIT, MISHAPS, NATS_COPIES, read_name
from tests.registry.dead_letters.redrives import redriving

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]
REMOVES, REPLACES = "removes_waiting", "replaces_newer"


@pytest.fixture(scope="module")
def get_server(tmp_path_factory):
    """These servers are killed and filled, so no other file shares them."""
    servers_by_runner = {}
    with ExitStack() as stack:

        def get(run):
            if run not in servers_by_runner:
                servers_by_runner[run] = stack.enter_context(run(tmp_path_factory.mktemp("broker")))
            return servers_by_runner[run]

        yield get


def for_destinations(*further_classes):
    return pytest.mark.parametrize("destination", [*DESTINATIONS, *further_classes], indirect=True)


@pytest.fixture
def destination(request, get_server):
    destination_class = DESTINATIONS.get(request.param, request.param)
    with closing(destination_class(get_server(destination_class.run))) as destination:
        yield destination


@pytest.fixture
def integration(catalog, ann, destination):
    document = redriving.build_document(destination.topic)
    document["topics"][0] |= {"consumer_groups": list(destination.groups), "dead_letter": destination.dead}
    document["topics"][1]["name"] = destination.dead
    return integrations.create(name="Orders to payments", slug="orders-to-payments", document=document, by=ann)


@pytest.fixture
def source(approved, destination, oncall, monkeypatch):
    monkeypatch.setattr(sqs_receipts, "COUNT_DELAY", timedelta(0))
    monkeypatch.setattr(results, "STEADY_TIME", timedelta(0))
    Environment.objects.update(second_person="never")
    server = destination.server
    access = {"url": server.url, "management_url": server.management_url}
    if login := urlsplit(server.url).netloc.rpartition("@")[0]:
        monkeypatch.setenv("BROKER_TESTS", login)
        access |= {"url": server.url.replace(f"{login}@", ""), "credentials": "env:BROKER_TESTS"}
    broker = letters.create_broker(Environment.objects.get(slug="production"), kind=destination.broker, **access)
    fields = {"topic": destination.topic, "place": destination.dead, "read_through_at": None}
    return letters.create_source(approved, broker, by=oncall, **fields, **destination.source_fields)


@pytest.fixture
def browser(source, oncall):
    yield sign_in(oncall)
    assert letters.count_imbalance() == 0


def work_until(is_done):
    deadline = time.monotonic() + 30
    while not is_done():
        assert time.monotonic() < deadline, list(RedriveItem.objects.values_list("state", "note", "broker_note"))
        time.sleep(0.2)
        RedriveJob.objects.update(next_check_at=None, next_send_at=None)
        background.drive_redrives()


def collect(source, count):
    def has_all():
        collecting.collect(source.pk)
        return source.letters.count() >= count

    work_until(has_all)


def redrive(browser, **fields):
    """Confirm the dialog, and let the worker take one turn. Return the redrive and its plan's marks."""
    dialog = on_call.open_dialog(browser)
    page = on_call.submit(browser, dialog, "retry", act="send", **fields)
    assert page.redirect_chain, text(page)
    job = RedriveJob.objects.latest("pk")
    sending.advance(job.pk)
    return job, {check.code: check.mark for check in dialog.context["plan"].checks}


def read_page(browser, job):
    page = browser.get(reverse("redrive", args=[job.pk]))
    return {part.state: part.count for part in page.context["parts"] if part.count}


def count_sent(job):
    return job.items.filter(state="sent").count()


def test_each_broker_is_asked():
    assert {destination.broker for destination in DESTINATIONS.values()} == BROKERS.keys()


@for_destinations(*NATS_COPIES)
def test_a_full_destination_loses_no_waiting_message(destination, source, browser):
    destination.create(is_limited=True)
    live_names, failed_names = [f"live-{number}" for number in range(LIMIT)], ["failed-0", "failed-1"]
    for name in failed_names:
        destination.add_dead_letter(name)
    collect(source, 2)
    destination.fill(live_names)

    job, marks = redrive(browser)
    page_when_full = read_page(browser, job)
    destination.make_room()
    received_names = destination.receive()
    assert received_names[:LIMIT] == live_names
    if destination.when_full == "waits":
        assert (page_when_full, received_names) == ({"waiting": 2}, live_names)

    def has_sent_all():
        received_names.extend(destination.receive())
        return len(received_names) >= LIMIT + count_sent(job) == LIMIT + 2

    work_until(has_sent_all)
    assert received_names == live_names + failed_names
    collecting.collect(source.pk)
    assert source.letters.count() == 2, "A live message has become a dead letter."
    assert marks.get(REMOVES) == ("unknown" if destination.when_full == "unknown" else "met")


@for_destinations(*NATS_COPIES)
def test_a_newer_value_stays(destination, source, browser):
    destination.create(keeps_latest=True)
    destination.publish("old", key=b"order-1")
    assert destination.receive() == ["old"]
    destination.add_dead_letter("old", key=b"order-1")
    destination.publish("new", key=b"order-1")
    collect(source, 1)

    job, marks = redrive(browser)

    if destination.has_latest_values:
        assert (destination.receive(), read_page(browser, job)) == (["new"], {"refused": 1})
        assert (redriving.list_states(source), marks.get(REPLACES)) == (["open"], "attention")
    else:
        assert (destination.receive(), count_sent(job), marks.get(REPLACES)) == (["new", "old"], 1, "met")


@for_destinations()
def test_what_a_restart_has_lost_was_not_taken(destination, source, browser):
    """The registry only asks again when later messages have the positions of the lost ones, and all were taken."""
    destination.create()
    destination.publish("earlier")
    assert destination.receive() == ["earlier"]
    for name in ("lost-0", "lost-1", "kept-0", "kept-1"):
        destination.add_dead_letter(name)
    collect(source, 4)
    destination.settle()
    with destination.server.lose_writes():
        lost_job, marks = redrive(browser, limit="2")
        assert count_sent(lost_job) == 2
    destination.reconnect()
    destination.publish("live-0")
    later_job, _ = redrive(browser)
    destination.publish("live-1")
    # An acknowledgement may be among the lost writes.
    assert [name for name in destination.receive() if name != "earlier"] == ["live-0", "kept-0", "kept-1", "live-1"]

    work_until(lambda: not RedriveItem.objects.filter(read_at=None).exists())
    if not destination.shows_what_was_taken:
        assert marks["no_receipts"] == "attention"
    # A doubt only becomes the result when the consumer has had the time to report.
    RedriveItem.objects.update(settled_at=timezone.now() - timedelta(hours=1))
    work_until(lambda: "unacknowledged" not in read_page(browser, lost_job) | read_page(browser, later_job))

    later_result = "acknowledged" if destination.shows_what_was_taken else "result_unknown"
    assert (read_page(browser, lost_job), read_page(browser, later_job)) == ({"result_unknown": 2}, {later_result: 2})
    assert destination.receive() == []


@pytest.mark.parametrize(("destination", "mishap"), MISHAPS, indirect=["destination"])
def test_only_what_the_consumer_has_received_was_taken(destination, source, browser, mishap):
    """The consumer is stopped during the redrive, and the registry only asks when it has finished a later message."""
    destination.create()
    destination.publish("earlier")
    assert destination.receive() == ["earlier"]
    destination.add_dead_letter("failed")
    collect(source, 1)
    job, _ = redrive(browser)
    assert count_sent(job) == 1
    if mishap:
        getattr(destination, mishap)()
    destination.publish("later")
    received_names = destination.receive()
    assert (received_names[-1], "failed" in received_names) == ("later", not mishap)

    work_until(lambda: not RedriveItem.objects.filter(read_at=None).exists())
    RedriveItem.objects.update(settled_at=timezone.now() - timedelta(hours=1))
    work_until(lambda: "unacknowledged" not in read_page(browser, job))
    assert read_page(browser, job) == {"result_unknown" if mishap else "acknowledged": 1}


@pytest.mark.parametrize("destination", ["nats", "nats-refusing"], indirect=True)
def test_a_full_destination_is_no_fault_of_the_broker(destination, source, browser):
    destination.create(is_limited=True)
    destination.add_dead_letter("failed")
    collect(source, 1)
    destination.fill([f"live-{number}" for number in range(LIMIT)])
    redrive(browser)
    work_until(lambda: RedriveJob.objects.exclude(question="").exists())
    assert RedriveJob.objects.get().get_question_display() == "The destination is full. Are its consumers running?"


class Service:
    """A consumer with the SDK's defaults, and a database of its own."""

    def __init__(self, group, folder):
        self.group, self.file = group, folder / f"{group}.db"
        self.failing_names = set()
        self.handled_names = Counter[str]()
        self.execute(f"{schema()}; CREATE TABLE effects (name text)")

    def execute(self, statements):
        with closing(sqlite3.connect(self.file)) as database:
            database.executescript(statements)

    def handle(self, database, message):
        name = read_name(message.body)
        self.handled_names[name] += 1
        database.execute("INSERT INTO effects VALUES (?)", [name])
        if name in self.failing_names:
            raise Unprocessable("no such customer")

    def list_effects(self):
        with closing(sqlite3.connect(self.file)) as database:
            return sorted(name for (name,) in database.execute("SELECT name FROM effects"))

    @contextmanager
    def run(self, destination, url, token):
        stopping = threading.Event()
        with Registry(url, token, instance=self.group, cache_dir=self.file.with_suffix("")) as registry:
            integration = registry.integration("orders-to-payments", wait_s=30)
            consumer = integration.consumer(self.group, [destination.subscribe(self.group)])
            arguments = (consumer, partial(sqlite3.connect, self.file), self.handle, stopping)
            thread = threading.Thread(target=destination.run_consumer, args=arguments)
            thread.start()
            try:
                yield
            finally:
                stopping.set()
                consumer.stop()
                thread.join()


@pytest.mark.django_db(transaction=True)
@for_destinations()
def test_three_groups_process_each_event_once(destination, source, browser, catalog, ada, live_server, tmp_path):
    system, environment = catalog.systems["payment-service"], source.broker.environment
    _, token = tokens.issue_service(name="shop", system=system, environment=environment, by=ada)
    services = [Service(group, tmp_path) for group in destination.groups]
    billing, *others = services
    destination.create([*destination.groups, "judge"])
    for service in others:
        service.failing_names = {"everywhere"}
    billing.failing_names = {"everywhere", "once", "twice"}
    names = sorted(billing.failing_names)
    letter_count = len(services) + 2

    with ExitStack() as stack:
        for service in services:
            stack.enter_context(service.run(destination, live_server.url, token))
        for name in names:
            destination.publish(name)
        collect(source, letter_count)
        work_until(lambda: all(service.list_effects() == ["once", "twice"] for service in others))
        for service in others:
            service.failing_names = set()
            # Only the mark to skip keeps them from processing the failures of billing again.
            service.execute("DELETE FROM processed_events")
        billing.failing_names = {"twice"}
        dialog = on_call.open_dialog(browser)
        job, _ = redrive(browser, stop_percent="100")
        collect(source, letter_count + 1)
        work_until(lambda: all(service.handled_names["everywhere"] > 1 for service in services))
        work_until(lambda: billing.handled_names["once"] > 1)

    if others:
        assert Counter(destination.receive("judge")) == dict.fromkeys(names, 2)
    else:
        assert "Only the consumer of this queue gets them" in text(dialog)
    assert dialog.context["plan"].events == len(names)
    assert [service.list_effects() for service in services] == [["everywhere", "once"], *[names] * len(others)]
    assert read_page(browser, job) == {"processed": letter_count - 1, "came_back": 1}
    assert set(DeadLetter.objects.values_list("wire_id", flat=True)) == {f"id-{name}" for name in names}
    assert list(DeadLetter.objects.filter(state="open").values_list("parent__wire_id", flat=True)) == ["id-twice"]
