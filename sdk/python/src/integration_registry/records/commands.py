"""Runs the commands. The registry parses and checks the files, so the result is the same as in its editor."""

import io
import json
import sys
from argparse import Namespace
from contextlib import closing
from typing import Any

from ..remote import Remote, integration_path
from . import files, plans, reports
from .api import Api
from .errors import Failure, WrongUsage
from .pulling import pull


def handles(given: Namespace) -> bool:
    return bool(given.records) if given.command == "pull" else given.command in COMMANDS


def run(remote: Remote, given: Namespace) -> int:
    """Run a command, and return its exit code."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="replace")
    try:
        with closing(Api(remote.origin, remote.token.value())) as api:
            return COMMANDS[given.command](api, given)
    except Failure as failure:
        print(failure, file=sys.stderr)
        return failure.exit_code
    except OSError as problem:
        print(problem, file=sys.stderr)
        return WrongUsage.exit_code


def lint(api: Api, given: Namespace) -> int:
    report = reports.Report(_plan(api, _files(given)), given.fail_on, api.origin)
    text = reports.FORMATS[given.format](report)
    if given.output:
        given.output.parent.mkdir(parents=True, exist_ok=True)
        given.output.write_text(f"{text}\n", encoding="utf-8")
    print(reports.as_text(report) if given.output else text)
    return int(any(report.fails(each) for _, each in report.findings()))


def diff(api: Api, given: Namespace) -> int:
    steps = _plan(api, _files(given))
    lines = (line for each in steps for line in plans.difference(each))
    print(json.dumps(steps, indent=2) if given.format == "json" else "\n".join(lines))
    found = {"change": any(map(plans.has_work, steps)), "breaking": any(each["breaking"] for each in steps)}
    return int(found.get(given.fail_on, False) or any(each["difference"] is None for each in steps))


def push(api: Api, given: Namespace) -> int:
    return apply(api, Namespace(**vars(given), plan=False, yes=True))


def apply(api: Api, given: Namespace) -> int:
    request = _files(given) | {"submit": given.submit, "force": given.force}
    steps = _plan(api, request)
    print("\n".join(plans.plan(steps)), flush=True)
    if any(each["obstacles"] for each in steps):
        raise Failure("Nothing was saved.")
    if given.plan or not any(map(plans.has_work, steps)):
        return 0
    if any(each["submits"] for each in steps) and not given.message.strip():
        raise WrongUsage("Nothing was saved. Tell the reviewers what changed with --message.")
    if not given.yes:
        _confirm()
    request |= {"change_note": given.message, "states": {each["path"]: each["state"] for each in steps}}
    for each in filter(plans.has_work, api.json("POST", "api/v1/apply", json=request)["items"]):
        page = f"{api.origin}/integrations/{each['slug']}/"
        print(f"Submitted: {page}review/" if each["submits"] else f"Draft saved: {page}")
    return 0


def sync(api: Api, given: Namespace) -> int:
    base = integration_path(given.integration)
    options = {"main": given.main, "contract": given.contract, "only": given.only}
    if given.path:
        content = files.description_at(given.path)
        result = api.json(
            "POST", f"{base}/descriptions", params=options | {"filename": given.path.name}, content=content
        )
        print(f"Saved to draft {result['version']}." if result["changed"] else "No changes.")
    elif any(options.values()):
        raise WrongUsage("--main, --contract and --only need a PATH.")
    else:
        _read_sources(api, base)
        result = api.json("GET", f"{base}/descriptions")
    notes = [f"{each['name']}: {note}" for each in result["items"] for note in each["notes"]]
    not_compared = result.get("not_compared", [])
    breaking = [f"Breaking: {change}" for change in result["breaking_changes"] if change not in not_compared]
    for line in (*notes, *breaking, *not_compared):
        print(reports.printable(line))
    print(f"{api.origin}/integrations/{given.integration}/descriptions/")
    return int(given.fail_on == "breaking" and bool(result["breaking_changes"]))


def _read_sources(api: Api, base: str) -> None:
    read = [
        api.json("POST", f"{base}/sources/{each['id']}/read") for each in api.json("GET", f"{base}/sources")["items"]
    ]
    if not read:
        raise WrongUsage("This integration follows no source. Name a file or folder.")
    for each in read:
        print(reports.printable(f"{each['url']}: {each['detail'] or 'No changes.'}"))
    if any(each["outcome"] in ("failed", "waiting") for each in read):
        raise Failure("Not every source was imported.")


def _files(given: Namespace) -> dict[str, Any]:
    rules = given.rules or files.house_rules_for(given.paths)
    return {"files": files.records_in(given.paths, rules), "house_rules": files.text_of(rules) if rules else None}


def _plan(api: Api, request: dict[str, Any]) -> list[reports.Step]:
    return list(api.json("POST", "api/v1/plan", json=request)["items"])


def _confirm() -> None:
    if not sys.stdin.isatty():
        raise WrongUsage("Nothing was saved. Add --yes to apply the plan, or --plan to only show it.")
    print("Apply this plan? [y/N] ", end="", flush=True)
    if sys.stdin.readline().strip().lower() not in ("y", "yes"):
        raise Failure("Nothing was saved.")


COMMANDS = {"lint": lint, "diff": diff, "pull": pull, "push": push, "apply": apply, "sync": sync}
