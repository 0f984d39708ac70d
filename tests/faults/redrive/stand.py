"""The environment of a trial: PostgreSQL, a broker, a registry with an approved design, workers and a consumer."""

import os
import secrets
import threading
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

import psycopg

from server.launching.embedded import Postgres
from server.places import get_socket_folder
from tests.faults import migrated
from tests.faults.redrive.world import DEAD, TOPIC, World
from tests.registry.dead_letters.brokers.servers import RabbitMQ

OPTIONS = ("fsync=off", "full_page_writes=off", "max_connections=60")
"""The data doesn't have to survive a power failure, but committed data has to survive a killed process."""
SURPRISE = "SURPRISE in "


class Stand:
    """The servers and processes of one trial. They are its own, because the trial kills them."""

    def __init__(self, folder: Path, *, lease_s: int) -> None:
        folder.chmod(0o711)
        self.lease_s = lease_s
        self.folder = folder
        self.postgres = Postgres(
            folder / "postgres", get_socket_folder(folder), folder / "postgres.log", options=OPTIONS
        )
        self.rabbitmq = RabbitMQ(folder / "rabbitmq")
        self.rabbitmq.home.mkdir()

    @property
    def effects(self) -> str:
        """The URL of the consumer's database, on the same server."""
        return self.postgres.url.replace("/registry?", "/effects?")

    def start(self) -> None:
        """Start PostgreSQL with the registry's tables, and set the environment variables for this process and its
        children.
        """
        os.environ |= {
            "MODE": "test",
            "DJANGO_SETTINGS_MODULE": "server.settings",
            "DATABASE_URL": self.postgres.url,
            "REDIS_URL": f"unix://{get_socket_folder(self.folder)}/valkey.sock",
            "STATE_DIR": str(self.folder),
            "REDRIVE_LEASE_SECONDS": str(self.lease_s),
            "LOG_LEVEL": "ERROR",
        }
        for name in ("SECRET_KEY", "SIGNING_KEY"):
            os.environ.setdefault(name, secrets.token_hex(32))
        migrated.start(self.postgres)

    @property
    def log(self) -> Path:
        """The log file of workers and consumers."""
        return self.folder / "members.log"

    def list_unexpected_errors(self) -> list[str]:
        """Return the unexpected exceptions of workers, which are bugs."""
        text = self.log.read_text(errors="replace") if self.log.exists() else ""
        return [excerpt[:3_000] for excerpt in text.split(SURPRISE)[1:]]

    def kill_postgres(self) -> None:
        assert self.postgres.process
        os.killpg(self.postgres.process.pid, 9)
        self.postgres.process.wait()


@dataclass(eq=False)
class Sampler(threading.Thread):
    """Reads the ledger again and again, each time in one snapshot, because it must always be balanced."""

    database: str
    samples: int = 0
    imbalances: list[str] = field(default_factory=list)
    ended: threading.Event = field(default_factory=threading.Event)

    def __post_init__(self) -> None:
        super().__init__(daemon=True)

    def run(self) -> None:
        while not self.ended.is_set():
            try:
                with psycopg.connect(self.database, autocommit=True) as connection:
                    while not self.ended.wait(0.1):
                        self.sample(connection)
            except psycopg.Error:
                self.ended.wait(0.1)

    def sample(self, connection: psycopg.Connection) -> None:
        names = "missing, unattended, unqueued, strays"
        for row in connection.execute(f"SELECT {names} FROM registry_ledger").fetchall():
            self.samples += 1
            if any(row):
                self.imbalances.append(f"{names}: {row}")


def seed_registry(topics: Sequence[str] = (TOPIC,)) -> None:
    """Create users, and an approved design whose topics allow redrives."""
    from registry.authoring import integrations, revisions
    from registry.review import submitting
    from tests import sample_data

    people = {name: sample_data.create_person(name, f"{name.title()} Lead") for name in ("cora", "paul", "ivy")}
    ada = sample_data.create_person("ada", "Ada Adams", group="administrators")
    ann = sample_data.create_person("ann", "Ann Archer", group="lead-architects")
    zoe = sample_data.create_person("zoe", "Zoe Zimmer", group="approvers")
    sample_data.create_person("ops", "Otto Ops", group="on-call")
    sample_data.create_catalog(by=ada, **people)
    roles = {"author": ann, "consumer_lead": people["cora"], "provider_lead": people["paul"], "platform": people["ivy"]}
    integration = integrations.create(name="Orders", slug="orders-to-payments", document=build_document(topics), by=ann)
    assert integration.current
    reasons = {finding.key: "For the trial." for finding in revisions.list_findings(integration.current)}
    review = submitting.submit(
        integration.current, by=ann, if_match=integration.current.etag, change_note="First", justifications=reasons
    )
    sample_data.make_signer({**roles, "approver": zoe})(review)


def create_source(world: World, policy: str, name: str) -> int:
    """Create the source with this trial's messages, with consent to read it. Return its ID."""
    from django.conf import settings
    from django.utils import timezone

    from registry.models import Broker, DeadLetterSource, Environment, Integration, Person
    from registry.support import sealing

    now, secret = timezone.now(), Path(settings.BROKER_SECRETS) / name
    if world.login:
        secret.parent.mkdir(exist_ok=True, mode=0o700)
        secret.write_text(world.login)
    broker = Broker.objects.create(
        slug=name,
        environment=Environment.objects.get(slug="production"),
        kind=world.broker,
        url=world.address,
        credentials=f"file:{secret}" if world.login else "",
        created_at=now,
    )
    dead_letter_source = DeadLetterSource.objects.create(
        integration=Integration.objects.get(),
        broker=broker,
        topic=TOPIC,
        topic_kind=world.kinds[1],
        place=DEAD,
        place_kind=world.kinds[0],
        mode=world.mode,
        consented_by=Person.objects.get(username="zoe"),
        consented_at=now,
        unknown_policy=policy,
        returns_within_seconds=1,
        sealed_key=sealing.generate_key(),
        created_at=now,
    )
    return dead_letter_source.pk


def build_document(topics: Sequence[str]) -> dict[str, object]:
    """Return the tests' document with topics that are ordered by order ID, and with limits that don't slow
    the trial.
    """
    from tests import sample_data

    topic_defaults = {"kind": "topic", "retention": "P7D", "key": "orderId", "producer": "order-service"}
    document = sample_data.build_document(
        topics=[{"name": topic, "consumer_groups": ["payers"], **topic_defaults} for topic in topics],
        ordering=[{"topic": topic, "guarantee": "strict"} for topic in topics],
        deduplication={"strategy": "processed_events", "window": "P14D"},
    )
    document["contracts"][0]["policy"]["rate_limit"] |= {
        "requests_per_minute": 1_000_000,
        "burst_per_second": 100_000,
        "daily_quota": 10_000_000,
    }
    return document
