"""The Helm chart and the Compose file, as Helm and Compose read them."""

import json
import os
import shutil
import subprocess

import pytest
import yaml

from registry.operations.deploy_checks import MAP_PACKAGES
from server.places import PROJECT
from tests.image.manual import read_script
from tests.programs import find_program

pytestmark = pytest.mark.long("servers")

CHART = str(PROJECT / "deploy" / "helm" / "integration-registry")
NEEDED = "--set=host=registry.example,image.repository=images.example/registry"


def run(name, *arguments, **environment):
    environment |= {"PATH": os.environ["PATH"]}
    return subprocess.run(
        [find_program(name), *arguments], cwd=PROJECT, env=environment, capture_output=True, text=True
    )


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_the_chart_fits_the_schemas_of_kubernetes(tmp_path):
    import kubernetes_validate

    values = tmp_path / "values.yaml"
    values.write_text(
        "{ingress: {enabled: true}, settings: {HSTS_SECONDS: 63072000, BEHIND_PROXY: 0, OIDC_GROUPS: {all: []}}}"
    )
    linted = run("helm", "lint", "--strict", CHART, NEEDED, f"--values={values}")
    assert linted.returncode == 0, linted.stdout
    resources = list(yaml.safe_load_all(run("helm", "template", "one", CHART, NEEDED, f"--values={values}").stdout))
    assert {resource["kind"] for resource in resources} == {
        "Deployment",
        "Service",
        "Ingress",
        "Job",
        "PodDisruptionBudget",
    }
    for resource in resources:
        kubernetes_validate.validate(resource, "1.35", strict=True)
        assert ("registry-owner" in json.dumps(resource)) == (resource["kind"] == "Job")
        if pod := resource["spec"].get("template"):
            settings = {variable["name"]: variable.get("value") for variable in pod["spec"]["containers"][0]["env"]}
            assert (settings["HSTS_SECONDS"], settings["BEHIND_PROXY"]) == ("63072000", "0")
            assert json.loads(settings["OIDC_GROUPS"]) == {"all": []}


@pytest.mark.parametrize("name", ["reads-queues", ""])
def test_every_pod_gets_the_service_account(name):
    resources = yaml.safe_load_all(run("helm", "template", CHART, NEEDED, f"--set=serviceAccountName={name}").stdout)
    pods = [resource["spec"]["template"]["spec"] for resource in resources if "template" in resource["spec"]]
    assert [pod.get("serviceAccountName", "") for pod in pods] == [name] * 4


def test_a_fresh_clone_is_told_how_to_try_it(tmp_path):
    shutil.copy(PROJECT / "docker-compose.yml", tmp_path)
    process = run("docker-compose", f"--project-directory={tmp_path}", "config")
    command = read_script("containers.md", "Try it first").strip()
    assert process.returncode and command in process.stderr
    assert "containers.md#try-it-first" in (PROJECT / "docs/start/demo.md").read_text()


def test_the_trial_listens_on_loopback_and_has_its_own_volumes():
    project = yaml.safe_load(run("docker-compose", "--file=compose.try.yml", "config", PORT="8001").stdout)
    services = project["services"].values()
    [port] = [port for service in services for port in service.get("ports", ())]
    assert (port["host_ip"], port["published"], port["target"]) == ("127.0.0.1", "8001", 8001)
    assert {volume["type"] for service in services for volume in service["volumes"]} == {"volume"}
    assert all(volume["name"].startswith("integration-registry-trial_") for volume in project["volumes"].values())


@pytest.mark.parametrize("wrong", ["host=", "web.replica=3"])
def test_the_chart_names_a_wrong_value(wrong):
    process = run("helm", "template", CHART, NEEDED, f"--set={wrong}")
    assert process.returncode and wrong.partition("=")[0].rpartition(".")[2] in process.stderr


def test_compose_hands_on_settings_and_limits_every_service(tmp_path):
    shutil.copy(PROJECT / "docker-compose.yml", tmp_path)
    (tmp_path / ".env").write_text("ALLOWED_HOSTS=a\nPUBLIC_URL=https://a\nPORT=81\nBROKER_ORDERS=a:b\nLOG_LEVEL=ERROR")
    process = run("docker-compose", f"--project-directory={tmp_path}", "config", CHECK_NETWORKS="10.1.0.0/16")
    assert process.returncode == 0, process.stderr
    services = yaml.safe_load(process.stdout)["services"]
    expected = {"CHECK_NETWORKS": "10.1.0.0/16", "BROKER_ORDERS": "a:b", "LOG_LEVEL": "ERROR", "PORT": "8000"}
    for name in ("front", "web", "worker", "beat", "migrate"):
        assert services[name]["environment"].items() >= expected.items()
    assert all(service["mem_limit"] and service["logging"]["options"]["max-size"] for service in services.values())
    assert services["web"]["environment"]["PROMETHEUS_URL"] == "http://prometheus:9090"
    assert "oidc" in [secret["source"] for secret in services["web"]["secrets"]]


def test_compose_keeps_settings_and_alerts_independent_of_a_migration():
    services = yaml.safe_load((PROJECT / "docker-compose.yml").read_text())["services"]
    independent = {"front", "prometheus", "alertmanager"}
    assert all(set(services[name].get("depends_on", ())) <= independent for name in independent)


def test_compose_builds_the_image_once_and_waits_for_the_real_database():
    services = yaml.safe_load((PROJECT / "docker-compose.yml").read_text())["services"]
    assert [name for name, service in services.items() if "build" in service] == ["migrate"]
    assert "-h 127.0.0.1" in " ".join(services["postgres"]["healthcheck"]["test"])


@pytest.mark.parametrize("path", ["Dockerfile", "docs/operate/install.md"])
def test_installations_get_the_libraries_of_the_map(path):
    assert MAP_PACKAGES in (PROJECT / path).read_text()
