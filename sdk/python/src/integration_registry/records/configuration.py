"""Configuration files: teams, systems, people and the other lists that an administrator manages."""

import os
import re
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from . import files
from .api import Api
from .errors import Failure, WrongUsage
from .plans import format_value
from .reports import printable

Plan = dict[str, Any]
MAX_KEPT_ENTRIES = 10


def has_work(plan: Plan) -> bool:
    return any(change["action"] != "wait" for change in plan["changes"])


def describe(plan: Plan) -> Iterator[str]:
    """Yield the changes field by field, then what is kept, the problems and a total."""
    for change in plan["changes"]:
        yield printable(f"{change['subject']}: {change['action']}{'. ' if change['note'] else ''}{change['note']}")
        for name, after in change["after"].items():
            before = f"{format_value(change['before'][name])} -> " if name in change["before"] else ""
            yield printable(f"  {'~' if before else '+'} {name}: {before}{format_value(after)}")
    yield from _describe_kept(plan["kept"])
    for problem in plan["problems"]:
        place = f"{problem['file']}:{problem['line']}"
        yield printable(f"{place}: error: {problem['path'] or 'file'}: {problem['message']} {problem['fix']}")
    waiting = sum(change["action"] == "wait" for change in plan["changes"])
    yield (
        f"Configuration: {len(plan['changes']) - waiting} to change, {plan['unchanged']} unchanged, "
        f"{waiting} waiting, {len(plan['problems'])} errors."
    )


def _describe_kept(entries: list[dict[str, Any]]) -> Iterator[str]:
    for entry in entries[:MAX_KEPT_ENTRIES]:
        yield printable(f"{entry['subject']}: keeps what its file leaves out: {', '.join(entry['fields'])}")
    if len(entries) > MAX_KEPT_ENTRIES:
        yield f"Further entries that keep what their files leave out: {len(entries) - MAX_KEPT_ENTRIES}"


def to_steps(plan: Plan, paths: list[str]) -> list[dict[str, Any]]:
    """Return the problems as the findings of each file, for reports."""
    about = {"code": "invalid-file", "severity": "error", "justification": ""}
    return [
        {"path": path, "findings": [problem | about for problem in plan["problems"] if problem["file"] == path]}
        for path in paths
    ]


def prepare_secrets_folder(plan: Plan, folder: Path | None) -> None:
    """Make sure that new secrets can be written, because the registry only sends them once."""
    if not any(change["issues_secret"] for change in plan["changes"]):
        return
    if folder is None:
        raise WrongUsage("Nothing was saved. The plan issues secrets: name a folder for them with --secrets-to.")
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    tempfile.TemporaryFile(dir=folder).close()


def write_secrets(plan: Plan, folder: Path) -> Iterator[Path]:
    """Write each new secret to a file that only this user can read."""
    written: set[Path] = set()
    for change in plan["changes"]:
        if not change["secret"]:
            continue
        path = folder / ".".join(re.sub(r"[^\w.-]+", "-", part)[:60] for part in (change["list"], *change["key"]))
        while path in written:
            path = path.with_name(f"{path.name}-2")
        written.add(path)
        descriptor, partial = tempfile.mkstemp(dir=folder)
        with os.fdopen(descriptor, "w", encoding="utf-8") as file:
            file.write(change["secret"])
        Path(partial).replace(path)
        yield path


def pull(api: Api, folder: Path) -> None:
    """Write one file for each list. Files that match the registry keep their comments and layout."""
    configuration = api.json("GET", "api/v1/configuration")
    texts = {path: files.text_of(path) for path in files.files_in(folder, files.RECORDS)}
    lists = {path: names for path, text in texts.items() if (names := files.find_lists(text))}
    targets = {}
    for name, text in configuration["files"].items():
        paths = [path for path in lists if name in lists[path]]
        if not paths and text.strip() != f"{name}: []":
            targets[folder / "configuration" / f"{name}.yaml"] = text
        elif paths and _differs(api, name, {str(path): texts[path] for path in paths}):
            if len(paths) > 1 or len(lists[paths[0]]) > 1 or paths[0].suffix.lower() == ".json":
                raise Failure(
                    f"Nothing was written. The {name} in {', '.join(map(str, paths))} differ from the registry, and "
                    "only a YAML file with one whole list is overwritten. Pull to an empty folder, and compare."
                )
            targets[paths[0]] = text
    for path, text in targets.items():
        files.write_text(path, text)
        print(f"{path}: written")
    if configuration["not_allowed"]:
        print(f"Left out, because this token may not read them: {', '.join(configuration['not_allowed'])}.")
    elif not targets:
        print("The configuration is unchanged.")


def _differs(api: Api, name: str, texts: dict[str, str]) -> bool:
    plan = api.json("POST", "api/v1/plan", json={"configuration": texts, "prune": True})["configuration"]
    if any(change["list"] == name and change["action"] != "wait" for change in plan["changes"]):
        return True
    return bool(plan["problems"]) and not plan["changes"]
