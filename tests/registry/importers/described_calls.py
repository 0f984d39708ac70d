"""API descriptions with reads and writes."""

FLOW = {"tokenUrl": "https://auth.example.com/token", "scopes": {"read": "", "write": "", "admin": ""}}
SCHEMES = {
    "oauth": {"type": "oauth2", "flows": {"clientCredentials": FLOW}},
    "key": {"type": "apiKey", "in": "header", "name": "X-Key"},
    "token": {"type": "apiKey", "in": "query", "name": "token"},
    "digest": {"type": "http", "scheme": "digest"},
}
READ, WRITE = {"oauth": ["read"]}, {"oauth": ["write"]}
KEY: dict[str, list[str]] = {"key": []}


def describe_calls(paths, **fields):
    components = {"securitySchemes": SCHEMES}
    return {"openapi": "3.1.0", "info": {"title": "Slots"}, "paths": paths, "components": components} | fields


def describe_place(reference, **name):
    definitions = {"place": {"type": "integer"} | name}
    properties = {"place": {"$ref": reference}}
    return {"$id": "file://slot.json", "type": "object", "properties": properties, "definitions": definitions}
