"""The changed lines of the API descriptions that a signature covers with the record."""

from typing import NamedTuple

from django.core.cache import cache
from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.access import withholding
from registry.authoring import comparisons
from registry.design.diff import Verdict
from registry.document.changes import lines
from registry.document.changes.alignment import Budget
from registry.document.changes.html import LineBudget
from registry.models import Description, Revision, Version

MAX_FILE_BYTES = 3_000_000
CACHE_SECONDS = 86_400


class DescriptionChange(NamedTuple):
    name: str
    outcome: str
    lines: SafeString = SafeString()


def list_description_changes(base: Revision | None, version: Version, verdict: Verdict) -> list[DescriptionChange]:
    """Return the descriptions that differ from `base`. A first version lists all of its descriptions."""
    if base and not verdict.changed_descriptions:
        return []
    before = {row.name: row for row in Description.objects.for_revision(base)} if base else {}
    after = {row.name: row for row in Description.objects.for_revision(version.revision)}
    changes = []
    for name in verdict.changed_descriptions if base else after:
        if name not in after:
            changes.append(DescriptionChange(name, "removed"))
        elif version.review and after[name].saved_at > version.review.submitted_at:
            changes.append(DescriptionChange(name, "replaced later"))
        elif name not in before:
            changes.append(DescriptionChange(name, "added"))
        else:
            changes.append(DescriptionChange(name, "changed", _load_marked_lines(before[name], after[name])))
    return changes


def _load_marked_lines(old: Description, new: Description) -> SafeString:
    key = f"description-lines:{old.pk}:{old.sha256}:{new.pk}:{new.sha256}"
    return SafeString(cache.get_or_set(withholding.build_cache_key(key), lambda: _mark_lines(old, new), CACHE_SECONDS))


def _mark_lines(old: Description, new: Description) -> str:
    old_files, new_files = comparisons.read_files(old), comparisons.read_files(new)
    # The main file is the same file under any name.
    old_files.setdefault(new.paths[0], old_files.pop(old.paths[0]))
    budget, room, parts = Budget(), LineBudget(), []
    for path in dict.fromkeys([*new_files, *old_files]):
        contents = old_files.get(path, b""), new_files.get(path, b"")
        if contents[0] == contents[1]:
            continue
        parts.append(format_html("<p><code>{}</code></p>", path))
        if max(map(len, contents)) > MAX_FILE_BYTES:
            parts.append(SafeString("<p>This file is too large to be compared by lines. Download both versions.</p>"))
            continue
        before, after = (content.decode(errors="replace").replace("\r\n", "\n") for content in contents)
        hunks = lines.build_hunks(before, after, "json" if path.endswith(".json") else "", budget)
        changed_hunks = [hunk for hunk in hunks if not all(line.is_same for line in hunk.lines)]
        if changed_hunks:
            parts.append(lines.render(changed_hunks, budget=budget, room=room))
        else:
            parts.append(SafeString("<p>Only its formatting changed.</p>"))
    return "".join(parts)
