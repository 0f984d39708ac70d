"""An override is extended, its owner is reminded, and the chain is reviewed once."""

from datetime import timedelta

import pytest
from django.db import IntegrityError, transaction

from registry.models import Notice, Override, Person, Release
from registry.releases import overrides
from registry.support.errors import Conflict, NotAllowed
from tests.console.browsing import markup, sign_in, text
from tests.registry.releases.sequences.installation import PAGES, REASON
from tests.registry.releases.sequences.steps import FIRST_DESIGN


def begin(judge, minutes=60):
    values = {"wait_ms": 3_000, "forced": "open"}
    judge.take("begin_override", contract="payments-api", values=values, minutes=minutes, adds=False, by="otto")
    return Override.objects.running().get()


def list_reminded():
    return list(Notice.objects.filter(kind="override.ending").values_list("person__username", flat=True))


@pytest.mark.long("releases")
@pytest.mark.parametrize("prefers_pages", [False, True])
def test_extensions_outlast_eight_hours_without_a_gap(judge, installation, prefers_pages):
    first = begin(judge, 480)
    installation.prefers_pages = prefers_pages
    for by, earlier_owner in (("olga", "otto"), ("otto", "olga")):
        judge.take("wait", minutes=470)
        assert list_reminded() == [earlier_owner]
        assert judge.take("extend_override", minutes=480, by=by)
        assert installation.was_told("extended", "local", earlier_owner)
    releases = Release.objects.filter(released_at__gte=first.begun_at)
    assert [release.patch for release in releases] == [first.patch] * 3
    judge.take("wait", minutes=480)
    assert "override" not in installation.fetch("local")


@pytest.mark.long("releases")
def test_values_that_have_ended_do_not_return(judge, installation):
    first = begin(judge)
    judge.take("approve", design=FIRST_DESIGN | {"payments-api": {"retries": 2, "total_ms": 7_000}})
    assert judge.take("extend_override", minutes=120, by="otto")
    installation.open("otto", f"live/overrides/{first.pk}")
    assert "Some of its values have ended" in installation.page


@pytest.mark.long("releases")
def test_the_other_forms_extend_if_no_value_changes(judge, installation):
    first = begin(judge, 30)
    installation.open("otto", "live/open-breaker", environment="local")(contract="payments-api", **REASON)
    send = installation.open("otto", "live/override", environment="local")
    assert "already lasts until" in text(send(minutes=15, **REASON))
    assert send(minutes=480, **REASON).status_code == 302
    send(minutes=480, **REASON)
    chain = Override.objects.in_chain_of(first)
    assert [(period.expires_at - installation.now) // timedelta(minutes=1) for period in chain] == [30, 60, 480]


@pytest.mark.long("releases")
def test_refused_extensions_change_nothing(judge, installation):
    installation.read_plan("extend_override", "local")
    assert "ended" in installation.plan["objection"]
    first = begin(judge)
    path = f"overrides/{first.pk}/extend"
    with pytest.raises(NotAllowed):
        overrides.extend(first, by=installation.people["abe"], minutes=120)
    assert installation.post("otto", path, minutes=481).status_code == 422
    assert installation.post("otto", path, minutes=120, plan="0" * 64).status_code == 409
    assert judge.take("extend_override", minutes=30, by="otto") is None
    send = installation.open("otto", f"live/{path}")
    second = installation.post("olga", path, minutes=120).json()
    assert (second["original"], second["reason"]) == (first.pk, first.reason)
    send(minutes=480)
    for stale in (path, f"overrides/{first.pk}/end"):
        assert "Olga Test has extended" in installation.post("otto", stale).json()["detail"]
    installation.now += timedelta(minutes=120)
    assert installation.post("otto", f"overrides/{second['id']}/extend").status_code == 409
    assert Override.objects.count() == 2


@pytest.mark.long("releases")
def test_the_override_of_a_retired_integration_is_not_extended(judge, installation):
    first = begin(judge)
    judge.take("retire")
    assert judge.take("extend_override", minutes=120, by="otto") is None
    page = sign_in(installation.people["otto"]).get(f"{PAGES}/live/overrides/{first.pk}/extend/", follow=True)
    assert "is retired, so" in text(page)


@pytest.mark.long("releases")
@pytest.mark.parametrize(("minutes", "quiet_minutes"), [(60, 44), (15, 9)])
def test_the_owner_is_reminded_once(judge, minutes, quiet_minutes):
    begin(judge, minutes)
    for waited, expected in ((quiet_minutes, []), (1, ["otto"]), (1, [])):
        judge.take("wait", minutes=waited)
        assert list_reminded() == expected
    with pytest.raises(IntegrityError, match="override_never_changes"), transaction.atomic():
        Override.objects.update(reminded_at=None)


@pytest.mark.parametrize("is_machine", [False, True])
def test_those_responsible_are_reminded_for_an_absent_owner(judge, ada, is_machine):
    change = {"is_machine": True, "password": "!", "owner": ada} if is_machine else {"is_active": False}
    begin(judge)
    Person.objects.filter(username="otto").update(**change)
    judge.take("wait", minutes=50)
    assert "ann" in list_reminded()


@pytest.mark.slow
def test_a_chain_has_one_review_by_someone_outside_it(judge, installation):
    first, people = begin(judge), installation.people
    judge.take("extend_override", minutes=120, by="olga")
    judge.take("extend_override", minutes=240, by="otto")
    assert not Override.objects.to_review().exists()
    with pytest.raises(Conflict, match="still active"):
        overrides.review(first, by=people["abe"])
    judge.take("wait", minutes=240)
    for name in ("otto", "olga"):
        assert "/live/overrides/" not in markup(sign_in(people[name]).get("/"))
        for period in Override.objects.all():
            with pytest.raises(NotAllowed):
                overrides.review(period, by=people[name])
    browser = sign_in(people["abe"])
    for path in ("/", "/problems/?source=overrides", f"{PAGES}/live/"):
        page = markup(browser.get(path))
        assert [f"/overrides/{period.pk}/" in page for period in Override.objects.all()] == [True, False, False]
    assert text(browser.get(f"{PAGES}/changes/")).count("An override was extended") == 2
    installation.open("abe", f"live/overrides/{first.pk}")(act="review")
    assert "Olga Test" in installation.page
    assert [period.reviewed_by for period in Override.objects.all()] == [people["abe"]] * 3


def test_an_earlier_id_ends_an_override_for_its_present_owner(judge, installation):
    first = begin(judge)
    second = installation.post("olga", f"overrides/{first.pk}/extend", minutes=120).json()
    assert installation.post("otto", f"overrides/{first.pk}/end").status_code == 409
    assert installation.post("olga", f"overrides/{first.pk}/end").json()["id"] == second["id"]
    assert "override" not in installation.fetch("local")
    overrides.begin(
        first.integration, first.environment, patch=first.patch, by=installation.people["olga"], reason="Again."
    )
    assert installation.post("olga", f"overrides/{first.pk}/end").status_code == 409
