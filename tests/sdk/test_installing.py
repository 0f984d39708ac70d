"""With only a running registry, the lines of *Connect a service* and of the manual lead to a call."""

import sys

import pytest
from bs4 import BeautifulSoup
from django.test import Client

from registry.models import Person
from tests.docs.blocks import BLOCKS
from tests.programs import find_program
from tests.sdk.conftest import ENVIRONMENT, SLUG
from tests.sdk.languages import require_java, require_node, run_command

pytestmark = pytest.mark.long("sdks")

SCRIPTS = [block.text.strip() for block in BLOCKS if block.page == "services/install.md"]
EXAMPLE_URL = "https://registry.example.com"
FIRST_PROGRAMS = {"python": ("first.py", "venv/bin/python first.py"), "node": ("first.cjs", "node first.cjs")}


@pytest.fixture
def snippets(registry_url, settings):
    find_program("curl")
    settings.PUBLIC_URL = registry_url
    client = Client()
    client.force_login(Person.objects.get(username="ada"))
    form = {"system": "order-service", "environment": ENVIRONMENT, "days": 90}
    page = BeautifulSoup(client.post(f"/integrations/{SLUG}/live/connect/", form).content, "lxml")
    return {block["id"]: block.text for block in page.select("pre[id]")}


def test_the_page_and_the_manual_give_the_same_commands(snippets, registry_url):
    for language in ("python", "node", "java"):
        assert snippets[f"{language}-install"].replace(registry_url, EXAMPLE_URL) in SCRIPTS


@pytest.mark.parametrize("is_pinned", [False, True], ids=["from its URL", "pinned"])
@pytest.mark.parametrize("language", FIRST_PROGRAMS)
def test_an_empty_project_makes_its_first_call(language, is_pinned, snippets, registry_url, provider, tmp_path):
    require_node()
    install = snippets[f"{language}-install"]
    if is_pinned:
        [script] = [script for script in SCRIPTS if f"{install.split()[0]} install ./vendor" in script]
        install = script.replace(EXAMPLE_URL, registry_url)
    file_name, start = FIRST_PROGRAMS[language]
    (tmp_path / file_name).write_text(snippets[language])
    (tmp_path / "package.json").write_text("{}")
    run_command(
        [sys.executable, "-m", "uv", "venv", "--system-certs", "--seed", "--python", sys.executable, "venv"], tmp_path
    )

    script = "\n".join([". venv/bin/activate", snippets["curl"], install, start])
    output = run_command(["sh", "-ec", script], tmp_path, PYTHONPATH="", npm_config_audit="false")

    assert output.endswith("200\n")
    assert [request.path for request in provider.seen] == ["/v1/"]


def test_maven_builds_the_served_sources(snippets, tmp_path):
    require_java()
    run_command(["sh", "-ec", snippets["java-install"]], tmp_path)
    assert {jar.parents[1].name for jar in tmp_path.glob("*/*/target/*.jar")} == {"core", "spring-boot-starter"}
