"""The feed with a real database: committed releases are passed on in order, and a restored database is detected."""

import time
from collections.abc import Callable, Iterator
from pathlib import Path

import psycopg
import pytest
from django.db import transaction

from registry.accounts import tokens
from registry.delivery import release_loading, snapshot_file
from registry.delivery.feed import Feed
from registry.delivery.snapshot import Change, Snapshot
from registry.models import Integration, Person, Release, ReleaseCounter, Token
from registry.releases import releases
from tests.api.conftest import TokenFactory
from tests.api.conftest import issue_service_token as issue_service_token
from tests.database import database_url


class ManualFeed:
    """A feed that only reads when the test calls `poll`, and the snapshot it produces."""

    def __init__(self, file: Path) -> None:
        self.feed = Feed(database_url(), self.apply, file=file)
        self.snapshot = Snapshot()
        self.changes: list[Change] = []
        self.database = psycopg.connect(self.feed.url, autocommit=True)

    def apply(self, change: Change) -> None:
        self.changes.append(change)
        self.snapshot.apply(change)

    def poll(self) -> Change:
        self.apply(self.feed._poll(self.database))
        return self.changes[-1]


@pytest.fixture
def followed(transactional_db: None, tmp_path: Path) -> Iterator[ManualFeed]:
    manual_feed = ManualFeed(tmp_path / "snapshot")
    yield manual_feed
    manual_feed.database.close()


def list_releases(change: Change) -> list[tuple[str, int]]:
    return [(release.environment, release.number) for release, _ in change.put]


def test_feed_reads_everything_first_then_only_new_releases(
    followed: ManualFeed, approved: Integration, zoe: Person
) -> None:
    assert sorted(list_releases(followed.poll())) == [("local", 1), ("production", 1), ("staging", 1)]
    assert followed.poll().put == ()
    production = Release.objects.get(environment__slug="production")
    for _ in range(2):
        releases.publish(production.revision, production.environment, by=zoe)
    assert list_releases(followed.poll()) == [("production", 2), ("production", 3)]
    newest = Release.objects.get(environment__slug="production", number=3)
    scope = followed.snapshot.get_scope("order-service", "production")
    ready = scope.responses[b"/api/v1/settings/orders-to-payments"]
    assert ready.whole.endswith(b"\r\n\r\n" + bytes(newest.body))
    assert followed.snapshot.numbers == {"local": 1, "staging": 1, "production": 3}


def test_uncommitted_release_is_invisible_and_later_releases_are_not_missed(
    followed: ManualFeed, approved: Integration, zoe: Person
) -> None:
    """Numbers come from a row that is locked until the commit, so no later release can be committed first."""
    followed.poll()
    with psycopg.connect(followed.feed.url) as slow:
        slow.execute(
            "UPDATE registry_releasecounter SET number = number + 1 WHERE environment_id ="
            " (SELECT id FROM registry_environment WHERE slug = 'production')"
        )
        assert followed.poll().put == ()
        slow.rollback()
    production = Release.objects.get(environment__slug="production")
    releases.publish(production.revision, production.environment, by=zoe)
    assert list_releases(followed.poll()) == [("production", 2)]


def test_tokens_are_reread_after_a_change_but_not_after_use(
    followed: ManualFeed, issue_service_token: TokenFactory, ada: Person
) -> None:
    followed.poll()
    token, _ = issue_service_token("order-service", "production")
    change = followed.poll()
    assert change.tokens is not None
    assert [(row.system, row.ends_at) for row in change.tokens] == [("order-service", float("inf"))]
    release_loading.note_use(followed.database, [token.pk])
    assert followed.poll().tokens is None
    token.refresh_from_db()
    assert token.last_used_at is not None
    tokens.revoke(token, by=ada)
    change = followed.poll()
    assert change.tokens is not None
    assert [row.ends_at for row in change.tokens] == [0.0]
    Token.objects.all().delete()
    assert followed.poll().tokens == ()


def test_an_older_database_is_refused_until_its_epoch_is_raised(
    followed: ManualFeed, approved: Integration, zoe: Person, without_triggers: Callable[[str], None]
) -> None:
    production = Release.objects.get(environment__slug="production")
    releases.publish(production.revision, production.environment, by=zoe)
    followed.poll()
    with transaction.atomic():
        without_triggers("UPDATE registry_releasecounter SET number = 1")
        without_triggers("DELETE FROM registry_release WHERE number = 2")
    with pytest.raises(release_loading.DatabaseBehindError, match="production is at 1, and was at 2"):
        followed.poll()
    assert followed.snapshot.numbers["production"] == 2
    ReleaseCounter.objects.filter(environment=production.environment).update(epoch=2)
    assert list_releases(followed.poll()) == [("production", 1)]
    assert followed.snapshot.numbers["production"] == 1


def test_diverged_database_is_refused_even_if_ahead(
    followed: ManualFeed, approved: Integration, zoe: Person, without_triggers: Callable[[str], None]
) -> None:
    followed.poll()
    with transaction.atomic():
        without_triggers("UPDATE registry_release SET body = '{}', sha256 = encode(sha256('{}'), 'hex')")
    production = Release.objects.get(environment__slug="production")
    releases.publish(production.revision, production.environment, by=zoe)
    followed.feed.reload_due_at = 0.0
    with pytest.raises(release_loading.DatabaseBehindError, match="another one than was served"):
        followed.poll()


def test_renamed_integration_is_found_by_a_full_read(followed: ManualFeed, approved: Integration) -> None:
    followed.poll()
    Integration.objects.filter(pk=approved.pk).update(slug="renamed")
    followed.feed.reload_due_at = 0.0
    followed.poll()
    assert list(followed.snapshot.get_scope("order-service", "production").responses) == [b"/api/v1/settings/renamed"]


def test_feed_state_is_saved_and_restored(
    followed: ManualFeed, approved: Integration, issue_service_token: TokenFactory
) -> None:
    issue_service_token("order-service", "production")
    followed.poll()
    followed.feed._save()
    recalled = Feed("postgresql:///nowhere", followed.apply, file=followed.feed.file)
    change = recalled.load_from_disk()
    assert change is not None
    assert recalled.state == followed.feed.state
    again = Snapshot()
    again.apply(change)
    assert again.grants.keys() == followed.snapshot.grants.keys()
    assert again.get_scope("order-service", "production").responses == (
        followed.snapshot.get_scope("order-service", "production").responses
    )


def test_unwritable_folder_only_disables_the_snapshot_file(followed: ManualFeed, tmp_path: Path) -> None:
    followed.feed.file = tmp_path / "nowhere" / "snapshot"
    followed.poll()
    followed.feed._save()
    assert followed.feed.is_unsaved
    assert snapshot_file.load(followed.feed.file) is None


@pytest.mark.long("releases")
def test_unreachable_database_is_retried(transactional_db: None, tmp_path: Path) -> None:
    changes: list[Change] = []
    feed = Feed("postgresql:///registry?host=/nowhere", changes.append, file=tmp_path / "snapshot")
    feed.start()
    feed.stop_event.wait(0.2)
    assert not feed.is_up
    feed.url = database_url()
    deadline = time.monotonic() + 30
    while not changes and time.monotonic() < deadline:
        feed.stop_event.wait(0.05)
    feed.stop()
    feed.join(10)
    assert changes


def test_a_snapshot_that_cannot_be_saved_is_logged_once_and_saved_when_it_can(followed, tmp_path, caplog):
    followed.feed.file = tmp_path / "missing" / "snapshot"
    followed.poll()
    for _ in range(3):
        followed.feed._save()
    assert caplog.text.count("cannot be kept") == 1

    followed.feed.file.parent.mkdir()
    followed.feed._save()
    assert snapshot_file.load(followed.feed.file)
