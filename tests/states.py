"""Shared initial states for tests. The services create each state once per process, and later tests restore
its rows.
"""

import inspect
import io
import itertools
import json
import pickle
from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from functools import cache
from typing import Any

import pytest
from django.conf import settings
from django.core.management import call_command
from redis import Redis

from registry.authoring import integrations
from registry.models import Integration, Person, Review, Revision
from registry.review import submitting
from tests import database, sample_data

Fixtures = dict[str, Any]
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


def create_person(username: str) -> Person:
    name, group = PEOPLE[username]
    return sample_data.create_person(username, name, group=group)


def create_integration(document: dict[str, Any], *, by: Person) -> Integration:
    return integrations.create(name="Orders to payments", slug="orders-to-payments", document=document, by=by)


def submit(draft: Revision, *, by: Person) -> Review:
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="First version")


def build_signer(people: Fixtures) -> sample_data.Signs:
    return sample_data.make_signer({role: people[username] for role, username in SEATS.items()})


def approve(review: Review, sign: sample_data.Signs) -> Integration:
    sign(review)
    return Integration.objects.select_related("current", "in_force").get(pk=review.integration_id)


STEPS: dict[str, Callable[[Fixtures], Any]] = {
    "catalog": lambda fixtures: sample_data.create_catalog(
        by=fixtures["ada"], cora=fixtures["cora"], paul=fixtures["paul"], ivy=fixtures["ivy"]
    ),
    "integration": lambda fixtures: create_integration(fixtures["design_document"], by=fixtures["ann"]),
    "draft": lambda fixtures: fixtures["integration"].current,
    "review": lambda fixtures: submit(fixtures["draft"], by=fixtures["ann"]),
    "approved": lambda fixtures: approve(fixtures["review"], build_signer(fixtures)),
}
"""The steps in order. Each one uses the results of the previous ones."""
NEEDS = {"catalog": ("ada", "cora", "paul", "ivy"), "integration": ("ann",), "approved": ("zoe",)}
"""The users that each step requires."""
Extension = Callable[..., Any]
"""Adds rows to a state, and returns the value of the fixture with its name."""
EXTENSIONS: dict[Callable[..., Any], Extension] = {}
"""The extension of each fixture from `shared_fixture`, by the fixture's function."""


def shared_fixture(extension: Extension) -> Any:
    """Return a fixture whose rows are stored and restored together with those of the steps.

    It must only change the database. If it requests anything but steps, their users, `sign` and other shared fixtures,
    it runs in each test.
    """
    name = extension.__name__

    def fixture(restored_fixtures: Fixtures, **needed: Any) -> Any:
        return restored_fixtures[name] if name in restored_fixtures else extension(**needed)

    vars(fixture)["__signature__"] = inspect.Signature(
        [
            inspect.Parameter(parameter, inspect.Parameter.KEYWORD_ONLY)
            for parameter in ("restored_fixtures", *list_parameters(extension))
        ]
    )
    EXTENSIONS[fixture] = extension
    return pytest.fixture(fixture, name=name)


def list_parameters(function: Callable[..., Any]) -> list[str]:
    return list(inspect.signature(function).parameters)


TESTS_PER_BATCH = 8
"""With the fixture `just_now`, only so many consecutive tests of one file share a state. Other states never expire."""
test_numbers = itertools.count()


@dataclass(frozen=True)
class State:
    rows: database.Rows
    made: bytes


_demo: dict[str, database.Rows] = {}
_states: dict[object, State] = {}


@cache
def _get_valkey() -> Redis:
    return Redis.from_url(settings.REDIS_URL)


def forget_caches() -> None:
    """Clear the cache, which may refer to earlier rows with the same IDs."""
    prefix = settings.CACHES["default"]["KEY_PREFIX"]
    client = _get_valkey()
    if keys := list(client.scan_iter(f"{prefix}:*", count=10_000)):
        client.delete(*keys)


def build(farthest: str, document: dict[str, Any]) -> Fixtures:
    """Run all steps up to this one, using the services."""
    fixtures: Fixtures = {"design_document": document}
    for step, make in STEPS.items():
        fixtures |= {username: create_person(username) for username in NEEDS.get(step, ())}
        fixtures[step] = make(fixtures)
        if step == farthest:
            break
    return fixtures


def extend(fixtures: Fixtures, extensions: Sequence[Extension]) -> Fixtures:
    """Run each extension as soon as all that it requests is there."""
    available = fixtures | {"just_now": None} | ({"sign": build_signer(fixtures)} if "approved" in fixtures else {})
    for extension in extensions:
        if extension.__name__ not in fixtures and available.keys() >= set(list_parameters(extension)):
            value = extension(**{name: available[name] for name in list_parameters(extension)})
            return extend(fixtures | {extension.__name__: value}, extensions)
    return fixtures


def restore_demo() -> None:
    """Restore the data of the demo. The first time, it is loaded with its command."""
    if rows := _demo.get("rows"):
        database.restore_rows(rows)
    else:
        call_command("load_demo", stdout=io.StringIO())
        _demo["rows"] = database.copy_rows()


def restore(
    farthest: str, document: dict[str, Any], extensions: Sequence[Extension] = (), *, batch: Hashable = None
) -> Fixtures:
    """Return the same as `build` and `extend`, from the rows stored for this batch of tests. Does nothing if the
    database already has data.
    """
    if database.has_rows("registry_person", "registry_event"):
        return {}
    forget_caches()
    key = (batch, farthest, json.dumps(document, sort_keys=True), *extensions)
    if state := _states.get(key):
        database.restore_rows(state.rows)
        restored: Fixtures = pickle.loads(state.made)
        return restored
    if extensions:
        fixtures = extend(restore(farthest, document, batch=batch), extensions)
    else:
        fixtures = build(farthest, document)
    _states[key] = State(database.copy_rows(), pickle.dumps(fixtures))
    return fixtures
