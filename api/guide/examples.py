"""Adds whole requests with their real answers to the API description.

Both are stored by operation ID. A request's `as` names who sends it.
"""

import functools
import json
import shlex
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import yaml

ANSWERS_FILE = Path(__file__).with_name("answers.json")
JSON = "application/json"
MAX_BODY_LINE_LENGTH = 80


@functools.cache
def load_requests() -> dict[str, dict[str, Any]]:
    return dict(yaml.safe_load(Path(__file__).with_name("examples.yaml").read_text("utf-8")))


@functools.cache
def load_answers() -> dict[str, dict[str, Any]]:
    return dict(json.loads(ANSWERS_FILE.read_text("utf-8")))


def add_example(method: str, path: str, operation: dict[str, Any]) -> None:
    request = load_requests().get(operation["operationId"])
    if request is None:
        return
    arguments = request.get("path", {}) | request.get("query", {})
    parameters = {parameter["name"]: parameter for parameter in operation.get("parameters", ())}
    for name, argument in arguments.items():
        parameters[name]["example"] = argument
    if "body" in request:
        operation["requestBody"]["content"][JSON]["example"] = request["body"]
    if answer := load_answers().get(operation["operationId"]):
        operation["responses"][str(answer["status"])]["content"][JSON]["example"] = answer["body"]
    command = _format_curl(method, path, request, needs_etag="If-Match" in parameters)
    operation["x-codeSamples"] = [{"lang": "Shell", "label": "curl", "source": command}]


def _format_curl(method: str, path: str, request: dict[str, Any], *, needs_etag: bool) -> str:
    url = "$REGISTRY_URL" + path.format(**request.get("path", {}))
    if "query" in request:
        url += f"?{urlencode(request['query'])}"
    lines = [f'curl -i "{url}"' if method == "get" else f'curl -i -X {method.upper()} "{url}"']
    if request["as"] == "service":
        lines.append('-H "Authorization: Bearer $SERVICE_TOKEN"')
    elif request["as"] != "anyone":
        lines.append('-H "Authorization: Bearer $TOKEN"')
    if needs_etag:
        lines.append('-H "If-Match: $ETAG"')
    if "body" in request:
        body = json.dumps(request["body"])
        if len(body) > MAX_BODY_LINE_LENGTH:
            body = json.dumps(request["body"], indent=2).replace("\n", "\n  ")
        lines += [f'-H "Content-Type: {JSON}"', f"-d {shlex.quote(body)}"]
    return " \\\n  ".join(lines)
