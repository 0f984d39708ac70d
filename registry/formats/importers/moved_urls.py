"""Follows the servers of a description to the environments in which a preview or a person has put them."""

from collections.abc import Callable
from typing import Any

from .coercion import make_unique

Values = dict[str, Any]
Urls = dict[str, str]
"""Base URLs by environment."""
_IDENTITIES: tuple[Callable[[str, str], object], ...] = (
    lambda environment, url: url,
    lambda environment, url: environment,
    lambda environment, url: url.split("/")[2:3],
)
"""A server is recognized by its URL, else by the environment that the file implies, else by its host."""


def align_environments(record: Values, old: Values, new: Values) -> tuple[Values, Values]:
    """Return both states of a description with the environments that their servers have in the record."""
    for contract in record.get("contracts") or []:
        name = contract.get("name")
        record_urls, old_urls, new_urls = (_get_urls(document, name) for document in (record, old, new))
        if moves := _find_moves(record_urls, old_urls):
            used_names = set(moves.values())
            moves |= {source: make_unique(source, used_names) for source in old_urls if source not in moves}
            successors = _find_successors(old_urls, new_urls)
            new_moves = {successors[source]: target for source, target in moves.items() if source in successors}
            old = _move_urls(old, name, moves)
            new = _move_urls(new, name, new_moves)
    return old, new


def list_successor_urls(record: Values, old: Values, new: Values) -> list[str]:
    """Return the new URLs of the servers that the record has. `old` and `new` come from `align_environments`."""
    urls = []
    for contract in new.get("contracts") or []:
        record_urls, old_urls = (_get_urls(document, contract.get("name")) for document in (record, old))
        environments = dict(record_urls.items() & old_urls.items())
        urls += [row["url"] for row in contract.get("base_urls") or [] if row.get("environment") in environments]
    return urls


def _get_urls(document: Values, contract_name: str) -> Urls:
    for contract in document.get("contracts") or []:
        if contract.get("name") == contract_name:
            rows = [row for row in contract.get("base_urls") or [] if row.get("environment") and row.get("url")]
            return {row["environment"]: row["url"].rstrip("/") for row in rows}
    return {}


def _find_moves(record_urls: Urls, old_urls: Urls) -> dict[str, str]:
    targets = {url: name for name, url in reversed(record_urls.items()) if old_urls.get(name) != url}
    moves = {}
    for environment, url in old_urls.items():
        if record_urls.get(environment) != url and url in targets:
            moves[environment] = targets.pop(url)
    return moves


def _find_successors(old_urls: Urls, new_urls: Urls) -> dict[str, str]:
    successors = {name: name for name, url in old_urls.items() if new_urls.get(name) == url}
    for identify in _IDENTITIES:
        for environment, url in old_urls.items():
            matches = [name for name in new_urls if identify(name, new_urls[name]) == identify(environment, url)]
            free_matches = [name for name in matches if name not in successors.values()]
            if len(free_matches) == 1:
                successors.setdefault(environment, free_matches[0])
    return successors


def _move_urls(document: Values, contract_name: str, moves: dict[str, str]) -> Values:
    if not moves:
        return document
    contracts = [dict(contract) for contract in document["contracts"]]
    contract = next(contract for contract in contracts if contract.get("name") == contract_name)
    used_names = set(moves.values())
    contract["base_urls"] = [
        row | {"environment": moves.get(row["environment"]) or make_unique(row["environment"], used_names)}
        for row in contract["base_urls"]
    ]
    return document | {"contracts": contracts}
