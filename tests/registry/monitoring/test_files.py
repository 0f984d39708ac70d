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
from registry.monitoring import RENDERINGS, Subject
from registry.record import DesignRecord
from registry.record.monitoring import Monitoring
from registry.record.parties import Party
from registry.record.sla import ServiceLevels
from tests.registry.monitoring.tools import PLACES, URL, accept, write
from tests.strategies import LINES, PIECES, parts

ODD = (*LINES, *PIECES, "a{{ .Bad }}b", "{", "}}", '"', "'", "\\", "a\u2028b", "\U000e0041", "x: y # z", "😀", "{{{")


def subject(slug: str = "orders-to-payments", name: str = "Orders to payments", **sections: Any) -> Subject:
    return Subject(slug, name, "1.0", DesignRecord.model_validate(sections), PLACES, URL)


def demo() -> list[Subject]:
    return [subject(each.slug, each.name, **each.steps[-1].document) for each in files.load_stories()]


def loaded(text: str) -> list[Any]:
    return list(yaml.safe_load_all(text))


@pytest.mark.parametrize("shown", demo(), ids=lambda each: each.slug)
def test_the_tools_accept_the_files_of_the_demo(shown: Subject, tmp_path: Path) -> None:
    written = write([shown], tmp_path)
    accept(tmp_path)
    assert all(loaded(text) for text in written.values())
    assert written == write([shown], tmp_path)


def test_the_tools_accept_one_file_for_all_integrations(tmp_path: Path) -> None:
    written = write(demo(), tmp_path)
    # Each test evaluates all rules, so these are only tested one integration at a time.
    accept(tmp_path, test=False)
    assert len(json.loads(written["grafana"])["panels"]) == len(demo())
    assert len(loaded(written["prometheus-rules"])[0]["groups"]) == len(demo())


def test_the_tools_accept_files_about_nothing(tmp_path: Path) -> None:
    write([], tmp_path)
    accept(tmp_path)
    write([subject()], tmp_path)
    accept(tmp_path)


@given(
    monitoring=parts(Monitoring),
    sla=parts(ServiceLevels),
    party=parts(Party),
    name=st.sampled_from(ODD),
    listed=st.lists(st.sampled_from(["error_rate", "latency_p99_ms", "circuit_open", "dlq_depth", "requests_total"])),
)
def test_no_text_breaks_a_file(
    monitoring: Monitoring, sla: ServiceLevels, party: Party, name: str, listed: list[str]
) -> None:
    metrics = [
        *monitoring.metrics,
        *(each.model_copy(update={"name": f"integration_x_{end}"}) for each in monitoring.metrics for end in listed),
    ]
    record = DesignRecord(
        monitoring=monitoring.model_copy(update={"metrics": tuple(metrics)}), sla=sla, parties=(party,)
    )
    shown = replace(subject(name=name), record=record)
    with tempfile.TemporaryDirectory() as folder:
        written = write([shown, replace(shown, slug="another.one")], Path(folder))
        accept(Path(folder))
    json.loads(written["grafana"])
    [slo] = loaded(written["openslo"])[:1] or [None]
    assert slo is None or slo["metadata"]["displayName"] == name


@pytest.mark.parametrize("rendering", RENDERINGS, ids=lambda each: each.name)
def test_templates_of_users_do_not_run(rendering: Any) -> None:
    text = "{{ .Secret }}"
    route = {"condition": text, "channel": "slack", "target": text, "escalation": text}
    shown = subject(name=text, sla={"error_rate_percent": "1"}, monitoring={"alert_routes": [route]})
    written = "".join(rendering.write([shown]))
    if rendering.name in ("prometheus-rules", "alertmanager"):
        # The names of receivers are not templates.
        run = [line for line in written.splitlines() if text in line and "#" not in line]
        assert [line for line in run if "receiver: " not in line and "- name: " not in line] == []
