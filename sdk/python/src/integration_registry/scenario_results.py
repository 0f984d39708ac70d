"""Reports the result of a test scenario, so that the registry shows it in the design record."""

import argparse
import sys

from .remote import Away, NotFound, Remote, Unauthorized, integration_path

DESCRIPTION = """\
Report the result of a test scenario of the design record. The registry shows it beside the scenario. For a CI step
after the test, for example one against the mock provider.
"""
MORE = """\
The token is a personal one, or that of a system that takes part in the integration. It is read from the environment
variable REGISTRY_TOKEN, or from the file that --token-file names.

exit codes: 0 the result is stored, even if the scenario failed; 1 it is not, and the reason is on stderr; 2 the command
is wrong
"""


def add_options(command: argparse.ArgumentParser) -> None:
    """Add the options that describe the result."""
    command.add_argument("--scenario", required=True, metavar="TITLE", help="the scenario, as in the design record")
    outcome = command.add_mutually_exclusive_group(required=True)
    outcome.add_argument("--passed", dest="outcome", action="store_const", const="passed", help="it passed")
    outcome.add_argument("--failed", dest="outcome", action="store_const", const="failed", help="it failed")
    command.add_argument("--detail", default="", metavar="TEXT", help="what happened, in up to 500 characters")
    command.add_argument("--link", default="", metavar="URL", help="the https URL of the CI run")
    command.add_argument("--version", default="", metavar="VERSION", help="such as 1.2 or draft; else in-force")


def report(remote: Remote, args: argparse.Namespace) -> int:
    """Send the result, print what was stored, and return the exit code."""
    result = {"scenario": args.scenario, "outcome": args.outcome, "detail": args.detail, "url": args.link}
    path = f"{integration_path(args.integration)}/scenario-results"
    try:
        stored = remote.send(path, {"version": args.version, "results": [result]})
    except Unauthorized:
        print("nothing is stored: the registry refuses this token. Use that of a team member.", file=sys.stderr)
        return 1
    except (Away, NotFound, ValueError) as error:
        print(f"nothing is stored: {error}", file=sys.stderr)
        return 1
    print(f"{args.scenario}: {args.outcome}, version {stored.get('version', 'unknown')}")
    return 0
