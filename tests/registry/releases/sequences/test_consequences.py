"""What a step means later and elsewhere: for a schedule, another environment, and someone who has left."""

import re
from html import unescape

import pytest

from registry.access import permissions
from registry.models import Membership, Notice, Person, Rollout, ScheduledRelease
from tests.console.browsing import sign_in, text
from tests.registry.releases.sequences.installation import API, PAGES
from tests.registry.releases.sequences.steps import FIRST_DESIGN

SHORTER = FIRST_DESIGN | {"payments-api": {"retries": 2, "total_ms": 7_000}}
OVERRIDE = {"contract": "payments-api", "minutes": 60, "adds": True, "by": "otto"}


def open_live(installation, environment):
    return sign_in(installation.people["abe"]).get(f"{PAGES}/live/?environment={environment}")


@pytest.mark.long("releases")
@pytest.mark.parametrize("minutes", [10, 90])
def test_an_override_lasts_its_hour_or_says_why_not(judge, installation, minutes):
    judge.take("approve", design=SHORTER)
    judge.take("schedule", "staging", version=1, minutes=minutes, by="abe")
    judge.take("begin_override", "staging", values={"wait_ms": 3_000}, **OVERRIDE)
    warnings = [
        bool(re.search(r"For 1 hour, until \S+ UTC, unless", installation.page)),
        "cuts the override short" in text(open_live(installation, "staging")),
    ]
    judge.take("wait", minutes=59)
    assert warnings == ["override" not in installation.fetch("staging")] * 2 == [minutes < 60] * 2


@pytest.mark.long("releases")
def test_a_later_schedule_warns_the_owner_of_the_override(judge, installation):
    judge.take("approve", design=SHORTER)
    judge.take("begin_override", "staging", values={"wait_ms": 3_000}, **OVERRIDE)
    judge.take("schedule", "staging", version=1, minutes=10, by="abe")
    assert Notice.objects.get(person__username="otto").title.startswith("Override will end early")


@pytest.mark.long("releases")
def test_a_rollback_names_what_others_keep_and_leads_there(judge, installation):
    judge.take("approve", design=SHORTER)
    judge.take("publish", "staging", version=1, by="abe")
    judge.take("schedule", "production", version=1, minutes=10, by="abe")
    installation.prefers_pages = True
    judge.take("roll_back", version=0, by="abe")
    assert "1.1 is still live in Staging. Roll Staging back" in installation.page
    assert "1.1 was rolled back in Local. Production still has a schedule" in text(
        open_live(installation, "production")
    )
    [url] = re.findall(r'href="([^"]+)">Roll Staging back', open_live(installation, "staging").text)
    assert sign_in(installation.people["abe"]).get(unescape(url)).context["target"].revision.version == "1.0"
    judge.take("wait", minutes=11)
    assert installation.fetch("production")["revision"] == "1.1"


@pytest.mark.long("releases")
def test_an_automatic_rollback_tells_whose_override_the_version_had_replaced(judge):
    judge.take("begin_override", values={"retries": 0}, **OVERRIDE)
    judge.take("approve", design=FIRST_DESIGN | {"payments-api": {"retries": 0, "total_ms": 10_000}})
    assert judge.take("alert").reverted == {("local", "otto")}


@pytest.mark.long("releases")
def test_retiring_names_what_it_ends(judge, installation, ann):
    judge.take("approve", design=SHORTER)
    judge.take("schedule", "staging", version=1, minutes=90, by="abe")
    judge.take("start_rollout", "staging", version=1, names_plan=False, by="bea")
    page = text(sign_in(ann).get(f"{PAGES}/retire/"))
    warnings = " ".join(installation.clients["abe"].get(f"{API}/can-retire").json()["warnings"])
    sentences = [f"{owner.title()} Test’s {kind} of 1.1" for kind, _, owner in judge.take("retire").ended]
    assert [sentence in page and sentence in warnings for sentence in sentences] == [True, True]


@pytest.mark.slow
@pytest.mark.parametrize("leaves", [True, False])
def test_an_external_approvers_work_needs_their_team(judge, installation, catalog, ada, leaves):
    judge.take("approve", design=SHORTER)
    judge.take("publish", "staging", version=1, by="abe")
    judge.take("schedule", "production", version=1, minutes=10, by="bea")
    judge.take("approve", design=FIRST_DESIGN)
    judge.take("start_rollout", "staging", version=2, names_plan=False, by="bea")
    Person.objects.filter(username="bea").update(is_external=True)
    if not leaves:
        Membership.objects.create(person=installation.people["bea"], team=catalog.teams["checkout"])
    assert permissions.may_cancel_schedule(ada, ScheduledRelease.objects.get()) == leaves
    assert ("no longer an approver of this" in text(open_live(installation, "production"))) == leaves
    installation.take("wait", "local", minutes=16)
    states = ScheduledRelease.objects.get().state, Rollout.objects.get().state
    assert states == (("refused", "rolled_back") if leaves else ("released", "completed"))
    assert Notice.objects.filter(kind="schedule.ended").exclude(person__username="bea").exists() == leaves
