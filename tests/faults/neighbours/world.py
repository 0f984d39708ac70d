"""Runs a registry with a real worker, and both a failing and a working server of each kind that it calls.

Tests use it to show that one failing server doesn't hold up the work for the others.
"""

import itertools
import os
import signal
import sys
import time
from contextlib import ExitStack, contextmanager
from datetime import timedelta

import redis
from django.conf import settings
from django.db import transaction
from django.utils import timezone

from registry.audit import events
from registry.background import heartbeats, queues
from registry.dead_letters.redrives import jobs
from registry.models import (
    DeadLetterSource,
    DeliveryAttempt,
    FollowedSource,
    MessageSchema,
    OutboxMessage,
    SyntheticCheck,
    TelemetryServer,
    Webhook,
)
from registry.notifications import outbox
from registry.releases import pact_status
from registry.support import sealing
from server.launching.processes import spawn, stop
from server.supervise import PROCESSES
from tests import letters, sample_data, states
from tests.faults.neighbours.servers import EMPTY_PROMETHEUS_ANSWER, Server, answer_http, answer_smtp

BROKER_URLS = {
    "rabbitmq": "amqp://127.0.0.1:{}/%2F",
    "kafka": "kafka://127.0.0.1:{}",
    "nats": "nats://127.0.0.1:{}",
    "redis-streams": "redis://127.0.0.1:{}/0",
    "sqs": "http://127.0.0.1:{}?region=eu-west-1",
}
KINDS = ("mail", "webhook", *BROKER_URLS, "prometheus", "git host", "schema registry", "pact broker", "provider")
SOURCES_PER_BROKER = 3
MAIL_COUNT = 20
WAIT_S = 45
"""Less than the worker would be blocked by the e-mails alone, if it waited for the mail server."""
STARTING_TASKS = (
    *("deliver_outbox", "deliver_webhooks", "harvest", "count_depths", "observe", "read_followed_sources"),
    *("read_pact_brokers", "run_synthetic_checks"),
)


def wait_until(condition, what, seconds=WAIT_S):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"{what}: not within {seconds} s"
        time.sleep(0.01)


def wake(task):
    queues.wake_worker(f"registry.tasks.{task}")


@contextmanager
def run_world(folder, database_url, worker_options=()):
    with ExitStack() as stack:
        world = World(stack)
        world.fill()
        world.start_processes(folder, database_url, worker_options)
        yield world


class World:
    """The servers that the registry calls. A test can make each of those in `bad` fail."""

    def __init__(self, stack):
        self.stack = stack
        self.numbers = itertools.count(1)
        self.bad = {kind: self._add_server(behaviour="refuse") for kind in KINDS if kind != "mail"}
        self.bad["mail"] = self._add_server(answer_smtp())
        self.receiver = self._add_server(answer_http(b"{}"))
        self.prometheus = self._add_server(answer_http(EMPTY_PROMETHEUS_ANSWER))
        self.git_host = self._add_server(answer_http(b"not a description"))
        self.provider = self._add_server(answer_http(b"{}"))
        self.valkey = stack.enter_context(redis.Redis.from_url(settings.REDIS_URL))
        self.bad_sources = []

    def _add_server(self, converse=None, behaviour="work"):
        server = Server(converse, behaviour)
        self.stack.callback(server.close)
        return server

    def fill(self):
        document = letters.build_document(
            testing={"pact": {"broker_url": f"https://127.0.0.1:{self.bad['pact broker'].port}"}}
        )
        [contract] = document["contracts"]
        contract["operations"][0]["responses"] = [{"status": 201}]
        contract["base_urls"] = [
            {"environment": "production", "url": f"https://127.0.0.1:{self.bad['provider'].port}"},
            {"environment": "staging", "url": self.provider.url},
        ]
        self.contract = contract["name"]
        fixtures = states.build("approved", document)
        self.integration, self.ann = fixtures["approved"], fixtures["ann"]
        self.ops = sample_data.create_person("ops", "Oskar Ott", group="on-call")
        self.production, self.staging = (fixtures["catalog"].environments[slug] for slug in ("production", "staging"))
        self._add_webhook(self.receiver, "review.reminded")
        self.source = letters.create_source(
            self.integration,
            letters.create_broker(self.staging, url=settings.REDIS_URL),
            by=self.ops,
            topic_kind="stream",
        )
        self.valkey.xadd(self.source.place, {"body": "{}"})
        self.valkey.xgroup_create("orders.events", "consumer", mkstream=True)
        self.stack.callback(self.valkey.delete, self.source.place, "orders.events")
        self.telemetry = self._add_telemetry(self.staging, self.prometheus)
        self.followed = self._follow(self.git_host, self.contract)
        self.check = self._add_check(self.staging)

    def _add_webhook(self, server, kind):
        secret = sealing.get_cipher(sealing.WEBHOOKS).encrypt(b"whsec_c2VjcmV0").decode()
        fields = {"sealed_secret": secret, "created_by": self.ann, "created_at": timezone.now()}
        return Webhook.objects.create(name=kind, url=f"{server.url}/équipe", kinds=[kind], **fields)

    def _add_telemetry(self, environment, server):
        return TelemetryServer.objects.create(environment=environment, url=server.url, changed_at=timezone.now())

    def _follow(self, server, contract):
        now = timezone.now()
        fields = {"schedule": "hourly", "due_at": now, "read_at": now, "followed_by": self.ann, "outcome": "unchanged"}
        return FollowedSource.objects.create(
            integration=self.integration, url=f"{server.url}/openapi.yaml", contract=contract, **fields
        )

    def _add_check(self, environment):
        now = timezone.now()
        fields = {
            "contract": self.contract,
            "path": "/health",
            "started_by": self.ann,
            "started_at": now,
            "due_at": now,
        }
        return SyntheticCheck.objects.create(integration=self.integration, environment=environment, **fields)

    def start_processes(self, folder, database_url, worker_options):
        environment = os.environ | {
            "DATABASE_URL": database_url,
            "REDIS_URL": settings.REDIS_URL,
            "STATE_DIR": str(folder),
            "EMAIL_URL": f"smtp+plain://127.0.0.1:{self.bad['mail'].port}",
            "BROKER_LOGIN": "user:password",
            "BROKER_NETWORKS": "127.0.0.0/8:*",
            **dict.fromkeys(("WEBHOOK_NETWORKS", "SOURCE_NETWORKS", "CHECK_NETWORKS"), "127.0.0.0/8"),
        }
        # The worker only allows the sockets in its own state folder.
        (folder / "run").symlink_to(settings.BROKER_SOCKETS[0])
        for queue in settings.CELERY_TASK_QUEUES:
            self.valkey.delete(f"registry:{queue}", f"registry:{queues.name_urgent(queue)}")
        states.forget_caches()
        self.processes = {}
        for name in ("worker", "beat"):
            command = [sys.executable, "-m", *PROCESSES[name]]
            if name == "worker":
                command += worker_options
            process = spawn(command, log=folder / f"{name}.log", exit_signal=signal.SIGTERM, env=environment)
            self.stack.callback(stop, process, by=signal.SIGTERM)
            self.processes[name] = process
        self.stack.callback(self._release_workers)
        wait_until(self._has_collected, "the worker's start", 120)

    def _has_collected(self):
        wake("harvest")
        time.sleep(0.5)
        return self.source.letters.exists()

    def _release_workers(self):
        for server in self.bad.values():
            server.close()

    # --- the bad neighbours ---

    def add_bad_neighbours(self, behaviour):
        """Give the registry work for a server of each kind, and start it all at once."""
        for server in self.bad.values():
            server.behave(behaviour)
        with transaction.atomic():
            outbox.put("mail", *[{"to": "ann@example.com", "subject": "Waits", "text": "Text"}] * MAIL_COUNT)
            self.bad_webhook = self._add_webhook(self.bad["webhook"], "review.escalated")
            for _ in range(5):
                self._record_event("review.escalated")
            for kind, url in BROKER_URLS.items():
                fields = {"url": url.format(self.bad[kind].port), "credentials": "env:BROKER_LOGIN"}
                broker = letters.create_broker(self.production, kind=kind, **fields)
                for number in range(SOURCES_PER_BROKER):
                    source = letters.create_source(self.integration, broker, by=self.ops, place=f"dead-{number}")
                    self.bad_sources.append(source.pk)
            self.source.broker.schema_registry_url = self.bad["schema registry"].url
            self.source.broker.save()
            self.bad_schema = MessageSchema.objects.create(
                broker=self.source.broker, schema_id="id 1", due_at=timezone.now()
            )
            self.bad_telemetry = self._add_telemetry(self.production, self.bad["prometheus"])
            self.bad_followed = self._follow(self.bad["git host"], "another")
            self.bad_check = self._add_check(self.production)
            pact_status.remember_problem(self.integration, "")
        for task in STARTING_TASKS:
            wake(task)

    def list_unreported_kinds(self):
        """Return the kinds of bad server whose failure the registry doesn't show yet."""
        sources = DeadLetterSource.objects.filter(pk__in=self.bad_sources)
        is_reported = {
            "mail": OutboxMessage.objects.waiting().exclude(last_error="").exists(),
            "webhook": DeliveryAttempt.objects.filter(delivery__webhook=self.bad_webhook).exclude(error="").exists(),
            **{kind: not sources.filter(broker__kind=kind, trouble="").exists() for kind in BROKER_URLS},
            "prometheus": bool(_reload(self.bad_telemetry).problem),
            "git host": _reload(self.bad_followed).outcome == "failed",
            "schema registry": bool(_reload(self.bad_schema).problem),
            "pact broker": bool(pact_status.find_problem(self.integration)),
            "provider": _reload(self.bad_check).outcome == "failed",
        }
        return [kind for kind in KINDS if not is_reported[kind]]

    # --- the other work: each method starts one piece of it, and waits for its result ---

    def list_other_work(self):
        return {
            "a webhook gets an event": self.deliver_event,
            "a dead letter is collected": self.collect_dead_letter,
            "a dead letter is redriven": self.redrive_dead_letter,
            "Prometheus is read": self.read_telemetry,
            "a followed file is read": self.read_followed_file,
            "a synthetic check runs": self.run_check,
            "overrides and schedules are checked": self.keep_time,
        }

    def _record_event(self, kind):
        with transaction.atomic():
            events.record(kind, by=None, subject=f"test/{next(self.numbers)}", data={})

    def deliver_event(self):
        count = len(self.receiver.messages)
        self._record_event("review.reminded")
        wait_until(lambda: len(self.receiver.messages) > count, "the event")

    def deliver_mail(self):
        subject = f"Number {next(self.numbers)}."
        outbox.put("mail", {"to": "ann@example.com", "subject": subject, "text": "Text"})
        wait_until(lambda: any(subject.encode() in mail for mail in self.bad["mail"].messages), "the e-mail", 90)

    def collect_dead_letter(self):
        count = self.source.letters.count()
        self.valkey.xadd(self.source.place, {"body": f'{{"order": {next(self.numbers)}}}'})
        wake("harvest")
        wait_until(lambda: self.source.letters.count() > count, "the dead letter")

    def redrive_dead_letter(self):
        count = self.valkey.xlen("orders.events")
        selector = {"letters": [self.source.letters.latest("pk").pk]}
        key = f"redrive-{next(self.numbers)}"
        jobs.start(
            jobs.create_draft(_reload(self.source), selector, reason="Fixed", idempotency_key=key, by=self.ops),
            by=self.ops,
        )
        wait_until(lambda: self.valkey.xlen("orders.events") > count, "the redrive")

    def read_telemetry(self):
        before = timezone.now() - timedelta(minutes=1)
        server = TelemetryServer.objects.filter(pk=self.telemetry.pk)
        server.update(read_at=before)
        wake("observe")
        wait_until(server.filter(read_at__gt=before).exists, "the reading of Prometheus")

    def read_followed_file(self):
        count = len(self.git_host.messages)
        FollowedSource.objects.filter(pk=self.followed.pk).update(due_at=timezone.now())
        wake("read_followed_sources")
        wait_until(lambda: len(self.git_host.messages) > count, "the followed file")

    def run_check(self):
        now = timezone.now()
        check = SyntheticCheck.objects.filter(pk=self.check.pk)
        check.update(due_at=now)
        wake("run_synthetic_checks")
        wait_until(check.filter(checked_at__gt=now, outcome="passed").exists, "the synthetic check")

    def keep_time(self):
        started_at = time.monotonic()
        wake("keep_time")
        wait_until(lambda: heartbeats.measure_silence_s(heartbeats.TASKS) < time.monotonic() - started_at, "the clock")


def _reload(row):
    return type(row).objects.get(pk=row.pk)
