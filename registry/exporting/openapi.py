"""Exports the REST contracts of a record as OpenAPI 3.1."""

import re
from collections.abc import Iterator
from http.client import responses as reasons
from typing import Any

from registry.design.definitions.paths import PARAMETER
from registry.design.record import DesignRecord, labels
from registry.design.record.contracts import Authentication, Contract, Operation
from registry.design.record.derived_values import list_named_operations
from registry.design.record.error_rows import ErrorRow

from .base import CannotExport, to_identifier
from .markdown import Cover
from .schemas import Schemas, parse_json
from .yaml_json import as_yaml, drop_empty

IGNORED_HEADERS = ("accept", "authorization", "content-type")
"""OpenAPI doesn't allow these as parameters."""


def write_openapi(record: DesignRecord, cover: Cover) -> str:
    """Return one description. If there are several contracts, each operation has its own tag, servers and security."""
    contracts = [contract for contract in record.contracts if contract.protocol == "rest"]
    if not contracts:
        return ""
    paths = _Paths()
    schemes = dict[str, Any]()
    is_alone = len(contracts) == 1
    for contract in contracts:
        access = _build_access(contract, schemes)
        paths.add(contract, {} if is_alone else {"tags": [to_identifier(contract.name)], **access})
    title = (is_alone and contracts[0].name) or cover.name
    info = drop_empty(title=title, version=cover.version, description=record.overview.purpose)
    components = drop_empty(components=drop_empty(securitySchemes=schemes, schemas=paths.schemas.by_name))
    return as_yaml(
        {
            "openapi": "3.1.0",
            "info": info,
            **(access if is_alone else {}),
            "paths": paths.items,
            **drop_empty(webhooks=paths.webhooks),
            **components,
        }
    )


def _build_access(contract: Contract, schemes: dict[str, Any]) -> dict[str, Any]:
    """Return the servers and the security requirement, and add its scheme to `schemes`."""
    access = drop_empty(
        servers=[
            drop_empty(url=base_url.url, description=base_url.environment)
            for base_url in contract.base_urls
            if base_url.url
        ]
    )
    if scheme := _build_scheme(contract.authentication):
        name = to_identifier(contract.name, schemes)
        schemes[name] = scheme
        access["security"] = [{name: list(contract.authentication.scopes)}]
        if second_scheme := _build_scheme(Authentication(type=contract.authentication.second_type)):
            second_name = to_identifier(contract.name, schemes)
            schemes[second_name] = second_scheme
            access["security"][0][second_name] = []
    elif contract.authentication.type == "none":
        access["security"] = []
    return access


def _build_scheme(authentication: Authentication) -> dict[str, Any]:
    match authentication.type:
        case "oauth2_client_credentials" if authentication.token_endpoint:
            flow = {"tokenUrl": authentication.token_endpoint, "scopes": dict.fromkeys(authentication.scopes, "")}
            return {"type": "oauth2", "flows": {"clientCredentials": flow}}
        case "bearer_jwt" | "oauth2_client_credentials" | "openid_connect" | "managed_identity":
            return {"type": "http", "scheme": "bearer"}
        case "basic":
            return {"type": "http", "scheme": "basic"}
        case "mtls":
            return {"type": "mutualTLS"}
        case "api_key" | "hmac_signature" if key := re.match(
            r"(?:(query|cookie) parameter )?([^\s:]+)", authentication.header or ""
        ):
            return {"type": "apiKey", "in": key[1] or "header", "name": key[2]}
    return {}


class _Paths:
    def __init__(self) -> None:
        self.items: dict[str, dict[str, Any]] = {}
        self.webhooks: dict[str, dict[str, Any]] = {}
        self.schemas = Schemas("#/components/schemas")
        self._names: set[str] = set()

    def add(self, contract: Contract, shared: dict[str, Any]) -> None:
        errors = _build_error_responses(contract)
        for operation in list_named_operations(contract):
            if not (operation.method and (operation.path or operation.webhook)):
                continue
            path = operation.webhook or "/" + (operation.path or "").partition("?")[0].removeprefix("/")
            item = (self.webhooks if operation.webhook else self.items).setdefault(path, {})
            if operation.method.lower() in item:
                fix = "Export one contract with ?contract=." if shared else "Merge the two operations."
                raise CannotExport(f"OpenAPI can't describe {operation.method} {path} twice.", fix)
            item[operation.method.lower()] = self._build_operation(contract, operation, errors) | shared

    def _build_operation(self, contract: Contract, operation: Operation, errors: dict[str, Any]) -> dict[str, Any]:
        own_name = operation.operation_id or operation.name
        is_free = own_name not in self._names
        name = (is_free and own_name) or to_identifier(own_name, self._names)
        self._names.add(name)
        responses = {
            str(response.status): {
                "description": errors.get(str(response.status), {}).get("description")
                or reasons.get(response.status, ""),
                **self._build_content(
                    response.media_type, response.body_schema, response.body_example, f"{name}.{response.status}"
                ),
            }
            for response in (*operation.responses, *operation.error_responses)
            if response.status
        }
        parameters: dict[tuple[str, str], dict[str, Any]] = {}
        for parameter in _iter_parameters(contract, operation):
            parameters.setdefault(
                (parameter["in"], parameter["name"].lower() if parameter["in"] == "header" else parameter["name"]),
                parameter,
            )
        return drop_empty(
            operationId=own_name and name,
            summary=operation.summary,
            deprecated=operation.deprecation.is_stated or None,
            parameters=list(parameters.values()),
            requestBody=self._build_content(
                operation.request_media_type, operation.request_schema, operation.request_example, f"{name}.request"
            ),
            responses=dict(sorted((errors | responses).items())),
        )

    def _build_content(
        self, media_type: str | None, schema: str | None, example: str | None, name: str
    ) -> dict[str, Any]:
        media = drop_empty(schema=schema and self.schemas.build_reference(schema, name))
        if example:
            media["example"] = parse_json(example, name)
        return {"content": {media_type or "application/json": media}} if media or media_type else {}


def _iter_parameters(contract: Contract, operation: Operation) -> Iterator[dict[str, Any]]:
    """The stated parameters come first. Those that only the path names allow any value."""
    address = None if operation.webhook else operation.path
    path, _, query = (address or "").partition("?")
    for parameter in operation.parameters:
        is_in_path = parameter.location == "path"
        if parameter.name and (not is_in_path or parameter.name in PARAMETER.findall(path)):
            details = drop_empty(description=parameter.description, required=is_in_path or parameter.required)
            schema = drop_empty(type=parameter.type)
            yield {"name": parameter.name, "in": parameter.location or "query", **details, "schema": schema}
    for name in PARAMETER.findall(path):
        yield {"name": name, "in": "path", "required": True, "schema": {}}
    for name, _, value in (pair.partition("=") for pair in query.split("&")):
        if name:
            yield {"name": name, "in": "query", "schema": {}, **drop_empty(example=None if "{" in value else value)}
    for header in operation.headers:
        if header.name and header.name.lower() not in IGNORED_HEADERS:
            details = drop_empty(description=header.value, required=header.required)
            yield {"name": header.name, "in": "header", **details, "schema": {}}
    if contract.idempotency_header and operation.method in ("POST", "PATCH"):
        yield {"name": contract.idempotency_header, "in": "header", "schema": {}}


def _describe_error(row: ErrorRow) -> str:
    return ". ".join(filter(None, (row.code, row.action and labels.format_choice(row.action), row.notes)))


def _build_error_responses(contract: Contract) -> dict[str, Any]:
    """Return the error table as responses. OpenAPI only has ranges of a hundred, so others are listed."""
    responses: dict[str, Any] = {}
    for row in contract.applied_errors:
        covered = [status for status in range(100, 600) if row.covers(status)]
        hundreds = [first for first in range(100, 600, 100) if row.covers(first) and row.covers(first + 99)]
        single = [
            status
            for status in covered
            if status // 100 * 100 not in hundreds and contract.find_error_row(status) is row
        ]
        texts = [_describe_error(other) for other in contract.errors if other.status == row.status]
        response = {"description": "\n\n".join(texts)}
        responses |= dict.fromkeys([*(f"{first // 100}XX" for first in hundreds), *map(str, single)], response)
    return responses
