"""Sequences in which features meet, and which random steps reach only rarely. The judge checks each step."""

import re
from datetime import timedelta

import pytest

from registry.models import Event, InstanceReport, Notice, Release, Rollout, ScheduledRelease
from registry.releases import instances
from registry.releases.plans import applying
from tests.console.browsing import markup, sign_in, text
from tests.registry.releases.sequences.installation import API, PAGES, REASON, SLUG
from tests.registry.releases.sequences.steps import FIRST_DESIGN

SHORTER = FIRST_DESIGN | {"payments-api": {"retries": 2, "total_ms": 7_000}}
LONGER = FIRST_DESIGN | {"payments-api": {"retries": 2, "total_ms": 12_000}}
RENAMED = {"payments": FIRST_DESIGN["payments-api"], "refunds-api": FIRST_DESIGN["refunds-api"]}


def override(judge, environment, contract="payments-api", minutes=60, by="otto", **values):
    adds = minutes == 60
    return judge.take(
        "begin_override", environment, contract=contract, values=values, minutes=minutes, adds=adds, by=by
    )


def read_page(installation, path, by="abe"):
    return text(sign_in(installation.people[by]).get(path))


def check(installation, **query):
    return installation.clients["abe"].get(f"{API}/can-release", {"environment": "staging"} | query).json()


@pytest.mark.long("releases")
def test_an_override_keeps_what_fits_and_its_forced_breaker(judge, installation):
    override(judge, "staging", minutes=480, wait_ms=3_000, forced="open")
    override(judge, "staging", "refunds-api", by="olga", retries=0)
    assert "for the rest of the active override" in installation.page
    assert installation.was_told("override", "staging", "otto")
    key = installation.fetch("staging")["override"]["id"]
    judge.take("approve", design=SHORTER)
    judge.take("publish", "staging", version=1, by="abe")
    assert "The breaker of payments-api stays forced open." in installation.page
    assert installation.fetch("staging")["override"]["id"] == key
    assert "Only a part of the override stays" in read_page(installation, f"{PAGES}/changes/")
    assert "Some of its values have ended" in read_page(installation, f"{PAGES}/live/overrides/{key}/")
    judge.take("roll_back", "staging", version=0, by="abe")
    judge.take("end_override", "staging", by="otto")
    assert installation.was_told("override", "staging", "olga")


@pytest.mark.long("releases")
def test_pages_open_while_an_override_has_lost_a_contract(judge, installation):
    override(judge, "local", retries=0)
    override(judge, "local", "refunds-api", forced="open")
    judge.take("approve", design=RENAMED)
    number = installation.fetch("local")["release"]
    for page in ("", "live/", "live/diff/", "live/override/", "live/wait-longer/"):
        assert "refunds-api" in read_page(installation, f"{PAGES}/{page}?environment=local&to={number}", "otto")
    judge.take("approve", design={"payments": FIRST_DESIGN["payments-api"]})
    assert "The override ended in Local" in read_page(installation, f"{PAGES}/changes/")


@pytest.mark.long("releases")
def test_an_override_that_is_made_permanent_passes_the_check(judge, installation):
    override(judge, "staging", retries=0)
    assert not check(installation)["can_release"]
    judge.take("approve", design=FIRST_DESIGN | {"payments-api": {"retries": 0, "total_ms": 10_000}})
    installation.report("local")
    assert check(installation)["can_release"]
    assert judge.take("promote", "staging", version=1, by="abe").ended == {("override", "staging", "otto")}


@pytest.mark.long("releases")
def test_a_rollback_counts_everywhere(judge, installation):
    installation.prefers_pages = True
    judge.take("approve", design=SHORTER)
    assert "Not live in Production yet." in read_page(installation, "/")
    judge.take("schedule", "staging", version=1, minutes=90, by="abe")
    judge.take("start_rollout", "staging", version=1, names_plan=True, by="bea")
    outcome = judge.take("roll_back", version=0, by="abe")
    assert outcome.ended == {("rollout", "staging", "bea"), ("schedule", "staging", "abe")}
    assert Event.objects.filter(kind="release.schedule_refused").count() == 1
    assert "The scheduled release of 1.1 in Staging was refused" in read_page(installation, f"{PAGES}/changes/")
    assert "Not live in" not in read_page(installation, "/")
    answer = check(installation)
    assert not answer["can_release"] and "1.1 was rolled back in Local: “It is time”" in " ".join(answer["warnings"])
    assert [entry["name"] for entry in answer["checks"] if entry["state"] == "failed"] == ["rollbacks"]
    judge.take("approve", design=SHORTER)
    assert "was rolled back in Local, and this version has its values." in read_page(installation, "/")
    judge.take("publish", "staging", version=1, by="abe")
    assert "Release 1.1 in Staging" in installation.page and "went live in Local" not in installation.page


@pytest.mark.long("releases")
def test_roll_back_beside_a_rollout_stops_that_rollout(judge, installation):
    judge.take("approve", design=SHORTER)
    judge.take("promote", "staging", version=1, by="abe")
    judge.take("approve", design=LONGER)
    assert judge.take("promote", "staging", version=1, by="abe") is None
    judge.take("start_rollout", "staging", version=2, names_plan=False, by="bea")
    live = markup(sign_in(installation.people["abe"]).get(f"{PAGES}/live/?environment=staging"))
    [number] = re.findall(r"roll-back/\?environment=staging&amp;to=(\d+)", live)
    installation.open("abe", "live/roll-back", environment="staging", to=number)(**REASON)
    assert "This stops Bea Test’s rollout of 1.2 in Staging. All instances return to 1.1." in installation.page
    assert (Rollout.objects.get().state, installation.fetch("staging")["revision"]) == ("rolled_back", "1.1")


@pytest.mark.long("releases")
@pytest.mark.parametrize(
    ("values", "minutes", "version"),
    [
        ({"retries": 0}, 0, 0),
        ({"retries": 0}, 11, 1),
        ({"forced": "open"}, 4, 1),
        ({"forced": "open"}, 6, 0),
        ({"forced": "closed"}, 4, 0),
    ],
)
def test_automatic_rollback_counts_from_the_change_of_version(judge, values, minutes, version):
    judge.take("approve", design=LONGER)
    judge.take("wait", minutes=20)
    override(judge, "local", **values)
    judge.take("end_override", by="otto")
    judge.take("wait", minutes=minutes)
    judge.take("alert")
    assert judge.model.read("local")["version"] == version


@pytest.mark.long("releases")
def test_a_passing_obstacle_is_a_warning_until_the_schedule_is_due(judge, installation):
    live = f"{PAGES}/live/?environment=staging"
    judge.take("approve", design=SHORTER)
    judge.take("schedule", "staging", version=1, minutes=10, by="bea")
    judge.take("leave", by="bea")
    assert "will be refused. Bea Test scheduled it, and is no longer an approver." in read_page(installation, live)
    judge.take("leave", by="bea")
    assert "1.1 goes live" in read_page(installation, live)
    installation.prefers_pages = True
    judge.take("approve", design=LONGER)
    assert "Bea Test has scheduled 1.1 in Staging" in installation.page
    judge.take("start_rollout", "staging", version=2, names_plan=True, by="abe")
    assert "The newer version 1.2 is being rolled out there." in installation.page
    assert judge.take("wait", minutes=11).ended == {("schedule", "staging", "bea")}


@pytest.mark.long("releases")
def test_others_hear_of_the_schedule_of_a_leaver(judge):
    judge.take("approve", design=SHORTER)
    judge.take("schedule", "staging", version=1, minutes=3, by="bea")
    judge.take("schedule", "production", version=1, minutes=10, by="abe")
    judge.take("leave", by="bea")
    judge.take("wait", minutes=4)
    assert Notice.objects.get(person__username="cora").title == "Schedule refused: Orders to payments in Staging"
    assert judge.take("retire").ended == {("schedule", "production", "abe")}


@pytest.mark.long("releases")
@pytest.mark.parametrize("names_plan", [True, False])
def test_a_rollout_only_drops_a_contract_in_use_if_that_was_confirmed(judge, installation, names_plan):
    judge.take("approve", design=RENAMED)
    installation.report("staging")
    target = {"environment": "staging", "revision": installation.versions[1]}
    refusal = installation.post("abe", "rollouts", **target, confirmed_contracts=["other"])
    assert (refusal.status_code, refusal.json()["detail"]) == (409, "This drops payments-api, which instances use.")
    judge.take("start_rollout", "staging", version=1, names_plan=names_plan, by="abe")
    judge.take("wait", minutes=16)
    assert Rollout.objects.get().state == "completed"


@pytest.mark.long("releases")
def test_a_rollout_is_rolled_back_if_a_dropped_contract_comes_into_use(judge, installation):
    judge.take("approve", design=RENAMED)
    InstanceReport.objects.all().delete()
    installation.processes["staging"] = installation.now, [name for name in FIRST_DESIGN if name in RENAMED]
    assert installation.take("start_rollout", "staging", version=1, names_plan=True, by="abe")
    assert installation.plan["lost_contracts"] == []
    installation.take("deploy", "staging")
    installation.take("wait", "local", minutes=16)
    assert Rollout.objects.get().state == "rolled_back"
    assert "drops payments-api" in Release.objects.filter(environment__slug="staging").latest("number").reason


@pytest.mark.long("releases")
def test_a_program_undoes_no_rollback_unconfirmed(judge, installation):
    judge.take("approve", design=SHORTER)
    judge.take("promote", "staging", version=1, by="abe")
    judge.take("roll_back", "staging", version=0, by="abe")
    installation.report("staging")
    version: dict[str, object] = {"revision": "1.1"}
    requests: dict[str, dict[str, object]] = {
        "releases/promote": version,
        "releases/publish": version,
        "releases/roll-back": {"to": 2, **REASON},
        "rollouts": version,
        "schedules": version | {"due_at": (installation.now + timedelta(hours=1)).isoformat()},
    }
    for path, body in requests.items():
        refusal = installation.post("abe", path, environment="staging", **body)
        assert refusal.status_code == 409, path
        assert refusal.json()["detail"] == "1.1 was rolled back in Staging, and this undoes that."
    installation.open("abe", "live/roll-back", environment="staging", to=2)
    assert "Roll forward to 1.1 and undo the rollback" in installation.page
    assert judge.take("promote", "staging", version=1, by="abe").undone


@pytest.mark.long("releases")
def test_the_console_drops_no_contract_in_use_unconfirmed(installation):
    installation.submit(RENAMED)
    sign = installation.open("zoe", "review/sign/approver")
    assert "which is in use in Staging. It is used by orders-1 and orders-2." in installation.page
    assert "This drops payments-api, which instances use." in text(sign(confirms=False, password="zoe"))
    assert sign(password="zoe").status_code == 302
    installation.report("local")
    for query in ({}, {"strict": "true"}, {"strict": "false"}):
        assert not check(installation, **query)["can_release"]
    release = installation.open("abe", "live/release", environment="staging")
    for when in ("now", "later", "gradually"):
        refused = release(confirms=False, when=when, due_at=f"{installation.now:%Y-%m-%dT%H:%M}:30")
        assert "This drops payments-api, which instances use." in text(refused)
    assert installation.read("staging")["version"] == 0 and not ScheduledRelease.objects.exists()


@pytest.mark.long("releases")
def test_calls_of_a_dropped_contract_are_an_outage(judge, installation):
    judge.take("approve", design=RENAMED)
    for environment in ("staging", "production"):
        judge.take("promote", environment, version=1, by="abe")
    served = installation.fetch("production")
    counters = {"payments-api": instances.Counters(calls=900, failures=900)}
    instances.report(
        system=installation.system,
        environment=installation.environments["production"],
        instance="orders-3",
        sdk="rest",
        started_at=installation.now,
        integrations={SLUG: instances.IntegrationReport(served["release"], served["content_hash"], counters=counters)},
    )
    page = read_page(installation, "/problems/")
    assert "The live version has no contract payments-api" in page
    assert "The calls are still sent, so check the provider." in page
    assert "Roll back to 1.0" in page


@pytest.mark.long("releases")
def test_taking_a_rolled_back_renaming_back_is_released(judge):
    judge.take("approve", design=RENAMED)
    judge.take("roll_back", version=0, by="abe")
    assert judge.take("approve", design=RENAMED).undone
    assert not judge.take("approve", design=FIRST_DESIGN).undone


@pytest.mark.long("releases")
def test_a_page_only_acts_while_its_effect_is_the_same(judge, installation):
    judge.take("approve", design=SHORTER)
    promote = installation.open_release("staging", 1, "abe")
    stop_retries = installation.open("olga", "live/stop-retries", environment="staging")
    installation.read_plan("promote", "staging")
    digest = installation.plan["digest"]
    override(judge, "staging", minutes=480, wait_ms=3_000)
    assert installation.post("abe", "releases/promote", environment="staging", plan=digest).status_code == 409
    for refused, sentence in (
        (promote(), "override in Staging ends"),
        (stop_retries(**REASON), "for the rest of the active"),
    ):
        assert "The plan has changed" in text(refused) and sentence in text(refused)
    judge.take("end_override", "staging", by="otto")
    judge.take("wait", minutes=1)
    assert promote().status_code == 302


@pytest.mark.long("releases")
def test_a_signature_does_not_release_where_its_page_did_not_say_so(installation):
    installation.submit(SHORTER)
    sign = installation.open("zoe", "review/sign/approver")
    installation.environments["production"].save()  # As it was loaded: served on approval.
    assert sign(password="zoe").status_code == 409


@pytest.mark.long("releases")
def test_a_signature_without_a_plan_is_refused_during_an_override(judge, installation):
    override(judge, "local", retries=0)
    installation.submit(SHORTER)
    assert "didn't show" in text(installation.open("zoe", "review/sign/approver")(password="zoe", forecast=""))


@pytest.mark.slow
def test_an_override_is_served_without_what_follows_if_both_are_too_large(installation, monkeypatch):
    monkeypatch.setattr(applying, "MAX_BODY_SIZE", len(Release.objects.latest("id").body) + 300)
    installation.begin_override("local", "payments-api", {"retries": 0}, 5, False, "otto")
    assert installation.fetch("local")["override"].keys() == {"id", "reason", "expires_at"}


@pytest.mark.long("releases")
def test_the_api_names_what_is_wrong_with_a_question_for_a_plan(installation):
    def ask(query):
        return installation.clients["abe"].get(f"{API}/release-plan?environment=staging&{query}")

    for query, field in (
        ("to=1", "to"),
        ("action=roll_back", "to"),
        ("action=roll_back&to=99", "to"),
        ("action=publish&revision=next", "revision"),
        ("action=begin_override&patch={", "patch"),
        ("action=begin_override&patch={}&minutes=481", "minutes"),
    ):
        response = ask(query)
        assert (response.status_code, f'{field}"' in response.text) == (422, True), query
    assert ask("action=approve").status_code == 409
    for query, objection in (
        ("action=end_override", "already ended"),
        ("action=complete_rollout", "has ended"),
        ("action=begin_override&patch={}", "contracts: is missing"),
    ):
        assert objection in ask(query).json()["objection"]


@pytest.mark.long("releases")
def test_a_rollback_that_is_done_already_shows_no_end_of_the_override(judge, installation):
    number = installation.fetch("local")["release"]
    override(judge, "local", forced="open")
    judge.take("approve", design=SHORTER)
    judge.take("roll_back", "local", version=0, by="abe")
    page = read_page(installation, f"{PAGES}/live/roll-back/?environment=local&to={number}")
    assert "1.0 is already live" in page
    assert "no longer forced" not in page


@pytest.mark.long("releases")
def test_a_promotion_that_names_its_version_takes_no_newer_one(judge, installation):
    judge.take("approve", design=SHORTER)
    judge.take("approve", design=LONGER)
    assert installation.post("abe", "releases/promote", environment="staging", revision="1.1").status_code == 409
    assert installation.read("staging")["version"] == 0


@pytest.mark.long("releases")
def test_a_schedule_runs_while_its_own_version_is_rolled_out(judge, installation):
    judge.take("approve", design=SHORTER)
    judge.take("schedule", "staging", version=1, minutes=3, by="bea")
    judge.take("start_rollout", "staging", version=1, names_plan=True, by="abe")
    assert judge.take("wait", minutes=4).ended == {("rollout", "staging", "abe")}
    assert installation.read("staging")["version"] == 1


@pytest.mark.long("releases")
def test_a_rollout_ends_when_its_values_leave_the_environment_before_in_two_steps(judge):
    for retries, total_ms in ((1, 10_000), (0, 10_000), (1, 7_000)):
        judge.take("approve", design=FIRST_DESIGN | {"payments-api": {"retries": retries, "total_ms": total_ms}})
    judge.take("start_rollout", "staging", version=1, names_plan=False, by="bea")
    assert judge.take("roll_back", version=1, by="abe").ended == set()
    assert judge.take("roll_back", version=2, by="abe").ended == {("rollout", "staging", "bea")}


@pytest.mark.long("releases")
def test_an_extension_that_reaches_a_schedule_says_so(judge, installation):
    judge.take("approve", design=SHORTER)
    override(judge, "staging", minutes=30, wait_ms=3_000)
    judge.take("schedule", "staging", version=1, minutes=90, by="abe")
    installation.prefers_pages = True
    judge.take("extend_override", "staging", minutes=120, by="otto")
    assert "unless a scheduled release ends it" in installation.page


@pytest.mark.long("releases")
def test_cancelling_names_the_schedule_that_depends_on_it(judge, installation):
    installation.prefers_api = True
    judge.take("approve", design=SHORTER)
    judge.take("schedule", "staging", version=1, minutes=10, by="abe")
    judge.take("schedule", "production", version=1, minutes=90, by="abe")
    judge.take("cancel_schedule", "staging", by="bea")
    assert "in Production will then be refused" in installation.plan["notes"][0]
    assert installation.was_told("schedule", "staging", "abe")
