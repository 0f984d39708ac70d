"""Request bodies of limited size, and JSON and YAML renderers."""

import json
import re
from collections.abc import Mapping
from types import UnionType
from typing import Any, Literal, Union, get_args, get_origin

import yaml
from django.core.exceptions import RequestDataTooBig
from django.http import HttpRequest
from pydantic import BaseModel, ValidationError
from rest_framework.renderers import BaseRenderer, JSONRenderer
from rest_framework.request import Request

from api.problems import ApiError
from registry.design.definitions.files import find_codec
from registry.design.phrases import lower_first
from registry.design.record.characters import escape_hidden, is_plain
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.untrusted import parse_untrusted
from registry.support import null_collections
from registry.support.shortening import shorten

Format = Literal["json", "yaml"]
MAX_BODY_SIZE = 2_000_000
ENCODINGS = re.compile(
    r"utf-8|utf-16(?:-[bl]e)?|ascii|iso8859-\d+|cp125\d|koi8-r|shift_jis|cp932|euc_(?:jp|kr)|gb\w+|big5"
)
"""Supported text encodings, by their Python codec names."""
JSON: Mapping[str, Format] = {"application/json": "json"}
JSON_OR_YAML: Mapping[str, Format] = {**JSON, "application/yaml": "yaml", "application/x-yaml": "yaml"}


def parse_object(
    request: Request, types: Mapping[str, Format] = JSON, *, max_size: int = MAX_BODY_SIZE
) -> dict[str, Any]:
    """Return the object in the body. Refuse other media types, too large bodies, unreadable text and other
    JSON values.
    """
    http_request: HttpRequest = request._request
    format = types.get(http_request.content_type or "")  # noqa: A001
    if format is None:
        raise ApiError("unsupported-type", fix=f"Set the header Content-Type to {' or '.join(list(types)[:2])}.")
    try:
        parsed = parse_untrusted(
            to_utf8(http_request, read_content(http_request, max_size)), format, max_bytes=max_size
        )
    except InvalidRecord as error:
        raise ApiError("malformed", "The body cannot be read.", errors=error.problems) from None
    if not isinstance(parsed, dict):
        raise ApiError("malformed", "The body is not an object.", fix='Send named fields, as in {"overview": {…}}.')
    return parsed


def parse_body[Shape: BaseModel](request: Request, shape: type[Shape], *, max_size: int = MAX_BODY_SIZE) -> Shape:
    """Return the body as `shape`. Refuse invalid values, with an error for each field."""
    required = [name for name, field in shape.model_fields.items() if field.is_required()]
    if required and not _has_body(request) and request._request.content_type not in JSON:
        fix = f"Send a body with {', '.join(required)}, and set the header Content-Type to application/json."
        raise ApiError("unsupported-type", fix=fix)
    fields = parse_object(request, max_size=max_size) if required or _has_body(request) else {}
    try:
        return null_collections.validate(shape, fields)
    except ValidationError as error:
        details = error.errors(include_url=False, include_input=False, include_context=False)
        problems = [
            Problem(".".join(map(str, detail["loc"])), lower_first(detail["msg"]), _suggest_fix(shape, detail["loc"]))
            for detail in shorten(details, 100, "errors")
        ]
        raise ApiError("invalid", errors=problems) from None


def _has_body(request: Request) -> bool:
    return "Transfer-Encoding" in request.headers or request.headers.get("Content-Length", "") not in ("", "0")


def _suggest_fix(shape: type[BaseModel], location: tuple[int | str, ...]) -> str:
    """Describe the innermost field on the way to the error, or list the fields beside an unknown one."""
    fix = f"Valid values: {', '.join(shape.model_fields)}."
    annotation: Any = shape
    for step in location:
        if get_origin(annotation) in (Union, UnionType):
            annotation = get_args(annotation)[0]
        if get_origin(annotation) in (dict, list):
            annotation = get_args(annotation)[-1]
        elif fields := getattr(annotation, "model_fields", None):
            if step not in fields:
                return f"Valid values: {', '.join(fields)}."
            field = fields[step]
            annotation = field.annotation
            fix = " ".join(f"Send `{step}`. {field.description or ''}".split())
            if field.examples:
                fix += f" Example: {json.dumps(field.examples[0])}"
    return fix


def read_content(request: HttpRequest, max_size: int = MAX_BODY_SIZE) -> bytes:
    """Return the body's bytes. Refuse a body that is too large."""
    try:
        # Django's own limit applies to `body`, but not to `read`.
        body = request.body if max_size <= MAX_BODY_SIZE else request.read(max_size + 1)
    except RequestDataTooBig:
        # A stand-in that is too large, so that it is refused below.
        body = b" " * (MAX_BODY_SIZE + 1)
    if len(body) > max_size:
        fix = "" if max_size == MAX_BODY_SIZE else "Leave out what is not needed."
        raise ApiError("too-large", f"The body is larger than {max_size:,} bytes.", fix=fix)
    return body


def read_charset(request: HttpRequest) -> str:
    """Return Python's name for the encoding in the Content-Type. Refuse unsupported encodings."""
    charset = (request.content_params or {}).get("charset", "utf-8")
    codec = find_codec(charset)
    if not ENCODINGS.fullmatch(codec):
        raise ApiError("unsupported-type", f"{charset[:40]!r} is not a supported encoding.", fix="Send UTF-8.")
    return codec


def to_utf8(request: HttpRequest, body: bytes) -> bytes:
    """Return the body in UTF-8, converted from the encoding in its Content-Type."""
    codec = read_charset(request)
    try:
        return body if codec == "utf-8" else body.decode(codec).encode()
    except UnicodeError:
        raise ApiError("malformed", f"The body is not {codec} text, as its Content-Type says.") from None


class VisibleJson(JSONRenderer):
    """Renders JSON with invisible characters as escapes. The data is the same."""

    def render(self, data: Any, *about: Any, **more: Any) -> bytes:
        rendered: bytes = super().render(data, *about, **more)
        return rendered if rendered.isascii() else escape_hidden(rendered.decode()).encode()


class YamlRenderer(BaseRenderer):
    """Renders a document as YAML, for users who keep their design records in files."""

    media_type = "application/yaml"
    format = "yaml"
    charset = "utf-8"

    def render(self, data: Any, accepted_media_type: str | None = None, renderer_context: Any = None) -> bytes:
        return escape_hidden(yaml.dump(data, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=100)).encode()


class _Dumper(yaml.SafeDumper):
    """Quotes text with invisible characters, because YAML only supports escapes in quoted text."""


def _represent_text(dumper: _Dumper, text: str) -> yaml.ScalarNode:
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=None if is_plain(text) else '"')


_Dumper.add_representer(str, _represent_text)
