"""The commands `can-release`, `promote` and `can-retire`."""

import argparse
import sys
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from typing import Any

lazy from .records.api import Api
lazy from .records.errors import Failure
lazy from .release_checks import Answer, CanRelease, CanRetire
lazy from .remote import Away, NotFound, Remote, Unauthorized, integration_path

ASK_EVERY_S = 5.0
CAN_RELEASE = """\
Check whether a version can be released in an environment: its approval, its tests, whether its calls work, and what
the release would undo. Nothing is released. For a CI step before a deployment.
"""
PROMOTE = """\
Check a version as can-release does, and promote that very version if the answer is yes. Needs an approver's token.
"""
CAN_RETIRE = """\
Check whether an integration can be retired: open reviews, instances that still use it, and open dead letters.
"""
EPILOG = """\
The token is a personal one, or that of a machine account.
It is read from REGISTRY_TOKEN, or from the file that --token-file names.

exit codes: 0 yes; 1 no, or there was no answer; 2 the command is wrong
"""
HELP = {
    "can-release": ("check whether a version can be released", CAN_RELEASE),
    "promote": ("check a version, and promote it", PROMOTE),
    "can-retire": ("check whether an integration can be retired", CAN_RETIRE),
}
PROOFS = {"works": "works", "fails": "fails", "not_proven": "is not proven"}


def add_commands(commands: Any, add_registry: Callable[[argparse.ArgumentParser], None]) -> None:
    for name, (summary, text) in HELP.items():
        command = commands.add_parser(
            name, help=summary, description=text, epilog=EPILOG, formatter_class=argparse.RawDescriptionHelpFormatter
        )
        command.add_argument("integration", metavar="INTEGRATION")
        add_registry(command)
    can_release, promote, can_retire = (commands.choices[name] for name in HELP)
    for command, default in ((can_release, "the newest"), (promote, "that of the previous environment")):
        command.add_argument("--to", required=True, metavar="ENVIRONMENT", help="the environment")
        command.add_argument("--version", default="", metavar="VERSION", help=f"such as 1.2; else {default}")
        command.add_argument(
            "--wait", type=int, metavar="SECONDS", help="wait until the version is seen to work, or else say no"
        )
        command.add_argument(
            "--require-results",
            action="store_true",
            help="also fail if measured calls, a scenario, a pact or a started synthetic check have no result",
        )
        command.add_argument("--all", action="store_true", help="also list what isn't set up")
    can_release.add_argument("--strict", action="store_true", help=argparse.SUPPRESS)
    promote.add_argument("--confirm", action="store_true", help="confirm a release that keeps some rolled-back values")
    promote.add_argument("-m", "--message", default="", help="the reason for the release")
    can_retire.set_defaults(all=False)


def run(remote: Remote, args: argparse.Namespace) -> int:
    """Return the exit code."""
    try:
        if args.command == "promote":
            with closing(Api(remote.origin, remote.token.value())) as api:
                return _promote(remote, api, args)
        if args.command == "can-retire":
            return _print_answer(CanRetire(args.integration).query(remote), args)
        return _print_answer(_check_release(remote, args, args.version), args)
    except Unauthorized:
        print("no answer: the registry refuses this token. Use a personal token.", file=sys.stderr)
    except (Away, NotFound) as error:
        print(f"no answer: {error}", file=sys.stderr)
    except Failure as error:
        print(f"not promoted: {error}", file=sys.stderr)
    return 1


def _check_release(remote: Remote, args: argparse.Namespace, version: str) -> Answer:
    question = CanRelease(args.integration, args.to, version, args.require_results)
    answer = question.query(remote)
    if args.wait is None:
        return answer
    # Someone may begin a newer version meanwhile.
    question = replace(question, version=answer.version)
    ends_at = time.monotonic() + args.wait
    if not answer.is_proven:
        print(f"Waiting up to {args.wait} s for {answer.version} to work and pass its checks.", file=sys.stderr)
    while not answer.is_proven and time.monotonic() < ends_at:
        time.sleep(max(0, min(ASK_EVERY_S, ends_at - time.monotonic())))
        try:
            answer = question.query(remote)
        except Away:
            if time.monotonic() >= ends_at:
                raise
    return replace(answer, is_possible=answer.is_proven)


def _promote(remote: Remote, api: Api, args: argparse.Namespace) -> int:
    path = integration_path(args.integration)
    # Read before the checks, so that a confirmation can't cover a risk that has come up after them.
    plan = api.json("GET", f"{path}/release-plan", params={"environment": args.to})
    version = args.version or plan["revision"]
    if not version:
        raise Failure(plan["objection"])
    if version == plan["served_revision"]:
        print(f"{version} is already live in {args.to}.")
        return 0
    if _print_answer(_check_release(remote, args, version), args):
        return 1
    promotion = {"environment": args.to, "revision": version, "reason": args.message}
    if args.confirm:
        promotion["plan"] = plan["digest"]
    elif plan["undone_rollbacks"]:
        raise Failure(f"{version} keeps values that were rolled back. Add --confirm to release them again.")
    release = api.json("POST", f"{path}/releases/promote", json=promotion)
    print(f"{version} is live in {args.to}, as release {release['number']}.")
    return 0


def _print_answer(answer: Answer, args: argparse.Namespace) -> int:
    """Return the exit code."""
    for check in answer.checks:
        if check.applies or args.all:
            print(f"{check.state:12} {check.text} {check.fix}".rstrip())
    for warning in answer.warnings:
        print(f"warning: {warning}", file=sys.stderr)
    if answer.proof:
        is_stopped = answer.proof == "works" and not answer.is_possible
        print(f"{answer.version} {PROOFS[answer.proof]}{', but another check has failed' if is_stopped else ''}.")
    print("yes" if answer.is_possible else "no")
    return 0 if answer.is_possible else 1
