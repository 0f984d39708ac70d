"""The options and the output of `init`."""

import argparse
import os
import pwd
import re
import sys
from pathlib import Path

from server.config.connection_urls import parse_redis_url
from server.config.environment import BadEnvironment, read_file
from server.installation import contents
from server.installation.plan import File, Plan
from server.installation.writing import CannotInstall, install

DESCRIPTION = """\
Writes the settings with fresh keys, the script that creates the database, the command registry-admin, the files for
systemd and nginx, and the alert rules. Creates the system user. If one of the files exists, nothing is written."""
HOST_NAME = r"[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?"
PLAIN_PATH = re.compile(r"[\w./@+-]+")
"""What needs no quotes in the files of systemd, nginx and the shell."""


def main(arguments: list[str]) -> int:
    options = _build_parser().parse_args(arguments)
    try:
        program_folder = _find_program_folder()
        plan = _build_plan(options)
        files = contents.build_files(plan)
        install(plan, files, program_folder)
    except (BadEnvironment, CannotInstall) as error:
        print(f"{error}\nNothing was written.", file=sys.stderr)
        return 1
    print(_describe_next_steps(plan, files))
    return 0


def _build_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="integration-registry init", description=DESCRIPTION, allow_abbrev=False)
    add = parser.add_argument
    add("--host", required=True, type=_parse_host, help="the registry's host name, such as registry.example.com")
    add("--certificate", type=_parse_file, metavar="FILE", help="its TLS certificate (default: /etc/registry/tls.crt)")
    add("--certificate-key", type=_parse_file, metavar="FILE", help="its key (default: /etc/registry/tls.key)")
    add("--settings-from", type=Path, metavar="FILE", help="for a restore: keep the keys and settings of this file")
    add("--database-host", default="127.0.0.1", type=_parse_database_host, metavar="HOST[:PORT]", help="of PostgreSQL")
    add("--redis-url", metavar="URL", help="of Valkey or Redis (default: redis://127.0.0.1:6379/0)")
    add("--port", default=8000, type=_parse_port, help="where the registry listens on 127.0.0.1 (default: 8000)")
    add("--https-port", default=443, type=_parse_port, metavar="PORT", help="where nginx listens (default: 443)")
    add("--root", default=Path("/"), type=_parse_path, metavar="FOLDER", help="put all files below this folder")
    add("--user", type=_parse_user, help="who runs the processes (default: registry, and with --root you)")
    return parser


def _parse_host(text: str) -> str:
    host = text.lower().removeprefix("https://").rstrip("/")
    if not re.fullmatch(HOST_NAME, host):
        raise argparse.ArgumentTypeError("write only a name such as registry.example.com; a port is --https-port")
    return host


def _parse_database_host(text: str) -> str:
    if not re.fullmatch(rf"(?:{HOST_NAME}|\[[0-9a-f:]+\])(?::\d{{1,5}})?", text.lower()):
        raise argparse.ArgumentTypeError("write a host such as db.example.com or db.example.com:5432")
    return text


def _parse_port(text: str) -> int:
    if not (text.isdecimal() and 0 < int(text) < 65_536):
        raise argparse.ArgumentTypeError("write a number from 1 to 65535")
    return int(text)


def _parse_user(text: str) -> str:
    if not re.fullmatch(r"[A-Za-z_][\w.-]*", text):
        raise argparse.ArgumentTypeError("write the name of a system user, such as registry")
    return text


def _parse_path(text: str) -> Path:
    # Links stay, because tools that renew certificates point them at new files.
    path = Path(os.path.abspath(text))
    if not PLAIN_PATH.fullmatch(str(path)):
        raise argparse.ArgumentTypeError(f"{path} may only have letters, digits and . / @ + - _")
    return path


def _parse_file(text: str) -> Path:
    path = _parse_path(text)
    if not os.path.isfile(path):
        raise argparse.ArgumentTypeError(f"{path} is no file that you can see")
    return path


def _find_program_folder() -> Path:
    folder = Path(sys.prefix)
    if not (folder / "bin" / "integration-registry").exists():
        raise CannotInstall("Install the package into a virtual environment with pip, and run `init` from there.")
    return folder


def _build_plan(options: argparse.Namespace) -> Plan:
    if options.redis_url:
        parse_redis_url(options.redis_url)
    if options.port == options.https_port:
        raise CannotInstall("--port and --https-port must differ.")
    default_user = "registry"
    if options.root != Path("/"):
        default_user = pwd.getpwuid(os.geteuid()).pw_name
    return Plan(
        host=options.host,
        port=options.port,
        https_port=options.https_port,
        user=options.user or default_user,
        root=options.root,
        database_host=options.database_host,
        redis_url=options.redis_url,
        certificate=options.certificate,
        certificate_key=options.certificate_key,
        old_settings=_read_old_settings(options.settings_from),
    )


def _read_old_settings(file: Path | None) -> dict[str, str]:
    if file is None:
        return {}
    settings = read_file(file)
    for key in contents.KEYS:
        if not (settings.get(key) or settings.get(f"{key}_FILE")):
            raise CannotInstall(f"{file} has no {key}. Name the old installation's registry.env.")
    return settings


def _describe_next_steps(plan: Plan, files: list[File]) -> str:
    admin = plan.locate(contents.ADMIN_COMMAND)
    lines = ["Written:", *(f"  {file.path}" for file in files), ""]
    lines.append(f"Keep a copy of {plan.locate(contents.SETTINGS_FILE)}: backups can't be restored without its keys.")
    for path in plan.certificate_files:
        if not os.path.exists(path):
            lines.append(f"Before you reload nginx, save the TLS file {path}.")
    if plan.root != Path("/"):
        lines.append(f"systemd and nginx don't read files below {plan.root} unless you link or include them.")
    steps = [f"su - postgres -c psql < {plan.locate(contents.DATABASE_SCRIPT)}"]
    if plan.database_host != "127.0.0.1":
        steps = [f"psql postgresql://postgres@{plan.database_host} < {plan.locate(contents.DATABASE_SCRIPT)}"]
    start_steps = [
        "systemctl enable --now registry@serve registry@worker registry@beat registry-backup.timer",
        "systemctl reload nginx",
    ]
    if plan.old_settings:
        steps += [f"{admin} restore FOLDER --by APPROVER", *start_steps]
    else:
        steps += [f"{admin} migrate", *start_steps, f"{admin} create_administrator USERNAME --email ADDRESS"]
    return "\n".join([*lines, "", "Next:", *(f"  {step}" for step in steps)])
