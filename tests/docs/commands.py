"""Checks a command of the manual with the parser or the file that would receive it. Nothing is run."""

import re

import yaml
from django.core.management import get_commands, load_command_class
from integration_registry import __main__ as sdk_cli

from server import cli
from server.installation import command as init_command
from server.places import PROJECT
from server.supervise import PROCESSES

FILE_OPTIONS = ("--certificate", "--certificate-key", "--settings-from")
"""Their files have to exist when the command is parsed."""
EXISTING_FILE = "/etc/hosts"
"""Not a file of the checkout, whose path may have a space, which these options refuse."""


def check_server(arguments):
    _, (name, *rest) = cli._build_parser().parse_known_args(arguments)
    if name == "init":
        rest = [
            EXISTING_FILE if before in FILE_OPTIONS else word for before, word in zip(["", *rest], rest, strict=False)
        ]
        init_command._build_parser().parse_args(rest)
    elif name in PROCESSES:
        assert name in cli.WITH_ARGUMENTS or not rest
    else:
        load_command_class(get_commands()[name], name).create_parser("manage.py", name).parse_args(rest)


def check_sdk(arguments):
    sdk_cli.parser().parse_args(arguments)


def check_make(arguments):
    assert arguments[0] in re.findall(r"^(\w+):", (PROJECT / "Makefile").read_text(), re.MULTILINE)


def check_compose(arguments):
    file_name = "docker-compose.yml"
    if arguments[0] == "-f":
        _, file_name, *arguments = arguments
    services = yaml.safe_load((PROJECT / file_name).read_text())["services"]
    names = [word for word in arguments[1:] if not word.startswith(("-", "/"))]
    if arguments[0] in ("run", "exec"):
        names = names[:1]
    assert set(names) <= set(services)


def check_systemctl(arguments):
    for unit in (word for word in arguments if word.startswith("registry")):
        name, at, process = unit.partition("@")
        assert (PROJECT / "deploy/systemd" / (f"{name}@.service" if at else name)).exists()
        assert not at or process in PROCESSES


def check_helm(arguments):
    [chart] = [word for word in arguments if word.startswith("deploy/")]
    [option] = {"--set", "--set-string"}.intersection(arguments)
    for assignment in arguments[arguments.index(option) + 1].split(","):
        values = yaml.safe_load((PROJECT / chart / "values.yaml").read_text())
        for key in assignment.partition("=")[0].split("."):
            values = values[key]


CHECKS = {
    r"(?:\S+/bin/)?integration-registry|registry-admin|manage\.py": check_server,
    "integration_registry": check_sdk,
    "make": check_make,
    "compose": check_compose,
    "systemctl": check_systemctl,
    "helm": check_helm,
}
"""The check for each program, keyed by the word that precedes its arguments."""


def list_checks(words):
    """Return each check of a command with its arguments. A command can start another, as `docker compose run` does."""
    return [
        (check, words[index + 1 :])
        for index, word in enumerate(words[:-1])
        for program, check in CHECKS.items()
        if re.fullmatch(program, word)
    ]
