"""Who may decide about observed calls, and what happens if an entry has changed since its page was loaded."""

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.models import Integration, NameRule, Observation, System
from registry.monitoring.observations import adopting, drafts, entries, name_rules
from registry.support.errors import Conflict, NotAllowed
from tests import states
from tests.telemetry import Calls, observe

ANSWERS = adopting.Answers(is_external=True, criticality="low")


@pytest.fixture
def difference(approved):
    observe(Calls(per_minute=300))
    return Observation.objects.get(kind="load")


def observe_calls_to(server):
    observe(Calls(server=server))
    return Observation.objects.get(state="undesigned")


@pytest.mark.parametrize(
    "decide",
    [
        lambda by: name_rules.confirm_alias("orders", System.objects.get(slug="order-service"), by=by),
        lambda by: name_rules.ignore("orders", by=by),
        lambda by: name_rules.separate("orders", by=by),
        lambda by: name_rules.remove(baker.make(NameRule), by=by),
        lambda by: adopting.start_design(observe_calls_to("bank"), ANSWERS, by=by),
    ],
    ids=["confirm_alias", "ignore", "separate", "remove", "start_design"],
)
def test_a_team_lead_cannot_decide_about_observed_calls(catalog, cora, decide):
    with pytest.raises(NotAllowed, match="can decide about observed calls"):
        decide(cora)


def test_calls_that_a_colleague_has_ignored_get_no_design(catalog, ann, ada):
    entry = observe_calls_to("bank")
    name_rules.ignore("bank", by=ada)
    with pytest.raises(Conflict, match="no longer in the list of calls without a design"):
        adopting.start_design(entry, ANSWERS, by=ann)
    assert not Integration.objects.exists()


def test_an_ip_address_does_not_become_a_system(catalog, ann):
    entry = observe_calls_to("192.0.2.7")
    with pytest.raises(Conflict, match="is not the name of a system"):
        adopting.start_design(entry, ANSWERS, by=ann)


def test_only_architects_fix_or_accept_a_difference(difference, cora):
    with pytest.raises(NotAllowed, match="Only architects can edit"):
        drafts.propose_fix(difference, by=cora)
    with pytest.raises(NotAllowed, match="Only architects can edit"):
        entries.accept(difference, days=7, reason="A sale", by=cora)


def test_a_difference_that_has_ended_is_neither_fixed_nor_accepted(difference, ann):
    Observation.objects.update(ended_at=timezone.now())
    difference.refresh_from_db()
    with pytest.raises(Conflict, match="no value to propose"):
        drafts.propose_fix(difference, by=ann)
    with pytest.raises(Conflict, match="no longer listed"):
        entries.accept(difference, days=7, reason="A sale", by=ann)


@pytest.mark.long("monitoring")
def test_a_fix_does_not_change_a_version_in_review(difference, ann):
    states.submit(drafts.propose_fix(difference, by=ann), by=ann)
    with pytest.raises(Conflict, match="is in review and can't be edited"):
        drafts.propose_fix(difference, by=ann)
