"""After each step in the life of some integrations, every overview agrees with what the settings API serves."""

import importlib
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.accounts import tokens
from registry.models import LivePeriod, PendingPromotion, Rollout
from tests import database
from tests.api.conftest import make_token_client
from tests.console.browsing import sign_in
from tests.overviews import judge
from tests.overviews.company import SYSTEMS, Company

MIGRATION = importlib.import_module("registry.migrations.0110_live_periods_and_handovers")


def list_periods():
    periods = LivePeriod.objects.order_by("revision", "environment", "started_at")
    return list(periods.values_list("revision", "environment", "started_at", "ended_at"))


def list_promotions():
    return set(PendingPromotion.objects.waiting().values_list("revision", "environment"))


def list_wrong(comparisons):
    return [comparison for comparison in comparisons if comparison[1] != comparison[2]]


SWEEPS = [pytest.param(seed, 12, 1, marks=pytest.mark.long("sweeps")) for seed in (2, 3)]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("seed", "steps", "systems"), [pytest.param(1, 4, 1, marks=pytest.mark.slow), *SWEEPS])
def test_overviews_agree_with_the_settings_api(ada, ann, zoe, monkeypatch, seed, steps, systems):
    real_now = timezone.now
    shift = real_now().replace(hour=1) - real_now() - timedelta(days=30)
    monkeypatch.setattr(timezone, "now", lambda: real_now() + shift)
    company = Company(ada, ann, zoe, seed)
    api = make_token_client(tokens.issue_personal(name="Judge", person=ann, by=ann)[1])
    wrong = []
    for step, slug in company.choose_steps(steps):
        shift += timedelta(hours=12)
        company.read_served()
        company.take(step, slug)
        served, browser = company.read_served(), sign_in(ann)
        wrong += list_wrong(judge.compare_company(browser, api, served))
        for system in company.random.sample(SYSTEMS, systems):
            wrong += list_wrong(judge.compare_system(browser, api, served, system))
    assert not wrong, " | ".join(sorted({name for name, *_ in wrong}))
    for day, served in company.history.items():
        assert not list_wrong(judge.compare_day(browser, api, served, day))
    assert Rollout.objects.exists()
    periods, promotions = list_periods(), list_promotions()
    with database.as_owner() as cursor:
        cursor.execute("DELETE FROM registry_liveperiod; DELETE FROM registry_pendingpromotion")
        cursor.execute(MIGRATION.FILL_PERIODS)
        cursor.execute(MIGRATION.FILL_PROMOTIONS)
    assert (list_periods(), list_promotions()) == (periods, promotions)
