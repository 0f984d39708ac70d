"""The three lists, and what else follows from observed calls."""

import math
from datetime import timedelta

import pytest
import yaml
from django.db.models import F
from django.utils import timezone

from registry.authoring import integrations, lifecycle, revisions
from registry.models import (
    Comment,
    HealthPoint,
    InstanceReport,
    NameRule,
    Notice,
    Observation,
    Release,
    Revision,
    System,
    TrafficMinute,
)
from registry.models.monitoring import history
from registry.monitoring import designs, sampling
from registry.monitoring.gates import release_checks, retirement_checks
from registry.monitoring.observations import adopting, comparing, drafts, name_rules
from registry.monitoring.rendering.prometheus_rules import render_prometheus_rules
from registry.releases import instances, rollouts
from registry.releases.plans.state import RolloutOptions
from registry.support.errors import Conflict
from tests import sample_data, states
from tests.registry.monitoring.rendering import tools
from tests.registry.releases.live_steps import approve_next
from tests.reporting import report_minutes
from tests.telemetry import SLOW, Calls, list_entries, observe

pytestmark = pytest.mark.usefixtures("approved")
ANSWERS = adopting.Answers(is_external=True, criticality="low")
LONG_AGO = (130, 90, 45, 0)
ALERT = {"type": "gauge", "condition": "above", "lasting": "PT5M", "severity": "high"}
METRICS = [
    ALERT | {"name": "integration_pay_error_rate", "threshold": "5", "unit": "%"},
    ALERT | {"name": "integration_pay_latency_p99_ms", "threshold": "900", "unit": "ms", "type": "histogram"},
    ALERT | {"name": "integration_pay_requests_total", "threshold": "5000"},
]


@pytest.fixture
def design_document():
    sla = {"latency_p99_ms": 1_000, "error_rate_percent": "1", "availability_percent": "99"}
    return sample_data.build_document(
        sla=sla,
        monitoring={
            "metrics": METRICS,
            "alert_routes": [{"condition": "Any", "channel": "email", "target": "a@example.com"}],
        },
    )


@pytest.fixture
def production(catalog):
    return catalog.environments["production"]


@pytest.fixture
def stopped_clock(approved, monkeypatch):
    """For exact counts. A reading has the calls since the last one, also those of the time that the test took."""
    now = timezone.now()
    monkeypatch.setattr(timezone, "now", lambda: now)


@pytest.mark.long("monitoring")
def test_calls_that_fit_the_design_are_in_no_list():
    observe(
        Calls(server="payments.example.com", per_minute=60), Calls(server="payment-service.shop.svc", per_minute=60)
    )
    assert not Observation.objects.current().exists()


@pytest.mark.slow
def test_differences_show_both_values_and_are_announced_once(cora):
    for _ in range(2):
        observe(Calls(per_minute=500, failure_share=0.02, shares=SLOW))
        assert list_entries("different", "title", "designed", "observed") == [
            ("Error level missed", "at most 1 % errors, 99 % available", "2 % of calls failed"),
            ("Latency level missed", "p99 1 s", "p99 2.5 to 5 s"),
            ("Load near the limit", "600 a minute", "up to 500 a minute from one instance"),
            ("More load than expected", "120 a minute", "500 a minute"),
            (
                "Timeout below the measured p99",
                "attempt timeout 2 s, read timeout 2 s",
                "p99 2.5 to 5 s",
            ),
        ]
        comparing.compare(at=timezone.now() + timedelta(days=8))
        assert list_entries("different", "title") == []
    [notice] = Notice.objects.filter(person=cora, kind="observation.started")
    assert (
        "More load than expected (payments-api in Production). Designed: 120 a minute. Observed: 500 a minute."
        in notice.text
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("calls", "reason"),
    [
        (Calls(per_minute=5, shares=SLOW), "fewer than 100 calls"),
        (Calls(shares={}), "no usable histogram"),
        (Calls(shares={"0.5": 0.5, "5": 1, "+Inf": 1}), "too coarse to tell whether the p99 is above 1 s"),
    ],
)
def test_latency_that_is_not_certain_is_not_observed(calls, reason):
    observe(calls)
    assert list_entries("different", "title") == []
    assert reason in list_entries("not_observed", "observed")[0]


@pytest.mark.slow
def test_a_limit_for_each_instance_is_compared_with_the_busiest_one():
    observe(*(Calls(per_minute=300, pod=pod) for pod in "abc"))
    assert list_entries("different", "kind") == ["load"]


@pytest.mark.slow
def test_slow_calls_may_belong_to_an_operation_with_its_own_timeouts(approved, ann, sign):
    patient = {"retry": {"attempt_timeout_ms": 9_000, "max_retries": 0}, "timeouts": {"read_ms": 9_000}}
    approve_next(
        approved, ann, sign, lambda policy: policy.update(operations=[{"operation": "create-payment", **patient}])
    )
    observe(Calls(shares=SLOW))
    assert list_entries("different", "kind") == ["latency"]
    assert "an operation with a longer timeout" in list_entries("not_observed", "observed")[0]


@pytest.mark.slow
def test_contracts_between_the_same_systems_are_not_compared(ann, sign):
    twin = integrations.create(name="Twin", slug="twin", document=sample_data.build_document(), by=ann)
    states.approve(states.submit(twin.revisions.get(), by=ann), sign)
    observe(Calls(per_minute=5_000))
    assert list_entries("different", "title") == []
    assert [reason[:17] for reason in list_entries("not_observed", "observed")] == ["Several contracts"] * 2


@pytest.mark.slow
def test_a_contract_through_a_broker_does_not_explain_direct_calls(ann):
    contract = {"name": "queue", "protocol": "amqp", "consumer": "payment-service", "provider": "order-service"}
    integrations.create(name="Queue", slug="queue", document={"contracts": [contract]}, by=ann)
    observe(Calls("payment-service", "order-service"))
    assert (
        adopting.start_design(Observation.objects.get(state="undesigned"), ANSWERS, by=ann)[0].slug
        == "payment-service-to-order-service"
    )


@pytest.mark.slow
def test_a_contract_is_silent_after_the_set_time_and_until_its_next_call():
    observe(Calls(), minutes_ago=(100,))
    observe(Calls(per_minute=0), minutes_ago=(50,))
    assert list_entries("silent", "title") == []
    observe(Calls(per_minute=0), minutes_ago=(1,))
    assert list_entries("silent", "title") == ["No calls for 60 minutes"]
    observe(Calls())
    assert list_entries("silent", "title") == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("pairs", "times", "reason"),
    [
        ([Calls("other")], LONG_AGO, "no calls from order-service to anything"),
        ([Calls(server="10.0.0.7")], LONG_AGO, "names that match no system: 10.0.0.7"),
        ([Calls(server="")], LONG_AGO, "(no name)"),
        ([Calls(per_minute=math.nan)], LONG_AGO, "period hasn't passed yet"),
        ([Calls(per_minute=0)], (300, 0), "period hasn't passed yet"),
    ],
)
def test_a_contract_is_not_silent_while_there_is_doubt(pairs, times, reason):
    observe(*pairs, minutes_ago=times)
    assert list_entries("silent", "title") == []
    assert reason in list_entries("not_observed", "observed")[0]


@pytest.mark.slow
def test_a_retired_integration_is_listed_for_calls_after_its_end(approved, ann):
    observe(Calls(), minutes_ago=(1,))
    assert [
        check.state for check in retirement_checks.check_retirement(approved) if check.name == "observed_calls"
    ] == ["failed"]
    lifecycle.retire(approved, by=ann, reason="Replaced")
    comparing.compare()
    assert not Observation.objects.current().exists()
    observe(Calls(), minutes_ago=(-20,))
    assert list_entries("different", "title") == ["Retired, but still in use"]


def test_aliases_and_ignored_calls_last_until_they_are_undone(catalog, ann):
    observe(Calls(server="pay.internal", per_minute=50), Calls(server="logs", per_minute=900), Calls("cron", "mail"))
    assert list_entries("undesigned", "provider") == ["logs", "mail", "pay.internal"]
    name_rules.confirm_alias("pay.internal", catalog.systems["payment-service"], by=ann)
    name_rules.ignore("logs", by=ann)
    name_rules.ignore("cron", "mail", by=ann)
    comparing.compare()
    assert not Observation.objects.current().exists()
    name_rules.remove(NameRule.objects.get(name="logs"), by=ann)
    comparing.compare()
    assert list_entries("undesigned", "provider") == ["logs"]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    "calls", [Calls(per_minute=0.2), Calls(per_minute=90_000, shares=SLOW), Calls(shares={"0.005": 1, "+Inf": 1})]
)
def test_proposed_settings_break_no_rule_about_a_policy(calls, ann):
    observe(Calls("payment-service", "api.bank.example", calls.per_minute, shares=calls.shares))
    draft = adopting.start_design(Observation.objects.get(state="undesigned"), ANSWERS, by=ann)[0].revisions.get()
    assert [party.system for party in draft.record.parties] == ["payment-service", "api.bank.example"]
    errors = [finding for finding in revisions.list_findings(draft) if finding.severity == "error"]
    assert [finding.code for finding in errors if ".policy." in finding.path] == []
    comparing.compare()
    assert list_entries("undesigned", "draft_slug") == [draft.integration.slug]
    assert System.objects.filter(name="api.bank.example").exists()


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("minutes_ago", "expected"), [((2, 1, 0), None), (range(20, -1, -5), 500)])
def test_a_draft_states_no_load_from_the_first_minutes(approved, ann, minutes_ago, expected):
    observe(Calls("payment-service", "bank", 300), minutes_ago=minutes_ago)
    integration, _ = adopting.start_design(Observation.objects.get(state="undesigned"), ANSWERS, by=ann)
    assert integration.revisions.get().record.contracts[0].expected_requests_per_minute == expected


@pytest.mark.long("monitoring")
def test_a_fix_is_a_draft_with_the_evidence_and_releases_nothing(approved, ann):
    observe(Calls(per_minute=300, shares=SLOW))
    release_count = Release.objects.count()
    for kind in ("timeout", "load", "load"):
        draft = drafts.propose_fix(Observation.objects.get(kind=kind), by=ann)
    [contract] = draft.record.contracts
    assert (contract.expected_requests_per_minute, contract.policy.timeouts.read_ms) == (300, 10_000)
    assert (draft.state, Release.objects.count(), Comment.objects.count()) == ("draft", release_count, 0)
    assert "OpenTelemetry HTTP client: about 1,500 calls in 5 minutes" in draft.change_note
    assert [finding.code for finding in revisions.list_findings(draft) if finding.severity == "error"] == []
    revisions.save(draft, sample_data.build_document(contracts=[]), by=ann, if_match=draft.etag)
    with pytest.raises(Conflict, match="no longer has"):
        drafts.propose_fix(Observation.objects.get(kind="timeout"), by=ann)


@pytest.mark.slow
@pytest.mark.parametrize(("per_minute", "code"), [(700, "limit-below-load"), (4, "breaker-never-opens")])
def test_rules_warn_about_the_measured_load_after_an_hour(approved, per_minute, code):
    def list_severities():
        return [finding.severity for finding in revisions.list_findings(approved.in_force) if finding.code == code]

    observe(Calls(per_minute=per_minute), minutes_ago=(59,))
    assert list_severities() == []
    observe(Calls(per_minute=per_minute))
    assert list_severities() == ["warning"]


@pytest.mark.long("monitoring")
@pytest.mark.usefixtures("stopped_clock")
def test_charts_budget_and_release_check_follow_the_telemetry(approved, production):
    observe(Calls(failure_share=0.003), minutes_ago=range(14, 3, -1))
    observe(Calls(failure_share=0.5), minutes_ago=(3, 2, 1, 0))
    sampling.sample()
    hour = history.load(approved, production, history.PERIODS["hour"], None)
    assert hour.sources == ["OpenTelemetry HTTP client"]
    last = [values for values in hour.values_by_time.values() if values["calls"]][-1]
    assert (last["calls"], last["error_percent"], last["p99_ms"]) == pytest.approx((100, 50, 100), rel=0.1)
    assert HealthPoint.objects.latest("sampled_at").month_failed == pytest.approx(203, abs=2), (
        "fractions of failures add up"
    )
    checks = {check.name: check for check in release_checks.check_release(approved, approved.in_force, production)}
    assert checks["observed_errors"].state == "failed"
    assert checks["observed_errors"].text.startswith("OpenTelemetry HTTP client: ")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("failed", "state"), [(0, "passed"), (50, "failed")])
def test_release_check_uses_the_calls_of_an_sdk_that_replaces_telemetry(approved, production, failed, state):
    observe(Calls(), minutes_ago=(9, 8, 7))
    report_minutes((100, failed, "closed"))
    checks = {check.name: check for check in release_checks.check_release(approved, approved.in_force, production)}
    assert checks["observed_errors"].state == state
    assert checks["observed_errors"].text.startswith(f"SDK reports: {failed} % of 100 calls failed in Production from")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("quiet_minutes", "observed_share", "state", "words"),
    [(0, 0, "passed", "0 % of"), (2, 0, "failed", "ends its calls before"), (0, 0.5, "failed", "50 % of")],
)
def test_calls_that_a_service_cancels_hide_no_outage(
    approved, production, without_triggers, quiet_minutes, observed_share, state, words
):
    without_triggers("UPDATE registry_liveperiod SET started_at = started_at - interval '1 hour'")
    observe(Calls(failure_share=observed_share))
    report_minutes((100_000, 0, "closed"))
    TrafficMinute.objects.update(minute=F("minute") - timedelta(minutes=quiet_minutes))
    report = InstanceReport.objects.get()
    report.breakers["payments-api"]["caller_timeout_ms"] = 500
    report.save()
    checks = {check.name: check for check in release_checks.check_release(approved, approved.in_force, production)}
    assert (checks["observed_errors"].state, words in checks["observed_errors"].text) == (state, True)


@pytest.mark.long("monitoring")
def test_a_release_has_the_calls_before_and_after(approved, production):
    release = Release.objects.get(environment=production)
    release.released_at = timezone.now() - timedelta(minutes=4.5)
    observe(Calls(failure_share=0.2), minutes_ago=(9, 8, 7, 6, 5))
    observe(Calls(), minutes_ago=(4, 3, 2))
    assert [period and period.traffic["error_percent"] for period in history.load_around(release)] == pytest.approx(
        [20, 0], abs=1
    )
    after = history.load_around(release)[1]
    assert after and after.latency_ranges == {"p50_ms": "at most 100 ms", "p99_ms": "at most 250 ms"}


@pytest.mark.long("monitoring")
@pytest.mark.programs
def test_rules_read_the_server_of_one_environment_and_pass_their_own_tests(tmp_path):
    observe(Calls())
    observe(Calls(), environment="staging")
    for environment, expected in (("", "production"), ("staging", "staging")):
        [group] = yaml.safe_load("".join(render_prometheus_rules(designs.iter_subjects("", environment))))["groups"]
        assert {rule["labels"].get("environment") for rule in group["rules"]} == {expected, None}
    texts = tools.write(list(designs.iter_subjects()), tmp_path)
    assert 'source: "SDK reports, or else OpenTelemetry HTTP client in production"' in texts["prometheus-rules"]
    tools.assert_tools_accept(tmp_path)


@pytest.mark.long("monitoring")
@pytest.mark.usefixtures("stopped_clock")
def test_a_rollout_is_judged_by_the_calls_of_pods_that_count_none_themselves(
    approved, production, catalog, ann, zoe, sign
):
    def report(pod, release, content_hash):
        instances.report(
            system=catalog.systems["order-service"],
            environment=production,
            instance=f"{pod}-1-abc123",
            sdk="python",
            started_at=approved.created_at,
            integrations={
                approved.slug: instances.IntegrationReport(release=release.number, content_hash=content_hash)
            },
            features=frozenset({"rollouts"}),
        )

    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
    served, other = Release.objects.filter(environment=production).latest("number"), Revision.objects.earliest("number")
    for pod in ("one", "two"):
        report(pod, served, served.content_hash)
    observe(Calls(pod="elsewhere"), minutes_ago=(3, 2))
    with pytest.raises(Conflict, match="if its labels name the instances"):
        rollouts.start(other, production, RolloutOptions(), by=zoe)
    observe(Calls(pod="one"), Calls(pod="two"))
    rollout = rollouts.start(other, production, RolloutOptions(), by=zoe)
    report("one", rollout.release, other.content_hash)
    report("two", rollout.release, served.content_hash)
    observe(Calls(pod="one", failure_share=0.4), Calls(pod="two"), minutes_ago=(-1,))
    rollouts.watch()
    rollout.refresh_from_db()
    assert (rollout.state, rollout.source) == ("rolled_back", "OpenTelemetry HTTP client")
    assert rollout.end_note == "40 of 100 calls failed with the new version, and 0 of 100 with the previous one."


def check_errors(approved, production):
    checks = release_checks.check_release(approved, approved.in_force, production)
    return next(check for check in checks if check.name == "observed_errors")


def test_one_failure_in_few_calls_neither_passes_nor_fails_a_release(approved, production):
    report_minutes((4, 1, "closed"))
    check = check_errors(approved, production)
    assert check.state == "not_checked" and check.text.endswith("Too few calls succeed to say that they work.")


def test_telemetry_without_calls_does_not_pass_a_release(approved, production):
    observe(Calls(per_minute=0))
    check = check_errors(approved, production)
    assert (check.state, check.text) == ("not_checked", "No calls of payments-api in Production show that 1.0 works.")
