"""The demo's loyalty service from end to end: it is killed while it holds events, the events fail, the service is
fixed, and redriven messages are reported as processed.
"""

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from random import Random
from typing import Any, cast

import httpx
import pytest
import redis

from registry.accounts import tokens
from registry.authoring import integrations
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import sending
from registry.demo import letters as demo
from registry.demo import switchboard
from registry.demo.access_file import build_url
from registry.demo.dead_letters import INTEGRATION
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from server.launching.ports import find_free_port
from server.places import PROJECT
from tests import letters, sample_data
from tests.registry.dead_letters.redrives import redriving

DEMO_CONFIG = demo.load_config()
MAX_SECONDS = 90
"""Allows for delays on a busy machine."""


@pytest.fixture
def integration(transactional_db: None, catalog: sample_data.Catalog, ann: Person) -> Integration:
    document = redriving.build_document(DEMO_CONFIG["topic"])
    document["topics"][0]["retry"] = {"max_retries": 2}
    return integrations.create(name="Orders to loyalty", slug=INTEGRATION, document=document, by=ann)


@pytest.fixture
def streams() -> Iterator[redis.Redis]:
    with redis.Redis.from_url(build_url()) as client:
        client.delete(DEMO_CONFIG["topic"], DEMO_CONFIG["place"], switchboard.MODES_KEY)
        client.xgroup_create(DEMO_CONFIG["topic"], DEMO_CONFIG["group"], id="$", mkstream=True)
        yield client
        client.delete(DEMO_CONFIG["topic"], DEMO_CONFIG["place"])


@pytest.fixture
def source(approved: Integration, oncall: Person) -> DeadLetterSource:
    broker = letters.create_broker(
        Environment.objects.get(slug="production"), slug=DEMO_CONFIG["broker"], url=build_url()
    )
    options = {"topic": DEMO_CONFIG["topic"], "place": DEMO_CONFIG["place"], "returns_within_seconds": 1}
    return letters.create_source(approved, broker, by=oncall, **options)


@contextmanager
def run_service(registry_url: str, token: str, cache_dir: Path) -> Iterator[str]:
    """Run the service and yield the URL of its page. At the end it is killed, as if its machine had failed."""
    port = find_free_port()
    command = [
        sys.executable,
        "-m",
        "server.demo.loyalty",
        str(port),
        build_url(),
        str(cache_dir),
        registry_url,
    ]
    path = f"{PROJECT / 'sdk' / 'python' / 'src'}{os.pathsep}{PROJECT}"
    environment = os.environ | {"PYTHONPATH": path, "REGISTRY_TOKEN": token}
    with subprocess.Popen(command, cwd=PROJECT, env=environment, stdout=subprocess.DEVNULL) as process:
        try:
            yield f"http://127.0.0.1:{port}"
        finally:
            process.send_signal(signal.SIGKILL)


def wait_until(condition: Callable[[], Any], message: str) -> None:
    until = time.monotonic() + MAX_SECONDS
    while not condition():
        assert time.monotonic() < until, message
        time.sleep(0.1)


def test_failed_event_is_redriven_after_a_fix_and_reported_resolved(
    source: DeadLetterSource,
    streams: redis.Redis,
    live_server: Any,
    catalog: sample_data.Catalog,
    oncall: Person,
    ada: Person,
    tmp_path: Path,
) -> None:
    topic, place, group = (DEMO_CONFIG[key] for key in ("topic", "place", "group"))
    production = Environment.objects.get(slug="production")
    system = catalog.systems["payment-service"]
    _, token = tokens.issue_service(name="demo", system=system, environment=production, by=ada)
    belgian: Any = demo.build_order({"tenant": "belgium"}, DEMO_CONFIG, Random(1), datetime.now(UTC))
    streams.xadd(topic, belgian)
    # Simulate a consumer that was killed while it held the event.
    assert streams.xreadgroup(group, "loyalty-1", {topic: ">"})
    with run_service(live_server.url, token, tmp_path) as page:
        wait_until(lambda: streams.xlen(place), "what it held when it died was never looked at again")
        assert collecting.collect(source.pk) >= 1
        letter = DeadLetter.objects.get(wire_id=belgian["message_id"])
        assert letter.error_class == "UnknownTenantException"
        loaded = next(own for own in demo.generate_letters(datetime.now(UTC)) if "no points table" in str(own.fields))
        streams.xadd(place, cast("Any", loaded.fields))
        collecting.collect(source.pk)
        assert DeadLetter.objects.get(wire_id=loaded.fields["message_id"]).group == letter.group
        assert (letter.attempts, letter.consumer) == (3, group)
        httpx.post(f"{page}/behave", data={"as": "well"})
        job = redriving.start_redrive(source, letter, by=oncall)
        wait_until(lambda: sending.advance(job.pk), "nothing was sent")

        def is_done() -> bool:
            sending.advance(job.pk)
            letter.refresh_from_db()
            return letter.state == DeadLetter.State.RESOLVED

        wait_until(is_done, f"never reported done: {letter.state}")
    assert letter.moves.order_by("-version").values_list("became", flat=True)[0] == "resolved"
    assert streams.xpending(topic, group)["pending"] == 0
