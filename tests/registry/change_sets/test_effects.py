"""What the people who sign or move a change set are told about its surroundings."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.change_sets import moving, reading, signing
from registry.change_sets.runs import Action
from registry.models import Environment, Release, Review
from registry.releases import overrides, releases, schedules
from registry.review import threads
from tests.change_sets import steps
from tests.on_call import ops_on_call as ops_on_call
from tests.registry.change_sets.actions import submit
from tests.registry.change_sets.samples import production as production
from tests.registry.change_sets.samples import staged as staged

pytestmark = pytest.mark.slow


def preview_effects(by):
    return steps.start(by, values={"overview.purpose": "Take the money."}).entries.get().preview["effects"]


def roll_back_to_first(environment, by):
    releases.roll_back(Release.objects.filter(environment=environment).earliest("number"), reason="Errors", by=by)


@pytest.mark.long("review")
def test_a_preview_says_what_else_an_outdated_environment_gets(staged, ann):
    Environment.objects.update(release_policy=Environment.ReleasePolicy.AT_ONCE, promoted_from=None)
    heading, *changes = preview_effects(ann)
    assert heading == "1.0 is live in Production. The approval releases this version there."
    assert any(change.endswith(f"→ {steps.NEW_URL}") for change in changes)


@pytest.mark.long("review")
def test_a_preview_promises_no_release_where_versions_are_promoted(staged, ann):
    assert preview_effects(ann) == []


def test_a_preview_says_that_an_environment_stays_rolled_back(staged, catalog, ann, zoe):
    roll_back_to_first(catalog.environments["staging"], zoe)
    effect, _ = preview_effects(ann)
    assert effect.startswith("Staging stays rolled back")


def test_a_preview_names_the_schedule_that_it_cancels(staged, production, ann, zoe):
    schedules.schedule(
        staged.entries.get().review.revision, production, due_at=timezone.now() + timedelta(days=1), by=zoe
    )
    Environment.objects.update(release_policy=Environment.ReleasePolicy.AT_ONCE, promoted_from=None)
    assert "in Production will not run. It ends with the reason: “This version is newer.”" in preview_effects(ann)[-1]


@pytest.mark.long("review")
def test_a_signer_is_told_of_unresolved_comments(preview, ann, cora, zoe):
    submit(preview, ann)
    revision = Review.objects.open().get().revision
    answered, _ = (threads.open_thread(revision, path=path, text="Why?", by=cora) for path in ("", "sla"))
    threads.resolve(answered, by=cora)
    [waiting] = signing.list_waiting(preview, reading.list_entries(preview), zoe)
    assert waiting.effects == ("Its review has 1 unresolved comment.",)


def test_a_promotion_after_a_rollback_has_a_caution(staged, production, approved, zoe):
    releases.promote(approved, production, by=zoe)
    roll_back_to_first(production, zoe)
    [move] = moving.list_moves(staged, Action.PROMOTE, production)
    assert move.notes[0].headline.endswith("was rolled back in Production: “Errors”")


@pytest.mark.long("review")
def test_a_rollback_offers_what_the_same_environment_served(staged, production, approved, zoe):
    releases.promote(approved, production, by=zoe)
    [move] = moving.list_moves(staged, Action.ROLL_BACK, production)
    assert (move.source.environment, move.source.revision.version) == (production, "1.0")


def test_no_rollback_is_offered_where_the_set_is_not_served(staged, production):
    assert moving.list_moves(staged, Action.ROLL_BACK, production) == []


def test_no_promotion_is_offered_once_staging_is_rolled_back(staged, production, catalog, zoe):
    roll_back_to_first(catalog.environments["staging"], zoe)
    assert moving.list_moves(staged, Action.PROMOTE, production) == []


@pytest.mark.long("review")
@pytest.mark.parametrize(("action", "slug"), [(Action.PROMOTE, "production"), (Action.ROLL_BACK, "staging")])
def test_a_move_does_not_replace_an_unseen_release(staged, approved, ops_on_call, zoe, action, slug):
    environment = Environment.objects.get(slug=slug)
    [move] = moving.list_moves(staged, action, environment)
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(approved, environment, patch=patch, reason="Down", by=ops_on_call)
    unseen = releases.get_in_force(approved, environment)
    run = moving.move(staged, action, environment, {move.entry.pk: move.plan.digest}, reason="Planned", by=zoe)
    assert "The plan has changed" in run.steps.get().refusal
    assert releases.get_in_force(approved, environment) == unseen
