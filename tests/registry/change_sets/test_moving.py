"""Promoting, rolling back and withdrawing the records of a change set."""

import pytest

from registry.change_sets import moving
from registry.change_sets.runs import Action
from registry.releases import overrides, releases
from registry.support.errors import Conflict, NotAllowed
from tests import sample_data
from tests.registry.change_sets.samples import production as production
from tests.registry.change_sets.samples import staged as staged


@pytest.mark.long("review")
def test_a_rollback_returns_to_the_version_before_the_set(staged, catalog):
    [move] = moving.list_moves(staged, Action.ROLL_BACK, catalog.environments["staging"])
    assert move.source.revision.version == "1.1"
    assert [(note.headline, note.is_warning) for note in move.notes] == [("1.2 is still live in Local.", False)]


def test_a_promotion_that_brings_other_changes_has_a_caution(staged, production):
    [move] = moving.list_moves(staged, Action.PROMOTE, production)
    assert list(map(str, move.notes)) == ["These versions also differ in changes that are not part of this set."]


def test_a_promotion_during_an_override_has_a_caution(staged, production, approved):
    oncall = sample_data.create_person("otto", "Otto Oncall", group="on-call")
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(approved, production, patch=patch, minutes=9, reason="Down", by=oncall)
    [move] = moving.list_moves(staged, Action.PROMOTE, production)
    assert "override in Production stays until" in move.notes[0].headline


def test_only_an_approver_promotes(staged, production, ann):
    with pytest.raises(NotAllowed, match="Only approvers"):
        moving.move(staged, Action.PROMOTE, production, {}, reason="", by=ann)


def test_a_promotion_needs_a_record(staged, production, zoe):
    with pytest.raises(Conflict, match="No record is selected that can be promoted in Production"):
        moving.move(staged, Action.PROMOTE, production, {}, reason="", by=zoe)


def test_a_record_that_was_promoted_meanwhile_stops_the_promotion(staged, production, approved, zoe):
    [move] = moving.list_moves(staged, Action.PROMOTE, production)
    releases.promote(approved, production, by=zoe)
    with pytest.raises(Conflict, match="Not all of these records can be promoted now"):
        moving.move(staged, Action.PROMOTE, production, {move.entry.pk: move.plan.digest}, reason="", by=zoe)


def test_a_withdrawal_needs_a_record_with_a_review(preview, ann):
    with pytest.raises(Conflict, match="No record is selected that is in review"):
        moving.withdraw(preview, [preview.entries.get().pk], reason="Later", discards=False, by=ann)
