"""Writes the registry's design records and configuration to a folder."""

import json
import re
from argparse import Namespace
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ..remote import integration_path
from . import configuration, files
from .api import Api
from .errors import Failure, Unreachable, WrongUsage
from .reports import Step, printable

HASH = re.compile(r"[0-9a-f]{16}")
"""The part of a version's ETag that identifies its content."""
BASE = re.compile(rf"""^(\s*"?base"?: *["']?){HASH.pattern}""", re.MULTILINE)
HEADING = re.compile(r"\A(?:[ \t]*(?:#.*|//.*)?\n)*")
"""The comments at the top of a file."""
FIRST_KEY = re.compile(r"""^(?=["']?\w+["']? *:)""", re.MULTILINE)


def pull(api: Api, args: Namespace) -> int:
    if args.to is None:
        raise WrongUsage("Name a folder with --to.")
    if args.configuration:
        configuration.pull(api, args.to, force=args.force)
    if args.records:
        _pull_records(api, args)
    return 0


def _pull_records(api: Api, args: Namespace) -> None:
    existing = {file.stem: file for file in files.files_in(args.to, files.RECORDS)}
    requested = [api.json("GET", integration_path(name)) for name in args.integrations]
    refusals = []
    for integration in requested or _list_integrations(api, args.revision):
        slug, version = integration["slug"], args.revision or integration["newest"]["version"]
        if not re.fullmatch(r"[a-z0-9][a-z0-9.-]*", slug) or slug == files.HOUSE_RULES:
            raise Failure(f"{slug!r} can't be the name of a record's file.")
        path = existing.get(slug, args.to / f"{slug}.yaml")
        if path.exists() and files.find_lists(files.text_of(path)):
            raise Failure(f"{path} has configuration, but is named like the integration {slug}. Rename it.")
        if refusal := _pull_record(api, integration, version, path, force=args.force):
            refusals.append(refusal)
    if refusals:
        raise Failure("\n".join([*refusals, "To give up your edits, add --force."]))


def _pull_record(api: Api, integration: dict[str, Any], version: str, path: Path, *, force: bool) -> str:
    """Return why the file isn't overwritten, or ""."""
    step = _plan_file(api, path) if path.exists() else None
    if step and step["difference"] and step["action"] == "none" and version == integration["newest"]["version"]:
        # The file keeps its comments and layout.
        _renew_base(path, _find_hash(step["state"]))
        print(f"{path}: unchanged")
        return ""
    url = f"{integration_path(integration['slug'])}/revisions/{quote(version, safe='')}"
    text = _fetch_text(api, url, integration["name"], path)
    if path.exists():
        old_text = files.text_of(path).replace("\r\n", "\n")
        text = "".join(HEADING.findall(old_text)) + text
        # A file with withheld text matches no version, even as it was pulled.
        if (step is None or step["unsaved"]) and old_text != text and not force:
            return _describe_edits(path, step)
    files.write_text(path, text)
    print(f"{path}: version {version}")
    return ""


def _describe_edits(path: Path, step: Step | None) -> str:
    parts = step["unsaved"] if step else ["record"]
    advice = "Pull to an empty folder, repeat your edits there, and replace the file with that one."
    if step and parts == ["record"] and not step["obstacles"]:
        advice = "Apply it first."
    return printable(f"{path} is not overwritten, because the registry hasn't saved its {', '.join(parts)}. {advice}")


def _list_integrations(api: Api, revision: str) -> Iterator[dict[str, Any]]:
    """Yield the integrations that are not retired and have such a version."""
    query = "size=200"
    while query:
        page = api.json("GET", f"api/v1/integrations?{query}")
        for integration in page["items"]:
            has_version = {
                "in-force": integration["in_force"],
                "draft": integration["newest"] != integration["in_force"],
            }
            if integration["state"] != "retired" and has_version.get(revision, True):
                yield integration
        query = (page["next"] or "").partition("?")[2]


def _plan_file(api: Api, path: Path) -> Step | None:
    """Return None if the registry refuses to read the file."""
    try:
        steps: list[Step] = api.json("POST", "api/v1/plan", json={"files": {path.name: files.text_of(path)}})["items"]
    except Unreachable:
        raise
    except Failure:
        return None
    return steps[0]


def _renew_base(path: Path, base: str) -> None:
    text = files.text_of(path)
    if BASE.search(text):
        renewed_text = BASE.sub(rf"\g<1>{base}", text, count=1)
    elif text.lstrip().startswith("{"):
        renewed_text = text.replace("{", f'{{\n  "base": "{base}",', 1)
    else:
        renewed_text = FIRST_KEY.sub(f'base: "{base}"\n', text, count=1)
    if renewed_text != text:
        files.write_text(path, renewed_text)


def _find_hash(etag: str) -> str:
    match = HASH.search(etag)
    if match is None:
        raise Failure("The registry's answer has no ETag. Check any proxy.")
    return match[0]


def _fetch_text(api: Api, url: str, name: str, path: Path) -> str:
    is_json = path.suffix.lower() == ".json"
    response = api.send("GET", url, "application/json" if is_json else "application/yaml")
    base = _find_hash(response.headers.get("ETag", ""))
    if is_json:
        return json.dumps({"name": name, "base": base, **response.json()}, indent=2, ensure_ascii=False) + "\n"
    return f'name: {json.dumps(name, ensure_ascii=False)}\nbase: "{base}"\n' + response.text.removeprefix("{}\n")
