"""The command `integration-registry`, from a wheel and outside the checkout."""

import hashlib
import json
import os
import secrets
import subprocess
import sys
import zipfile
from importlib.metadata import distributions

import django
import pytest

from console.manual import files
from registry.support.sdk_packages import list_packages
from server.logs import rotate
from server.places import PROJECT

SETTINGS = f"""
# as in the operator guide
MODE=production
SECRET_KEY="{secrets.token_hex(32)}"
SIGNING_KEY={secrets.token_hex(32)}
ALLOWED_HOSTS=registry.example
PUBLIC_URL=https://registry.example
EMAIL_URL=smtp://mail.example
BEHIND_PROXY=1
OIDC_GROUPS='{{
  "engineering": []
}}'
"""


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """A folder with the content of the wheel."""
    from hatchling.builders.wheel import WheelBuilder

    folder = tmp_path_factory.mktemp("wheel")
    [wheel] = WheelBuilder(str(PROJECT)).build(directory=str(folder), versions=["standard"])
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(folder / "site")
    return folder / "site"


@pytest.fixture
def run(site, tmp_path):
    [entry] = next(iter(distributions(path=[str(site)]))).entry_points.select(name="integration-registry")
    for name in ("api", "server"):
        (tmp_path / f"{name}.py").write_text("raise SystemExit('another package of this name')")

    def run_command(*arguments, extra_settings=""):
        (tmp_path / "registry.env").write_text(SETTINGS + extra_settings)
        script = f"import {entry.module} as m; raise SystemExit(m.{entry.attr}())"
        return subprocess.run(
            [sys.executable, "-c", script, "--env-file=registry.env", "--state=state", *arguments],
            env={"PYTHONPATH": str(site)} | {name: os.environ[name] for name in ("DATABASE_URL", "REDIS_URL")},
            cwd=tmp_path,
            capture_output=True,
            text=True,
        )

    return run_command


@pytest.mark.long("servers")
def test_the_wheel_has_every_file_below_one_name(site):
    def list_files(root):
        folders = (root / name for name in ("api", "console", "registry", "server", "static", "templates"))
        return {path.relative_to(root) for folder in folders for path in folder.rglob("*.*") if path.suffix != ".pyc"}

    assert [path.name for path in site.iterdir() if path.suffix != ".dist-info"] == ["integration_registry_server"]
    assert list_files(site / "integration_registry_server" / "project") == list_files(PROJECT)
    assert (site / "integration_registry_server/project/sdk/python/src/integration_registry/__init__.py").exists()


@pytest.mark.long("servers")
def test_the_installed_package_serves_the_whole_manual(run):
    urls = [files.find_url(path) for path in (*files.list_pages().values(), *files.list_attachments().values())]
    script = (
        "from django.test import Client; from django.test.utils import override_settings\n"
        "static = {'staticfiles': {'BACKEND': 'django.contrib.staticfiles.storage.StaticFilesStorage'}}\n"
        "with override_settings(ALLOWED_HOSTS=['testserver'], STORAGES=static):\n"
        f"    client = Client(); print('statuses', {{client.get(url, secure=True).status_code for url in {urls}}})"
    )
    process = run("shell", "--command", script)
    assert "statuses {200}" in process.stdout, process.stderr[-2000:]


@pytest.mark.long("servers")
def test_the_installed_package_serves_the_same_sdks(run):
    packages = list_packages().values()
    script = (
        "import hashlib; from django.test import Client\n"
        f"for name in {[package.file_name for package in packages]}:\n"
        "    response = Client().get(f'/sdk/{name}', secure=True, headers={'Host': 'registry.example'})\n"
        "    print(hashlib.sha256(response.content).hexdigest())"
    )
    process = run("shell", "--command", script)
    for package in packages:
        assert hashlib.sha256(package.build()).hexdigest() in process.stdout, process.stderr[-2000:]


@pytest.mark.long("servers")
def test_production_settings_pass_the_deployment_check(run):
    process = run("check", "--deploy", "--fail-level=WARNING")
    assert process.returncode == 0, process.stderr


@pytest.mark.long("servers")
def test_the_deployment_check_names_settings_that_cannot_work(run):
    process = run(
        "check", "--deploy", extra_settings="PROMETHEUS_URL=prometheus:9090\nOIDC_CLIENT_SECRET_FILE=/dev/null"
    )
    assert "Overviews of integrations can't read Prometheus." in process.stderr
    assert "The file with the secret for single sign-on is empty." in process.stderr


@pytest.mark.long("servers")
def test_the_bill_of_materials_names_versions_and_licences(run):
    components = {component["name"]: component for component in json.loads(run("sbom").stdout)["components"]}
    assert components["django"]["purl"] == f"pkg:pypi/django@{django.__version__}"
    assert components["django"]["licenses"] == [{"expression": "BSD-3-Clause"}]


@pytest.mark.long("servers")
@pytest.mark.parametrize(
    ("line", "cause"), [("SIGNING_KEY=abc", "SIGNING_KEY"), ("WORKER_PROCESSES=0", "WORKER_"), ("no value", "Line 15")]
)
def test_a_wrong_setting_is_named_in_one_line(run, line, cause):
    process = run("check", extra_settings=line)
    [message] = process.stderr.splitlines()
    assert process.returncode == 1 and cause in message


def test_an_open_log_is_rotated(tmp_path):
    log = tmp_path / "web.log"
    with log.open("ab", buffering=0) as output:
        for line in (b"a long line", b"short"):
            output.write(line)
            rotate(log, max_bytes=10)
    assert (log.read_text(), (tmp_path / "web.log.1").read_text()) == ("short", "a long line")
