"""How an SDK tells queries from mutations, and reads errors. The harness names the clients to try."""

import base64
import gzip
import itertools
import json
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote, urlencode

from ..bench import PATIENCE_S, Bench, case, case_per_variant
from ..provider import Reply

MAX_REQUEST_BYTES = 65_536
QUERY, MUTATION = "{ payment }", "mutation { pay }"
UNLISTED_MUTATION = "mutation { cancel }"
BOTH = "query Read { payment } mutation Write { pay }"
HASH = {"persistedQuery": {"version": 1, "sha256Hash": "ab" * 32}}
ERRORS = b'{"errors": [{"message": "down"}]}'
DATA = b'{"data": {"payment": "paid"}}'


def build_retry(max_retries: int) -> dict[str, Any]:
    return {"max_retries": max_retries, "retry_on_statuses": [503], "delays_ms": [0]}


PLAIN = {"protocol": "graphql", "retry": build_retry(1), "timeouts": {"total_ms": 20_000}}
REST = PLAIN | {"protocol": "rest"}
WITH_KEY = PLAIN | {"idempotency_header": "Idempotency-Key"}
OPERATIONS = [
    {"type": "query", "root_field": "report", "retry": build_retry(2)},
    {"type": "query", "operation_name": "Pasted", "retry": build_retry(3)},
    {"type": "query", "root_field": "ticket", "idempotent": False, "retry": build_retry(2)},
    {"root_field": "pay", "operation_name": "Write", "idempotent": True, "retry": build_retry(2)},
    {"type": "mutation", "root_field": "refund", "idempotent": False, "retry": build_retry(2)},
]
WITH_OPERATIONS = PLAIN | {"idempotent": False, "graphql": {"operations": OPERATIONS}}
NEVER_MUTATIONS = {"graphql": {"retries_only_queries": True, "operations": OPERATIONS}}


def sign_path(**settings: object) -> dict[str, Any]:
    operation = {"path": "/graphql", "retry": build_retry(4), "timeouts": {"total_ms": 20_000}}
    return {"operations": [operation | settings]}


@dataclass(frozen=True)
class Request:
    body: bytes = b""
    method: str = "POST"
    parameters: str = ""


def post(query: object, **fields: object) -> Request:
    return Request(json.dumps({"query": query, **fields}).encode())


def get(**parameters: str) -> Request:
    return Request(method="GET", parameters=urlencode(parameters, quote_via=quote))


def batch(*queries: str) -> Request:
    return Request(json.dumps([{"query": query} for query in queries]).encode())


def pad_query(size: int) -> Request:
    template = '{ payment(id: "%s") }'
    return post(template % ("x" * (size - len(post(template % "").body))))


TRANSPORTED = {
    "a query": (post(QUERY), 2),
    "a mutation": (post(MUTATION), 1),
    "a query with settings": (post("{ report }"), 3),
    "a query by GET": (get(query="{ report }"), 3),
    "a mutation by GET": (get(query=MUTATION), 1),
    "another operation in the URL": (Request(post(BOTH, operationName="Read").body, "POST", "operationName=Write"), 1),
    "a compressed query": (Request(gzip.compress(post(QUERY).body)), 1),
    "the largest query": (pad_query(MAX_REQUEST_BYTES), 2),
    "a larger query": (pad_query(MAX_REQUEST_BYTES + 1), 1),
}
"""Requests that each client shows the SDK in its own way, and how often the provider must get them."""
READ = {
    "a subscription": (post("subscription { payment }"), 1),
    "the query of two": (post(BOTH, operationName="Read"), 2),
    "the mutation of two": (post(BOTH, operationName="Write"), 1),
    "neither of two": (post(BOTH), 1),
    "two of one name": (post("query A { payment } mutation A { pay }", operationName="A"), 1),
    "no name": (post(QUERY, operationName=None, variables={"query": MUTATION}), 2),
    "a name that is no text": (post(QUERY, operationName=0), 1),
    "a pasted query": (post("query Pasted { report payment }"), 4),
    "a mutation under its name": (post("mutation Pasted { report }"), 1),
    "a query named like a field": (post("query report { report: payment }"), 2),
    "a field that is never repeated": (post("{ payment ticket }"), 1),
    "fragments in a circle": (post("{ ...A } fragment A on Query { report ...A }"), 3),
    "a long block string": (post('{ payment(id: """' + 'x\\"""' * 5_000 + '""") }'), 2),
    "an open brace": (post("{ payment"), 1),
    "an open parenthesis": (post("{ payment } ("), 1),
    "an open string": (post('{ payment(id: """a\\""") }'), 1),
    "a doubtful end of a comment": (post("#\u2028mutation\n{ payment }"), 1),
    "a schema": (post("type Query { payment }"), 1),
    "a batch of queries": (batch(QUERY, "{ report }"), 2),
    "a batch with a mutation": (batch(QUERY, MUTATION), 1),
    "an empty batch": (batch(), 1),
    "a bare hash": (post(None, extensions=HASH, operationName="Pasted"), 1),
    "a bare hash by GET": (get(extensions=json.dumps(HASH)), 1),
    "a hash with its query": (post(QUERY, extensions=HASH), 2),
    "the ID of a stored document": (post(QUERY, documentId="7"), 1),
    "the same name in the URL": (Request(post(BOTH, operationName="Read").body, "POST", "operationName=Read&key=1"), 2),
    "a repeated parameter": (Request(b"", "GET", f"query={quote(MUTATION)}&query={quote(QUERY)}"), 1),
    "a repeated key": (Request(b'{"query": "mutation { pay }", ' + post(QUERY).body[1:]), 1),
    "a repeated name": (Request(b'{"operationName": "Write", ' + post(BOTH, operationName="Read").body[1:]), 1),
    "a repeated key in another spelling": (Request(b'{"query": "mutation { pay }", "quer\\u0079": "{ payment }"}'), 1),
    "a key in capitals": (post(QUERY, Query=MUTATION), 1),
    "two bodies": (Request(post(QUERY).body + post(MUTATION).body), 1),
    "deep brackets": (Request(b"[" * 20_000), 1),
    "a form": (Request(b'--b\r\nContent-Disposition: form-data; name="operations"\r\n\r\n' + post(QUERY).body), 1),
    "another method": (Request(post(QUERY).body, "PUT"), 1),
}
KINDS = {
    "a query": post(QUERY),
    "a mutation": post(UNLISTED_MUTATION),
    "a mutation by GET": get(query=MUTATION),
    "a request that can't be read": post(None, extensions=HASH),
    "a query with settings": post("{ report }"),
    "a mutation with settings": post("mutation Write { pay }"),
    "a mutation that is not idempotent": post("mutation { refund }"),
    "a batch with that mutation": batch(MUTATION, "mutation { refund }"),
}
ATTEMPTS: dict[str, tuple[dict[str, Any], tuple[int, ...]]] = {
    "no key": (PLAIN, (2, 1, 1, 1, 2, 1, 1, 1)),
    "an idempotent contract": (PLAIN | {"idempotent": True}, (2, 1, 1, 1, 2, 1, 1, 1)),
    "an idempotent path": (PLAIN | sign_path(idempotent=True), (5, 1, 1, 1, 5, 1, 1, 1)),
    "a key": (WITH_KEY, (2, 2, 1, 2, 2, 2, 2, 2)),
    "a key and a path": (WITH_KEY | sign_path(), (5, 5, 1, 5, 5, 5, 5, 5)),
    "a key and a path that is not idempotent": (WITH_KEY | sign_path(idempotent=False), (1, 1, 1, 1, 1, 1, 1, 1)),
    "a key and operations": (WITH_KEY | {"graphql": {"operations": OPERATIONS}}, (2, 2, 1, 2, 3, 3, 1, 1)),
    "a key, operations and a path": (
        WITH_KEY | {"graphql": {"retries_only_queries": False, "operations": OPERATIONS}} | sign_path(),
        (5, 5, 1, 5, 3, 3, 1, 1),
    ),
    "a key in a contract that is not idempotent": (WITH_KEY | WITH_OPERATIONS, (2, 1, 1, 1, 3, 1, 1, 1)),
    "an idempotent path in such a contract": (
        WITH_KEY | {"idempotent": False} | sign_path(idempotent=True),
        (5, 1, 1, 1, 5, 1, 1, 1),
    ),
    "a key and never mutations": (WITH_KEY | NEVER_MUTATIONS, (2, 1, 1, 1, 3, 1, 1, 1)),
    "never mutations under another protocol": (REST | NEVER_MUTATIONS, (2, 1, 1, 1, 3, 1, 1, 1)),
}
"""What is signed, and how often the provider must then get each of `KINDS`."""
FAILED_ANSWERS = (
    ERRORS,
    b'{"data": null, "errors": [{"message": "%s"}]}' % (b"x" * 300_000),
    b"[%s]" % ERRORS,
    b'{"data": {"payment": null}, "errors": [{"message": "getaddrinfo ENOTFOUND db"}]}',
    b'{"data": {"__typename": "Query", "payment": null}, "errors": [{"message": "no"}]}',
    b'{"data": null, "errors": [{"message": "getaddrinfo ENOTFOUND db"}]}',
    b'{"data": null, "errors": [{"extensions": {"code": "CARD_DECLINED"}}]}',
)
OTHER_ANSWERS = (
    DATA,
    b'{"data": {"report": "%s"}}' % (b"x" * 300_000),
    b'{"errors": [{"message": "no"}], "data": {"payment": null, "count": 0}}',
    b'{"data": {"payment": null}}',
    b'{"data": {"payment": null}, "errors": [{"type": "NOT_FOUND"}]}',
    b'{"data": {"pay": null}, "errors": [{"extensions": {"code": "BAD_USER_INPUT"}}]}',
    b'{"data": null, "errors": [{"extensions": {"code": "NOT_FOUND"}}]}',
    b'{"errors": [{"message": "no", "extensions": {"code": "not-found"}}]}',
    b'[%s, {"errors": [{"extensions": {"code": "BAD_USER_INPUT"}}], "data": null}]' % ERRORS,
    b'{"errors": [{"message": "PersistedQueryNotFound"}]}',
    b'{"errors": []}',
    b"[%s, %s]" % (ERRORS, DATA),
    b"<html>",
    b"",
)
CODES = ["CARD_DECLINED", "4001", "E"]
WITH_CODES = PLAIN | {"graphql": {"retries_only_queries": False, "caller_error_codes": CODES}}
CALLERS_ERRORS: tuple[object, ...] = (
    {"message": "no", "extensions": {"code": "CARD_DECLINED"}},
    {"type": "CARD_DECLINED"},
    {"extensions": {"code": 4001}},
    {"extensions": {"code": "NOT_FOUND"}},
)
OTHER_ERRORS: tuple[object, ...] = (
    {"extensions": {"code": "THROTTLED"}},
    {"extensions": {"code": "card_declined"}},
    {"message": "CARD_DECLINED can't be stored", "path": ["CARD_DECLINED"]},
    {"extensions": ["CARD_DECLINED"]},
    ["CARD_DECLINED"],
    "E",
    None,
)


def build_answers(error: object) -> list[bytes]:
    """A field that can't be null makes all of `data` null, and a request that wasn't run has none."""
    shapes: list[dict[str, Any]] = [{"data": {"payment": None}}, {"data": None}, {}]
    return [json.dumps(shape | {"errors": [error]}).encode() for shape in shapes]


@dataclass(frozen=True)
class Client:
    bench: Bench
    name: str

    def send(self, request: Request, reply: Reply, **details: Any) -> dict[str, Any]:
        provider = self.bench.provider
        provider.forget()
        provider.default_reply = reply
        url = f"{provider.url}/graphql?{request.parameters}".removesuffix("?")
        body = base64.b64encode(request.body).decode()
        return self.bench.harness.query("send", client=self.name, method=request.method, url=url, body=body, **details)

    def count_attempts(self, request: Request, **details: Any) -> int:
        assert self.send(request, Reply(503), **details).get("status") == 503, self.name
        assert {received.body for received in self.bench.provider.seen} == {request.body}, self.name
        return len(self.bench.provider.seen)

    def require_attempts(self, requests: dict[str, tuple[Request, int]]) -> None:
        for subject, (request, expected) in requests.items():
            attempts = self.count_attempts(request)
            assert attempts == expected, f"{self.name} sent {attempts} times: {subject}"

    def require_unchanged(self, body: bytes, drip_s: float = 0) -> None:
        answer = self.send(post(QUERY), Reply(body=body, drip_s=drip_s))
        assert answer == {"status": 200, "body": body.decode()}, f"{self.name}, {body[:50]!r}: {str(answer)[:300]}"
        assert len(self.bench.provider.seen) == 1, self.name


def start_clients(bench: Bench, contract: dict[str, Any] = WITH_OPERATIONS) -> list[Client]:
    bench.publish(1, contract=contract)
    bench.start(wait_s=PATIENCE_S)
    return [Client(bench, name) for name in bench.harness.query("clients")["names"]]


@case("graphql", "graphql")
def only_what_is_certainly_a_query_is_repeated(bench: Bench) -> None:
    clients = start_clients(bench)
    clients[0].require_attempts(READ)
    assert clients[0].count_attempts(post(QUERY), streams_request=True) == 1
    for client in clients:
        client.require_attempts(TRANSPORTED)


@case("graphql", "graphql")
def errors_without_data_are_a_failed_call(bench: Bench) -> None:
    clients = start_clients(bench)
    for client in clients:
        for body in FAILED_ANSWERS:
            client.require_unchanged(body)
        client.require_unchanged(ERRORS, drip_s=0.001)
        client.send(post(MUTATION), Reply(headers={"Content-Encoding": "gzip"}, body=gzip.compress(ERRORS)))
    counters = bench.stop_and_read_counters()
    assert counters["calls"] == counters["failures"] == len(clients) * (len(FAILED_ANSWERS) + 2), counters
    assert "graphql" in bench.registry.features.split(", ")


@case("graphql", "graphql")
def other_graphql_answers_are_no_failure(bench: Bench) -> None:
    clients = start_clients(bench)
    for client in clients:
        for body in OTHER_ANSWERS:
            client.require_unchanged(body)
        client.require_unchanged(DATA, drip_s=0.001)
    counters = bench.stop_and_read_counters()
    assert (counters["calls"], counters["failures"]) == (len(clients) * (len(OTHER_ANSWERS) + 1), 0), counters


@case("graphql", "graphql")
def errors_without_data_open_the_breaker(bench: Bench) -> None:
    breaker = {"consecutive_failures": len(bench.harness.query("clients")["names"]), "open_seconds": 60}
    for client in start_clients(bench, WITH_OPERATIONS | {"circuit_breaker": breaker}):
        client.require_unchanged(ERRORS)
    assert bench.call()["error"] == "circuit_open"


@case("graphql", "graphql", "graphql-codes")
def a_callers_mistake_opens_no_breaker(bench: Bench) -> None:
    breaker = {"consecutive_failures": 1, "open_seconds": 60}
    clients = start_clients(bench, WITH_CODES | {"circuit_breaker": breaker})
    for client, error in itertools.product(clients, CALLERS_ERRORS):
        for body in build_answers(error):
            client.require_unchanged(body)
    assert bench.stop_and_read_counters()["failures"] == 0
    assert "graphql-codes" in bench.registry.features.split(", ")


@case("graphql", "graphql", "graphql-codes")
def only_the_served_codes_are_a_callers_mistake(bench: Bench) -> None:
    clients = start_clients(bench, WITH_CODES)
    for error in OTHER_ERRORS:
        for body in build_answers(error):
            clients[0].require_unchanged(body)
    bench.change(2, contract=WITH_OPERATIONS)
    for client in clients:
        client.require_unchanged(build_answers(CALLERS_ERRORS[0])[0])
    counters = bench.stop_and_read_counters()
    assert counters["calls"] == counters["failures"] == 3 * len(OTHER_ERRORS) + len(clients), counters


@case("graphql", "graphql")
def a_graphql_answer_that_stalls_is_an_error(bench: Bench) -> None:
    clients = start_clients(bench, WITH_OPERATIONS | {"timeouts": {"total_ms": 800}})
    for client in clients:
        assert "error" in client.send(post(QUERY), Reply(body=ERRORS, drip_s=2)), client.name
    assert bench.stop_and_read_counters()["failures"] == len(clients), bench.get_last_report()["counters"]


@case("graphql", "graphql")
def a_graphql_answer_that_breaks_off_ends_as_without_reading(bench: Bench) -> None:
    """Most clients raise an error. Java's HttpURLConnection returns what has arrived."""
    replies = [Reply(body=body, truncate=True) for body in (ERRORS, DATA)]
    calls = list(itertools.product(start_clients(bench, REST), replies))
    bodies = [client.send(post(QUERY), reply).get("body") for client, reply in calls]
    bench.change(2, contract=WITH_OPERATIONS)
    for (client, reply), body in zip(calls, bodies, strict=True):
        assert client.send(post(QUERY), reply).get("body") == body, client.name


@case_per_variant("graphql", ("application/json", "multipart/mixed"), "graphql")
def a_graphql_stream_is_not_held_back(bench: Bench, content_type: str) -> None:
    """The whole body would take longer than the total time."""
    body = (DATA if content_type == "application/json" else ERRORS) + b" " * 30_000
    reply = Reply(headers={"Content-Type": content_type}, body=body, drip_s=0.001)
    for client in start_clients(bench):
        if client.name.endswith("stream"):
            answer = client.send(post(QUERY), reply, reads_one_part=True)
            assert answer.get("body", "").startswith("{"), (client.name, answer)


@case("graphql", "graphql")
def another_protocol_is_not_read_as_graphql(bench: Bench) -> None:
    for client in start_clients(bench, REST):
        client.require_attempts({"POST": (post(QUERY), 1), "GET": (get(query=MUTATION), 2)})
        client.require_unchanged(ERRORS)
    counters = bench.stop_and_read_counters()
    assert 3 * counters["failures"] == 2 * counters["calls"], counters


@case("graphql", "graphql")
def the_protocol_is_enough_to_read_graphql(bench: Bench) -> None:
    for client in start_clients(bench, PLAIN):
        client.require_attempts({"a query": (post(QUERY), 2), "a mutation by GET": (get(query=MUTATION), 1)})
        client.require_unchanged(ERRORS)
    counters = bench.stop_and_read_counters()
    assert counters["failures"] == counters["calls"], counters
    assert "graphql-always" in bench.registry.features.split(", ")


@case_per_variant("graphql", ATTEMPTS, "graphql")
def a_mutation_is_only_repeated_with_a_key(bench: Bench, signed: str) -> None:
    contract, attempts = ATTEMPTS[signed]
    client = start_clients(bench, contract)[0]
    requests = zip(KINDS.values(), attempts, strict=True)
    client.require_attempts(dict(zip(KINDS, requests, strict=True)))


@case("graphql", "graphql")
def each_attempt_of_a_mutation_has_the_same_key(bench: Bench) -> None:
    for client in start_clients(bench, WITH_KEY):
        assert client.count_attempts(post(MUTATION)) == 2, client.name
        first, second = (request.headers.get("idempotency-key") for request in bench.provider.seen)
        assert first and first == second, client.name


@case("graphql", "graphql")
def a_mutation_that_is_never_repeated_keeps_its_key(bench: Bench) -> None:
    assert start_clients(bench, WITH_KEY | NEVER_MUTATIONS)[0].count_attempts(post(MUTATION)) == 1
    assert bench.provider.seen[0].headers.get("idempotency-key")


@case("graphql", "graphql")
def a_mutation_is_repeated_if_the_provider_did_nothing(bench: Bench) -> None:
    retry = build_retry(1) | {"retry_on_statuses": [429]}
    start_clients(bench, PLAIN | {"retry": retry})[0].send(post(MUTATION), Reply(429))
    assert len(bench.provider.seen) == 2


@case("graphql", "graphql")
def the_timeouts_of_a_path_apply_unless_a_graphql_operation_matches(bench: Bench) -> None:
    client = start_clients(bench, WITH_OPERATIONS | sign_path(timeouts={"total_ms": 150}))[0]
    reply = Reply(body=DATA, after_s=1.5)
    assert "error" in client.send(post(QUERY), reply)
    assert "error" in client.send(post(UNLISTED_MUTATION), reply)
    assert client.send(post("{ report }"), reply).get("status") == 200
