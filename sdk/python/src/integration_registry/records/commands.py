"""Runs the commands. The registry parses and checks the files, so the result is the same as in its editor."""

import io
import json
import sys
from argparse import Namespace
from base64 import b64encode
from contextlib import closing
from pathlib import Path
from typing import Any

from ..remote import Remote, integration_path
from . import configuration, files, plans, reports
from .api import Api
from .errors import Failure, WrongUsage
from .pulling import pull


def handles(args: Namespace) -> bool:
    return bool(args.records or args.configuration) if args.command == "pull" else args.command in COMMANDS


def run(remote: Remote, args: Namespace) -> int:
    """Run a command, and return its exit code."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="replace")
    try:
        with closing(Api(remote.origin, remote.token.value())) as api:
            return COMMANDS[args.command](api, args)
    except Failure as failure:
        print(failure, file=sys.stderr)
        return failure.exit_code
    except OSError as error:
        print(error, file=sys.stderr)
        return WrongUsage.exit_code


def lint(api: Api, args: Namespace) -> int:
    request = _read_files(args)
    steps, changes = _request_plan(api, request)
    steps += configuration.to_steps(changes, sorted(request.get("configuration", ())))
    report = reports.Report(steps, args.fail_on, api.origin, args.suggestions)
    text = reports.FORMATS[args.format](report)
    if args.output:
        args.output.parent.mkdir(parents=True, exist_ok=True)
        args.output.write_text(f"{text}\n", encoding="utf-8")
    print(reports.as_text(report) if args.output else text)
    return int(any(report.fails(finding) for _, finding in report.findings()))


def diff(api: Api, args: Namespace) -> int:
    request = _read_files(args)
    steps, changes = _request_plan(api, request)
    lines = [line for step in steps for line in plans.difference(step)]
    objects = list(steps)
    if "configuration" in request:
        lines, objects = [*configuration.describe(changes), *lines], [{"configuration": changes}, *steps]
    print(json.dumps(objects, indent=2) if args.format == "json" else "\n".join(lines))
    breaking_changes = []
    if args.fail_on == "breaking":
        _print_limits(steps)
        for step in steps:
            breaking_changes += _drop_rewordings(step, args)
    fails_on = {
        "change": any(map(plans.has_work, steps)) or configuration.has_work(changes),
        "breaking": bool(breaking_changes),
    }
    is_invalid = changes["problems"] or any(step["difference"] is None for step in steps)
    return int(bool(fails_on.get(args.fail_on) or is_invalid))


def push(api: Api, args: Namespace) -> int:
    return apply(api, Namespace(**vars(args), plan=False, yes=True))


def apply(api: Api, args: Namespace) -> int:
    request = _read_files(args) | {"submit": args.submit, "force": args.force}
    if args.author:
        request["author"] = args.author
    if args.change_set:
        request["change_set"] = args.change_set
    if args.take_over:
        request["take_over"] = args.take_over
    steps, changes = _request_plan(api, request)
    if "configuration" in request:
        print("\n".join(configuration.describe(changes)), flush=True)
        request["configuration_state"] = changes["state"]
    if steps:
        print("\n".join(plans.plan(steps)), flush=True)
    if args.plan:
        _print_limits(steps)
    if changes["problems"] or any(step["obstacles"] for step in steps):
        raise Failure("Nothing was saved.")
    if args.plan or not (any(map(plans.has_work, steps)) or configuration.has_work(changes)):
        return 0
    if any(step["submits"] for step in steps) and not args.message.strip():
        raise WrongUsage("Nothing was saved. Tell the reviewers what changed with --message.")
    configuration.prepare_secrets_folder(changes, args.secrets_to)
    if args.dispute:
        request["dispute"] = args.dispute
    if args.due:
        request["due_on"] = args.due
    if args.reader:
        request["readers"] = args.reader
    if not args.yes:
        _confirm()
    request |= {"change_note": args.message, "states": {step["path"]: step["state"] for step in steps}}
    _report_applied(api, api.json("POST", "api/v1/apply", json=request), args)
    return 0


def _report_applied(api: Api, applied: dict[str, Any], args: Namespace) -> None:
    changes = applied["configuration"]
    for path in configuration.write_secrets(changes, args.secrets_to):
        print(f"Secret written: {path}")
    if configuration.has_work(changes):
        print("Configuration saved.")
    for step in filter(plans.has_work, applied["items"]):
        page = f"{api.origin}/integrations/{step['slug']}/"
        print(f"Submitted: {page}review/" if step["submits"] else f"Draft saved: {page}")
    for key in {step["change_set_id"] for step in applied["items"]} - {None}:
        print(f"Change set: {api.origin}/change-sets/{key}/")


def sync(api: Api, args: Namespace) -> int:
    base = integration_path(args.integration)
    options = {"main": args.main, "contract": args.contract, "only": args.only}
    for name in ("environment", "envelope", "topic", "encoding"):
        if answer := getattr(args, name):
            options[name] = answer
    if args.force:
        options["force"] = "true"
    if args.path:
        content = files.description_at(args.path)
        result = api.json(
            "POST", f"{base}/descriptions", params=options | {"filename": args.path.name}, content=content
        )
        print(f"Saved to draft {result['version']}." if result["changed"] else "No changes.")
    elif any(options.values()):
        raise WrongUsage("Without a PATH, sync takes no option but --fail-on.")
    else:
        _read_sources(api, base)
        result = api.json("GET", f"{base}/descriptions")
    notes = [f"{description['name']}: {note}" for description in result["items"] for note in description["notes"]]
    not_compared = result["not_compared"]
    breaking = [f"Breaking: {change}" for change in result["breaking_changes"] if change not in not_compared]
    for line in (*notes, *breaking, *plans.format_examples(result), *not_compared, *_describe_consumers(result)):
        print(reports.printable(line))
    if _is_harmless(result):
        print("Harmless: no change from the approved version breaks a recorded consumer.")
    print(f"{api.origin}/integrations/{args.integration}/design/#descriptions")
    return int(args.fail_on == "breaking" and bool(_drop_rewordings(result, args)))


def _drop_rewordings(comparison: dict[str, Any], args: Namespace) -> list[str]:
    """Return the breaking changes, except those that the claim of the same meaning covers, which are printed."""
    rewordings = comparison["rewordings"] if args.same_meaning else []
    for rewording in rewordings:
        print(reports.printable(f"Passed with --same-meaning. {rewording}"), file=sys.stderr)
    return [change for change in comparison["breaking_changes"] if change not in rewordings]


def _is_harmless(descriptions: dict[str, Any]) -> bool:
    """A first draft is compared with nothing."""
    was_compared = not descriptions["version"].startswith("0.")
    has_changed = bool(descriptions.get("changed") or descriptions["effects"])
    return was_compared and has_changed and not descriptions["breaking_changes"]


def _describe_consumers(descriptions: dict[str, Any]) -> list[str]:
    consumers = descriptions["consumers"]
    if consumers == []:
        return [f"No {'other ' if descriptions['effects'] else ''}recorded consumer uses what changed."]
    return [
        f"Also used by {consumer['integration'] or 'another integration'}"
        f" ({', '.join(consumer['teams']) or 'no team'}): {consumer['verdict'].replace('_', ' ')}"
        for consumer in consumers or ()
    ]


def _read_sources(api: Api, base: str) -> None:
    sources = [
        api.json("POST", f"{base}/sources/{source['id']}/read")
        for source in api.json("GET", f"{base}/sources")["items"]
    ]
    if not sources:
        raise WrongUsage("This integration follows no URL. Name a file or folder.")
    for source in sources:
        print(reports.printable(f"{source['url']}: {source['detail'] or 'No changes.'}"))
    if any(source["outcome"] in ("failed", "waiting") for source in sources):
        raise Failure("Not every source was imported.")


def _read_files(args: Namespace) -> dict[str, Any]:
    rules = args.rules or files.house_rules_for(args.paths)
    records, configuration_texts = files.read_folder(args.paths, rules)
    request: dict[str, Any] = {"files": records, "house_rules": files.text_of(rules) if rules else None}
    if args.description:
        request["descriptions"] = [_read_description(argument) for argument in args.description]
    if args.same_meaning:
        request["same_meaning"] = True
    return request | ({"configuration": configuration_texts, "prune": args.prune} if configuration_texts else {})


def _read_description(argument: str) -> dict[str, str]:
    slug, _, path = argument.partition("=")
    if not path:
        raise WrongUsage("Write --description INTEGRATION=PATH.")
    content = b64encode(files.description_at(Path(path))).decode()
    return {"integration": slug, "filename": Path(path).name, "content": content}


def _print_limits(steps: list[reports.Step]) -> None:
    """Scripts read the standard output."""
    for limit in {step["verdict_limit"] for step in steps} - {""}:
        print(reports.printable(f"{limit} --description compares those too."), file=sys.stderr)


def _request_plan(api: Api, request: dict[str, Any]) -> tuple[list[reports.Step], configuration.Plan]:
    plan = api.json("POST", "api/v1/plan", json=request)
    return list(plan["items"]), plan["configuration"]


def _confirm() -> None:
    if not sys.stdin.isatty():
        raise WrongUsage("Nothing was saved. Add --yes to apply the plan, or --plan to only show it.")
    print("Apply this plan? [y/N] ", end="", flush=True)
    if sys.stdin.readline().strip().lower() not in ("y", "yes"):
        raise Failure("Nothing was saved.")


COMMANDS = {"lint": lint, "diff": diff, "pull": pull, "push": push, "plan": apply, "apply": apply, "sync": sync}
