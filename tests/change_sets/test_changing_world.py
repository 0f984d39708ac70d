"""What a step does when the world has changed since its page was read."""

import time

import pytest
from django.utils import timezone

from registry.accounts import tokens
from registry.background import acting
from registry.models import ChangeSetRun, ChangeSetStep, Environment, Person, Release, Review, SignOff
from registry.releases import instances, rollouts
from registry.releases.plans.state import RolloutOptions
from tests.change_sets import steps
from tests.change_sets.sample_changes import reword
from tests.change_sets.steps import list_boxes, open_page, post, send_preview, start
from tests.console.browsing import text

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("three_records")]
PROMOTE = "promote/?environment=production"


def list_refusals():
    return set(ChangeSetStep.objects.exclude(refusal="").values_list("refusal", flat=True))


@pytest.fixture
def waiting_signatures(ann, zoe, monkeypatch):
    start(ann)
    send_preview(ann)
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", 0)
    post(zoe, "sign/", {"chosen": list_boxes(open_page(zoe))})
    return SignOff.objects.filter(person=zoe, review__state="open")


@pytest.mark.long("review")
def test_a_leavers_steps_do_not_run(waiting_signatures, zoe):
    Person.objects.filter(pk=zoe.pk).update(is_active=False)
    steps.work()
    assert (list_refusals(), waiting_signatures.count()) == ({f"The account of {zoe.name} is deactivated."}, 0)


def test_the_steps_of_a_revoked_token_do_not_run(waiting_signatures, zoe):
    token, _ = tokens.issue_personal(name="Laptop", person=zoe, by=zoe)
    ChangeSetRun.objects.filter(by=zoe).update(token_prefix=token.prefix)
    tokens.revoke(token, by=zoe)
    steps.work()
    assert (list_refusals(), waiting_signatures.count()) == ({"The token of this request was revoked."}, 0)


@pytest.mark.long("review")
def test_a_waiting_signature_expires(waiting_signatures, monkeypatch):
    read_clock = time.time
    monkeypatch.setattr(time, "time", lambda: read_clock() + 25 * 3_600)
    steps.work()
    assert (list_refusals(), waiting_signatures.count()) == ({"The request has expired. Send it again."}, 0)


@pytest.mark.long("review")
def test_a_record_that_was_approved_since_the_preview_is_not_submitted(ann, sign):
    start(ann)
    sign(steps.submit_alone(steps.edit("refunds", reword, ann), ann))
    send_preview(ann)
    assert (list_refusals(), Review.objects.open().count()) == ({"It has changed since the preview."}, 2)


@pytest.fixture
def production(catalog, ann, cora, paul, ivy, zoe):
    """The set is approved, and waits for its promotion."""
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    start(ann)
    send_preview(ann)
    steps.sign_all(cora, paul, ivy, zoe)
    return Environment.objects.get(slug="production")


@pytest.mark.long("review")
def test_a_set_promotes_only_its_own_version(production, ann, zoe, sign, monkeypatch):
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", 0)
    post(zoe, PROMOTE, {"chosen": list_boxes(open_page(zoe, PROMOTE))})
    sign(steps.submit_alone(steps.edit("refunds", reword, ann), ann))
    steps.work()
    assert list_refusals() == {"1.2 is live in Staging now, and not 1.1. Check that version before you promote it."}
    assert Release.objects.filter(integration__slug="refunds", environment=production).count() == 1


@pytest.mark.long("review")
def test_a_running_rollout_is_named_and_not_ticked(production, catalog, zoe):
    served = Release.objects.get(integration__slug="refunds", environment=production)
    for name in ("one", "two"):
        instances.report(
            system=catalog.systems["order-service"],
            environment=production,
            instance=name,
            sdk="python",
            started_at=timezone.now(),
            integrations={
                "refunds": instances.IntegrationReport(served.number, counters={"payments-api": instances.Counters(9)})
            },
            features=frozenset({"rollouts"}),
        )
    revision = Review.objects.filter(integration__slug="refunds").latest("pk").revision
    rollouts.start(revision, production, RolloutOptions(percent=50), by=zoe)
    page = open_page(zoe, PROMOTE)
    assert "ends. All instances get" in text(page)
    assert len(list_boxes(page)) == 2
