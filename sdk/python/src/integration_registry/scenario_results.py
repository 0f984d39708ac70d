"""Reports the result of a test scenario, so that the registry shows it in the design record."""

import argparse
import codecs
import json
import re
import sys
from pathlib import Path
from typing import Any

from .branches import find_branch, find_default_branch
lazy from .remote import Away, NotFound, Remote, Unauthorized, integration_path

_MAX_JUNIT_SIZE = 9_990_000
"""The registry takes 10 MB, including the request's other fields."""
_DECLARED_ENCODING = re.compile(rb"""<\?xml[^>]*encoding=["']([\w.-]+)""")
DESCRIPTION = """\
Report the result of a test scenario of the design record. The registry shows it beside the scenario. For a CI step
after the test, for example one against the mock provider.

With --junit, a test counts for the scenario whose title is in its name, such as test_provider_returns_500.

Only the results of the default branch and of release branches are stored. CI's variables or Git name the branch.
"""
MORE = """\
The token is a personal one, or that of a system that takes part in the integration. It is read from the environment
variable REGISTRY_TOKEN, or from the file that --token-file names.

exit codes: 0 the result is stored, even if the scenario failed, or its branch doesn't count; 1 it is refused, and the
reason is on stderr; 2 the command is wrong
"""


def add_options(command: argparse.ArgumentParser) -> None:
    """Add the options that describe the result."""
    source = command.add_mutually_exclusive_group(required=True)
    source.add_argument("--junit", nargs="+", action="extend", type=Path, metavar="FILE", help="JUnit XML files")
    source.add_argument("--scenario", metavar="TITLE", help="the scenario, as in the design record")
    outcome = command.add_mutually_exclusive_group()
    outcome.add_argument("--passed", dest="outcome", action="store_const", const="passed", help="it passed")
    outcome.add_argument("--failed", dest="outcome", action="store_const", const="failed", help="it failed")
    command.add_argument("--detail", default="", metavar="TEXT", help="what happened, in up to 500 characters")
    command.add_argument("--link", default="", metavar="URL", help="the https URL of the CI run")
    command.add_argument("--version", default="", metavar="VERSION", help="such as 1.2 or draft; else in-force")
    command.add_argument("--branch", metavar="NAME", help="the branch that was tested; else CI or Git names it")
    command.add_argument("--default-branch", metavar="NAME", help="such as develop; else CI or Git names it")
    command.add_argument(
        "--release-branch",
        action="append",
        default=[],
        metavar="PATTERN",
        help="another branch whose results count, such as 'release/*'; may be given several times",
    )


def find_usage_problem(args: argparse.Namespace) -> str:
    if args.junit and (args.outcome or args.detail):
        return "--junit takes no --passed, --failed or --detail"
    if not args.junit and not args.outcome:
        return "one of the arguments --passed --failed is required"
    return ""


def report(remote: Remote, args: argparse.Namespace) -> int:
    """Send the result, print what was stored, and return the exit code."""
    result = {"scenario": args.scenario, "outcome": args.outcome, "detail": args.detail, "url": args.link}
    path = f"{integration_path(args.integration)}/scenario-results"
    try:
        if args.junit:
            return _report_junit(remote, f"{path}/junit", args)
        stored = remote.send(path, {"version": args.version, "results": [result]} | _describe_branch(args))
    except Unauthorized:
        print("nothing is stored: the registry refuses this token. Use that of a team member.", file=sys.stderr)
        return 1
    except (Away, NotFound, OSError, ValueError) as error:
        print(f"nothing is stored: {error}", file=sys.stderr)
        return 1
    if ignored_because := stored.get("ignored_because"):
        return _print_ignored(ignored_because)
    print(f"{args.scenario}: {args.outcome}, version {stored['version']}")
    for scenario in stored["scenarios"]:
        if args.outcome == "passed" and scenario["scenario"] == args.scenario.strip():
            _print_lasting_failure(scenario)
    return 0


def _report_junit(remote: Remote, path: str, args: argparse.Namespace) -> int:
    _require_size(sum(file.stat().st_size for file in args.junit))
    files = {str(file): _read_xml(file) for file in args.junit}
    _require_size(len(json.dumps(files)))
    receipt = remote.send(path, {"version": args.version, "url": args.link, "files": files} | _describe_branch(args))
    for name in receipt["unmatched_tests"]:
        print(f"matches no scenario: {name}")
    for name in receipt["skipped_tests"]:
        print(f"skipped: {name}")
    unmatched_failures = receipt["unmatched_failures"]
    crashes = set(receipt["crashes"])
    for name in unmatched_failures:
        print(f"FAILED, and matches no scenario: {name}")
    if ignored_because := receipt.get("ignored_because"):
        return _print_ignored(ignored_because)
    if not crashes.issuperset(unmatched_failures):
        print("warning: a failed test that matches no scenario doesn't stop can-release", file=sys.stderr)
    for scenario in receipt["scenarios"]:
        title = scenario["scenario"]
        print(f"{title}: {receipt['stored'].get(title, 'not in this run')}, version {receipt['version']}")
        if receipt["stored"].get(title) != "failed":
            _print_lasting_failure(scenario)
    if not receipt["stored"] and crashes:
        print("only the failures are stored: no test that ran has the title of a scenario in its name", file=sys.stderr)
        return 1
    if not receipt["stored"]:
        raise ValueError("no test that ran has the title of a scenario in its name")
    return 0


def _describe_branch(args: argparse.Namespace) -> dict[str, Any]:
    branch = find_branch() if args.branch is None else args.branch
    if not branch:
        return {}
    default_branch = args.default_branch or find_default_branch()
    return {"branch": branch, "default_branch": default_branch, "release_branches": args.release_branch}


def _print_ignored(reason: str) -> int:
    """A feature branch runs the same pipeline as the default branch, so this is no error."""
    print(f"nothing is stored: {reason}. If you release from it, add --release-branch.", file=sys.stderr)
    return 0


def _print_lasting_failure(scenario: dict[str, Any]) -> None:
    if scenario["outcome"] == "failed":
        print(f"  still failed for {scenario['reported_by']}: {scenario['detail'] or scenario['scenario']}")
        print("  a renamed or deleted test stays failed, as it may be in another shard: dismiss it under Test results")


def _require_size(size: int) -> None:
    if size > _MAX_JUNIT_SIZE:
        raise ValueError(
            f"the report has {size:,} bytes; the limit is {_MAX_JUNIT_SIZE:,}. Leave out the tests' output."
        )


def _read_xml(file: Path) -> str:
    content = file.read_bytes()
    encoding = "utf-8"
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        encoding = "utf-16"
    elif declaration := _DECLARED_ENCODING.match(content):
        encoding = declaration[1].decode()
    try:
        return content.decode(encoding)
    except LookupError, UnicodeError:
        raise ValueError(f"{file} is not {encoding} text") from None
