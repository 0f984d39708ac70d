"""Keeps a pulled file from undoing what has changed since.

A file may change a field whose value it knows: from the pull, or because the same account has applied it from that
file. Values are compared, so it doesn't matter through which page or service a change came.
"""

import hashlib
import json
import re
import secrets
from collections.abc import Iterable, Mapping
from typing import Any

from registry.configuration.base import Fields, Resource
from registry.configuration.files import FileEntry, dump_list
from registry.design.record.findings import Problem
from registry.models import ConfigurationBase, Person

Hashes = dict[str, dict[str, str]]
"""By entry and field. A field that has its default is absent."""
LINE = re.compile(r"^# base of [a-z-]+: ([0-9a-f]{16})\b", re.MULTILINE)


def store(resource: Resource[Any], entries: list[Fields]) -> str:
    """Remember the entries, and return the first line of their file."""
    hashes = _hash_entries(resource, entries)
    base = ConfigurationBase.objects.filter(list_name=resource.name, pulled=hashes, applied={}).only("id").first()
    if base is None:
        base = ConfigurationBase.objects.create(id=secrets.token_hex(8), list_name=resource.name, pulled=hashes)
    return f"# base of {resource.name}: {base.id}\n"


class PulledFile:
    """What one account knows of a list through a file with a base."""

    def __init__(self, file: str, resource: Resource[Any], base: ConfigurationBase, *, by: Person) -> None:
        self.file = file
        self.resource = resource
        self._base = base
        self._account = str(by.pk)
        self._known = base.pulled | base.applied.get(self._account, {})
        self._before = _hash_list(resource)

    def find_undone_changes(self, key: tuple[str, ...], row: Any, replaced: Fields) -> list[Problem]:
        """Return a problem for each change since the pull that the entry would undo.

        `replaced` has the stored values that the file would change. Without a row, it would create the entry.
        """
        resource = self.resource
        way_out = f'If you mean to undo it, remove the line "# base of {resource.name}".'
        known = self._known.get(_hash(resource.get_key(resource.read(row)) if row else key))
        if row is None:
            # Listing a token that has ended is how a file asks for a new one.
            if known is None or resource.deletion == "revoke":
                return []
            return [Problem("", "has been deleted since the file was pulled", f"Remove the entry. {way_out}")]
        if known is None and resource.is_deleted(row):
            return []
        stored = _hash_fields(resource.drop_defaults(replaced))
        names = [name for name in replaced if known is None or known.get(name) != stored.get(name)]
        message = "has changed since the file was pulled, and the file would undo that"
        fix = f"Write the registry's value, which diff shows, and pull again. {way_out}"
        return [Problem(name, message, fix) for name in names]

    def remember(self, entries: Iterable[FileEntry]) -> None:
        """After applying, the account knows the values that the file states, and those that followed from them."""
        after = _hash_list(self.resource)
        stated_names = {_hash(entry.key): entry.raw_fields for entry in entries if entry.place.file == self.file}
        learned: dict[str, dict[str, str] | None] = dict.fromkeys(self._before.keys() - after.keys())
        for key, fields in after.items():
            old_fields, known = self._before.get(key, {}), dict(self._known.get(key) or {})
            for name in self.resource.entry.model_fields:
                if name in stated_names.get(key, ()) or old_fields.get(name) != fields.get(name):
                    known.pop(name, None)
                    if name in fields:
                        known[name] = fields[name]
            if known and known != self._known.get(key):
                learned[key] = known
        if learned:
            self._base.applied.setdefault(self._account, {}).update(learned)
            self._base.save(update_fields=("applied",))


def load_pulled_files(
    texts: Mapping[str, str], resources: Mapping[str, Resource[Any]], *, by: Person
) -> list[PulledFile]:
    """A base that this registry doesn't know is ignored, so that files can be copied to another registry."""
    ids_by_file = {file: set(LINE.findall(text)) for file, text in texts.items()}
    pulled_files = []
    for base in ConfigurationBase.objects.filter(id__in=set().union(*ids_by_file.values()), list_name__in=resources):
        for file, ids in ids_by_file.items():
            if base.id in ids:
                pulled_files.append(PulledFile(file, resources[base.list_name], base, by=by))
    return pulled_files


def _hash_list(resource: Resource[Any]) -> Hashes:
    return _hash_entries(resource, dump_list(resource)[resource.name])


def _hash_entries(resource: Resource[Any], entries: list[Fields]) -> Hashes:
    return {_hash(resource.get_key(fields)): _hash_fields(fields) for fields in entries}


def _hash_fields(fields: Fields) -> dict[str, str]:
    return {name: _hash(content) for name, content in fields.items()}


def _hash(content: object) -> str:
    return hashlib.sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()[:16]
