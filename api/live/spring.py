"""Live settings in the format of a Spring Cloud Config server, for its existing clients."""

import hashlib
import json
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import yaml
from django.http import HttpRequest, HttpResponse
from django.http.response import HttpResponseBase
from django.views.decorators.csrf import csrf_exempt

from api.live import holders
from registry.dialects import resilience4j
from registry.live import wire
from registry.live.settings_query import Grant, ServedRelease

WITH_ORIGINS = "application/vnd.spring-cloud.config-server.v2+json"
PREFIX = "registry"
FORMS = {"yml": "text/plain", "yaml": "text/plain", "properties": "text/plain", "json": "application/json"}


@dataclass(frozen=True, slots=True)
class ConfigRequest:
    """A client's request: the applications, and the profiles and label that the response repeats."""

    names: list[str]
    profiles: list[str]
    label: str | None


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
    asked = ConfigRequest(_listed(name), _listed(profiles), _unwrapped(label) or None)
    return _answered(request, [asked.names], lambda grant, sources: _environment(request, grant, sources, asked, name))


@csrf_exempt
def file(request: HttpRequest, joined: str, form: str, label: str = "") -> HttpResponseBase:
    """Return the same properties as one file. Its name joins application and profile with a hyphen:
    orders-to-payments-production.yml.
    """
    return _answered(request, list(_names(joined)), lambda grant, sources: _file(request, grant, sources, form))


@csrf_exempt
def nothing_here(request: HttpRequest, rest: str) -> HttpResponseBase:
    """Return 404 for other URLs, in the format of a Config Server."""
    if request.method not in ("GET", "HEAD"):
        return _refusal(request, 405, "This URL is read-only.", {"Allow": "GET, HEAD"})
    return _refusal(request, 404, "Ask for /spring/{application}/{profile}, or for a file such as .yml.", {})


def _answered(request: HttpRequest, wanted: list[list[str]], answer: Any) -> HttpResponseBase:
    if request.method not in ("GET", "HEAD"):
        return _refusal(request, 405, "This URL is read-only.", {"Allow": "GET, HEAD"})
    try:
        grant = holders.grant(holders.digest(request, "X-Config-Token"))
    except holders.NotHeard as refused:
        needed = {"WWW-Authenticate": 'Basic realm="registry"'} if refused.status == 401 else {}
        return _refusal(request, refused.status, refused.detail, needed)
    for names in wanted:
        if sources := _sources(grant, names):
            made: HttpResponseBase = answer(grant, sources)
            return made
    return _refusal(request, 404, "This token can't read settings under this name.", {})


def _sources(grant: Grant, names: list[str]) -> list[Source]:
    """Return the releases for these names. An integration's name selects its release, the name of the token's system
    selects all.
    """
    chosen = [each for each in grant.releases if each.integration in names or grant.system in names]
    read = [(each, holders.settings(each)) for each in chosen]
    times = Counter(contract for _, settings in read for contract in settings["contracts"])
    return [
        Source(f"{PREFIX}:{release.integration}-{grant.environment}", release, settings, _properties(settings, times))
        for release, settings in read
    ]


def _properties(settings: dict[str, Any], times: Counter[str]) -> dict[str, Any]:
    """Return the properties that resilience4j and Feign read, by contract name, and all settings below `registry`.

    If two integrations have a contract with the same name, the integration's name is prepended to keep them apart.
    """
    integration = settings["integration"]
    named = {
        name if times[name] == 1 else f"{integration}-{name}": each for name, each in settings["contracts"].items()
    }
    tree, _ = resilience4j.build_configuration(settings | {"contracts": named})
    flat = dict(_flat(tree, ""))
    return flat | dict(_flat(settings, f"{PREFIX}{_step(integration, first=False)}"))


def _flat(value: Any, at: str) -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for name, each in value.items():
            yield from _flat(each, at + _step(name, first=not at))
    elif isinstance(value, list):
        for index, each in enumerate(value):
            yield from _flat(each, f"{at}[{index}]")
    else:
        yield at, _escaped(value)


def _step(name: str, *, first: bool) -> str:
    if name.startswith("["):
        return name
    plain = all(letter.isalnum() or letter in "-_" for letter in name)
    return (name if first else f".{name}") if plain else f"[{name}]"


def _escaped(value: Any) -> Any:
    """Escape `${`, which Spring would read as a placeholder."""
    return value.replace("${", "\\${") if isinstance(value, str) else value


def _environment(
    request: HttpRequest, grant: Grant, sources: list[Source], asked: ConfigRequest, name: str
) -> HttpResponse:
    with_origins = WITH_ORIGINS in request.headers.get("Accept", "")
    body = holders.written(
        {
            "name": name,
            "profiles": asked.profiles,
            "label": asked.label,
            "version": ",".join(dict.fromkeys(str(each.settings["revision"]) for each in sources)),
            "state": _state(sources),
            "propertySources": [
                {"name": each.name, "source": _with_origins(each) if with_origins else each.properties}
                for each in sources
            ],
        }
    )
    content_type = WITH_ORIGINS if with_origins else "application/json"
    return _sent(request, grant, body, content_type)


def _with_origins(source: Source) -> dict[str, Any]:
    release, revision = source.release.number, source.settings["revision"]
    origin = f"{source.release.integration} {revision}, release {release}"
    return {name: {"value": value, "origin": origin} for name, value in source.properties.items()}


def _state(sources: list[Source]) -> str:
    """Return a hash that changes with each release. Clients refresh when it changes."""
    if len(sources) == 1:
        return f"sha256:{sources[0].release.sha256}"
    return f"sha256:{hashlib.sha256(' '.join(each.release.sha256 for each in sources).encode()).hexdigest()}"


def _file(request: HttpRequest, grant: Grant, sources: list[Source], form: str) -> HttpResponse:
    merged: dict[str, Any] = {}
    for source in reversed(sources):
        merged |= source.properties
    if form == "properties":
        text = "".join(f"{_name(name)}: {_property(value)}\n" for name, value in sorted(merged.items()))
    elif form == "json":
        text = json.dumps(_nested(merged), ensure_ascii=False)
    else:
        text = yaml.safe_dump(_nested(merged), allow_unicode=True, width=120)
    return _sent(request, grant, text.encode(), f"{FORMS[form]}; charset=utf-8")


def _nested(flat: dict[str, Any]) -> dict[str, Any]:
    """Convert dotted names to nested objects, and indexes in brackets to lists. Other names in brackets stay as they
    are.
    """
    tree: dict[str, Any] = {}
    for name, value in flat.items():
        *steps, last = _levels(name)
        level = tree
        for step in steps:
            level = level.setdefault(step, {})
        level[last] = value
    nested: dict[str, Any] = _with_lists(tree)
    return nested


def _levels(name: str) -> list[str]:
    levels, depth = [""], 0
    for letter in name:
        if letter == "." and not depth:
            levels.append("")
            continue
        if letter == "[":
            depth += 1
            if levels[-1]:
                levels.append("")
        levels[-1] += letter
        depth -= letter == "]"
    return [each for each in levels if each]


def _with_lists(value: Any) -> Any:
    if not isinstance(value, dict):
        return value
    inner = {name: _with_lists(each) for name, each in value.items()}
    if inner and all(name.startswith("[") and name[1:-1].isdigit() for name in inner):
        return [inner[f"[{index}]"] for index in range(len(inner))]
    return inner


def _name(name: str) -> str:
    """Escape the characters in a name that would end it or start a comment."""
    return re.sub(r"[:= \t\f#!]", lambda found: f"\\{found[0]}", _in_ascii(name))


def _property(value: Any) -> str:
    """Format a value. A leading space is escaped, because parsers would remove it."""
    text = str(value).lower() if isinstance(value, bool) else str(value)
    return f"{chr(92) if text[:1].isspace() else ''}{_in_ascii(text)}"


def _in_ascii(text: str) -> str:
    escaped = text.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r")
    return "".join(letter if letter.isascii() else _unicode(letter) for letter in escaped)


def _unicode(letter: str) -> str:
    """Return the character as Unicode escapes, because Java reads these files as Latin-1."""
    units = letter.encode("utf-16-be").hex()
    return "".join(f"\\u{units[at : at + 4]}" for at in range(0, len(units), 4))


def _names(joined: str) -> Iterator[list[str]]:
    """Yield each possible name in `name-profile`, the longest first, because both parts can contain hyphens."""
    plain = _unwrapped(joined)
    for at in range(len(plain) - 1, 0, -1):
        if plain[at] == "-":
            yield [plain[:at]]


def _listed(text: str) -> list[str]:
    return [_unwrapped(each.strip()) for each in text.split(",") if each.strip()]


def _unwrapped(text: str) -> str:
    """Replace `(_)`, which clients send for a slash in a name or label."""
    return text.replace("(_)", "/")


def _sent(request: HttpRequest, grant: Grant, body: bytes, content_type: str) -> HttpResponse:
    tag = wire.compute_document_etag(holders.newest(grant), body)
    return holders.answer(request, grant, body, content_type, tag, {"Vary": "Authorization, X-Config-Token, Accept"})


def _refusal(request: HttpRequest, status: int, detail: str, headers: dict[str, str]) -> HttpResponse:
    body = holders.written({"status": status, "error": detail, "path": request.path})
    sent = {"Cache-Control": "private, no-store", "Vary": "Authorization, X-Config-Token", **headers}
    return HttpResponse(body, status=status, content_type="application/json", headers=sent)
