"""Compares the ways to authenticate, and the addresses of servers.

A *way* is a list of credentials that a call needs together. The empty way is a call without any.
"""

import itertools
import re
from collections.abc import Iterator
from operator import attrgetter
from typing import Any, NamedTuple

from .documents import as_dict, as_list
from .effects import Effect, format_list
from .rest import compare_rest, judge_as

MAX_ADDRESSES = 200
NEW_PREFIX = "Clients that call the paths without this prefix can fail"
_get_name = attrgetter("name")
_SCHEME_FIELDS = ("type", "scheme", "in", "name", "openIdConnectUrl")
_URLS = ("tokenUrl", "authorizationUrl", "refreshUrl")
_JUDGED = judge_as(object, " ".join((*_SCHEME_FIELDS, *_URLS, "flow flows scopes availableScopes")))


class Credential(NamedTuple):
    """A security scheme with the scopes that an operation demands."""

    name: str
    scheme: dict[str, Any]
    scopes: frozenset[str]


Security = list[list[Credential]]
"""The ways to authenticate, each with all credentials that it needs. Empty if none is needed."""


def compare_security(old: Security, new: Security, reaches: tuple[str, ...]) -> Iterator[Effect]:
    before, after = old or [[]], new or [[]]
    before = _follow_renames(before, after)
    for way in before:
        if not any(_satisfies(way, other) for other in after):
            reason = "Callers that authenticate as before are refused"
            yield Effect("breaking", "Authentication", _explain_refusal(way, after), reason, reaches)
    for way in after:
        if not any(_satisfies(way, other) or _list_names(way) == _list_names(other) for other in before):
            yield Effect("harmless", "Authentication", f"{_format_way(way)} is now accepted", reaches=reaches)
    old_credentials, new_credentials = ({part.name: part for way in ways for part in way} for ways in (before, after))
    for name, credential in old_credentials.items():
        if name in new_credentials:
            yield from _compare_credential(credential, new_credentials[name], reaches)


def _compare_credential(old: Credential, new: Credential, reaches: tuple[str, ...]) -> Iterator[Effect]:
    if _find_gap(new, old) and not _find_gap(old, new):
        yield Effect("harmless", "Authentication", f"{old.name} needs fewer scopes or offers more", reaches=reaches)
    old_flows, new_flows = (as_dict(credential.scheme.get("flows")) for credential in (old, new))
    flows = [(as_dict(flow), as_dict(new_flows[name])) for name, flow in old_flows.items() if name in new_flows]
    for parts in ((old.scheme, new.scheme), *flows):
        yield from compare_rest(parts, "Authentication", old.name, reaches, _JUDGED)


def _follow_renames(old: Security, new: Security) -> Security:
    """Give a scheme whose name is gone the new name that has the same definition."""
    old_names, new_names = ({credential.name for way in ways for credential in way} for ways in (old, new))
    added = [credential for way in new for credential in way if credential.name not in old_names]

    def rename(credential: Credential) -> Credential:
        candidates = [] if credential.name in new_names or not credential.scheme else added
        name = next(
            (other.name for other in candidates if not _find_gap(credential._replace(scopes=other.scopes), other)),
            credential.name,
        )
        return credential._replace(name=name)

    return [list(map(rename, way)) for way in old]


def _satisfies(offered: list[Credential], demanded: list[Credential]) -> bool:
    """Whether a caller with the `offered` credentials meets the `demanded` ones."""
    return all(any(old.name == new.name and not _find_gap(old, new) for old in offered) for new in demanded)


def _find_gap(old: Credential, new: Credential) -> str:
    """Return why the old credential is no longer enough, or ""."""
    for field in _SCHEME_FIELDS:
        before, after = (str(credential.scheme.get(field, "")) for credential in (old, new))
        ignores_case = field == "scheme" or (field == "name" and old.scheme.get("in") == "header")
        if before != after and not (ignores_case and before.lower() == after.lower()):
            label = "location" if field == "in" else field
            return f"now has the {label} {after or 'none'} instead of {before or 'none'}"
    new_flows = as_dict(new.scheme.get("flows"))
    for name, flow in as_dict(old.scheme.get("flows")).items():
        if name not in new_flows:
            return f"no longer has the flow {name}"
        for field in _URLS:
            old_url, new_url = as_dict(flow).get(field), as_dict(new_flows[name]).get(field)
            if old_url and old_url != new_url:
                return f"now has the {field} {new_url or 'none'} instead of {old_url}"
    added = sorted(new.scopes - old.scopes)
    return f"now needs the scope {format_list(added)}" if added else ""


def _explain_refusal(way: list[Credential], accepted: Security) -> str:
    for other in accepted:
        if _list_names(other) == _list_names(way):
            pairs = zip(sorted(way, key=_get_name), sorted(other, key=_get_name), strict=True)
            return next(f"{old.name} {gap}" for old, new in pairs if (gap := _find_gap(old, new)))
    needed = " or ".join(map(_format_way, accepted))
    return f"{needed} is now needed" + (f" instead of {_format_way(way)}" if way else "")


def _list_names(way: list[Credential]) -> list[str]:
    return sorted(map(_get_name, way))


def _format_way(way: list[Credential]) -> str:
    return " with ".join(_list_names(way)) or "a call without credentials"


def expand_address(template: str, variables: Any) -> list[str]:
    """Return the addresses for the listed values of a server's variables, the defaults first."""
    choices = {
        name: dict.fromkeys(
            [str(as_dict(variable).get("default", "")), *map(str, as_list(as_dict(variable).get("enum")))]
        )
        for name, variable in as_dict(variables).items()
        if f"{{{name}}}" in template
    }
    addresses = []
    for values in itertools.islice(itertools.product(*choices.values()), MAX_ADDRESSES):
        address = template
        for name, value in zip(choices, values, strict=True):
            address = address.replace(f"{{{name}}}", value)[:4_000]
        addresses.append(address.rstrip("/"))
    return addresses


def find_path_prefix(address: str) -> str:
    return re.sub(r"^(?:[^/]*//)?[^/]*", "", address).rstrip("/")


def compare_http_addresses(old: list[str], new: list[str], reaches: tuple[str, ...]) -> Iterator[Effect]:
    """Compare the servers of an operation.

    A description without servers means `/`, unless its authors just hadn't written the prefix down.
    """
    if new and not old and all(map(find_path_prefix, new)):
        yield Effect("not_compared", "Address", f"/ is now {format_list(new)}", NEW_PREFIX, reaches)
    else:
        yield from compare_addresses(old, new, reaches)


def compare_addresses(old: list[str], new: list[str], reaches: tuple[str, ...]) -> Iterator[Effect]:
    removed = format_list(address or "/" for address in old if address not in new)
    added = format_list(address or "/" for address in new if address not in old)
    if removed:
        what = f"{removed} is now {added}" if added else f"{removed} was removed"
        yield Effect("breaking", "Address", what, "Clients that use the old address can fail", reaches)
    elif added:
        yield Effect("harmless", "Address", f"{added} is new", reaches=reaches)
