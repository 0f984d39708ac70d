"""Services get exactly what was approved, numbered and signed."""

import hashlib
import json
from io import StringIO

import pytest
from django.core.management import CommandError, call_command
from django.utils import timezone

from registry.authoring import revisions
from registry.delivery.document import compile_settings
from registry.models import Environment, Event, Integration, Notice, OutboxMessage, Person, Release, Revision
from registry.releases import releases
from registry.review import submitting
from registry.support import signing
from registry.support.errors import NotAllowed
from tests import sample_data
from tests.drafts import save_section


def get_body(release: Release) -> bytes:
    return bytes(Release.objects.get(pk=release.pk).body)


def test_release_contains_compiled_settings_and_provenance(approved: Integration) -> None:
    release = Release.objects.select_related("revision").get(environment__slug="production")
    body = get_body(release)
    revision = approved.in_force
    assert revision is not None
    assert json.loads(body) == {
        **compile_settings(revision.record, "production"),
        "integration": "orders-to-payments",
        "environment": "production",
        "release": 1,
        "revision": "1.0",
        "content_hash": revision.content_hash,
        "epoch": 1,
        "published_at": release.released_at.isoformat(timespec="microseconds"),
    }
    assert body == json.dumps(json.loads(body), sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()
    assert release.sha256 == hashlib.sha256(body).hexdigest()
    assert release.etag == f'"1-{release.sha256}"'
    assert signing.verify(body, key_id=release.key_id, signature=release.signature)


def test_each_environment_is_served_its_own_values(approved: Integration) -> None:
    endpoints = {
        release.environment.slug: json.loads(bytes(release.body))["contracts"]["payments-api"]["endpoint"]
        for release in Release.objects.select_related("environment")
    }
    assert endpoints == {
        base_url["environment"]: base_url["url"] for base_url in sample_data.DOCUMENT["contracts"][0]["base_urls"]
    }


def test_publishing_an_older_revision_rolls_back_with_a_new_number(
    approved: Integration, ann: Person, zoe: Person
) -> None:
    environment = Environment.objects.get(slug="staging")
    revision = Revision.objects.get()
    release = releases.publish(revision, environment, by=zoe)
    assert (release.number, release.content_hash) == (2, revision.content_hash)
    event = Event.objects.filter(kind="release.published").get()
    assert event.subject == "integration/orders-to-payments/staging/2"
    assert event.details["before"] == {"number": 1, "content_hash": revision.content_hash}
    hint = OutboxMessage.objects.filter(kind="release.published").order_by("-id").first()
    assert hint is not None
    assert hint.payload == {"environment": "staging", "integration": "orders-to-payments", "number": 2}


def test_the_newest_release_of_each_environment_is_in_force(approved: Integration, zoe: Person) -> None:
    releases.publish(Revision.objects.get(), Environment.objects.get(slug="staging"), by=zoe)
    in_force = {
        release.environment.slug: release.number for release in Release.objects.in_force().select_related("environment")
    }
    assert in_force == {"local": 1, "staging": 2, "production": 1}


def test_raising_the_epoch_releases_everything_in_force_again(approved: Integration, zoe: Person, ann: Person) -> None:
    with pytest.raises(NotAllowed):
        releases.raise_epoch(by=ann, at=timezone.now())
    first, second = (releases.raise_epoch(by=zoe, at=timezone.now()) for _ in range(2))
    assert [(release.environment.slug, release.number, release.kind) for release in second] == [
        (release.environment.slug, 3, "restored") for release in first
    ]
    assert len(second) == Environment.objects.count()
    for before, after in zip(first, second, strict=True):
        old, new = (json.loads(get_body(release)) for release in (before, after))
        assert (new["epoch"], new["release"]) == (after.epoch, 3)
        assert new["epoch"] > old["epoch"] > 1_000_000
        assert (new["contracts"], new["content_hash"]) == (old["contracts"], old["content_hash"])
    assert Event.objects.filter(kind="release.restored").count() == 2 * len(first)


def test_raise_epoch_command_needs_an_active_approver(approved: Integration, zoe: Person, ann: Person) -> None:
    output = StringIO()
    call_command("raise_epoch", by="zoe", stdout=output)
    assert output.getvalue().startswith("3 releases made again")
    for username, message in (("ann", "Only approvers"), ("unknown", "No active user is called unknown")):
        with pytest.raises(CommandError, match=message):
            call_command("raise_epoch", by=username)


def list_served() -> set[tuple[str, str, bool]]:
    rows = Integration.objects.with_served().get().served
    return {(row["environment"], row["version"], row["is_rolled_back"]) for row in rows}


@pytest.mark.long("releases")
def test_rollback_is_shown_and_notifies_the_teams(
    approved: Integration, ann: Person, zoe: Person, sign: sample_data.Signs
) -> None:
    draft = revisions.start_draft(approved, by=ann)
    draft = save_section(draft, "sla", {"rto": "PT4H"}, by=ann, if_match=draft.etag)
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x"))
    assert list_served() == {
        ("Production", "1.1", False),
        ("Staging", "1.1", False),
        ("Local", "1.1", False),
    }
    first = Release.objects.filter(environment__slug="production").earliest("number")
    releases.roll_back(first, by=zoe, reason="Too slow")
    assert ("Production", "1.0", True) in list_served()
    notified = Notice.objects.filter(kind="release.rolled_back").values_list("person__username", flat=True)
    assert set(notified) == {"ann", "cora", "paul", "ivy"}
