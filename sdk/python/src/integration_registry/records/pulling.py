"""Writes the registry's design records to a folder."""

import json
import re
from argparse import Namespace
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ..remote import integration_path
from . import files
from .api import Api
from .errors import Failure


def pull(api: Api, given: Namespace) -> int:
    existing = {each.stem: each for each in files.files_in(given.to, files.RECORDS)}
    named = [api.json("GET", integration_path(each)) for each in given.integrations]
    for each in named or _all(api, given.revision):
        slug, version = each["slug"], given.revision or each["newest"]["version"]
        if not re.fullmatch(r"[a-z0-9][a-z0-9.-]*", slug) or slug == files.HOUSE_RULES:
            raise Failure(f"{slug!r} can't be the name of a record's file.")
        path = existing.get(slug, given.to / f"{slug}.yaml")
        if version == each["newest"]["version"] and _has_newest(api, path):
            print(f"{path}: unchanged")
            continue
        text = _text(api, f"{integration_path(slug)}/revisions/{quote(version, safe='')}", each["name"], path)
        path.parent.mkdir(parents=True, exist_ok=True)
        partial = path.with_name(f".{path.name}.partial")
        partial.write_text(text, encoding="utf-8", newline="\n")
        partial.replace(path)
        print(f"{path}: version {version}")
    return 0


def _all(api: Api, revision: str) -> Iterator[dict[str, Any]]:
    """Yield the integrations that are not retired and have such a version."""
    query = "size=200"
    while query:
        page = api.json("GET", f"api/v1/integrations?{query}")
        for each in page["items"]:
            has_version = {"in-force": each["in_force"], "draft": each["newest"] != each["in_force"]}
            if each["state"] != "retired" and has_version.get(revision, True):
                yield each
        query = (page["next"] or "").partition("?")[2]


def _has_newest(api: Api, path: Path) -> bool:
    """A file with the same content keeps its comments and layout."""
    if not path.exists():
        return False
    try:
        [step] = api.json("POST", "api/v1/plan", json={"files": {path.name: files.text_of(path)}})["items"]
    except Failure:
        return False
    return step["difference"] is not None and step["action"] == "none"


def _text(api: Api, url: str, name: str, path: Path) -> str:
    if path.suffix.lower() == ".json":
        return json.dumps({"name": name, **api.json("GET", url)}, indent=2, ensure_ascii=False) + "\n"
    record = api.send("GET", url, "application/yaml").text
    return f"name: {json.dumps(name, ensure_ascii=False)}\n" + record.removeprefix("{}\n")
