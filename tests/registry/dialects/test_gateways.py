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
from .cases import expected_of
from .test_dialects import said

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
    ("dialect", "more"),
    [
        ("haproxy", "slow-attempt forced limited"),
        ("traefik", "forced limited"),
        ("spring-cloud-gateway", "slow-attempt breaker"),
    ],
)
def test_the_gateway_follows_its_file(dialect, more, tmp_path):
    start = getattr(proxies, dialect.replace("-", "_"))
    with (
        expected_of(dialect, f"not-idempotent slow-call {more}") as (text, calls, statuses, providers),
        start(text, tmp_path) as proxy,
    ):
        statuses += [proxy.ask(contract, "POST", "/orders").status for contract, _ in calls]
    assert providers["recovers"].paths == ["/v1/orders"] * 3


def test_the_breaker_of_traefik_opens(tmp_path):
    with (
        expected_of("traefik", "forced breaker-without-minimum") as (text, calls, statuses, _),
        proxies.traefik(text, tmp_path) as proxy,
    ):
        statuses += [proxy.ask(contract).status for contract, _ in calls]
    assert statuses[-2:] == [500, 503]


def closed(schema):
    """Refuse unknown fields, as kubectl does."""
    if not isinstance(schema, dict):
        return schema
    more = {"additionalProperties": False} if schema.get("type") == "object" and "properties" in schema else {}
    return {name: closed(each) for name, each in schema.items()} | more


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
    validator = Draft4Validator(closed(definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]))
    resource = yaml.safe_load(said(dialect).text)
    assert [each.message for each in validator.iter_errors(resource)] == []
    assert not validator.is_valid(resource | {"spec": resource["spec"] | {"unknown": 1}})


def test_cfn_lint_accepts_the_template(tmp_path):
    (file := tmp_path / "template.json").write_text(said("aws-api-gateway").text)
    done = subprocess.run([Path(sys.executable).with_name("cfn-lint"), file], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def test_bicep_compiles_the_file_without_warnings(tmp_path):
    (file := tmp_path / "main.bicep").write_text(said("azure-api-management").text)
    command = [find_program("bicep"), "build", "--no-restore", "--stdout", file]
    done = subprocess.run(
        command,
        capture_output=True,
        text=True,
        env=os.environ | {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1", "DOTNET_ROLL_FORWARD": "Major"},
    )
    assert (done.returncode, done.stderr) == (0, "")
    fragment = ElementTree.fromstring(json.loads(done.stdout)["resources"][-1]["properties"]["value"])
    assert fragment.find("retry[@count='2']/forward-request") is not None
