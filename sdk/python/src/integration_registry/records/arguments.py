"""The options and help texts of the commands."""

import argparse
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .reports import FORMATS

EPILOG = """\
The token is a personal one, or that of a machine account.
It is read from REGISTRY_TOKEN, or from the file that --token-file names.

exit codes: 0 done; 1 a check failed, or the change was refused; 2 the command is wrong;
            3 the registry can't be reached, or refuses the token
"""
HELP = {
    "lint": "check design records with the registry's rules and your house rules",
    "diff": "show how design records differ from the registry",
    "push": "save design records to drafts, and optionally submit them",
    "plan": "show what apply would do with a folder of design records and configuration",
    "apply": "show the plan for a folder, then save its configuration and submit its records for review",
    "sync": "update a draft from an API description, or from the sources that an integration follows",
}


def add_commands(commands: Any, add_registry: Callable[[argparse.ArgumentParser], None]) -> None:
    """Add the commands to subparsers that already have `pull`."""
    for name, text in HELP.items():
        description = f"{text[0].upper()}{text[1:]}."
        add_registry(
            commands.add_parser(
                name,
                help=text,
                description=description,
                epilog=EPILOG,
                formatter_class=argparse.RawDescriptionHelpFormatter,
            )
        )
    lint, diff, push, plan, apply, sync, pull = (commands.choices[name] for name in (*HELP, "pull"))
    for command in (lint, diff, push, plan, apply):
        command.add_argument(
            "paths",
            nargs="+",
            type=Path,
            metavar="PATH",
            help="INTEGRATION.yaml or .json, a configuration file, or a folder",
        )
        command.add_argument("--rules", type=Path, metavar="FILE", help="default: the closest house-rules.yaml")
        command.add_argument("--prune", action="store_true", help="delete what is missing from a list in the files")
        command.add_argument(
            "--description",
            action="append",
            default=[],
            metavar="INTEGRATION=PATH",
            help="the API description that this record was made from; can be repeated",
        )
    for command in (diff, push, plan, apply):
        command.add_argument(
            "--base-urls",
            choices=("compare", "ignore"),
            help="has no effect: a changed base URL is always not compared",
        )
    for command in (diff, push, plan, apply, sync):
        command.add_argument("--same-meaning", action="store_true", help="claim that new words mean the same")
    for command in (push, apply):
        command.add_argument("--dispute", default="", metavar="REASON", help="why a breaking change breaks nobody")
        command.add_argument("-m", "--message", default="", help="the note for reviewers")
        command.add_argument("--due", default="", metavar="DATE", help="the last day to sign; default: in 7 days")
        command.add_argument(
            "--reader", action="append", default=[], metavar="USERNAME", help="ask them to read it; can be repeated"
        )
        command.add_argument("--secrets-to", type=Path, metavar="DIR", help="where new tokens and secrets are written")
    for command in (push, plan, apply):
        command.add_argument("--author", default="", metavar="USERNAME", help="for a machine account; else its owner")
        command.add_argument("--change-set", default="", metavar="TITLE", help="ask each signer once for all records")
        command.add_argument(
            "--force", action="store_true", help="overwrite all drafts that differ, whoever edited them"
        )
        command.add_argument(
            "--take-over",
            action="append",
            default=[],
            metavar="INTEGRATION",
            help="overwrite or submit this integration's draft, whoever edited it; can be repeated",
        )
    lint.set_defaults(same_meaning=False)
    lint.add_argument("--format", choices=FORMATS, default="text", help="default: text")
    lint.add_argument("--output", type=Path, metavar="FILE", help="write the report here, and print it as text")
    lint.add_argument("--fail-on", choices=("error", "warning", "never"), default="error", help="default: error")
    lint.add_argument("--suggestions", action="store_true", help="list suggestions, instead of counting them")
    diff.add_argument("--format", choices=("text", "json"), default="text", help="default: text")
    diff.add_argument("--fail-on", choices=("change", "breaking", "never"), default="never", help="default: never")
    push.add_argument("--submit", action="store_true", help="also submit for review")
    for command in (plan, apply):
        command.add_argument("--draft", dest="submit", action="store_false", help="only save drafts")
    plan.set_defaults(plan=True)
    confirmation = apply.add_mutually_exclusive_group()
    confirmation.add_argument("--plan", action="store_true", help="only show the plan")
    confirmation.add_argument("--yes", action="store_true", help="don't ask before applying the plan")
    sync.add_argument("integration", metavar="INTEGRATION")
    sync.add_argument("path", nargs="?", type=Path, metavar="PATH", help="a file or folder; default: followed sources")
    sync.add_argument("--main", default="", metavar="FILE", help="the file of the folder to start from")
    sync.add_argument("--contract", default="", metavar="NAME", help="the contract to update")
    sync.add_argument("--only", default="", metavar="LIST", help="tags, paths or channels, separated by commas")
    sync.add_argument(
        "--environment", action="append", metavar="NAME=URL", help="the environment of a URL; -=URL leaves it out"
    )
    sync.add_argument("--envelope", choices=("none", "cloudevents"), help="for events whose file states none")
    sync.add_argument("--topic", metavar="NAME", help="for events whose file names none")
    sync.add_argument("--encoding", metavar="NAME", help="for files that aren't Unicode, such as windows-1252")
    sync.add_argument("--force", action="store_true", help="also replace other people's edits in the draft")
    sync.add_argument("--fail-on", choices=("breaking", "never"), default="never", help="default: never")
    pull.add_argument("--records", action="store_true", help="write design records instead; needs a personal token")
    pull.add_argument("--configuration", action="store_true", help="write teams, systems, people and so on instead")
    pull.add_argument("--force", action="store_true", help="with either of these: also overwrite files that have edits")
    pull.add_argument(
        "--revision", default="", metavar="VERSION", help="with --records: such as in-force; default: newest"
    )
