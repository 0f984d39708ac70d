"""The manual's commands for the chart, against a real API server that only admits restricted pods."""

import os
import subprocess
import sys

from server.installation import command
from server.places import PROJECT
from tests.engines.cluster import FAILING_TAG, PODS, start_cluster
from tests.image.hosts import HOST_NAME
from tests.image.manual import read_commands, read_script
from tests.image.visitors import wait_for


def list_running_pods(api):
    """Return each pod's image by its name."""
    pods = api.get(PODS, params={"fieldSelector": "status.phase=Running"}).json()["items"]
    return {pod["metadata"]["name"]: pod["spec"]["containers"][0]["image"] for pod in pods}


def wait_for_new_pods(api, old_pods):
    wait_for(lambda: not list_running_pods(api).keys() & old_pods.keys(), seconds=120)
    wait_for(lambda: len(list_running_pods(api)) == 4, seconds=120)
    return list_running_pods(api)


def test_installation_upgrades_and_a_changed_secret(tmp_path, certificate, monkeypatch):
    def run(script, status=0):
        environment = {"HOME": str(tmp_path), "PATH": os.environ["PATH"]}
        process = subprocess.run(
            ["sh", "-ec", script], cwd=PROJECT, env=environment, capture_output=True, text=True, timeout=300
        )
        assert process.returncode == status and "Warning" not in process.stderr, process.stderr
        return process.stderr

    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/integration-registry").touch(0o755)
    monkeypatch.setattr(sys, "prefix", str(tmp_path))
    assert command.main([f"--host={HOST_NAME}", f"--root={tmp_path / 'registry'}"]) == 0
    create_secrets, install = read_commands("containers.md", "Install on Kubernetes")[3:5]
    upgrade = read_script("containers.md", "Upgrade with Helm")

    with start_cluster(tmp_path, certificate) as api:
        run("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
        run(create_secrets + install)
        first_pods = wait_for_new_pods(api, {})

        assert "registry-migrate" in run(upgrade.replace("0.12.1", FAILING_TAG), status=1)
        assert list_running_pods(api) == first_pods

        run(upgrade)
        second_pods = wait_for_new_pods(api, first_pods)
        assert set(second_pods.values()) == {"images.example.com/registry:0.12.1"}

        run(read_script("containers.md", "Change a Secret"))
        assert {"EMAIL_URL", "SECRET_KEY"} <= api.get(PODS.replace("pods", "secrets/registry")).json()["data"].keys()
        wait_for_new_pods(api, second_pods)
