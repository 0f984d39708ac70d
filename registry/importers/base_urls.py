"""Gives each imported base URL the environment that a person has chosen or the file states, and never a guessed one."""

import hashlib
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

from registry.design.record import DesignRecord, addresses
from registry.design.record.contracts import BaseUrl, Contract

from .pairing import pair_items

LEFT_OUT = "-"


@dataclass(frozen=True, slots=True)
class PlacedUrl:
    """A base URL of the file, with the environment that it gets."""

    key: str
    """What an answer names: the URL, and a number if its contract has it more than once."""
    url: str
    environment: str
    """Empty while it is open, or LEFT_OUT."""
    is_in_draft: bool = False

    @property
    def digest(self) -> str:
        return hashlib.sha256(ascii(self.key).encode()).hexdigest()[:12]


@dataclass(slots=True)
class UrlPlacer:
    """Decides the environments for one update, and collects in `urls` what the preview shows."""

    choices: Mapping[str, str]
    """The chosen environments, by key."""
    environments: Collection[str] | None
    """Those of the catalog. None accepts any."""
    urls: dict[tuple[str, bool], PlacedUrl] = field(default_factory=dict)
    """By key and `is_in_draft`, so contracts that share a server share its answer."""

    declined: list[tuple[str | None, str]] = field(default_factory=list)
    """The contract and URL of the draft's blank rows that are now left out."""

    def drop_declined(self, record: DesignRecord) -> DesignRecord:
        for position, contract in enumerate(record.contracts if self.declined else ()):
            rows = tuple(row for row in contract.base_urls if (contract.name, _get_url(row)) not in self.declined)
            record = addresses.replace(record, f"contracts.{position}.base_urls", rows)
        return record

    def place(self, current: Contract, old: Contract, new: Contract) -> tuple[list[BaseUrl], list[BaseUrl]]:
        """Return the rows of the old and the new file, with the environments that they have or get in the record.

        A row without an environment is a blank of the draft.
        """
        in_draft = {_get_url(row): row.environment for row in current.base_urls}
        old_rows = dict(enumerate(old.base_urls))
        origins = _find_origins(old, new)
        counts: Counter[str] = Counter()
        new_rows = []
        for position, row in enumerate(new.base_urls):
            url = row.url or ""
            counts[url] += 1
            key = url if counts[url] == 1 else f"{url} {counts[url]}"
            if not url:
                new_rows.append(row)
                continue
            if in_draft.get(_get_url(row)):
                self.urls[key, True] = PlacedUrl(key, url, in_draft[_get_url(row)] or "", is_in_draft=True)
                new_rows.append(BaseUrl(environment=self._accept(row.environment) or None, url=url))
                continue
            origin = origins.get(position, -1)
            earlier = old_rows.pop(origin, None)
            environment = self.choices.get(key, _propose(row, earlier, in_draft))
            if environment != LEFT_OUT and not self._accept(environment):
                environment = LEFT_OUT if environment == "mock" else ""
            self.urls[key, False] = PlacedUrl(key, url, environment)
            if environment == LEFT_OUT:
                if _get_url(row) in in_draft:
                    self.declined.append((current.name, _get_url(row)))
                continue
            new_rows.append(BaseUrl(environment=environment or None, url=url))
            if earlier and environment and in_draft.get(_get_url(earlier)) == environment:
                old_rows[origin] = BaseUrl(environment=environment, url=earlier.url)
        is_open = any(not row.environment and _get_url(row) not in in_draft for row in new_rows)
        if is_open:
            # The new URL may replace any that the file has dropped, so those stay until someone has decided.
            old_rows = {origin: row for origin, row in old_rows.items() if origin in origins.values()}
        return list(old_rows.values()), new_rows

    def _accept(self, environment: str | None) -> str:
        return environment if environment and (self.environments is None or environment in self.environments) else ""


def _propose(row: BaseUrl, earlier: BaseUrl | None, in_draft: Mapping[str, str | None]) -> str:
    """Return the environment for a row without an answer. `earlier` is the same server in the old file."""
    if earlier is None or _get_url(row) in in_draft:
        return row.environment or ""
    if _get_url(earlier) in in_draft:
        return in_draft[_get_url(earlier)] or row.environment or ""
    is_replaced_twice = row.environment in in_draft.values() and _get_url(row) != _get_url(earlier)
    if is_replaced_twice or _get_host(row) != _get_host(earlier):
        return row.environment or ""
    # The draft lacks a server that an earlier import offered, so someone has left it out or removed it.
    return LEFT_OUT


def _find_origins(old: Contract, new: Contract) -> dict[int, int]:
    """Map the position of each new base URL to that of the same server in the old file.

    A server is recognized by its URL, else by the environment that the file states, else by its host.
    """
    origins = pair_items(new.base_urls, old.base_urls)
    for position, row in enumerate(new.base_urls):
        free = [origin for origin in range(len(old.base_urls)) if origin not in origins.values()]
        matches = [origin for origin in free if _get_host(old.base_urls[origin]) == _get_host(row)]
        if position not in origins and len(matches) == 1:
            origins[position] = matches[0]
    return origins


def _get_url(row: BaseUrl) -> str:
    return (row.url or "").rstrip("/")


def _get_host(row: BaseUrl) -> str:
    return _get_url(row).split("://")[-1].partition("/")[0]
