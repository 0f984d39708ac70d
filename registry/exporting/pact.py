"""Writes the contracts and events of a record as Pact files (specification 4), one for each consumer and provider."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from registry.design.definitions import examples, paths, schemas
from registry.design.definitions.envelopes import build_envelope, build_message
from registry.design.record import DesignRecord
from registry.design.record.contracts import Operation, Response
from registry.design.record.derived_values import list_named_operations
from registry.design.record.events import Event
from registry.design.record.testing import Pact
from registry.design.untrusted.json_comments import blank_comments

JSON = "application/json"
CLOUD_EVENT = "application/cloudevents+json"
BY_TYPE = {"$": {"combine": "AND", "matchers": [{"match": "type"}]}}
"""Values may differ from the example, but not their types."""
OUTLINE = "x-outline"
"""Marks a schema that lists the fields of a usual body, and so stands in for a missing example."""
OPTIONAL = "x-optional"
"""Marks a field of an outline that a usual body may lack."""


class Expectation(NamedTuple):
    """A body with the rules by which the provider's is compared with it. Without content, any body passes."""

    content: Any
    rules: dict[str, Any]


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

    def to_text(self) -> str:
        metadata = {"pactSpecification": {"version": "4.0"}}
        parties = {"consumer": {"name": self.consumer}, "provider": {"name": self.provider}}
        return json.dumps(
            parties | {"interactions": self.interactions, "metadata": metadata}, indent=2, ensure_ascii=False
        )


def build_pacts(record: DesignRecord) -> list[PactFile]:
    """Return one file for each pair of systems. Operations without a successful response are left out."""
    by_systems: dict[tuple[str, str], PactFile] = {}
    names = _get_broker_names(record)
    for consumer, provider, interaction in _iter_interactions(record):
        pact_file = PactFile(names.get(consumer, consumer), names.get(provider, provider), (consumer, provider))
        by_systems.setdefault(pact_file.systems, pact_file).interactions.append(interaction)
    return list(by_systems.values())


def list_titles(record: DesignRecord) -> list[str]:
    """Return the titles of the files, if the record says that contracts are tested with Pact."""
    return [pact_file.title for pact_file in build_pacts(record)] if record.testing.pact != Pact() else []


def _get_broker_names(record: DesignRecord) -> dict[str, str]:
    """Return the names that the record states for the systems of the first contract, or else of the first event."""
    contract_pairs = [(contract.consumer, contract.provider) for contract in record.contracts]
    event_pairs = [(consumer, event.published_by) for event in record.events for consumer in event.consumed_by]
    consumer, provider = next((pair for pair in (*contract_pairs, *event_pairs) if all(pair)), (None, None))
    pact = record.testing.pact
    return {slug: name for slug, name in ((consumer, pact.consumer), (provider, pact.provider)) if slug and name}


def _iter_interactions(record: DesignRecord) -> Iterator[tuple[str, str, dict[str, Any]]]:
    for contract in record.contracts:
        if contract.protocol == "rest" and contract.consumer and contract.provider:
            for operation in list_named_operations(contract):
                if interaction := _build_http_interaction(operation):
                    yield contract.consumer, contract.provider, interaction
    for event in record.events:
        if event.published_by and (interaction := _build_message_interaction(event)):
            for consumer in event.consumed_by:
                yield consumer, event.published_by, interaction


def _build_http_interaction(operation: Operation) -> dict[str, Any] | None:
    response = next((candidate for candidate in operation.responses if candidate.status), None)
    if not (operation.method and operation.path and response):
        return None
    expectation = _expect_response(response)
    path, _, query = operation.path.partition("?")
    request: dict[str, Any] = {"method": operation.method, "path": _fill_path(path, expectation.content)}
    if query and "{" not in query:
        request["query"] = {name: [value] for name, _, value in (pair.partition("=") for pair in query.split("&"))}
    if paths.PARAMETER.search(path):
        request["matchingRules"] = {"path": _build_rule(match="regex", regex=f"^{paths.to_regex(path)}$")}
    if (body := _load_json(operation.request_example)) is not None:
        request |= _build_body(body)
    elif outline := _load_outline(operation.request_schema):
        request |= _build_body(_build_sample(outline))
    answer: dict[str, Any] = {"status": response.status}
    if expectation.content is not None:
        answer |= _build_body(expectation.content) | {"matchingRules": {"body": expectation.rules}}
    statuses = _list_statuses(operation, expectation)
    if len(statuses) > 1 and response.status in statuses:
        answer.setdefault("matchingRules", {})["status"] = {"$": _build_rule(match="statusCode", status=statuses)}
    return {
        "type": "Synchronous/HTTP",
        "description": f"{operation.name}: {operation.summary or response.status}",
        "request": request,
        "response": answer,
    }


def _expect_response(response: Response) -> Expectation:
    example = _load_json(response.body_example)
    if example is None and (outline := _load_outline(response.body_schema)):
        return _expect_outline(outline, "$")
    return Expectation(example, BY_TYPE)


def _list_statuses(operation: Operation, expectation: Expectation) -> list[int]:
    """An interaction has one body, so it can only accept the successful statuses that share it."""
    statuses = set()
    for response in operation.responses:
        has_same_body = expectation.content is None or _expect_response(response) == expectation
        if response.status and response.status < 300 and has_same_body:
            statuses.add(response.status)
    return sorted(statuses)


def _build_message_interaction(event: Event) -> dict[str, Any] | None:
    expectation = _expect_message(event)
    if expectation is None:
        return None
    content_type = JSON if event.envelope == "none" else CLOUD_EVENT
    return {
        "type": "Asynchronous/Messages",
        "description": event.name or event.type or "event",
        "contents": {"content": expectation.content, "contentType": content_type, "encoded": False},
        "metadata": {"contentType": content_type},
        "matchingRules": {"body": expectation.rules},
    }


def _expect_message(event: Event) -> Expectation | None:
    if (example := _load_json(event.example)) is not None:
        return Expectation(build_message(event, example), BY_TYPE)
    outline = _load_outline(event.data_schema)
    if outline is None:
        return None
    if event.envelope == "none":
        return _expect_outline(outline, "$")
    payload, rules = _expect_outline(outline, "$.data")
    return Expectation(build_envelope(event, payload), rules)


def _load_outline(text: str | None) -> dict[str, Any] | None:
    schema = _load_json(text)
    if text is None or not isinstance(schema, dict) or schema.get(OUTLINE) is not True:
        return None
    if schemas.read(text).problem or schemas.is_too_large(text) or schemas.find_problem(text):
        return None
    return schema if _is_expected(schema) else None


def _is_expected(schema: Any) -> bool:
    """Whether a field goes into the expected body. Pact demands each field that it is given, with one type."""
    return isinstance(schema, dict) and isinstance(schema.get("type"), str) and not schema.get(OPTIONAL)


def _expect_outline(schema: dict[str, Any], path: str) -> Expectation:
    """Return a sample body for an outline, with its rules. `path` is its place in the body, as Pact writes it."""
    rules = dict(BY_TYPE)
    content: Any
    if schema["type"] == "object":
        content = {}
        for name, child in schema.get("properties", {}).items():
            if _is_expected(child):
                step = f".{name}" if re.fullmatch(r"[A-Za-z][A-Za-z0-9]*", name) else f"['{name}']"
                content[name], child_rules = _expect_outline(child, path + step)
                # Pact's paths can't escape a quote, so such a field is only compared by its JSON type.
                rules |= child_rules if name and "'" not in name else {}
    elif schema["type"] == "array":
        content = []
        if _is_expected(schema.get("items")):
            entry, rules = _expect_outline(schema["items"], f"{path}[*]")
            content.append(entry)
    else:
        content = _build_sample(schema)
        if schema["type"] == "integer":
            rules[path] = _build_rule(match="integer")
    return Expectation(content, rules)


def _build_sample(schema: Any) -> Any:
    """Return a value with every field of an outline. Where that names no type, its words are the value."""
    if not isinstance(schema, dict):
        return None
    if "properties" in schema:
        return {name: _build_sample(child) for name, child in schema["properties"].items()}
    if schema.get("type") == "array":
        return [_build_sample(schema["items"])] if "items" in schema else []
    if schema.keys() == {"description"}:
        return schema["description"]
    if schema.get("format") == "iso8601":
        schema = schema | {"format": "date-time"}
    return _load_json(examples.generate(Response.model_construct(body_schema=json.dumps(schema))))


def _build_rule(**matcher: Any) -> dict[str, Any]:
    return {"combine": "AND", "matchers": [matcher]}


def _build_body(content: Any) -> dict[str, Any]:
    return {"headers": {"Content-Type": [JSON]}, "body": {"content": content, "contentType": JSON, "encoded": False}}


def _fill_path(path: str, example: Any) -> str:
    """Replace each parameter by the example's value of that name, or else by the name itself."""
    values = example if isinstance(example, dict) else {}

    def substitute(match: re.Match[str]) -> str:
        return re.sub(r"[^A-Za-z0-9_.~-]", "-", str(values.get(match[1], match[1]))) or match[1]

    return paths.PARAMETER.sub(substitute, path)


def _load_json(text: str | None) -> Any:
    try:
        return json.loads(blank_comments(text)) if text else None
    except ValueError, RecursionError:
        return None
