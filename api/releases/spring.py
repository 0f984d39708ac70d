"""Live settings in the format of a Spring Cloud Config server, for its existing clients.

They only ask at a start or a refresh, so they get no overrides.
"""

import hashlib
import json
import re
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any

import yaml
from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase
from django.views.decorators.csrf import csrf_exempt

from api.releases import protocol_clients
from registry.delivery.settings_query import Grant, ServedRelease
from registry.design.record.characters import to_unicode_escapes
from registry.releases.dialects import resilience4j
from registry.releases.file_settings import remove_override

WITH_ORIGINS = "application/vnd.spring-cloud.config-server.v2+json"
PREFIX = "registry"
VARY = "Authorization, X-Config-Token"
MEDIA_TYPES = {"yml": "text/plain", "yaml": "text/plain", "properties": "text/plain", "json": "application/json"}


@dataclass(frozen=True, slots=True)
class Source:
    """The properties of one release."""

    name: str
    release: ServedRelease
    settings: dict[str, Any]
    properties: dict[str, Any]


@csrf_exempt
def environment(request: HttpRequest, name: str, profiles: str, label: str = "") -> HttpResponseBase:
    """Return the property sources of an application, the one with the highest precedence first."""
    return _handle(
        request, [_split_names(name)], partial(_respond_with_environment, name=name, profiles=profiles, label=label)
    )


@csrf_exempt
def file(request: HttpRequest, joined: str, form: str, label: str = "") -> HttpResponseBase:
    """Return the same properties as one file. Its name joins application and profile with a hyphen:
    orders-to-payments-production.yml.
    """
    return _handle(request, list(_list_candidate_names(joined)), partial(_respond_with_file, form=form))


@csrf_exempt
def not_found(request: HttpRequest, rest: str) -> HttpResponseBase:
    """Return 404 for other URLs, in the format of a Config Server."""
    if request.method not in ("GET", "HEAD"):
        return _error_response(request, 405, "This URL is read-only.", {"Allow": "GET, HEAD"})
    return _error_response(request, 404, "Ask for /spring/{application}/{profile}, or for a file such as .yml.", {})


def _handle(
    request: HttpRequest, candidate_names: list[list[str]], build_response: Callable[..., HttpResponse]
) -> HttpResponseBase:
    """Answer with the first list of `candidate_names` under which the token finds settings."""
    if request.method not in ("GET", "HEAD"):
        return _error_response(request, 405, "This URL is read-only.", {"Allow": "GET, HEAD"})
    try:
        grant = protocol_clients.load_grant(protocol_clients.hash_request_token(request, "X-Config-Token"))
    except protocol_clients.AccessError as error:
        challenge = {"WWW-Authenticate": 'Basic realm="registry"'} if error.status == 401 else {}
        return _error_response(request, error.status, error.detail, challenge)
    for names in candidate_names:
        if sources := _find_sources(grant, names):
            return build_response(request, grant.limit_to(*(source.release for source in sources)), sources)
    return _error_response(request, 404, "This token can't read settings under this name.", {})


def _find_sources(grant: Grant, names: list[str]) -> list[Source]:
    """Return the releases for these names. An integration's name selects its release, the name of the token's system
    selects all.
    """
    matching = [release for release in grant.releases if release.integration in names or grant.system in names]
    parsed = [(release, remove_override(protocol_clients.parse_settings(release))) for release in matching]
    name_counts = Counter(contract for _, settings in parsed for contract in settings["contracts"])
    return [
        Source(
            f"{PREFIX}:{release.integration}-{grant.environment}",
            release,
            settings,
            _build_properties(settings, name_counts),
        )
        for release, settings in parsed
    ]


def _build_properties(settings: dict[str, Any], name_counts: Counter[str]) -> dict[str, Any]:
    """Return the properties that resilience4j and Feign read, by contract name, and all settings below `registry`.

    If two integrations have a contract with the same name, the integration's name is prepended to keep them apart.
    """
    integration = settings["integration"]
    contracts = {
        name if name_counts[name] == 1 else f"{integration}-{name}": contract
        for name, contract in settings["contracts"].items()
    }
    tree, _ = resilience4j.build_configuration(settings | {"contracts": contracts})
    flat = dict(_flatten(tree, ""))
    return flat | dict(_flatten(settings, f"{PREFIX}{_format_step(integration, first=False)}"))


def _flatten(value: Any, path: str) -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for name, child in value.items():
            yield from _flatten(child, path + _format_step(name, first=not path))
    elif isinstance(value, list):
        for index, child in enumerate(value):
            yield from _flatten(child, f"{path}[{index}]")
    else:
        yield path, _escape_placeholders(value)


def _format_step(name: str, *, first: bool) -> str:
    """Return a name as one more step of a property's path: after a dot, or in brackets if it has other characters."""
    if name.startswith("["):
        return name
    is_simple = all(char.isalnum() or char in "-_" for char in name)
    if not is_simple:
        return f"[{name}]"
    return name if first else f".{name}"


def _escape_placeholders(value: Any) -> Any:
    """Escape `${`, which Spring would read as a placeholder."""
    return value.replace("${", "\\${") if isinstance(value, str) else value


def _respond_with_environment(
    request: HttpRequest, grant: Grant, sources: list[Source], name: str, profiles: str, label: str
) -> HttpResponse:
    with_origins = WITH_ORIGINS in request.headers.get("Accept", "")
    body = protocol_clients.dump_json(
        {
            "name": name,
            "profiles": _split_names(profiles),
            "label": _restore_slashes(label) or None,
            "version": ",".join(dict.fromkeys(str(source.settings["revision"]) for source in sources)),
            "state": _hash_state(sources),
            "propertySources": [
                {"name": source.name, "source": _add_origins(source) if with_origins else source.properties}
                for source in sources
            ],
        }
    )
    content_type = WITH_ORIGINS if with_origins else "application/json"
    return _respond(request, grant, body, content_type)


def _add_origins(source: Source) -> dict[str, Any]:
    release, revision = source.release.number, source.settings["revision"]
    origin = f"{source.release.integration} {revision}, release {release}"
    return {name: {"value": value, "origin": origin} for name, value in source.properties.items()}


def _hash_state(sources: list[Source]) -> str:
    """Return a hash that changes with each release. Clients refresh when it changes."""
    if len(sources) == 1:
        return f"sha256:{sources[0].release.sha256}"
    return f"sha256:{hashlib.sha256(' '.join(source.release.sha256 for source in sources).encode()).hexdigest()}"


def _respond_with_file(request: HttpRequest, grant: Grant, sources: list[Source], form: str) -> HttpResponse:
    merged: dict[str, Any] = {}
    for source in reversed(sources):
        merged |= source.properties
    if form == "properties":
        text = "".join(f"{_escape_name(name)}: {_format_property(value)}\n" for name, value in sorted(merged.items()))
    elif form == "json":
        text = json.dumps(_nest(merged), ensure_ascii=False)
    else:
        text = yaml.safe_dump(_nest(merged), allow_unicode=True, width=120)
    return _respond(request, grant, text.encode(), f"{MEDIA_TYPES[form]}; charset=utf-8")


def _nest(flat: dict[str, Any]) -> dict[str, Any]:
    """Convert dotted names to nested objects, and indexes in brackets to lists. Other names in brackets stay as they
    are.
    """
    tree: dict[str, Any] = {}
    for name, value in flat.items():
        *steps, last = _split_levels(name)
        level = tree
        for step in steps:
            level = level.setdefault(step, {})
        level[last] = value
    nested: dict[str, Any] = _convert_lists(tree)
    return nested


def _split_levels(name: str) -> list[str]:
    levels = [""]
    depth = 0
    for char in name:
        if char == "." and not depth:
            levels.append("")
            continue
        if char == "[":
            depth += 1
            if levels[-1]:
                levels.append("")
        levels[-1] += char
        depth -= char == "]"
    return [level for level in levels if level]


def _convert_lists(value: Any) -> Any:
    if not isinstance(value, dict):
        return value
    inner = {name: _convert_lists(child) for name, child in value.items()}
    if inner and all(name.startswith("[") and name[1:-1].isdigit() for name in inner):
        return [inner[f"[{index}]"] for index in range(len(inner))]
    return inner


def _escape_name(name: str) -> str:
    """Escape the characters in a name that would end it or start a comment."""
    return re.sub(r"[:= \t\f#!]", lambda match: f"\\{match[0]}", _escape_to_ascii(name))


def _format_property(value: Any) -> str:
    """Format a value. A leading space is escaped, because parsers would remove it."""
    text = str(value).lower() if isinstance(value, bool) else str(value)
    return f"{chr(92) if text[:1].isspace() else ''}{_escape_to_ascii(text)}"


def _escape_to_ascii(text: str) -> str:
    escaped = text.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r")
    # Java reads these files as Latin-1.
    return re.sub(r"[^\x00-\x7f]", to_unicode_escapes, escaped)


def _list_candidate_names(joined: str) -> Iterator[list[str]]:
    """Yield each possible name in `name-profile`, the longest first, because both parts can contain hyphens."""
    name = _restore_slashes(joined)
    for index in range(len(name) - 1, 0, -1):
        if name[index] == "-":
            yield [name[:index]]


def _split_names(text: str) -> list[str]:
    return [_restore_slashes(part.strip()) for part in text.split(",") if part.strip()]


def _restore_slashes(text: str) -> str:
    """Replace `(_)`, which clients send for a slash in a name or label."""
    return text.replace("(_)", "/")


def _respond(request: HttpRequest, grant: Grant, body: bytes, content_type: str) -> HttpResponse:
    return protocol_clients.respond(request, grant, body, content_type, headers={"Vary": f"{VARY}, Accept"})


def _error_response(request: HttpRequest, status: int, detail: str, headers: dict[str, str]) -> HttpResponse:
    return protocol_clients.refuse(status, {"status": status, "error": detail, "path": request.path}, VARY, headers)
