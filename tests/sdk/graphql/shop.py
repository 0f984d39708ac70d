"""A GraphQL server that counts what it runs, and a record for it in which everything else says "safe to repeat"."""

import json
from collections import Counter
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from graphql import build_schema, graphql_sync
from sdk_contract.serving import Handler, Serving

from registry.delivery.document import compile_settings
from registry.design.record import DesignRecord
from registry.design.record.documents import parse

SCHEMA = "type Query { payment: Int! dailyReport: Int! outage: Int! } type Mutation { pay: Int! }"
RETRY = {"max_retries": 1, "retry_on_statuses": [500, 503], "strategy": "fixed", "base_delay_ms": 1}
CONTRACT: dict[str, Any] = {
    "name": "payments-api",
    "protocol": "graphql",
    "retries_only_queries": True,
    "idempotent": True,
    "idempotent_by_nature": True,
    "idempotency_header": "Idempotency-Key",
    "definition": {"graphql": SCHEMA + " query Overview { payment dailyReport }"},
    "policy": {
        "retry": RETRY,
        "timeouts": {"read_ms": 20_000},
        "operations": [
            {"operation": "daily-report", "path": "/graphql", "idempotent": True, "retry": {"max_retries": 2}},
            {"operation": "overview", "idempotent": False},
            {"operation": "pay", "idempotent": True},
        ],
    },
}


def build_record(**changes: object) -> DesignRecord:
    return parse({"contracts": [CONTRACT | changes]})


def build_settings(**changes: object) -> dict[str, Any]:
    return compile_settings(build_record(**changes), "production")


class Shop(Serving):
    """Its gateway answers 503 after each work that has succeeded. A failed resolver gives 200, as usual."""

    def __init__(self) -> None:
        super().__init__(0)
        self.runs: Counter[str] = Counter()

    def answer(self, request: Handler) -> None:
        body = request.read_body()
        fields = json.loads(body) if body else dict(parse_qsl(urlsplit(request.path).query))
        execution = graphql_sync(
            build_schema(SCHEMA), fields["query"], operation_name=fields.get("operationName"), field_resolver=self._run
        )
        if execution.errors:
            request.send(200, json.dumps(execution.formatted).encode(), {"Content-Type": "application/json"})
        else:
            request.send(503)

    def _run(self, root: object, field: Any) -> int:
        self.runs[field.field_name] += 1
        if field.field_name == "outage":
            raise ConnectionError("the database is down")
        return 1
