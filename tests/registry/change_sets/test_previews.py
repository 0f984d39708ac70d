"""Who can correct, hand over and submit a preview, and until when."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.background import acting
from registry.catalog import entries
from registry.change_sets import previews
from registry.design.change_sets.edits import ASKED
from registry.models import ChangeSet
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.change_sets import steps
from tests.registry.change_sets.actions import add_house_rule, read_state, submit


@pytest.fixture
def bob(preview):
    return sample_data.create_person("bob", "Bob Baker", group="lead-architects")


@pytest.mark.parametrize("username", ["ann", "zoe"])
def test_only_another_architect_takes_a_preview_over(preview, ann, username):
    with pytest.raises(Invalid, match="not the username of another architect"):
        previews.hand_over(preview, username, by=ann)


def test_a_preview_is_handed_over_only_once(preview, ann, bob):
    previews.hand_over(preview, "bob", by=ann)
    with pytest.raises(NotAllowed, match="only once"):
        previews.hand_over(preview, "ann", by=bob)


def test_only_its_author_discards_a_preview(preview, bob):
    with pytest.raises(NotAllowed, match="Only its author can change a preview"):
        previews.discard(preview, by=bob)


def test_a_submitted_set_cannot_be_discarded(preview, ann):
    submit(ChangeSet.objects.get(), ann)
    with pytest.raises(Conflict, match="no longer a preview"):
        previews.discard(preview, by=ann)


def test_a_preview_is_not_submitted_while_it_is_checked(preview, ann, monkeypatch):
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", 0)
    previews.correct(preview, {}, by=ann)
    with pytest.raises(Conflict, match="still being checked"):
        submit(preview, ann)


def test_a_preview_that_was_corrected_in_another_window_is_not_submitted(preview, ann):
    state = read_state(preview)
    previews.correct(preview, {(preview.entries.get().pk, 0): "https://pay.example.net"}, by=ann)
    with pytest.raises(Conflict, match="has changed since you read it"):
        submit(preview, ann, state=state)


def test_a_preview_without_a_ticked_record_is_not_submitted(preview, ann):
    with pytest.raises(Conflict, match="No record is ready"):
        submit(preview, ann, left_out=[preview.entries.get().pk])


def test_a_value_that_belongs_to_no_api_fills_only_its_own_cell(approved, ann, ada):
    require = {"policy.retry.max_retries": {"max": 1}, "policy.circuit_breaker.minimum_calls": {"max": 5}}
    change_set = steps.start(ann, rule=add_house_rule(require, by=ada))
    previews.correct(change_set, {(change_set.entries.get().pk, 0): "1"}, by=ann)
    assert [edit["value"] == ASKED for edit in change_set.entries.get().edits] == [False, True]


@pytest.mark.long("review")
def test_only_previews_older_than_thirty_days_are_deleted(preview, ann):
    old, recent = steps.start(ann), steps.start(ann)
    submit(preview, ann)
    for change_set, days in ((preview, 31), (old, 31), (recent, 29)):
        ChangeSet.objects.filter(pk=change_set.pk).update(created_at=timezone.now() - timedelta(days=days))
    previews.prune()
    assert set(ChangeSet.objects.all()) == {preview, recent}


@pytest.mark.slow
def test_a_replaced_consumer_leaves_the_providers_urls_alone(approved, catalog, ann, ada):
    entries.save_system(slug="shop", name="Shop", team=catalog.teams["checkout"], by=ada)
    entry = steps.start(ann, system="order-service", successor="shop").entries.get()
    assert {edit["path"].partition(".")[0] for edit in entry.edits} == {"parties[order-service]"}
