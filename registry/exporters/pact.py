"""Writes the contracts and events of a record as Pact files (specification 4), one for each consumer and provider."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from ..definitions import paths
from ..record import DesignRecord
from ..record.contracts import Operation, Response
from ..record.events import Event
from ..record.testing import Pact

__all__ = ["PactFile", "pacts", "titles"]

JSON = "application/json"
CLOUD_EVENT = "application/cloudevents+json"
BY_TYPE = {"$": {"combine": "AND", "matchers": [{"match": "type"}]}}
"""Values may differ from the example, but not their types."""


@dataclass(slots=True)
class PactFile:
    """What a consumer expects of a provider, both with their names in the Pact broker."""

    consumer: str
    provider: str
    systems: tuple[str, str]
    """The slugs of the consumer and the provider."""
    interactions: list[dict[str, Any]] = field(default_factory=list)

    @property
    def title(self) -> str:
        """The title under which CI reports whether the provider fulfils it, as for a scenario."""
        return f"Pact of {self.consumer} with {self.provider}"

    def text(self) -> str:
        metadata = {"pactSpecification": {"version": "4.0"}}
        parties = {"consumer": {"name": self.consumer}, "provider": {"name": self.provider}}
        return json.dumps(
            parties | {"interactions": self.interactions, "metadata": metadata}, indent=2, ensure_ascii=False
        )


def pacts(record: DesignRecord) -> list[PactFile]:
    """Return one file for each pair of systems. Operations without a successful response are left out."""
    found: dict[tuple[str, str], PactFile] = {}
    names = _names(record)
    for consumer, provider, interaction in _interactions(record):
        made = PactFile(names.get(consumer, consumer), names.get(provider, provider), (consumer, provider))
        found.setdefault(made.systems, made).interactions.append(interaction)
    return list(found.values())


def titles(record: DesignRecord) -> list[str]:
    """Return the titles of the files, if the record says that contracts are tested with Pact."""
    return [each.title for each in pacts(record)] if record.testing.pact != Pact() else []


def _names(record: DesignRecord) -> dict[str, str]:
    """Return the names that the record states for the systems of the first contract, or else of the first event."""
    called = [(each.consumer, each.provider) for each in record.contracts]
    heard = [(consumer, each.published_by) for each in record.events for consumer in each.consumed_by]
    consumer, provider = next((pair for pair in (*called, *heard) if all(pair)), (None, None))
    stated = record.testing.pact
    return {slug: name for slug, name in ((consumer, stated.consumer), (provider, stated.provider)) if slug and name}


def _interactions(record: DesignRecord) -> Iterator[tuple[str, str, dict[str, Any]]]:
    for contract in record.contracts:
        if contract.protocol == "rest" and contract.consumer and contract.provider:
            for operation in contract.operations:
                if made := _request(operation):
                    yield contract.consumer, contract.provider, made
    for event in record.events:
        if event.published_by and (made := _message(event)):
            for consumer in event.consumed_by:
                yield consumer, event.published_by, made


def _request(operation: Operation) -> dict[str, Any] | None:
    response = next((each for each in operation.responses if each.status), None)
    if not (operation.method and operation.path and response):
        return None
    example = _loaded(response.body_example)
    path, _, query = operation.path.partition("?")
    request: dict[str, Any] = {"method": operation.method, "path": _filled(path, example)}
    if query and "{" not in query:
        request["query"] = {name: [value] for name, _, value in (each.partition("=") for each in query.split("&"))}
    if paths.PARAMETER.search(path):
        rule = {"combine": "AND", "matchers": [{"match": "regex", "regex": f"^{paths.to_regex(path)}$"}]}
        request["matchingRules"] = {"path": rule}
    if (body := _loaded(operation.request_example)) is not None:
        request |= _body(body, JSON)
    return {
        "type": "Synchronous/HTTP",
        "description": f"{operation.name or operation.path}: {operation.summary or response.status}",
        "request": request,
        "response": _response(response, example),
    }


def _response(response: Response, example: Any) -> dict[str, Any]:
    body = {} if example is None else _body(example, JSON) | {"matchingRules": {"body": BY_TYPE}}
    return {"status": response.status, **body}


def _message(event: Event) -> dict[str, Any] | None:
    example = _loaded(event.example)
    if example is None:
        return None
    return {
        "type": "Asynchronous/Messages",
        "description": event.name or event.type or "event",
        "contents": {"content": example, "contentType": CLOUD_EVENT, "encoded": False},
        "metadata": {"contentType": CLOUD_EVENT},
        "matchingRules": {"body": BY_TYPE},
    }


def _body(content: Any, media_type: str) -> dict[str, Any]:
    return {
        "headers": {"Content-Type": [media_type]},
        "body": {"content": content, "contentType": media_type, "encoded": False},
    }


def _filled(path: str, example: Any) -> str:
    """Replace each parameter by the example's value of that name, or else by the name itself."""
    known = example if isinstance(example, dict) else {}

    def value(found: re.Match[str]) -> str:
        return re.sub(r"[^A-Za-z0-9_.~-]", "-", str(known.get(found[1], found[1]))) or found[1]

    return paths.PARAMETER.sub(value, path)


def _loaded(text: str | None) -> Any:
    try:
        return json.loads(text) if text else None
    except (ValueError, RecursionError):
        return None
