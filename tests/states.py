"""Shared initial states for tests. The services create each state once per process, and later tests restore
its rows.
"""

import inspect
import io
import json
import pickle
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from typing import Any

import pytest
from django.conf import settings
from django.core.management import call_command
from redis import Redis

from registry.models import Event, Integration, Person, Review, Revision
from registry.services.authoring import integrations
from registry.services.review import submitting
from tests import database, landscape

Made = dict[str, Any]
"""The values of a state's fixtures, by fixture name."""

PEOPLE: dict[str, tuple[str, str]] = {
    "ann": ("Ann Archer", "lead-architects"),
    "cora": ("Cora Cole", ""),
    "paul": ("Paul Pratt", ""),
    "ivy": ("Ivy Ives", ""),
    "zoe": ("Zoe Zimmer", "approvers"),
    "ada": ("Ada Adams", "administrators"),
}
SEATS = {"author": "ann", "consumer_lead": "cora", "provider_lead": "paul", "platform": "ivy", "approver": "zoe"}


def person(username: str) -> Person:
    name, group = PEOPLE[username]
    return landscape.person(username, name, group=group)


def integration(document: dict[str, Any], *, by: Person) -> Integration:
    return integrations.create(name="Orders to payments", slug="orders-to-payments", document=document, by=by)


def submitted(draft: Revision, *, by: Person) -> Review:
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="First version")


def signer(people: Made) -> landscape.Signs:
    return landscape.signer({role: people[username] for role, username in SEATS.items()})


def approved(review: Review, sign: landscape.Signs) -> Integration:
    sign(review)
    return Integration.objects.select_related("current", "in_force").get(pk=review.integration_id)


STEPS: dict[str, Callable[[Made], Any]] = {
    "catalog": lambda made: landscape.catalog(by=made["ada"], cora=made["cora"], paul=made["paul"], ivy=made["ivy"]),
    "integration": lambda made: integration(made["design_document"], by=made["ann"]),
    "draft": lambda made: made["integration"].current,
    "review": lambda made: submitted(made["draft"], by=made["ann"]),
    "approved": lambda made: approved(made["review"], signer(made)),
}
"""The steps in order. Each one uses the results of the previous ones."""
NEEDS = {"catalog": ("ada", "cora", "paul", "ivy"), "integration": ("ann",), "approved": ("zoe",)}
"""The users that each step requires."""
FURTHER: dict[Callable[..., Any], Callable[..., Any]] = {}
"""The function of each fixture from `shared_fixture`, with the function that creates its value."""


def shared_fixture(make: Callable[..., Any]) -> Any:
    """Return a fixture whose rows are stored and restored together with those of the steps that it requests.

    It may request steps, their users and `sign`, and must only change the database. If a test has several such fixtures
    or overrides a step, the others run as usual.
    """

    def fixture(made: Made, **needed: Any) -> Any:
        return made[make.__name__] if make.__name__ in made else make(**needed)

    vars(fixture)["__signature__"] = inspect.Signature(
        [inspect.Parameter(name, inspect.Parameter.KEYWORD_ONLY) for name in ("made", *parameters(make))]
    )
    FURTHER[fixture] = make
    return pytest.fixture(fixture, name=make.__name__)


def parameters(function: Callable[..., Any]) -> list[str]:
    return list(inspect.signature(function).parameters)


RECENT_S = 20
"""The maximum age of a state with the fixture `just_now`, for tests that check relative times on pages."""
STALE_AFTER_S = 600
"""The maximum age of a state for all other tests."""


@dataclass(frozen=True)
class State:
    rows: database.Rows
    made: bytes
    at: float


_demo: dict[str, database.Rows] = {}
_kept: dict[object, State] = {}


@cache
def _valkey() -> Redis:
    return Redis.from_url(settings.REDIS_URL)


def forget_caches() -> None:
    """Clear the cache, which may refer to earlier rows with the same IDs."""
    prefix = settings.CACHES["default"]["KEY_PREFIX"]
    client = _valkey()
    if keys := list(client.scan_iter(f"{prefix}:*", count=10_000)):
        client.delete(*keys)


def build(farthest: str, document: dict[str, Any], further: Callable[..., Any] | None = None) -> Made:
    """Run all steps up to this one, using the services. Then run `further`, if these steps are all that it needs."""
    made: Made = {"design_document": document}
    for step, make in STEPS.items():
        made |= {username: person(username) for username in NEEDS.get(step, ())}
        made[step] = make(made)
        if step == farthest:
            break
    known = made | ({"sign": signer(made), "just_now": None} if "approved" in made else {})
    if further and known.keys() >= set(parameters(further)):
        made[further.__name__] = further(**{name: known[name] for name in parameters(further)})
    return made


def restore_demo() -> None:
    """Restore the data of the demo. The first time, it is loaded with its command."""
    if rows := _demo.get("rows"):
        database.put_back(rows)
    else:
        call_command("load_demo", stdout=io.StringIO())
        _demo["rows"] = database.copied_rows()


def restore(
    farthest: str,
    document: dict[str, Any],
    *,
    within_s: float = STALE_AFTER_S,
    further: Callable[..., Any] | None = None,
) -> Made:
    """Return the same as `build`, from stored rows that are at most `within_s` old. Does nothing if the database
    already has data.
    """
    if Event.objects.exists() or Person.objects.exists():
        return {}
    forget_caches()
    key = (farthest, json.dumps(document, sort_keys=True), further)
    state = _kept.get(key)
    if not state or state.at < time.monotonic() - within_s:
        at = time.monotonic()
        made = build(farthest, document, further)
        _kept[key] = State(database.copied_rows(), pickle.dumps(made), at)
        return made
    database.put_back(state.rows)
    again: Made = pickle.loads(state.made)
    return again
