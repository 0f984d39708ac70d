"""The manual's commands and settings are accepted by the programs that would get them."""

import re
import subprocess
import sys

import certifi
import pytest
from django.core.management import CommandError

from server.config.environment import read_file
from server.config.variables import VARIABLES
from server.places import PROJECT
from tests.access.company import iter_routes
from tests.docs import commands
from tests.docs.blocks import BLOCKS, PAGES, split_commands
from tests.docs.command_checks import has_checks
from tests.programs import find_program

SHELL_BLOCKS = [block for block in BLOCKS if block.is_shell]
SETTINGS_BLOCKS = [block for block in BLOCKS if block.is_settings]
INLINE_COMMAND = re.compile(
    r"(?:integration-registry|registry-admin|python3? manage\.py|python -m integration_registry) [a-z]"
)


def check_script(script):
    for words in split_commands(script):
        for check, arguments in commands.list_checks(words):
            check(arguments)


@pytest.mark.parametrize("block", list(filter(has_checks, BLOCKS)), ids=str)
def test_commands_are_accepted(block):
    check_script(block.script)


def list_inline_codes():
    lines = [token for _, tokens in PAGES for token in tokens if token.type == "inline"]
    return sorted({part.content for line in lines for part in line.children if part.type == "code_inline"})


def test_api_paths_inside_sentences_have_a_route():
    routes = [re.sub("<.*?>", "[^/]+", route) for route in iter_routes() if route.startswith("/api/v1/")]
    paths = re.findall(r"^(?:[A-Z]+ )?(/api/v1/[^\s?…]+)(?:\?|$)", "\n".join(list_inline_codes()), re.MULTILINE)
    assert paths
    assert [path for path in paths if not any(re.fullmatch(route, path) for route in routes)] == []


def test_commands_inside_sentences_are_accepted(capsys):
    scripts = list(filter(INLINE_COMMAND.match, list_inline_codes()))
    assert scripts
    for script in scripts:
        refusal = ""
        try:
            check_script(script)
        except (CommandError, SystemExit) as error:
            refusal = f"{error} {capsys.readouterr().err}"
        # A sentence may name a command without its arguments.
        assert not refusal or "arguments are required" in refusal, script


@pytest.mark.parametrize(
    "script",
    [
        "registry-admin back-up /tmp",
        "A=1 /opt/bin/integration-registry --env-file a.env restore /mnt --from ada",
        "ls &&\n  docker compose run --rm migrate integration-registry \\\n  backup",
        "integration-registry init --hostname a.example.com",
        "python -m integration_registry pull --into settings | cat",
        "docker compose stop workers",
        "systemctl restart registry@server",
        "helm upgrade registry deploy/helm/integration-registry --set ingress.on=true",
        "make nothing  # a comment",
    ],
)
def test_a_wrong_command_is_noticed(script):
    with pytest.raises((AssertionError, CommandError, KeyError, SystemExit)):
        check_script(script)


@pytest.mark.programs
def test_the_shell_understands_every_block():
    for block in SHELL_BLOCKS:
        process = subprocess.run([find_program("sh"), "-n"], input=block.script, capture_output=True, text=True)
        assert process.returncode == 0, f"{block}: {process.stderr}"


@pytest.mark.slow
@pytest.mark.parametrize("block", SETTINGS_BLOCKS, ids=str)
def test_settings_are_accepted(block, tmp_path):
    (tmp_path / "example.env").write_text(block.text)
    (tmp_path / "secret").write_text("secret")
    variables = read_file(tmp_path / "example.env")
    compose_variables = re.findall(r"\$\{(\w+)", (PROJECT / "docker-compose.yml").read_text())
    known_names = {*VARIABLES, *(f"{name}_FILE" for name in VARIABLES), *compose_variables}
    assert set(variables) <= known_names

    files = {"OUTGOING_CA_FILE": certifi.where(), "OIDC_CLIENT_SECRET_FILE": str(tmp_path / "secret")}
    variables |= {name: path for name, path in files.items() if name in variables} | {"STATE_DIR": str(tmp_path)}
    command = [sys.executable, "-c", "import server.settings"]
    process = subprocess.run(command, cwd=PROJECT, env=variables, capture_output=True, text=True)
    assert process.returncode == 0, process.stderr
