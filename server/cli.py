"""The command `integration-registry`."""

import argparse
import os
import sys
import tomllib
from importlib import import_module
from pathlib import Path
from typing import NoReturn

lazy from django.core.management import execute_from_command_line
lazy from django.db import DatabaseError

from server.config.environment import BadEnvironment, env, read_file
from server.launching.processes import StartError
from server.places import PROJECT
from server.supervise import PROCESSES, run_own_servers
lazy from server.installation.command import main as initialize

WITH_ARGUMENTS = ("worker", "beat", "sbom")
NEED_SETTINGS = ("serve", "web", "worker", "beat")
NEED_DATABASE = ("backup", "restore", "raise_epoch", "verify", "verify_trail")
COMMANDS = """\
commands:
  up                    run everything on its own PostgreSQL and Valkey, with demo data unless DEMO=0
  init --host NAME      write the settings and the files for systemd and nginx, for production on this machine
  migrate               create or upgrade the tables, and grant the application role its rights
  create_administrator  create the first account
  serve                 run the front and the web processes; `front` and `web` run them separately
  worker                run background tasks
  beat                  start background tasks on time; run only one
  backup FOLDER         write a backup
  restore FOLDER        restore a backup into an empty database, and verify it
  check --deploy        check the settings for production
  sbom                  list the installed packages as CycloneDX
  help                  list all other commands; `help COMMAND` explains one
"""


def main(arguments: list[str]) -> int:
    parser = _build_parser()
    options, rest = parser.parse_known_args(arguments)
    if not rest or rest[0].startswith("-"):
        parser.print_help()
        return 0 if rest in ([], ["-h"], ["--help"]) else 2
    command, *extra = rest
    if command == "init":
        return initialize(extra)
    if command in PROCESSES and command not in WITH_ARGUMENTS and extra:
        parser.error(f"{command} takes no arguments. It reads settings such as PORT from the environment.")
    try:
        _configure(options.env_file, options.state)
        if command in NEED_DATABASE and not env("DATABASE_URL", "") and env("MODE", "development") != "production":
            with run_own_servers():
                return _manage(command, extra)
        if command in NEED_SETTINGS or command not in PROCESSES:
            import_module("server.settings")  # so that a wrong setting gives one sentence, and no traceback
        if command in PROCESSES:
            _exec_module(*PROCESSES[command], *extra)
        return _manage(command, extra)
    except (BadEnvironment, OSError, StartError) as error:
        print(error, file=sys.stderr)
        return 1


def read_version() -> str:
    return str(tomllib.loads((PROJECT / "pyproject.toml").read_text("utf-8"))["project"]["version"])


def _build_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="integration-registry",
        usage="%(prog)s [--state FOLDER] [--env-file FILE] COMMAND ...",
        epilog=COMMANDS,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        add_help=False,
        allow_abbrev=False,
    )
    parser.add_argument("--state", type=Path, metavar="FOLDER", help="the folder for its files, like STATE_DIR")
    help_text = "read settings from lines of NAME=value; later files and the environment take precedence"
    parser.add_argument("--env-file", type=Path, action="append", default=[], metavar="FILE", help=help_text)
    parser.add_argument("--version", action="version", version=read_version())
    return parser


def _configure(files: list[Path], state: Path | None) -> None:
    for file in reversed(files):
        for name, value in read_file(file).items():
            os.environ.setdefault(name, value)
    if state:
        os.environ["STATE_DIR"] = str(state.resolve())
    os.environ["DJANGO_SETTINGS_MODULE"] = "server.settings"
    # Child processes import the project, and not what happens to be in the current folder.
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, (str(PROJECT), os.environ.get("PYTHONPATH"))))
    os.environ["PYTHONSAFEPATH"] = "1"


def _exec_module(module: str, *arguments: str) -> NoReturn:
    os.execv(sys.executable, [sys.executable, "-m", module, *arguments])  # noqa: S606 - this Python


def _manage(command: str, arguments: list[str]) -> int:
    if command == "migrate" and set(arguments) <= {"--no-input", "--noinput"}:
        command = "upgrade_database"
        arguments = []
    try:
        execute_from_command_line(["integration-registry", command, *arguments])
    except DatabaseError as error:
        print(f"PostgreSQL (DATABASE_URL): {error}", file=sys.stderr)
        return 1
    return 0
