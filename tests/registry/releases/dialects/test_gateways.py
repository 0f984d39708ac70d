"""Gateways run with the files that are written for them. For clouds and clusters, their validators read the files."""

import json
import os
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.programs import find_program

from . import proxies
from .behaviours import KEY
from .cases import check_cases
from .rendering import render_sample

pytestmark = pytest.mark.long("formats")


@pytest.mark.parametrize(
    ("dialect", "extra_cases"),
    [
        ("haproxy", "slow-attempt limited"),
        ("traefik", "limited"),
        ("spring-cloud-gateway", "slow-attempt breaker"),
    ],
)
def test_the_gateway_follows_its_file(dialect, extra_cases, tmp_path):
    start = getattr(proxies, dialect.replace("-", "_"))
    with (
        check_cases(dialect, f"not-idempotent slow-call {extra_cases}") as (text, calls, statuses, providers),
        start(text, tmp_path) as proxy,
    ):
        statuses += [proxy.query(contract, "POST", "/orders", KEY).status for contract, _ in calls]
    assert providers["recovers"].paths == ["/v1/orders"] * 3


def test_the_breaker_of_traefik_opens(tmp_path):
    with (
        check_cases("traefik", "breaker-without-minimum") as (text, calls, statuses, _),
        proxies.traefik(text, tmp_path) as proxy,
    ):
        statuses += [proxy.query(contract).status for contract, _ in calls]
    assert statuses[-2:] == [500, 503]


def test_cfn_lint_accepts_the_template(tmp_path):
    (file := tmp_path / "template.json").write_text(render_sample("aws-api-gateway").text)
    process = subprocess.run(
        [find_program(str(Path(sys.executable).with_name("cfn-lint"))), file], capture_output=True, text=True
    )
    assert process.returncode == 0, process.stdout + process.stderr


def test_bicep_compiles_the_file_without_warnings(tmp_path):
    (file := tmp_path / "main.bicep").write_text(render_sample("azure-api-management").text)
    command = [find_program("bicep"), "build", "--no-restore", "--stdout", file]
    process = subprocess.run(
        command,
        capture_output=True,
        text=True,
        env=os.environ | {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1", "DOTNET_ROLL_FORWARD": "Major"},
    )
    assert (process.returncode, process.stderr) == (0, "")
    fragment = ElementTree.fromstring(json.loads(process.stdout)["resources"][-1]["properties"]["value"])
    assert fragment.find("retry[@count='2']/forward-request") is not None
