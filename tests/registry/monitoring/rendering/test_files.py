"""The files for monitoring tools: the tools accept them, whatever a record contains."""

import json
import tempfile
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from registry.demo import files
from registry.design.record import DesignRecord
from registry.design.record.monitoring import Monitoring
from registry.design.record.parties import Party
from registry.design.record.sla import ServiceLevels
from registry.monitoring.rendering import RENDERINGS, Subject
from registry.monitoring.rendering.alertmanager import build_configuration
from registry.monitoring.rendering.subject import build_plan
from tests.registry.monitoring.rendering.subjects import build_subject
from tests.registry.monitoring.rendering.tools import assert_tools_accept, write
from tests.strategies import LINES, PIECES, parts

ODD = (*LINES, *PIECES, "a{{ .Bad }}b", "{", "}}", '"', "'", "\\", "a\u2028b", "\U000e0041", "x: y # z", "😀", "{{{")


def list_demo_subjects() -> list[Subject]:
    return [build_subject(story.slug, story.name, **story.steps[-1].document) for story in files.load_stories()]


def parse_yaml_documents(text: str) -> list[Any]:
    return list(yaml.safe_load_all(text))


@pytest.mark.long("telemetry")
@pytest.mark.parametrize("demo_subject", list_demo_subjects(), ids=lambda entry: entry.slug)
def test_the_tools_accept_the_files_of_the_demo(demo_subject: Subject, tmp_path: Path) -> None:
    texts = write([demo_subject], tmp_path)
    assert_tools_accept(tmp_path)
    assert all(parse_yaml_documents(text) for text in texts.values())
    assert texts == write([demo_subject], tmp_path)


@pytest.mark.long("telemetry")
def test_the_tools_accept_one_file_for_all_integrations(tmp_path: Path) -> None:
    texts = write(list_demo_subjects(), tmp_path)
    # Each test evaluates all rules, so these are only tested one integration at a time.
    assert_tools_accept(tmp_path, test=False)
    assert len(json.loads(texts["grafana"])["panels"]) == len(list_demo_subjects())
    assert len(parse_yaml_documents(texts["prometheus-rules"])[0]["groups"]) == len(list_demo_subjects())


@pytest.mark.long("telemetry")
def test_the_tools_accept_files_without_content(tmp_path: Path) -> None:
    write([], tmp_path)
    assert_tools_accept(tmp_path)
    write([build_subject()], tmp_path)
    assert_tools_accept(tmp_path)


@pytest.mark.long("telemetry")
@pytest.mark.parametrize("kind", ["gauge", "histogram"])
def test_rule_tests_pass_if_two_integrations_use_one_metric(tmp_path: Path, kind: str) -> None:
    metric = {"name": "queue_seconds", "type": kind, "condition": "above", "threshold": "5"}
    subject = build_subject(monitoring={"metrics": [metric]})
    write([subject, replace(subject, slug="another")], tmp_path)
    assert_tools_accept(tmp_path)


@pytest.mark.long("telemetry")
def test_rule_tests_pass_for_a_histogram_below_its_threshold(tmp_path):
    metric = {"name": "queue_seconds", "type": "histogram", "condition": "below", "threshold": "5"}
    write([build_subject(monitoring={"metrics": [metric]})], tmp_path)
    assert_tools_accept(tmp_path)


@pytest.mark.long("telemetry")
@given(
    monitoring=parts(Monitoring),
    sla=parts(ServiceLevels),
    party=parts(Party),
    name=st.sampled_from(ODD),
    suffixes=st.lists(st.sampled_from(["error_rate", "latency_p99_ms", "circuit_open", "dlq_depth", "requests_total"])),
)
def test_no_text_breaks_a_file(
    monitoring: Monitoring, sla: ServiceLevels, party: Party, name: str, suffixes: list[str]
) -> None:
    metrics = [
        *monitoring.metrics,
        *(
            metric.model_copy(update={"name": f"integration_x_{end}"})
            for metric in monitoring.metrics
            for end in suffixes
        ),
    ]
    record = DesignRecord(
        monitoring=monitoring.model_copy(update={"metrics": tuple(metrics)}), sla=sla, parties=(party,)
    )
    odd_subject = replace(build_subject(name=name), record=record)
    with tempfile.TemporaryDirectory() as folder:
        texts = write([odd_subject, replace(odd_subject, slug="another.one")], Path(folder))
        assert_tools_accept(Path(folder))
    json.loads(texts["grafana"])
    [slo] = parse_yaml_documents(texts["openslo"])[:1] or [None]
    assert slo is None or slo["metadata"]["displayName"] == name


@pytest.mark.parametrize("rendering", RENDERINGS, ids=lambda rendering: rendering.name)
def test_templates_of_users_do_not_run(rendering: Any) -> None:
    text = "{{ .Secret }}"
    route = {"condition": text, "channel": "slack", "target": text, "escalation": text}
    hostile_subject = build_subject(name=text, sla={"error_rate_percent": "1"}, monitoring={"alert_routes": [route]})
    output = "".join(rendering.write([hostile_subject]))
    if rendering.name in ("prometheus-rules", "alertmanager"):
        # The names of receivers are not templates.
        run = [line for line in output.splitlines() if text in line and "#" not in line]
        assert [line for line in run if "receiver: " not in line and "- name: " not in line] == []


def test_emails_have_their_own_subject_and_body() -> None:
    route = {"condition": "Errors", "channel": "email", "target": "ops@example.com"}
    subject = build_subject(sla={"error_rate_percent": "1"}, monitoring={"alert_routes": [route]})
    [email] = build_configuration([subject]).receivers[0]["email_configs"]
    assert set(email) == {"to", "send_resolved", "headers", "text", "html"}


@pytest.mark.parametrize(("condition", "route_count"), [("Latency", 0), ("High latency", 1), ("Low latency", 0)])
def test_a_route_about_a_missing_alert_covers_the_severity_that_it_names(condition: str, route_count: int) -> None:
    metric = {"name": "stock", "type": "gauge", "condition": "above", "threshold": "5", "severity": "high"}
    route = {"condition": condition, "channel": "slack", "target": "#ops"}
    subject = build_subject(monitoring={"metrics": [metric], "alert_routes": [route]})
    assert len(build_plan(subject).routes) == route_count
