"""Small API descriptions."""


def build_api(paths, **fields):
    return {"openapi": "3.1.0", "info": {"title": "Shop", "version": "1"}, "paths": paths, **fields}


def build_get(schema, **fields):
    return {"get": {"responses": {"200": {"content": {"application/json": {"schema": schema}}}}, **fields}}


INFO = {"title": "Vans", "version": "1"}


def describe_call(*urls, kind="integer", media_type="application/json", errors=None):
    responses = {"200": {"content": {media_type: {"schema": {"type": "object"}}}}} | (errors or {})
    operation = {"parameters": [{"name": "n", "in": "query", "schema": {"type": kind}}], "responses": responses}
    servers = [{"url": url} for url in urls]
    return {"openapi": "3.0.3", "info": INFO, "servers": servers, "paths": {"/vans": {"get": operation}}}


BASIC = {"security": [{"a": []}], "components": {"securitySchemes": {"a": {"type": "http", "scheme": "basic"}}}}
