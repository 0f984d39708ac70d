"""Compares two HTTP APIs in the terms of OpenAPI 3.

The comparison also marks the parts of both files, for the second pass of `accounting`. `mark_read` says that a rule
judges a part's own keywords. `mark_settled` says that nothing in or below the part needs judging.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from .access import Security, compare_http_addresses, compare_security
from .documents import Document, as_dict, has_effect, is_same, normalize_media_type
from .effects import (
    PLACEHOLDER,
    REQUEST,
    RESPONSE,
    WEBHOOK,
    WEBHOOK_REPLY,
    Direction,
    Effect,
    are_placeholders_swapped,
    to_key,
)
from .pairing import Pairing
from .rest import NO_RULE, Judged, compare_rest, judge_as
from .schemas import SchemaComparison
from .shapes import TYPES, Shapes

_ORIGIN = re.compile(r"(?:[a-z]+:)?//[^/]*", re.IGNORECASE)
_ENCODINGS = ("encoding", "itemEncoding", "prefixEncoding")
_IGNORED_HEADERS = ("accept", "content-type", "authorization")
"""OpenAPI says to ignore parameters with these names."""
# The keywords that the rules judge in each kind of object, with the types that they read.
_OPERATION = (
    judge_as(object, "$ref operationId parameters callbacks")
    | judge_as(dict, "requestBody responses")
    | judge_as(list, "servers security")
)
_BODY: Judged = {"$ref": object, "content": dict, "required": bool}
_RESPONSE: Judged = {"$ref": object, "content": dict, "headers": dict}
_PARAMETER = {
    **_BODY,
    **judge_as(object, "name in style schema"),
    **judge_as(bool, "explode allowEmptyValue allowReserved"),
}
_MEDIA = judge_as(object, "schema itemSchema itemEncoding prefixEncoding") | {"encoding": dict}
_TEXT = {"type": "string"}


@dataclass(frozen=True, slots=True)
class HttpOperation:
    """An operation with all that it inherits from its path and the API."""

    method: str
    path: str
    """The path, or the name of a webhook."""
    value: dict[str, Any]
    """The operation's object in OpenAPI 3."""
    parameters: list[dict[str, Any]]
    addresses: list[str]
    security: Security
    rest: dict[str, Any]
    """The keywords of its path and its servers that no rule reads. A change in them is "not compared"."""
    is_webhook: bool = False
    parent: str = ""
    """For a callback, the operation that it belongs to."""
    originals: tuple[Any, ...] = ()
    """The parts of the file that were converted to it, the operation's own object first."""

    @property
    def name(self) -> str:
        return f"{self.method} {self.path}" + (f" after {self.parent}" if self.parent else "")

    @property
    def reaches(self) -> tuple[str, ...]:
        """The operation that a change of this one affects: itself, or for a callback its parent."""
        return (self.parent or self.name,)


@dataclass(frozen=True, slots=True)
class HttpApi:
    document: Document
    operations: list[HttpOperation]
    rest: dict[str, Any]
    """The keywords of the whole API that no rule reads."""


def compare_http(old: HttpApi, new: HttpApi) -> Iterator[Effect]:
    schemas = SchemaComparison(old.document, new.document)
    documents = old.document, new.document
    pairing = Pairing(old.operations, new.operations)
    pairing.match_by(lambda operation: operation.name)
    pairing.match_by(lambda operation: (operation.name, *operation.addresses))
    pairing.match_by(lambda operation: to_key(operation.name))
    pairing.match_by(lambda operation: to_key(_include_base_path(operation).name))
    pairing.match_by(lambda operation: (to_key(operation.name), str(operation.value.get("operationId"))))
    pairing.match_equal(lambda before, after: before.name == after.name)
    for before in pairing.removed:
        old.document.mark_settled(*before.originals[:1])
        reason = "Its receivers are no longer called" if before.is_webhook else "Its callers fail"
        yield Effect("breaking", before.name, "the operation was removed", reason, before.reaches)
    for before, after in pairing.pairs:
        old.document.mark_read(*before.originals)
        new.document.mark_read(*after.originals)
        if to_key(before.name) != to_key(after.name):
            before = replace(before, addresses=_include_base_path(before).addresses)
            after = replace(after, addresses=_include_base_path(after).addresses)
        yield from _OperationComparer(before, after, documents, schemas).compare()
    for after in pairing.added:
        new.document.mark_settled(*after.originals[:1])
        yield Effect("harmless", after.name, "the operation is new", reaches=after.reaches)
    yield from schemas.list_effects()
    yield from compare_rest((old.rest, new.rest), "Description", "the API", documents=(old.document, new.document))


def _include_base_path(operation: HttpOperation) -> HttpOperation:
    """Move the path of the server to the operation, where it means the same."""
    base_paths = {_ORIGIN.sub("", address, count=1) for address in operation.addresses}
    if len(base_paths) != 1:
        return operation
    base = base_paths.pop()
    origins = [address.removesuffix(base) for address in operation.addresses]
    return replace(operation, path=base + operation.path, addresses=[origin for origin in origins if origin])


class _OperationComparer:
    def __init__(
        self, old: HttpOperation, new: HttpOperation, documents: tuple[Document, Document], schemas: SchemaComparison
    ) -> None:
        self.old = old
        self.new = new
        self.documents = documents
        self.schemas = schemas
        self.name = old.name
        self.reaches = old.reaches
        self.request, self.response = (WEBHOOK, WEBHOOK_REPLY) if old.is_webhook else (REQUEST, RESPONSE)

    def compare(self) -> Iterator[Effect]:
        old, new = self.old, self.new
        yield from compare_http_addresses(old.addresses, new.addresses, self.reaches)
        ways = (new.security, old.security) if old.is_webhook else (old.security, new.security)
        for effect in compare_security(*ways, self.reaches):
            yield _reword_for_webhook(effect) if old.is_webhook else effect
        if new.value.get("deprecated") is True and old.value.get("deprecated") is not True:
            yield self._judge("the operation is deprecated", self.request)
        if old.value.get("operationId") != new.value.get("operationId"):
            yield self._judge(f"the operation ID is now {new.value.get('operationId') or 'missing'}", self.request)
        if old.value.get("$ref") != new.value.get("$ref"):
            yield self._report_missing("the operation")
            return
        if are_placeholders_swapped(old.path, new.path):
            yield self._judge(f"the path is now {new.path}, in another order", self.request, narrows=True)
        before, after = map(_index_parameters, (old, new), self.documents, strict=True)
        old_values, new_values = map(
            _spread_objects, (before, after), (after, before), self.schemas.shapes, strict=True
        )
        yield from self._compare_values(old_values, new_values, self.request)
        yield from self._compare_request_body()
        yield from self._compare_responses()
        yield from self._compare_rest("the operation", old.value, new.value, _OPERATION)
        yield from self._compare_rest("the path", old.rest, new.rest, {})

    def _compare_rest(self, label: str, old: dict[str, Any], new: dict[str, Any], judged: Judged) -> Iterator[Effect]:
        return compare_rest((old, new), self.name, label, self.reaches, judged, self.documents)

    def _judge(self, what: str, direction: Direction, *, narrows: bool = False, widens: bool = False) -> Effect:
        """Return the effect of a change that allows fewer values (`narrows`) or more (`widens`).

        Fewer break if the new version reads what the old one writes, as for a request. More break in the other
        direction.
        """
        if narrows if direction.is_new_reader else widens:
            return Effect("breaking", self.name, what, direction.reason, self.reaches)
        return Effect("harmless", self.name, what, reaches=self.reaches)

    def _report_missing(self, label: str) -> Effect:
        return Effect(
            "not_compared", self.name, f"{label} has another reference", "The target is missing", self.reaches
        )

    def _follow(self, old: Any, new: Any) -> tuple[dict[str, Any], dict[str, Any]]:
        return self.documents[0].follow_object(old), self.documents[1].follow_object(new)

    def _compare_values(self, old: _Values, new: _Values, direction: Direction) -> Iterator[Effect]:
        """Compare parameters, or the headers of a response."""
        for key, (label, _) in (old | new).items():
            before, after = self._follow(*(values.get(key, ("", None))[1] for values in (old, new)))
            is_required = after.get("required") is True
            if before.get("$ref") != after.get("$ref"):
                yield self._report_missing(label)
            elif key not in new:
                yield self._judge(f"{label} was removed", direction, narrows=True, widens=True)
            elif key not in old:
                what = f"{label} is new and required" if is_required else f"{label} is new"
                yield self._judge(what, direction, narrows=is_required)
            else:
                yield from self._compare_required(label, before, after, direction)
                yield from self._compare_serialization(label, before, after, direction)
                yield from self._compare_rest(label, before, after, _PARAMETER)
                if "content" in before and "content" in after:
                    yield from self._compare_content(label, before, after, direction)
                else:
                    old_schema, new_schema = map(_get_text_schema, (before, after), self.schemas.shapes, strict=True)
                    self.schemas.add(
                        old_schema, new_schema, replace(direction, is_text=True), self.name, label, self.reaches
                    )

    def _compare_required(
        self, label: str, old: dict[str, Any], new: dict[str, Any], direction: Direction
    ) -> Iterator[Effect]:
        was_required, is_required = old.get("required") is True, new.get("required") is True
        if was_required != is_required:
            what = f"{label} is now required" if is_required else f"{label} is no longer required"
            yield self._judge(what, direction, narrows=is_required, widens=was_required)

    def _compare_serialization(
        self, label: str, old: dict[str, Any], new: dict[str, Any], direction: Direction
    ) -> Iterator[Effect]:
        if _describe_style(old, is_composite=True) != _describe_style(new, is_composite=True):
            types = self.schemas.shapes[0].build([_get_schema(old)]).types
            before, after = (
                _describe_style(value, is_composite=bool(types & {"array", "object"})) for value in (old, new)
            )
            if before != after:
                what = f"{label} is now written as {after} instead of {before}"
                yield self._judge(what, direction, narrows=True, widens=True)
        for keyword, values in (("allowEmptyValue", "an empty value"), ("allowReserved", "reserved characters")):
            was_allowed, is_allowed = old.get(keyword) is True, new.get(keyword) is True
            if was_allowed != is_allowed:
                what = f"{label} {'now' if is_allowed else 'no longer'} allows {values}"
                yield self._judge(what, direction, narrows=was_allowed, widens=is_allowed)

    def _compare_request_body(self) -> Iterator[Effect]:
        old, new = self._follow(self.old.value.get("requestBody"), self.new.value.get("requestBody"))
        if old.get("$ref") != new.get("$ref"):
            yield self._report_missing("request body")
            return
        if old or not new.get("content"):
            yield from self._compare_required("request body", old, new, self.request)
        yield from self._compare_content("request body", old, new, self.request)
        if old and new:
            yield from self._compare_rest("request body", old, new, _BODY)

    def _compare_responses(self) -> Iterator[Effect]:
        before, after = self._follow(self.old.value.get("responses"), self.new.value.get("responses"))
        statuses = {status: object for status in before | after if status[:2] != "x-"}
        yield from self._compare_rest("the responses", before, after, statuses)
        old, new = _index_responses(before), _index_responses(after)
        for status in old | new:
            label = f"response {status}"
            old_status, new_status = (status if status in side else f"{status[:1]}XX" for side in (old, new))
            if (old_status in old) != (new_status in new) and status[:1] in ("4", "5"):
                responses = old.get(old_status, old.get("default")), new.get(new_status, new.get("default"))
                yield from self._compare_error_bodies(label, *self._follow(*responses))
            if new_status not in new:
                is_success = status[:1] in ("2", "3") or list(old) == ["default"]
                is_listed = status.endswith("XX") and any(other[:1] == status[:1] for other in new)
                is_relied_on = is_success and not is_listed
                yield self._judge(f"{label} was removed", self.response, narrows=is_relied_on, widens=is_relied_on)
            elif old_status not in old:
                yield self._judge(f"{label} is new", self.response)
            else:
                yield from self._compare_response(label, *self._follow(old[old_status], new[new_status]))

    def _compare_error_bodies(self, label: str, old: dict[str, Any], new: dict[str, Any]) -> Iterator[Effect]:
        """One of the two is the default response. Authors often list a status without repeating its body."""
        if old.get("content") and new.get("content"):
            yield from self._compare_content(f"body of {label}", old, new, self.response)

    def _compare_response(self, label: str, old: dict[str, Any], new: dict[str, Any]) -> Iterator[Effect]:
        if old.get("$ref") != new.get("$ref"):
            yield self._report_missing(label)
            return
        yield from self._compare_values(
            _index_headers(old, label, self.documents[0]), _index_headers(new, label, self.documents[1]), self.response
        )
        yield from self._compare_content(f"body of {label}", old, new, self.response)
        yield from self._compare_rest(label, old, new, _RESPONSE)

    def _is_encoded_alike(self, old: dict[str, Any], new: dict[str, Any]) -> bool:
        """Only the fields of a form that both versions have count."""
        if not any(keyword in media for keyword in _ENCODINGS for media in (old, new)):
            return True
        old_names, new_names = (
            shapes.build([_get_schema(media)]).properties.keys()
            for shapes, media in zip(self.schemas.shapes, (old, new), strict=True)
        )
        before, after = (_select_encodings(media, old_names ^ new_names) for media in (old, new))
        return is_same(before, after, self.documents)

    def _compare_content(
        self, label: str, old: dict[str, Any], new: dict[str, Any], direction: Direction
    ) -> Iterator[Effect]:
        before, after = _index_content(old), _index_content(new)
        if before and not after:
            yield self._judge(f"{label} was removed", direction, narrows=True, widens=True)
            return
        if after and not before:
            is_required = new.get("required") is True
            what = f"{label} is new and required" if is_required else f"{label} is new"
            yield self._judge(what, direction, narrows=is_required)
            return
        matches = {kind: _match_media_type(kind, after, direction) for kind in before}
        for kind, match in matches.items():
            if match is None:
                yield self._judge(f"{label} can no longer be {kind}", direction, narrows=True, widens=True)
                continue
            old_media, new_media = self._follow(before[kind], after[match])
            old_schema, new_schema = map(_get_body_schema, (old_media, new_media), self.schemas.shapes, strict=True)
            self.schemas.add(old_schema, new_schema, direction, self.name, label, self.reaches)
            yield from self._compare_rest(label, old_media, new_media, _MEDIA)
            if not self._is_encoded_alike(old_media, new_media):
                yield Effect("not_compared", self.name, f"{label} changed in encoding", NO_RULE, self.reaches)
        for kind in after:
            if kind not in before:
                yield self._judge(f"{label} can now also be {kind}", direction)


_Values = dict[tuple[str, str], tuple[str, Any]]
"""Parameters or headers with their labels, by location and name."""


def _reword_for_webhook(effect: Effect) -> Effect:
    """The API presents the credentials of a webhook, so its receivers are those that check them."""
    reason = "Receivers that check the old credentials refuse it" if effect.reason else ""
    return replace(effect, what="the credentials of webhooks changed", reason=reason)


def _index_parameters(operation: HttpOperation, document: Document) -> _Values:
    """Path parameters are matched by position, and headers without letter case."""
    placeholders = PLACEHOLDER.findall(operation.path) if not operation.is_webhook else []
    values: _Values = {
        ("path", str(index)): (f"path parameter {name}", {"in": "path", "required": True})
        for index, name in enumerate(placeholders)
    }
    for parameter in operation.parameters:
        location = str(parameter.get("in", ""))
        name = str(parameter.get("name", parameter.get("$ref", "")))
        if location == "path" and name in placeholders:
            document.mark_read(parameter)
            values[location, str(placeholders.index(name))] = f"path parameter {name}", parameter | {"required": True}
        elif location == "header" and name.lower() not in _IGNORED_HEADERS:
            values[location, name.lower()] = f"header {name}", parameter
        elif location != "header":
            values[location, name] = f"{location} parameter {name}".strip(), parameter
        else:
            document.mark_settled(parameter)
    return values


def _spread_objects(values: _Values, other_values: _Values, shapes: Shapes) -> _Values:
    """An exploded object in a query is sent as one parameter for each field. Its own name isn't sent."""
    spread_values = dict(values)
    for key, (_, parameter) in values.items():
        is_exploded = _describe_style(parameter, is_composite=True) == "form (exploded)"
        if key in other_values or key[0] != "query" or not is_exploded:
            continue
        shape = shapes.build([_get_schema(parameter)])
        is_plain = set(filter(has_effect, shape.keywords)) <= {"type", "properties", "required"}
        if not is_plain or not shape.properties or any(("query", name) in spread_values for name in shape.properties):
            continue
        del spread_values[key]
        for name, schemas in shape.properties.items():
            # Who sends one field of an optional object has to send its required ones.
            is_sent = parameter.get("required") is True or any(
                ("query", other) in other_values for other in shape.properties
            )
            field = parameter | {"schema": {"allOf": schemas}, "required": is_sent and name in shape.required_names}
            spread_values["query", name] = f"query parameter {name}", field
    return spread_values


def _select_encodings(media: dict[str, Any], ignored_names: set[str]) -> dict[str, Any]:
    by_name = {name: value for name, value in as_dict(media.get("encoding")).items() if name not in ignored_names}
    return {keyword: media.get(keyword) for keyword in _ENCODINGS} | {"encoding": by_name}


def _index_headers(response: dict[str, Any], label: str, document: Document) -> _Values:
    headers = as_dict(response.get("headers"))
    document.mark_settled(*(header for name, header in headers.items() if name.lower() == "content-type"))
    return {
        ("header", name.lower()): (f"header {name} of {label}", header)
        for name, header in headers.items()
        if name.lower() != "content-type"
    }


def _index_responses(responses: dict[str, Any]) -> dict[str, Any]:
    return {status.replace("x", "X"): response for status, response in responses.items() if status[:2] != "x-"}


def _index_content(holder: dict[str, Any]) -> dict[str, Any]:
    return {normalize_media_type(kind): media for kind, media in as_dict(holder.get("content")).items()}


def _match_media_type(kind: str, offered: dict[str, Any], direction: Direction) -> str | None:
    """Return the new media type that serves those who use an old one."""
    plain = kind.partition(";")[0]
    wider: tuple[str, ...] = (plain, f"{plain.partition('/')[0]}/*", "*/*") if direction.is_new_reader else ()
    for candidate in (kind, *wider):
        if candidate in offered:
            return candidate
    if direction.is_new_reader:
        return None
    prefix = plain.removesuffix("*").removesuffix("*/") if plain.endswith("*") else f"{kind};"
    suffix = f"+{plain.partition('/')[2]}"
    narrower = (other for other in offered if other.startswith(prefix) or other.endswith(suffix))
    return next((other for other in narrower if "charset=" not in other or "*" in kind), None)


def _get_schema(holder: dict[str, Any]) -> Any:
    if "itemSchema" in holder:
        return {"type": "array", "items": holder["itemSchema"], "allOf": [holder.get("schema", True)]}
    for media in as_dict(holder.get("content")).values():
        return as_dict(media).get("schema", True)
    return holder.get("schema", True)


def _get_text_schema(parameter: dict[str, Any], shapes: Shapes) -> Any:
    """A parameter or header without a type is text."""
    schema = _get_schema(parameter)
    shape = shapes.build([schema])
    return {"allOf": [schema, _TEXT]} if shape.implied_types == TYPES and not shape.is_choice else schema


def _get_body_schema(media: dict[str, Any], shapes: Shapes) -> Any:
    """OpenAPI 3.1 leaves out the schema of a body that is a file."""
    schema = _get_schema(media)
    keywords = shapes.build([schema]).keywords
    is_file = keywords.get("contentMediaType") == ["application/octet-stream"]
    return True if is_file and set(filter(has_effect, keywords)) <= {"type", "contentMediaType"} else schema


def _describe_style(parameter: dict[str, Any], *, is_composite: bool) -> str:
    if "content" in parameter:
        return next(iter(as_dict(parameter["content"])), "content")
    style = str(parameter.get("style") or ("form" if parameter.get("in") in ("query", "cookie") else "simple"))
    is_exploded = parameter.get("explode", style == "form") is True
    return f"{style} (exploded)" if is_exploded and is_composite else style
