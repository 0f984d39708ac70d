"""A client that openapi-python-client generates from the description has every operation, and handles files."""

import shutil
from pathlib import Path

from api.openapi import build_description
from registry.accounts import tokens
from registry.models import Environment, Person, System
from registry.monitoring.rendering import RENDERINGS
from tests.sample_data import get_group
from tests.sdk.conftest import ENVIRONMENT
from tests.sdk.hosts.running import find_python_tool
from tests.sdk.languages import run_command


def test_a_generated_client_uploads_and_downloads_files(registry_url, tmp_path):
    ada = Person.objects.get(username="ada")
    ada.groups.add(get_group("lead-architects"))
    system, environment = System.objects.get(slug="order-service"), Environment.objects.get(slug=ENVIRONMENT)
    variables = {
        "REGISTRY_URL": registry_url,
        "REGISTRY_TOKEN": tokens.issue_service(name="orders", system=system, environment=environment, by=ada)[1],
        "PERSONAL_TOKEN": tokens.issue_personal(name="client", person=ada, by=ada)[1],
    }
    (tmp_path / "config.yaml").write_text("{post_hooks: [], http_timeout: 120}")
    options = [f"--url={registry_url}/api/schema/", "--meta=none", "--output-path=registry_client"]

    run_command([find_python_tool("openapi-python-client"), "generate", "--config=config.yaml", *options], tmp_path)

    operation_count = sum(map(len, build_description()["paths"].values()))
    assert len(list(tmp_path.glob("registry_client/api/*/[a-z]*.py"))) == operation_count
    shutil.copy(Path(__file__).with_name("programs") / "generated.py", tmp_path)
    renderings = [rendering.name for rendering in RENDERINGS]
    run_command([find_python_tool("python"), "generated.py", *renderings], tmp_path, **variables)
