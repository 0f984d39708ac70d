"""The command line, `python -m integration_registry`, for container images, CI and init containers."""

import argparse
import json
import os
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import closing, redirect_stdout, suppress
from pathlib import Path
from typing import Any
from urllib.parse import quote

from . import config_map, records, release_commands, scenario_results
from .alert_sync import command as alert_sync
from .version import SDK, VERSION
lazy from . import mock
lazy from .pull import Pull
lazy from .remote import Away, NotFound, Remote, Unauthorized, connecting, integration_path
lazy from .tokens import Token

PULL = """\
Write the settings in force to DIR, one file for each integration. Ship the folder with your program and name it in
Registry(..., bootstrap_dir=DIR): the program then starts with these settings while the registry is away.
"""
MORE = """\
The token is read from the environment variable REGISTRY_TOKEN, or from the file that --token-file names.
HTTPS_PROXY, HTTP_PROXY, NO_PROXY, SSL_CERT_FILE and SSL_CERT_DIR are obeyed.

exit codes: 0 all files are written; 1 at least one is not, and the reason is on stderr; 2 the command is wrong
"""
MOCK = """\
Start a provider on this machine that behaves as the design record says: with normal responses, or as in one of its
scenarios, such as "Provider returns 500". Send requests to the printed URL instead of the real provider.
"""
MCP = """\
Serve the Model Context Protocol on standard input and output, so that a coding agent can search, read and check design
records, and save drafts. The token is a personal one, from REGISTRY_TOKEN or --token-file. Needs the extra [mcp].
"""


def parser() -> argparse.ArgumentParser:
    root = argparse.ArgumentParser(
        prog="python -m integration_registry", description="Live settings and design records."
    )
    root.add_argument("--version", action="version", version=VERSION)
    commands = root.add_subparsers(dest="command", required=True, metavar="COMMAND")
    pull = commands.add_parser(
        "pull",
        help="write the settings in force to files to start from, or design records with --records",
        description=PULL,
        epilog=MORE,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    pull.add_argument("integrations", nargs="*", metavar="INTEGRATION", help="all of the token's system unless named")
    _add_registry(pull)
    target = pull.add_mutually_exclusive_group(required=True)
    target.add_argument("--to", type=Path, metavar="DIR", help="the folder for the files")
    target.add_argument(
        "--config-map", type=config_map.valid_name, metavar="NAME", help="print the files as a Kubernetes ConfigMap"
    )
    pull.add_argument("--optional", action="store_true", help="exit with 0 instead of 1, for an init container")
    pull.add_argument("--wait", type=float, default=10.0, metavar="SECONDS", help="how long to try (default: 10)")
    pull.add_argument(
        "--public-key", action="append", metavar="ID=HEX", help="believe this key alone; may be given several times"
    )
    release_commands.add_commands(commands, _add_registry)
    mock_command = commands.add_parser(
        "mock",
        help="start a provider that plays the scenarios of the design record",
        description=MOCK,
        epilog=release_commands.EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    mock_command.add_argument("integration", nargs="?", metavar="INTEGRATION", help="unless --record names a file")
    _add_registry(mock_command)
    mock_command.add_argument(
        "--record", type=Path, metavar="FILE", help="a design record in JSON, instead of the registry's"
    )
    mock_command.add_argument(
        "--version", default="in-force", metavar="VERSION", help="such as 1.2 or draft; else in-force"
    )
    mock_command.add_argument("--contract", default="", metavar="NAME", help="else the first one")
    mock_command.add_argument("--scenario", default="", metavar="TITLE", help="the scenario to begin with")
    mock_command.add_argument("--port", type=int, default=0, metavar="PORT", help="else a free one")
    report_command = commands.add_parser(
        "report",
        help="report the result of a test scenario, or JUnit XML files",
        description=scenario_results.DESCRIPTION,
        epilog=scenario_results.MORE,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    report_command.add_argument("integration", metavar="INTEGRATION")
    _add_registry(report_command)
    scenario_results.add_options(report_command)
    _add_registry(commands.add_parser("mcp", help="let a coding agent read records and save drafts", description=MCP))
    sync_command = commands.add_parser(
        "sync-alerts",
        help="load the signed alerts into Prometheus and Alertmanager",
        description=alert_sync.DESCRIPTION,
        epilog=alert_sync.MORE,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    _add_registry(sync_command)
    alert_sync.add_options(sync_command)
    records.add_commands(commands, _add_registry)
    return root


def _add_registry(command: argparse.ArgumentParser) -> None:
    command.add_argument(
        "--url", default=os.environ.get("REGISTRY_URL"), help="the registry; else REGISTRY_URL names it"
    )
    command.add_argument("--token-file", type=Path, metavar="FILE", help="the file that holds the token")


def main(arguments: Sequence[str] | None = None) -> int:
    commands = parser()
    args = commands.parse_args(arguments)
    if args.command == "mock" and args.record:
        return run_mock(args, lambda: json.loads(args.record.read_text(encoding="utf-8")))
    if args.command == "mock" and not args.integration:
        commands.error("name an integration, or a file with --record")
    if args.command == "report" and (problem := scenario_results.find_usage_problem(args)):
        commands.error(problem)
    try:
        remote = _create_remote(args.url, args.token_file)
        keys = _parse_keys(args.public_key) if args.command == "pull" else None
    except (OSError, ValueError) as error:
        commands.error(str(error))
    with closing(remote):
        if records.handles(args):
            return records.run(remote, args)
        if args.command in release_commands.HELP:
            return release_commands.run(remote, args)
        if args.command == "sync-alerts":
            return alert_sync.run(remote.origin, remote.token.value, args)
        if args.command == "mcp":
            return run_mcp(remote)
        if args.command == "report":
            return scenario_results.report(remote, args)
        if args.command == "mock":
            path = f"{integration_path(args.integration)}/revisions/{quote(args.version, safe='')}"
            return run_mock(args, lambda: remote.document(path))
        code = _pull(remote, args, keys)
        return 0 if args.optional else code


def _pull(remote: Remote, args: argparse.Namespace, keys: dict[str, str] | None) -> int:
    if args.to:
        return run_pull(Pull(remote, args.to, public_keys=keys, wait_s=args.wait), args.integrations)
    with tempfile.TemporaryDirectory() as folder:
        with redirect_stdout(None):
            if run_pull(Pull(remote, Path(folder), public_keys=keys, wait_s=args.wait), args.integrations):
                return 1
        try:
            print(config_map.manifest(args.config_map, Path(folder)))
        except ValueError as error:
            print(error, file=sys.stderr)
            return 1
    return 0


def run_pull(pull: Pull, integrations: list[str]) -> int:
    """Write the files, print the results, and return the exit code."""
    try:
        names = integrations or pull.names()
    except (Away, Unauthorized) as error:
        print(f"nothing is written: {error}", file=sys.stderr)
        return 1
    if not names:
        print("nothing is written: this token's system has no integration with a release", file=sys.stderr)
        return 1
    failed = 0
    for outcome in pull.files(names):
        if outcome.problem:
            failed += 1
            print(f"{outcome.name}: {outcome.problem}", file=sys.stderr)
        else:
            print(f"{outcome.path}: release {outcome.release} of {outcome.environment}")
    return 1 if failed else 0


def run_mock(args: argparse.Namespace, read: Callable[[], dict[str, Any]]) -> int:
    """Serve the mock provider until the process is interrupted, and return the exit code."""
    try:
        provider = mock.MockProvider(read(), contract=args.contract, port=args.port)
        if args.scenario:
            provider.play(args.scenario)
    except Unauthorized:
        print("the registry refuses this token. Use a personal token.", file=sys.stderr)
        return 1
    except (Away, NotFound, OSError, ValueError) as error:
        print(error, file=sys.stderr)
        return 1
    with provider, suppress(KeyboardInterrupt):
        print(f"{provider.contract} at {provider.url}")
        print(f"Play a scenario: curl -X PUT {provider.url}{mock.CONTROL} -d 'TITLE'")
        print("\n".join(f"  {scenario.title}" for scenario in provider.scenarios), flush=True)
        while True:
            time.sleep(3_600)
    return 0


def run_mcp(remote: Remote) -> int:
    """Serve a coding agent until it closes the input, and return the exit code."""
    try:
        from .mcp_server import build_server  # noqa: PLC0415
    except ImportError as error:
        print(f"{error}. Install it: pip install 'mcp>=2.4,<3'", file=sys.stderr)
        return 2
    with suppress(KeyboardInterrupt):
        build_server(remote.origin, remote.token.value).run()
    return 0


def _parse_keys(key_options: list[str] | None) -> dict[str, str] | None:
    if key_options is None:
        return None
    pairs = [option.partition("=") for option in key_options]
    if not all(name and key for name, _, key in pairs):
        raise ValueError("--public-key is an id, an equals sign and the key in hexadecimal")
    return {name: key for name, _, key in pairs}


def _create_remote(url: str | None, token_file: Path | None) -> Remote:
    if not url:
        raise ValueError("name the registry with --url or REGISTRY_URL")
    if token_file is None and not os.environ.get("REGISTRY_TOKEN"):
        raise ValueError("put the token into REGISTRY_TOKEN, or name its file with --token-file")
    connect = connecting(url, None, proxy=None, verify=True, cert=None, trust_env=True)
    return Remote(url, Token(token_file or os.environ["REGISTRY_TOKEN"]), SDK, connect)


if __name__ == "__main__":
    sys.exit(main())
