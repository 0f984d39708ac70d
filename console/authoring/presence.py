"""Who is editing a draft at the moment. Stored in Valkey for 30 seconds; no other feature depends on this data."""

import functools
import json
import time
from dataclasses import dataclass

import redis
from django.conf import settings
from django.http import Http404, JsonResponse
from django.middleware.csrf import get_token
from django.template.loader import render_to_string
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_GET
from redis.backoff import NoBackoff
from redis.retry import Retry

from console.authoring.drafts import load_draft
from console.current_user import get_user
from console.requests import PageRequest
from registry.background.heartbeats import valkey_log
from registry.design.record import SECTIONS
from registry.document.chapters import CHAPTER_OF_SECTION
from registry.models import Integration, Person, Revision

YAML = "yaml"
EXPIRY_SECONDS = 30
_TIMEOUT_SECONDS = 0.3


@dataclass(frozen=True, slots=True)
class Visitor:
    """Another user in the draft, and the first section of the chapter that user is in."""

    name: str
    section: str

    @property
    def place(self) -> str:
        """The title of the chapter."""
        chapter = CHAPTER_OF_SECTION.get(self.section)
        return chapter.title if chapter else "YAML"


@never_cache
@require_GET
def heartbeat(request: PageRequest, slug: str, section: str) -> JsonResponse:
    """Record that this user is still in this chapter, and return the other users in the draft and its state."""
    if section not in SECTIONS:
        raise Http404(section)
    integration, draft = load_draft(request, slug)
    place = CHAPTER_OF_SECTION[section].name
    others = arrive(draft, place, get_user(request)) if draft else []
    return JsonResponse(
        {
            "person": get_user(request).username,
            "token": get_token(request),
            "version": describe_state(integration),
            "others": render_to_string("console/authoring/presence.html", {"others": others, "section_name": place}),
        }
    )


def describe_state(integration: Integration) -> str:
    """Return a text that changes whenever the newest version does."""
    revision = integration.current
    assert revision is not None
    return f"{revision.state} {revision.pk} {revision.edit_count} {revision.etag}"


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
            pipe.zrevrange(key, 0, -1)
            members = [json.loads(raw) for raw in pipe.execute()[-1]]
    except redis.RedisError:
        valkey_log.warning("who else is in the draft is not known: Valkey does not answer")
        return []
    others: dict[int, Visitor] = {}
    for person_id, name, their_section in members:
        if person_id != person.pk:
            others.setdefault(person_id, Visitor(name, their_section))
    return sorted(others.values(), key=lambda visitor: visitor.section != section)


@functools.cache
def _get_client(url: str) -> redis.Redis:
    no_retry = Retry(NoBackoff(), retries=0)
    return redis.Redis.from_url(
        url, socket_connect_timeout=_TIMEOUT_SECONDS, socket_timeout=_TIMEOUT_SECONDS, retry=no_retry
    )
