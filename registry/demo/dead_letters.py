"""The demo's dead letters: written to a Redis stream, as a consumer would, and collected from there."""

from collections.abc import Callable
from datetime import datetime, timedelta
from urllib.parse import urlsplit

import redis
from django.conf import settings
from django.utils import timezone

from registry.dead_letters import sources
from registry.dead_letters.collection import collecting
from registry.dead_letters.connecting import connections, depths
from registry.demo import letters, switchboard
from registry.demo.access_file import build_url
from registry.models import Broker, DeadLetterSource, DepthReading, Environment, Integration, Person

CHART_HOURS = 72
INTEGRATION = "orders-to-loyalty"


def load_dead_letters(people: dict[str, Person], write: Callable[[str], object]) -> None:
    """Fill the stream, define the broker and the source, and collect the messages."""
    if "@" in urlsplit(settings.REDIS_URL).netloc:
        write("No demo dead letters: this Redis, which would be their broker, needs a password.")
        return
    config, now = letters.load_config(), timezone.now()
    demo_letters = fill_stream(now)
    # These are usernames of people.yaml.
    administrator, keeper = people["ivy"], people["lucas"]
    integration = Integration.objects.select_related("in_force").get(slug=INTEGRATION)
    for environment in Environment.objects.filter(slug__in=("production", "staging")):
        connections.save(
            slug=config["broker"],
            environment=environment,
            kind=Broker.Kind.REDIS_STREAMS,
            url=build_url(),
            by=administrator,
        )
    source = sources.define(
        integration,
        Broker.objects.select_related("environment").get(slug=config["broker"], environment__slug="production"),
        topic=config["topic"],
        place=config["place"],
        masked=config["masked"],
        searchable=config["searchable"],
        by=keeper,
    )
    sources.change_mode(source, DeadLetterSource.Mode.CURSOR, agreed=True, by=keeper)
    DepthReading.objects.bulk_create(_build_depth_readings(source, [letter.died_at for letter in demo_letters], now))
    count = collecting.collect(source.pk)
    for broker_id in connections.list_broker_ids():
        depths.count_depths(broker_id)
    write(f"Dead letters of {integration.name}: {count} in {config['place']}")


def fill_stream(now: datetime) -> list[letters.DemoLetter]:
    """Add entries with the times at which they failed. Deletes the streams of an earlier demo."""
    config = letters.load_config()
    demo_letters = letters.generate_letters(now)
    with redis.Redis.from_url(build_url()) as streams, streams.pipeline(transaction=True) as pipeline:
        pipeline.delete(config["topic"], config["place"], switchboard.MODES_KEY)
        for number, letter in enumerate(demo_letters):
            position = f"{int(letter.died_at.timestamp() * 1_000)}-{number}"
            pipeline.xadd(config["place"], dict(letter.fields), id=position)
        pipeline.xgroup_create(config["topic"], config["group"], id="$", mkstream=True)
        pipeline.execute()
    return demo_letters


def _build_depth_readings(source: DeadLetterSource, failure_times: list[datetime], now: datetime) -> list[DepthReading]:
    """Return the depths that a check every ten minutes would have found."""
    newest = now.replace(second=0, microsecond=0)
    minutes = [newest - timedelta(minutes=10 * step) for step in range(1, CHART_HOURS * 6)]
    return [
        DepthReading(
            source=source,
            minute=minute,
            messages=sum(at <= minute for at in failure_times),
            oldest_at=min(failure_times),
        )
        for minute in minutes
        if min(failure_times) <= minute
    ]
