"""Who can start a change set, and from what."""

import pytest

from registry.change_sets import finishing, proposing, starting
from registry.models import AccessPolicy, ChangeSet
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.change_sets import steps
from tests.registry.change_sets.actions import API, SLUG
from tests.registry.change_sets.samples import FACT

pytestmark = pytest.mark.quick


def test_only_an_architect_starts_a_set(zoe):
    with pytest.raises(NotAllowed, match="Only architects can start a change set"):
        steps.start(zoe)


def test_only_an_architect_continues_a_set(preview, zoe):
    with pytest.raises(NotAllowed, match="Only architects can start a change set"):
        finishing.start_for_remaining(preview, by=zoe)


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ({"rule": ""}, "change: needs one source"),
        ({"draft": SLUG, "environment": "staging"}, "change: needs one source"),
        ({"environment": "moon"}, "environment: is not known"),
        ({"system": "payment-service", "successor": "bank"}, "successor: is not in the catalog"),
        ({"values": {f"field{number}": 1 for number in range(starting.MAX_VALUES + 1)}}, "values: has 101 entries"),
    ],
)
def test_an_invalid_source_is_refused(catalog, ann, source, message):
    with pytest.raises(Invalid, match=message):
        steps.start(ann, **source)


def test_the_draft_of_other_teams_is_no_source(approved):
    AccessPolicy.objects.update(is_strict=True)
    stranger = sample_data.create_person("bob", "Bob Baker", group="architects")
    with pytest.raises(NotAllowed, match="belongs to other teams"):
        steps.start(stranger, draft=SLUG)


def test_a_draft_without_changes_is_no_source(approved, ann):
    steps.edit(SLUG, lambda document: None, ann)
    with pytest.raises(Conflict, match="no change to apply"):
        steps.start(ann, draft=SLUG)


@pytest.mark.parametrize("outdated", [{"api": f"{SLUG}/old-api"}, {"path": "base_urls[asia].url"}, {"variant": "old"}])
def test_a_fact_that_no_live_record_has_cannot_be_changed(approved, paul, outdated):
    with pytest.raises(Conflict, match="live records have changed"):
        proposing.change_fact("payment-service", **FACT | outdated, by=paul)
    assert not ChangeSet.objects.exists()


def test_an_operation_that_no_live_record_has_cannot_be_deprecated(approved, paul):
    with pytest.raises(Conflict, match="live records have changed"):
        proposing.deprecate("payment-service", api=API, route="GET /old", sunset="2031-03-31", successor="", by=paul)


def test_a_proposal_never_covers_only_a_part_of_the_providers_records(approved, paul, monkeypatch):
    monkeypatch.setattr(proposing, "MAX_VERSIONS", 0)
    with pytest.raises(Conflict, match="too many records"):
        proposing.change_fact("payment-service", **FACT, by=paul)
