"""Ordinary set-ups, read from a real Prometheus. What is listed must be safe to act on."""

import json
from datetime import timedelta

import httpx
import pytest
import yaml
from django.urls import reverse
from model_bakery import baker

from registry.authoring import revisions
from registry.models import Comment, Measurement, Observation, ObservedPair, Revision, System, TelemetryServer
from registry.monitoring import designs
from registry.monitoring.gates import release_checks, retirement_checks
from registry.monitoring.gates.checks import is_possible
from registry.monitoring.observations import adopting, comparing, drafts, name_rules, past
from registry.monitoring.rendering.prometheus_rules import render_prometheus_rules
from registry.review import submitting
from registry.telemetry.summary import Summary
from tests import sample_data, states, telemetry
from tests.console.browsing import sign_in, text
from tests.shapes import NOW, NOW_S, SHOP_HOST, count, graph, histogram, istio, opentelemetry
from tests.telemetry import list_entries

pytestmark = pytest.mark.long("telemetry")

CONSUMER, PROVIDER = "order-service", "payment-service"
WEEK = [*range(-180 * 3_600, -900, 300), *range(-900, 1, 60)]
GRPC = {"request_protocol": "grpc"}


def call(per_minute, **labels):
    return opentelemetry(PROVIDER, per_minute, **{"job": CONSUMER} | labels)


def list_cases():
    """Each case has the label `case`, and is selected by a label filter."""
    for case in ("tls", "no-tcp", "gateway", "egress", "unused"):
        yield from istio(CONSUMER, f"ledger{SHOP_HOST}", 200, case=case)
    yield from istio(CONSUMER, "payments.example.com", 9_000, metric="istio_tcp_sent_bytes_total", case="tls")
    yield from istio(CONSUMER, f"gateway{SHOP_HOST}", 240, case="gateway")
    yield from istio(CONSUMER, "istio-egressgateway.istio-system.svc.cluster.local", 90, case="egress")
    for status, per_minute in ((200, 995), (500, 5)):
        spring = {"application": CONSUMER, "client_name": PROVIDER, "status": status}
        yield from histogram("http_client_requests_seconds", per_minute, 0, (), **spring, case="exact")
    for case in ("exact", "sampled"):
        yield from graph(CONSUMER, PROVIDER, 55, failed=5, case=case)
    yield from call(90, case="timeouts")
    yield from call(10, took=2.4, http_response_status_code="", error_type="ReadTimeout", case="timeouts")
    yield from istio(CONSUMER, f"{PROVIDER}{SHOP_HOST}", 100, case="namespaces")
    yield from istio(CONSUMER, f"{PROVIDER}.hr.svc.cluster.local", 60, response_code=500, case="namespaces")
    for port, status in ((8080, 200), (9090, 500)):
        yield from call(50, server_port=port, http_response_status_code=status, case="ports")
    yield from list_pipelines()


def list_pipelines():
    for name in "abcd":
        collector = {"job": "collector", "instance": "collector:8889", "exported_job": f"shop/{CONSUMER}"}
        yield from call(200, **collector, exported_instance=name, case="collector")
    yield from call(60, metric="http_client_request_duration", case="no-unit")
    yield from call(60, metric="acme_http_client_request_duration_seconds", case="prefix")
    yield from call(60, job="kubernetes-pods", app=CONSUMER, case="annotation")
    yield from call(60, job="apps", instance="a:9464", case="target-info")
    for second in range(-600, 1, 60):
        yield f'target_info{{job="apps",instance="a:9464",service_name="{CONSUMER}"}} 1 {NOW_S + second}'
    for reporter in ("waypoint", "destination"):
        yield from istio(CONSUMER, PROVIDER + SHOP_HOST, 60, reporter=reporter, case=reporter)
    for case, metric, labels in (
        ("rpc", "rpc_client_call_duration_seconds", {"server_address": PROVIDER}),
        ("rpc-old", "rpc_client_duration_milliseconds", {"net_peer_name": PROVIDER, "rpc_grpc_status_code": 0}),
        ("grpc", "grpc_client_attempt_duration_seconds", {"grpc_target": f"dns:///{PROVIDER}:50051"}),
    ):
        yield from histogram(metric, 60, 0.02, job=CONSUMER, **labels, case=case)
    yield from graph(CONSUMER, "unknown", 10, case="unknown")
    yield from call(70, case="refused")
    yield from call(30, http_response_status_code=429, case="refused")
    yield from istio(CONSUMER, PROVIDER + SHOP_HOST, 20, case="protocols")
    yield from istio(CONSUMER, PROVIDER + SHOP_HOST, 40, **GRPC, grpc_response_status=14, case="protocols")
    yield from istio("app", f"profile{SHOP_HOST}", 40, **GRPC, case="drafts")
    yield from graph("app", "redis", 300, connection_type="virtual_node", case="drafts")
    for number in range(1, 7):
        yield from istio("app", f"10.8.0.{number}:8080", 12, case="drafts")
    yield from call(90, case="failing")
    yield from call(10, http_response_status_code=500, case="failing")
    weekly = {"metric": "http_client_request_duration_seconds_count", "http_response_status_code": 200, "job": CONSUMER}
    yield from count(per_minute=100, times=WEEK, server_address="ledger", **weekly, case="week")
    yield from count(per_minute=0, times=WEEK, server_address=PROVIDER, **weekly, case="week")
    yield from count(per_minute=6, times=WEEK[:600], server_address="batch", **weekly, case="week")


@pytest.fixture(scope="module")
def prometheus(tmp_path_factory):
    with telemetry.run_prometheus(tmp_path_factory.mktemp("prometheus"), past=list_cases()) as url:
        yield url


@pytest.fixture
def design_document():
    return sample_data.build_document(sla={"error_rate_percent": "1", "latency_p99_ms": 300})


@pytest.fixture
def observe(prometheus, approved, without_triggers, monkeypatch):
    """Return a function that reads a case, after it has changed the signed contract."""
    monkeypatch.setattr("registry.models.monitoring.telemetry.STALE_AFTER", timedelta(days=1))
    baker.make(System, slug="ledger", name="Ledger")

    def read_case(case, *, url="https://payments.example.com/v1", minutes=1, sections=None):
        document = approved.in_force.document | (sections or {})
        document["contracts"][0]["base_urls"] = [{"environment": "production", "url": url}]
        changes = f"document = $${json.dumps(document)}$$, approved_at = now() - interval '30 days'"
        without_triggers(f"UPDATE registry_revision SET {changes} WHERE id = {approved.in_force_id}")
        telemetry.connect(prometheus, label_filter=f'case="{case}"', silent_after_minutes=minutes)
        for seconds in (120, 60, 0):
            telemetry.run_worker(NOW - timedelta(seconds=seconds))

    return read_case


def get_summary():
    return Summary.from_json(Measurement.objects.get(consumer=CONSUMER, provider=PROVIDER).summary)


def may_retire(integration):
    return is_possible(retirement_checks.check_retirement(integration))


def query_rules(prometheus):
    """Return the calls and failures a minute, as the exported rules have them."""
    groups = yaml.safe_load("".join(render_prometheus_rules(designs.iter_subjects())))["groups"]
    rules = [
        rule
        for group in groups
        for rule in group["rules"]
        if ":rate5m" in rule.get("record", "") and "observed" in rule["record"]
    ]
    answers = (httpx.post(f"{prometheus}/api/v1/query", data={"query": rule["expr"], "time": NOW_S}) for rule in rules)
    return [round(60 * float(series["value"][1])) for answer in answers for series in answer.json()["data"]["result"]]


def test_a_contract_that_the_mesh_would_have_seen_is_silent(observe, approved):
    observe("unused", url=f"http://{PROVIDER}{SHOP_HOST}")
    assert list_entries("silent", "observed") == ["No calls so far"] and may_retire(approved)


@pytest.mark.parametrize(
    ("case", "reason"),
    [
        ("tls", "It is in use, but the mesh only counts its connections."),
        ("no-tcp", "The mesh doesn't count calls that the application encrypts itself."),
        ("egress", "Its calls may go through istio-egressgateway."),
    ],
)
def test_calls_that_the_source_cannot_see_are_not_silent(observe, approved, ann, case, reason):
    name_rules.ignore("istio-egressgateway", by=ann)
    observe(case)
    assert (list_entries("silent", "title"), list_entries("not_observed", "observed")) == ([], [reason])
    assert not may_retire(approved)


def test_the_host_in_a_base_url_comes_before_a_system_of_that_name(observe):
    baker.make(System, slug="gateway", name="Gateway")
    observe("gateway", url=f"http://gateway{SHOP_HOST}/payments")
    assert get_summary().usual_per_minute == 240 and list_entries("undesigned", "provider") == ["ledger"]


def test_counts_come_from_the_exact_source_and_latency_from_the_sampled_one(observe, prometheus):
    observe("exact")
    summary = get_summary()
    assert (summary.usual_per_minute, round(summary.error_percent, 1), [*summary.buckets]) == (1_000, 0.5, [(5, 50)])
    assert "errors" not in list_entries("different", "kind") and query_rules(prometheus) == [1_000, 5]


def test_sampled_data_alone_says_so_and_blocks_nothing(observe, approved, catalog, prometheus):
    observe("sampled")
    assert list_entries("different", "kind") == [] and query_rules(prometheus) == []
    assert "(sampled)" in Observation.objects.current().get(kind="sampled").evidence
    checks = release_checks.check_release(approved, approved.in_force, catalog.environments["production"])
    assert [check.state for check in checks if check.name == "observed_errors"] == ["not_checked"]


def test_calls_that_hit_the_timeout_are_not_latency(observe):
    observe("timeouts")
    assert list_entries("different", "observed", "fix") == [
        ("10 % of calls hit the timeout", {}),
        ("10 % of calls failed", {}),
    ]


@pytest.mark.parametrize(
    ("case", "url", "other"),
    [
        ("namespaces", f"http://{PROVIDER}.shop.svc", f"{PROVIDER}.hr"),
        ("ports", f"http://{PROVIDER}:8080", f"{PROVIDER}:9090"),
    ],
)
def test_a_namesake_in_another_namespace_or_on_another_port_is_another_provider(observe, prometheus, case, url, other):
    observe(case, url=url)
    assert get_summary().failed == query_rules(prometheus)[1] == 0 and list_entries("undesigned", "provider") == [other]


def test_without_a_base_url_a_person_says_which_namesake_is_meant(observe, catalog, ann):
    observe("namespaces")
    assert list_entries("undesigned", "provider") == [f"{PROVIDER}.shop", f"{PROVIDER}.hr"]
    name_rules.confirm_alias(f"{PROVIDER}.shop", catalog.systems[PROVIDER], by=ann)
    comparing.compare(at=NOW)
    assert (get_summary().usual_per_minute, get_summary().failed) == (100, 0)


def test_instances_behind_a_collector_are_told_apart_and_their_load_can_be_signed(observe, ann, sign):
    observe("collector")
    assert get_summary().instance_peak_per_minute == 200 and list_entries("different", "kind") == ["load"]
    draft = drafts.propose_fix(Observation.objects.current().get(kind="load"), by=ann)
    assert "Observed: 800 a minute" in draft.change_note and not Comment.objects.exists()
    assert [finding.code for finding in revisions.list_findings(draft) if finding.severity == "error"] == []
    review = submitting.submit(
        draft, by=ann, if_match=draft.etag, change_note=draft.change_note, justification="Four pods"
    )
    states.approve(review, sign)
    assert Revision.objects.get(pk=draft.pk).state == "approved"


@pytest.mark.parametrize(
    "case", ["no-unit", "prefix", "annotation", "target-info", "waypoint", "destination", "rpc", "rpc-old", "grpc"]
)
def test_the_names_of_real_pipelines_are_read(observe, prometheus, case):
    observe(case)
    assert get_summary().usual_per_minute == 60 and query_rules(prometheus) == [60, 0]


def test_a_source_that_the_filter_removes_says_so(observe):
    observe("no-unit")
    remarks = {source["name"]: source["remarks"] for source in TelemetryServer.objects.get().sources}
    assert remarks["istio"] == ["The label filter removes all of its series."] and remarks["opentelemetry"] == []


def test_a_provider_without_a_name_is_listed_with_the_setting_that_helps(observe):
    observe("unknown")
    [(provider, observed)] = list_entries("undesigned", "provider", "observed")
    assert (
        provider == "(no name)" and "virtual_node_peer_attributes" in observed and not list_entries("silent", "title")
    )


def test_refused_calls_are_listed(observe):
    observe("refused")
    assert list_entries("different", "observed") == ["30 % of calls were refused as too many"]


def test_protocols_are_added_up_or_compared_with_their_own_contracts(observe, approved, prometheus):
    observe("protocols")
    assert get_summary().usual_per_minute == 60 and query_rules(prometheus) == [20, 0, 40, 40]
    [contract] = approved.in_force.document["contracts"]
    observe("protocols", sections={"contracts": [contract, contract | {"name": "payments-rpc", "protocol": "grpc"}]})
    assert list_entries("different", "subject", "observed") == [("payments-rpc", "100 % of calls failed")]


def test_a_draft_has_the_observed_protocol_and_nothing_invented(observe, ada):
    ada.groups.add(sample_data.get_group("architects"))
    observe("drafts")
    assert list_entries("undesigned", "provider", "calls_per_minute") == [
        ("redis", 300),
        ("10.8.*.*", 72),
        ("profile", 40),
    ]
    documents = [
        adopting.start_design(Observation.objects.get(provider=name), adopting.Answers("Shop", "Shop"), by=ada)[0]
        .revisions.get()
        .document
        for name in ("profile", "redis")
    ]
    assert [document["contracts"] for document in documents] == [
        [
            {
                "name": "profile",
                "consumer": "app",
                "provider": "profile",
                "protocol": "grpc",
            }
        ],
        [{"name": "redis", "consumer": "app", "provider": "redis", "protocol": "database"}],
    ]
    assert documents[0].keys() == {"overview", "parties", "contracts", "monitoring"}
    comparing.compare(at=NOW)
    assert list_entries("undesigned", "draft_slug") == ["app-to-redis", "", "app-to-profile"]


def test_an_edge_that_fails_stays_visible_without_an_error_level_until_it_is_accepted(observe, ann, cora):
    observe("failing", sections={"sla": {}})
    entry = Observation.objects.current().get(title="Calls fail")
    url = reverse("observation-accept", args=[entry.pk])
    assert sign_in(cora).post(url, {"days": 7, "reason": "Known"}).status_code == 403
    assert sign_in(ann).post(url, {"days": 7}).status_code == 400
    assert "Accepted until" in text(sign_in(ann).post(url, {"days": 7, "reason": "Known"}, follow=True))
    comparing.compare(at=NOW)
    assert "Calls fail" not in text(sign_in(ann).get("/problems/?source=differences"))
    sign_in(ann).post(url, {"days": 0})
    assert "Calls fail" in text(sign_in(ann).get("/problems/?source=differences"))


def test_a_figure_can_be_checked_and_a_name_taken_out(observe, prometheus, ann, django_assert_max_num_queries):
    observe("failing")
    browser, url = sign_in(ann), reverse("observed-calls", query=Observation.objects.get(kind="errors").query)
    with django_assert_max_num_queries(15):
        page = browser.get(url)
    assert "in 7 minutes of traffic, within the last 7 days Counted 700 calls" in text(page)
    assert f"{PROVIDER} from server_address" in text(page)
    query = page.context["parts"][0]["queries"]["Failed"]
    [series] = httpx.post(f"{prometheus}/api/v1/query", data={"query": query, "time": NOW_S}).json()["data"]["result"]
    assert round(60 * float(series["value"][1])) == 10
    separate_url = reverse("observed-name-separate")
    assert "It is not the system" in text(browser.post(separate_url, {"separate": PROVIDER}, follow=True))
    comparing.compare(at=NOW)
    assert list_entries("different", "kind") == [] and len(list_entries("undesigned", "provider")) == 1


def test_connecting_reads_the_last_seven_days(observe, ann):
    baker.make(System, slug="batch")
    observe("week", url=f"http://{PROVIDER}", minutes=7 * 24 * 60)
    assert list_entries("silent", "title") == []
    assert "0 % of the last seven days' data has been read" in text(sign_in(ann).get("/problems/"))
    while TelemetryServer.objects.get().past:
        past.read_due(*past.list_due_servers())
    ledger = Summary.from_json(Measurement.objects.get(provider="ledger").summary)
    assert ledger.usual_per_minute == 100 and ledger.calls == pytest.approx(100 * ledger.active_seconds / 60, rel=0.01)
    assert 6 < ledger.active_seconds / 86_400 < 7.3
    assert ObservedPair.objects.filter(server_name="batch", called_at__lt=NOW - timedelta(days=5)).exists()
    assert list_entries("silent", "title") == ["No calls for 7 days"]
