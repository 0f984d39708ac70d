"""Configuration files: teams, systems, people and the other lists that an administrator manages."""

import hashlib
import os
import re
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from . import files
from .api import Api
from .errors import Failure, WrongUsage
from .plans import format_value
from .reports import printable

Plan = dict[str, Any]
MAX_KEPT_ENTRIES = 10
CHECKSUM_LINE = re.compile(r"\A# Written by pull, with the checksum [0-9a-f]{16}\n")
BASE_LINE = re.compile(r"^# base of ([a-z-]+): [0-9a-f]{16}\n", re.MULTILINE)
"""By this line, the registry refuses a file that would undo a later change."""
COMMENT = re.compile(r"(^|\s)#")


class Comparison(NamedTuple):
    """How the files with one list relate to the registry."""

    differs: bool
    """Whether applying them would change the list."""
    waits: bool
    """Whether they have an entry that can't be created yet."""
    kept: list[dict[str, Any]]
    """The entries with values that they leave out."""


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


def pull(api: Api, folder: Path, *, force: bool) -> None:
    """Write one file for each list, or nothing. Files that match the registry keep their comments and layout."""
    configuration = api.json("GET", "api/v1/configuration")
    # Git may have changed the line endings.
    texts = {path: files.text_of(path).replace("\r\n", "\n") for path in files.files_in(folder, files.RECORDS)}
    lists = {path: names for path, text in texts.items() if (names := files.find_lists(text))}
    targets: dict[Path, str] = {}
    renewed_texts: dict[Path, str] = {}
    for name, text in configuration["files"].items():
        own_texts = {path: texts[path] for path in lists if name in lists[path]}
        if not own_texts:
            if text.strip() != f"{name}: []":
                targets[folder / "configuration" / f"{name}.yaml"] = text
            continue
        path = next(iter(own_texts))
        is_replaceable = len(own_texts) == len(lists[path]) == 1 and path.suffix.lower() != ".json"
        differs, waits, kept = _compare(api, name, text, own_texts)
        if differs and not is_replaceable:
            raise Failure(
                f"Nothing was written. The {name} in {', '.join(map(str, own_texts))} differ from the registry, and "
                "only a YAML file with one whole list is overwritten. Pull to an empty folder, and compare."
            )
        if differs or (kept and is_replaceable and (force or _is_as_pulled(texts[path]))):
            targets[path] = text
            continue
        for own_path in own_texts:
            renewed_texts[own_path] = _renew_base(renewed_texts.get(own_path, texts[own_path]), name, text)
        if kept:
            print("\n".join(_describe_kept(kept)))
        elif is_replaceable and not waits and not _has_comments(texts[path], text):
            renewed_texts[path] = _add_checksum(_find_base_line(text) + _get_content(texts[path]))
    if not force:
        _refuse_edits([path for path in targets if path in texts and not _is_as_pulled(texts[path])])
    for path, text in renewed_texts.items():
        if text != texts[path]:
            files.write_text(path, text)
    for path, text in targets.items():
        files.write_text(path, _add_checksum(text))
        print(f"{path}: written")
    if configuration["not_allowed"]:
        print(f"Left out, because this token may not read them: {', '.join(configuration['not_allowed'])}.")
    elif not targets:
        print("The configuration is unchanged.")


def _compare(api: Api, name: str, registry_text: str, texts: dict[Path, str]) -> Comparison:
    if [_get_content(text) for text in texts.values()] == [_get_content(registry_text)]:
        return Comparison(differs=False, waits=False, kept=[])
    request = {"configuration": {str(path): _get_content(text) for path, text in texts.items()}, "prune": True}
    plan = api.json("POST", "api/v1/plan", json=request)["configuration"]
    actions = {change["action"] for change in plan["changes"] if change["list"] == name}
    is_invalid = bool(plan["problems"]) and not plan["changes"]
    kept = [entry for entry in plan["kept"] if entry["list"] == name]
    return Comparison(differs=bool(actions - {"wait"}) or is_invalid, waits="wait" in actions, kept=kept)


def _refuse_edits(paths: list[Path]) -> None:
    if paths:
        lines = [f"{path} has changed since it was pulled, or has no checksum from pull." for path in paths]
        advice = "Nothing was written. See the differences with diff. Then apply them, or add --force to give them up."
        raise Failure("\n".join([*lines, advice]))


def _has_comments(text: str, registry_text: str) -> bool:
    """A file with comments gets no new checksum, because a later pull would remove them."""
    own_lines = set(_get_content(text).splitlines()) - set(registry_text.splitlines())
    return any(COMMENT.search(line) for line in own_lines)


def _find_base_line(registry_text: str) -> str:
    """An empty list has none."""
    match = BASE_LINE.match(registry_text)
    return match[0] if match else ""


def _renew_base(text: str, name: str, registry_text: str) -> str:
    """For a file that agrees with the registry. One that was written by hand gets no base."""
    new_line = _find_base_line(registry_text)
    renewed_text = BASE_LINE.sub(lambda match: new_line if match[1] == name else match[0], text)
    return _add_checksum(renewed_text) if _is_as_pulled(text) else renewed_text


def _get_content(text: str) -> str:
    return BASE_LINE.sub("", _remove_checksum(text))


def _is_as_pulled(text: str) -> bool:
    return text == _add_checksum(text)


def _add_checksum(text: str) -> str:
    content = _remove_checksum(text)
    return f"# Written by pull, with the checksum {hashlib.sha256(content.encode()).hexdigest()[:16]}\n{content}"


def _remove_checksum(text: str) -> str:
    return CHECKSUM_LINE.sub("", text)
