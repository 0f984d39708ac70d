"""Gateways run with the files that are written for them. For clouds and clusters, their validators read the files."""

import json
import os
import subprocess
import sys
import zipfile
from pathlib import Path
from xml.etree import ElementTree

import pytest
import yaml
from jsonschema import Draft4Validator

from tests.programs import find_program
from tests.tools import jars

from . import proxies
from .cases import check_cases
from .test_dialects import render_sample

DEFINITIONS = {
    "dapr": (
        "github.com/dapr/dapr",
        "v1.19.0",
        "8991422e972275ce050f330116388572e1028b4b500401cb4134bd3ef3d3a9b4",
        "charts/dapr/crds/resiliency.yaml",
    ),
    "envoy-gateway": (
        "github.com/envoyproxy/gateway",
        "v1.10.0",
        "a603d1d67ecbd689a41fa41c4fb0d3e9b230767078b423521c6c53db048c512c",
        "charts/gateway-helm/charts/crds/crds/generated/gateway.envoyproxy.io_backendtrafficpolicies.yaml",
    ),
}


@pytest.mark.parametrize(
    ("dialect", "extra_cases"),
    [
        ("haproxy", "slow-attempt forced limited"),
        ("traefik", "forced limited"),
        ("spring-cloud-gateway", "slow-attempt breaker"),
    ],
)
def test_the_gateway_follows_its_file(dialect, extra_cases, tmp_path):
    start = getattr(proxies, dialect.replace("-", "_"))
    with (
        check_cases(dialect, f"not-idempotent slow-call {extra_cases}") as (text, calls, statuses, providers),
        start(text, tmp_path) as proxy,
    ):
        statuses += [proxy.query(contract, "POST", "/orders").status for contract, _ in calls]
    assert providers["recovers"].paths == ["/v1/orders"] * 3


def test_the_breaker_of_traefik_opens(tmp_path):
    with (
        check_cases("traefik", "forced breaker-without-minimum") as (text, calls, statuses, _),
        proxies.traefik(text, tmp_path) as proxy,
    ):
        statuses += [proxy.query(contract).status for contract, _ in calls]
    assert statuses[-2:] == [500, 503]


def forbid_unknown_fields(schema):
    """Refuse unknown fields, as kubectl does."""
    if not isinstance(schema, dict):
        return schema
    restriction = {"additionalProperties": False} if schema.get("type") == "object" and "properties" in schema else {}
    return {name: forbid_unknown_fields(child) for name, child in schema.items()} | restriction


@pytest.mark.parametrize("dialect", DEFINITIONS)
def test_the_resource_fits_its_definition(dialect):
    module, version, sha256, path = DEFINITIONS[dialect]
    try:
        source = jars.download(
            f"https://proxy.golang.org/{module}/@v/{version}.zip", sha256, f"{dialect}-{version}.zip"
        )
    except OSError as error:
        pytest.skip(f"no definition: {error}")
    with zipfile.ZipFile(source) as archive:
        definition = yaml.load(archive.read(f"{module}@{version}/{path}"), yaml.CSafeLoader)
    validator = Draft4Validator(forbid_unknown_fields(definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]))
    resource = yaml.safe_load(render_sample(dialect).text)
    assert [error.message for error in validator.iter_errors(resource)] == []
    assert not validator.is_valid(resource | {"spec": resource["spec"] | {"unknown": 1}})


def test_cfn_lint_accepts_the_template(tmp_path):
    (file := tmp_path / "template.json").write_text(render_sample("aws-api-gateway").text)
    process = subprocess.run([Path(sys.executable).with_name("cfn-lint"), file], capture_output=True, text=True)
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
