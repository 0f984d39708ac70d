"""Services that know nothing of the registry, a real Prometheus and a real Kafka."""

import sys
import threading
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

from registry.authoring import revisions
from registry.catalog import entries
from registry.dead_letters.connecting import connections, topic_settings
from registry.design.record import documents
from registry.models import Integration, Measurement, Observation, ObservedDay, TelemetryServer
from registry.monitoring.observations import comparing, drafts
from registry.review import submitting
from server.launching.ports import find_free_port
from tests import letters, states, telemetry
from tests.console.browsing import edit, sign_in
from tests.registry.dead_letters.brokers import servers
from tests.registry.monitoring.observations.waiting import wait_until
from tests.tools import jars

pytestmark = [pytest.mark.faults, pytest.mark.long("telemetry")]


class Provider(BaseHTTPRequestHandler):
    status = 200

    def do_GET(self):
        self.send_response(self.status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture
def provider():
    with ThreadingHTTPServer(("127.0.0.1", 0), type("OwnProvider", (Provider,), {})) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def prometheus(provider, tmp_path):
    url, spring_port, python_port = f"http://localhost:{provider.server_port}/pay", find_free_port(), find_free_port()
    spring = [
        *(jars.find_java(), "-XX:TieredStopAtLevel=1", "-Xmx200m", "-cp", jars.build_classpath("spring-boot")),
        *(
            str(jars.HERE / "Caller.java"),
            f"--provider={url}",
            f"--server.port={spring_port}",
            "--server.address=127.0.0.1",
        ),
        "--management.endpoints.web.exposure.include=prometheus",
        "--management.metrics.distribution.percentiles-histogram.http.client.requests=true",
    ]
    # The old and the new names at once, so that both are checked, and that they aren't added up.
    python = [
        "env",
        "OTEL_SEMCONV_STABILITY_OPT_IN=http/dup",
        sys.executable,
        str(jars.HERE / "instrumented_caller.py"),
        str(python_port),
        url,
    ]
    jobs = [
        {"job_name": name, "metrics_path": path, "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}
        for name, path, port in (
            ("order-service", "/actuator/prometheus", spring_port),
            ("shop", "/metrics", python_port),
        )
    ]
    config = {
        "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
        "scrape_configs": jobs,
        "rule_files": ["rules*.yml"],
    }
    with ExitStack() as stack:
        for name, command, port in (("spring", spring, spring_port), ("python", python, python_port)):
            stack.enter_context(
                servers.run_server(command, tmp_path / f"{name}.log", is_ready=servers.make_port_check(port))
            )
        yield stack.enter_context(telemetry.run_prometheus(tmp_path, config))


def complete_and_approve(integration, ann, sign):
    """Add what no telemetry knows. The alert is raised at once, and not after five minutes."""
    document = documents.dump(integration.current.record)
    document["overview"] |= {"criticality": "low", "purpose": "Take payments."}
    document["contracts"][0] |= {"protocol": "rest", "idempotent": True, "authentication": {"type": "mtls"}}
    name = f"integration_{integration.slug.replace('-', '_')}_error_rate"
    metric = {"name": name, "type": "gauge", "condition": "above", "threshold": "5", "unit": "%", "severity": "high"}
    document["monitoring"] = {"metrics": [metric]}
    draft = revisions.save(integration.current, document, by=ann, if_match=integration.current.etag)
    reasons = {
        finding.key: "As it runs today." for finding in revisions.list_findings(draft) if finding.severity == "warning"
    }
    states.approve(
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Observed", justifications=reasons), sign
    )


def test_services_without_the_sdk_are_found_get_a_draft_and_raise_its_alert(
    catalog, ada, ann, sign, provider, prometheus, tmp_path
):
    def query(expression):
        return httpx.get(f"{prometheus}/api/v1/query", params={"query": expression}).json()["data"]["result"]

    entries.save_system(slug="shop", name="Shop", team=catalog.teams["checkout"], by=ada)
    calls = 'sum by (job) (increase({__name__=~"http_client_request(s|_duration)_seconds_count"}[5m])) > 150'
    wait_until(lambda: len(query(calls)) == 2, "both services have made calls")
    edit(sign_in(ada), "/observations/telemetry/production/", {"url": prometheus, "silent_after_minutes": 60})
    telemetry.run_worker()
    sources = [source["name"] for source in TelemetryServer.objects.get().sources]
    assert sources == ["opentelemetry", "micrometer", "opentelemetry_legacy"]
    assert sorted(telemetry.list_entries("undesigned", "consumer", "provider")) == [
        ("order-service", "localhost"),
        ("shop", "localhost"),
    ]
    for summary in ObservedDay.objects.values_list("summary", flat=True):
        assert summary["failed"] == 0
        assert 1 <= max(summary["buckets"], key=lambda bucket: bucket[2])[1] <= 250, "durations are in ms"

    browser = sign_in(ann)
    browser.post(
        f"/observations/{Observation.objects.earliest('pk').pk}/names/provider/", {"system": "payment-service"}
    )
    comparing.compare()
    for entry in Observation.objects.current():
        assert browser.post("/observations/decide/", {"draft": entry.pk})["Location"].endswith("/design/")
    for integration in Integration.objects.all():
        assert integration.current
        assert integration.current.record.sla.latency_p99_ms
        complete_and_approve(integration, ann, sign)
    comparing.compare()
    assert dict(Measurement.objects.values_list("integration__slug", "source")) == {
        "order-service-to-payment-service": "micrometer",
        "shop-to-payment-service": "opentelemetry",
    }

    (tmp_path / "rules.yml").write_bytes(browser.get("/api/v1/monitoring/prometheus-rules").content)
    httpx.post(f"{prometheus}/-/reload").raise_for_status()
    wait_until(lambda: len(query('{__name__=~"integration_.*_error_rate"} == 0')) == 2, "the rules have values")
    firing = 'ALERTS{alertname="IntegrationErrorRate", alertstate="firing", environment="production"}'
    assert query(firing) == []
    provider.RequestHandlerClass.status = 503
    wait_until(lambda: len(query(firing)) == 2, "both alerts fire")


class TestKafka:
    @pytest.fixture
    def design_document(self):
        document = letters.build_document()
        topic = {"broker": "kafka", "partitions": 12, "retention": "P7D", "consumer_groups": ["payment-workers"]}
        document["topics"][0] |= topic
        document["topics"][1:] = [other | {"broker": "kafka"} for other in document["topics"][1:]]
        return document

    def test_a_topic_that_differs_on_the_broker_is_listed(self, approved, catalog, ada, ann, tmp_path):
        topic = approved.in_force.record.topics[0]
        with servers.run_real_kafka(tmp_path) as (address, _):
            admin = AdminClient({"bootstrap.servers": address})
            admin.create_topics([NewTopic(topic.name, 3, config={"retention.ms": "86400000"})])[topic.name].result()
            consumer = Consumer({"bootstrap.servers": address, "group.id": "analytics"})
            consumer.list_topics(topic.name, timeout=30)
            consumer.commit(offsets=[TopicPartition(topic.name, 0, 0)], asynchronous=False)
            consumer.close()
            connections.save(
                slug="kafka",
                environment=catalog.environments["production"],
                kind="kafka",
                url=f"kafka://{address}",
                by=ada,
            )
            for broker_id in connections.list_broker_ids():
                topic_settings.read_due(broker_id)
            assert topic.dead_letter not in admin.list_topics(timeout=30).topics, "asking creates nothing"
            del admin
        comparing.compare()
        differences = Observation.objects.filter(state="different", subject=topic.name)
        assert set(differences.values_list("kind", "designed", "observed")) == {
            ("partitions", "12", "3"),
            ("retention", "7 days", "1 day"),
            ("consumer_groups", "payment-workers", "analytics"),
            ("dead_letter", topic.dead_letter, "doesn't exist"),
        }
        assert drafts.propose_fix(differences.get(kind="partitions"), by=ann).record.topics[0].partitions == 3
