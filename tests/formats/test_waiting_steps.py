"""A step of a change set that waits during an upgrade is carried out, or is refused with advice."""

from datetime import timedelta
from importlib import import_module

import pytest

from registry.background import acting
from registry.change_sets import moving, runs
from registry.releases import releases
from tests import database
from tests.registry.change_sets.samples import production as production
from tests.registry.change_sets.samples import staged as staged

EXPIRE_STEPS = import_module("registry.migrations.0166_work_of_old_processes").EXPIRE_STEPS


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hours_until_plans", "refusal", "version"),
    [(1, "The request has expired. Send it again.", "1.0"), (-1, "", "1.2")],
)
def test_only_a_promotion_from_before_release_plans_expires(
    staged, approved, production, zoe, monkeypatch, hours_until_plans, refusal, version
):
    monkeypatch.setattr(acting, "MAX_IN_REQUEST", 0)
    [move] = moving.list_moves(staged, runs.Action.PROMOTE, production)
    run = moving.move(staged, runs.Action.PROMOTE, production, {move.entry.pk: move.plan.digest}, reason="Now", by=zoe)
    with database.as_owner() as cursor:
        applied_at = run.requested_at + timedelta(hours=hours_until_plans)
        cursor.execute("UPDATE django_migrations SET applied = %s", [applied_at])
        cursor.execute(EXPIRE_STEPS)

    runs.continue_all()

    assert run.steps.get().refusal == refusal
    release = releases.get_in_force(approved, production)
    assert release and release.revision.version == version
