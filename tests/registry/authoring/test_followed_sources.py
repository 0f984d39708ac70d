"""A change of a followed source becomes a draft, and a failure changes nothing."""

import pytest
from django.db import IntegrityError
from django.utils import timezone

from registry.authoring import descriptions, readiness
from registry.importing import followed_sources
from registry.importing.description_updates import Selection
from registry.models import Description, Event, FollowedSource, Integration, Notice, Revision
from registry.support.errors import Invalid, NotAllowed
from tests import sample_data, states
from tests.registry.importers.samples import ADDRESS, PAYMENTS, build_zip, edit_payments


def follow(host, by, path="api/openapi.yaml", **options):
    return followed_sources.follow(
        Integration.objects.get(), url=f"{host.url}/{path}", selection=Selection(), by=by, **options
    )


def publish_and_read(host, files):
    host.publish(files)
    FollowedSource.objects.update(due_at=timezone.now())
    for due_host in followed_sources.list_due_hosts():
        followed_sources.read_due(due_host)
    return FollowedSource.objects.get()


def get_newest_revision():
    return Revision.objects.latest("number")


@pytest.fixture
def source(integration, file_host, ann):
    file_host.publish(PAYMENTS)
    return follow(file_host, ann, credential="s3cret")


@pytest.mark.long("importing")
def test_a_change_waits_for_the_review_and_then_becomes_the_next_draft(source, file_host, ann, sign):
    assert (source.contract, source.outcome) == ("payments-api", "changed")
    review, stricter = states.submit(get_newest_revision(), by=ann), edit_payments("required: false", "required: true")
    assert publish_and_read(file_host, stricter).outcome == "waiting"
    states.approve(review, sign)
    approved, events = get_newest_revision(), Event.objects.count()
    assert (publish_and_read(file_host, PAYMENTS).outcome, Event.objects.count()) == ("unchanged", events)

    assert publish_and_read(file_host, stricter).outcome == "changed"
    assert readiness.assess(get_newest_revision()).verdict.breaking == [
        "POST /payments: query parameter dryRun is now required. "
        "Callers that send it as before can be refused or misunderstood."
    ]
    assert Notice.objects.get(kind="description.changed").person == ann
    publish_and_read(file_host, edit_payments("type: integer", "type: string"))
    assert not readiness.assess(get_newest_revision()).is_ready
    publish_and_read(file_host, edit_payments("Reserve an", "Hold an"))
    [operation] = get_newest_revision().record.contracts[0].operations
    assert (get_newest_revision().version, operation.name, operation.summary) == (
        "1.1",
        "create-payment",
        "Hold an amount",
    )
    assert readiness.assess(get_newest_revision()).is_ready

    followed_sources.unfollow(source, by=ann)
    descriptions.remove(get_newest_revision(), "payments-api", by=ann)
    assert not Description.objects.for_revision(get_newest_revision()).exists()
    assert descriptions.get_file(Description.objects.for_revision(approved).get()) == (
        "payments-api.zip",
        build_zip(PAYMENTS),
    )
    with pytest.raises(IntegrityError, match="description_changes_in_drafts_only"):
        Description.objects.filter(revision=approved).delete()


@pytest.mark.long("importing")
def test_a_change_that_the_record_does_not_show_still_changes_the_etag(source, file_host):
    before = get_newest_revision()
    publish_and_read(file_host, edit_payments("required: false", "allowReserved: true"))
    assert (get_newest_revision().document, get_newest_revision().etag == before.etag) == (before.document, False)


@pytest.mark.long("importing")
def test_failures_name_the_file_change_nothing_and_notify_once(source, file_host):
    before = get_newest_revision().etag, Event.objects.count()
    for path, response, message in (
        ("api/openapi.yaml", "<!DOCTYPE html><title>Sign in", "api/openapi.yaml: line 1: is a web page"),
        ("api/openapi.yaml", 302, "api/openapi.yaml: redirects (302)"),
        ("api/openapi.yaml", 401, "api/openapi.yaml: access was refused"),
        ("api/openapi.yaml", "openapi: 3.1.0", "api/openapi.yaml: has no operations"),
        ("api/schemas.yaml", 503, "api/schemas.yaml: the server answered 503"),
        ("api/schemas.yaml", 404, "api/paths/payments.yaml: line 7: refers to ../schemas.yaml"),
        ("api/schemas.yaml", "a: 1\n\tb: 2", "api/schemas.yaml: line 2"),
    ):
        failed = publish_and_read(file_host, {**PAYMENTS, path: response})
        assert (failed.outcome, failed.detail[: len(message)]) == ("failed", message)
    assert (get_newest_revision().etag, Event.objects.count()) == before
    assert Notice.objects.filter(kind="description.failed").count() == 1
    assert failed.due_at > timezone.now()


def test_the_token_is_sealed_and_only_used_while_its_owner_may_edit(source, file_host, ann, mallory):
    assert file_host.credentials == {"Bearer s3cret"}
    assert "s3cret" not in f"{list(FollowedSource.objects.values())}{list(Event.objects.values())}"
    for action in (followed_sources.read_now, followed_sources.unfollow):
        with pytest.raises(NotAllowed):
            action(source, by=mallory)
    file_host.credentials.clear()
    ann.groups.clear()
    assert "can no longer edit" in publish_and_read(file_host, PAYMENTS).detail
    assert file_host.credentials == set()


def test_contract_has_a_single_source_and_addresses_are_checked(source, file_host, ann, settings):
    file_host.files["/all.zip"] = build_zip(PAYMENTS)
    for path, message in (("all.zip", "another URL"), ("a?private_token=1", "contains a token"), ("gone", "404")):
        with pytest.raises(Invalid, match=message):
            follow(file_host, ann, path)
    settings.SOURCE_NETWORKS = []
    assert "SOURCE_NETWORKS" in publish_and_read(file_host, PAYMENTS).detail


def test_another_commit_with_the_same_description_changes_nothing(integration, file_host, ann):
    file_host.publish({"main.zip": build_zip(PAYMENTS)})
    follow(file_host, ann, "main.zip")
    moved = {f"4f2a/{path}": text for path, text in (PAYMENTS | {"main.py": "pass"}).items()}
    assert publish_and_read(file_host, {"main.zip": build_zip(moved)}).outcome == "unchanged"


def test_a_schema_updates_its_event(integration, file_host, ann):
    file_host.publish({"address.avsc": ADDRESS})
    follow(file_host, ann, "address.avsc")
    publish_and_read(file_host, {"address.avsc": ADDRESS.replace("zip", "postcode")})
    [event] = get_newest_revision().record.events
    assert (event.published_by, event.consumed_by) == ("payment-service", ("order-service",))
    assert "postcode" in event.data_schema and event.example is None


def test_source_stops_when_its_owner_becomes_an_auditor(source, file_host, ann):
    ann.groups.add(sample_data.get_group("auditors"))
    assert "can no longer edit" in publish_and_read(file_host, PAYMENTS).detail
