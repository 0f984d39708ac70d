"""Who is editing a draft at the moment. Stored in Valkey for 30 seconds; no other feature depends on this data."""

import functools
import json
import logging
import time
from dataclasses import dataclass

import redis
from django.conf import settings
from redis.backoff import NoBackoff
from redis.retry import Retry

from console import fields
from registry.models import Person, Revision

log = logging.getLogger("console.presence")

EXPIRY_SECONDS = 30
MAX_VISITORS = 8
_TIMEOUT_SECONDS = 0.3


@dataclass(frozen=True, slots=True)
class Visitor:
    """Another user in the draft, and the first section of the chapter that user is in."""

    name: str
    section: str

    @property
    def place(self) -> str:
        """The title of the chapter."""
        chapter = fields.CHAPTER_OF_SECTION.get(self.section)
        return chapter.title if chapter else "YAML"


def arrive(draft: Revision, section: str, person: Person) -> list[Visitor]:
    """Record that this user is in this section, and return the other users in the draft, the nearest sections first."""
    key = f"registry:presence:{draft.pk}"
    now = time.time()
    member = json.dumps([person.pk, person.name, section])
    try:
        with _get_client(settings.REDIS_URL).pipeline(transaction=False) as pipe:
            pipe.zadd(key, {member: now})
            pipe.zremrangebyscore(key, 0, now - EXPIRY_SECONDS)
            pipe.expire(key, EXPIRY_SECONDS)
            pipe.zrevrange(key, 0, MAX_VISITORS * 4)
            members = [json.loads(raw) for raw in pipe.execute()[-1]]
    except redis.RedisError:
        log.warning("who else is in the draft is not known: Valkey does not answer")
        return []
    others: dict[int, Visitor] = {}
    for person_id, name, their_section in members:
        if person_id != person.pk:
            others.setdefault(person_id, Visitor(name, their_section))
    return sorted(others.values(), key=lambda visitor: visitor.section != section)[:MAX_VISITORS]


@functools.cache
def _get_client(url: str) -> redis.Redis:
    no_retry = Retry(NoBackoff(), retries=0)
    return redis.Redis.from_url(
        url, socket_connect_timeout=_TIMEOUT_SECONDS, socket_timeout=_TIMEOUT_SECONDS, retry=no_retry
    )
