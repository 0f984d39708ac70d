"""The console's worst case counts the attempts that a provider really receives from an SDK."""

import itertools
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import grpc
import httpx
import pytest
from integration_registry import OfflineRegistry
from integration_registry.for_grpc import intercept

from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.document.pictures import policy_picture

pytestmark = pytest.mark.slow
ANSWERS = [{}, {"idempotent": False}, {"idempotent": True}, {"idempotent": True, "idempotency_header": "key"}]
FAILURES = [
    {},
    {"retry_on_statuses": [503]},
    {"retry_on_statuses": [429]},
    {"retry_on_statuses": [429, 503]},
    {"retry_on_network_errors": True},
]
CODES = {"503": grpc.StatusCode.UNAVAILABLE, "429": grpc.StatusCode.RESOURCE_EXHAUSTED}


class Provider:
    """Fails every call as `failure` says, and counts them."""

    failure = ""
    count = 0
    url = ""
    grpc_port = 0

    def count_attempts(self, call, failure):
        self.failure, self.count = failure, 0
        with suppress(httpx.HTTPError, grpc.RpcError):
            call()
        return self.count


@pytest.fixture(scope="module")
def provider():
    provider = Provider()

    class Handler(BaseHTTPRequestHandler):
        def fail(self):
            provider.count += 1
            if provider.failure.isdigit():
                self.send_response_only(int(provider.failure))
                self.end_headers()

        do_GET = do_PUT = do_POST = fail

    def fail_method(request, context):
        provider.count += 1
        context.abort(CODES[provider.failure], "")

    grpc_server = grpc.server(ThreadPoolExecutor(1))
    methods = {"Call": grpc.unary_unary_rpc_method_handler(fail_method)}
    grpc_server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("a.Service", methods)])
    provider.grpc_port = grpc_server.add_insecure_port("127.0.0.1:0")
    grpc_server.start()
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        provider.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield provider
        server.shutdown()
    grpc_server.stop(0).wait()


def list_timelines(contract):
    picture = policy_picture.draw(contract)
    assert picture
    return picture.timelines


def build_record(url, protocol, method, answer, own_answer, failures):
    retry = {"max_retries": 2, "strategy": "fixed", "base_delay_ms": 1, "attempt_timeout_ms": 5_000} | failures
    contract = {"name": "api", "protocol": protocol, "policy": {"retry": retry}} | answer
    contract["base_urls"] = [{"environment": "production", "url": url}]
    contract["operations"] = [{"name": "call", "method": method, "path": "/a.Service/Call"}]
    if own_answer is not None:
        contract["policy"]["operations"] = [{"operation": "call", "idempotent": own_answer}]
    return documents.parse({"contracts": [contract]})


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("protocol", "method"), [("rest", "GET"), ("rest", "PUT"), ("rest", "POST"), ("graphql", None), ("grpc", None)]
)
def test_the_provider_receives_the_stated_attempts(provider, protocol, method):
    with grpc.insecure_channel(f"127.0.0.1:{provider.grpc_port}", [("grpc.enable_http_proxy", 0)]) as channel:
        for answer, own_answer, failures in itertools.product(ANSWERS, (None, False, True), FAILURES):
            record = build_record(provider.url, protocol, method, answer, own_answer, failures)
            integration = OfflineRegistry({"a": compile_settings(record, "production")}).integration("a")
            if protocol == "grpc":
                stub = intercept(channel, integration, "api").unary_unary("/a.Service/Call")
                counts = {failure: provider.count_attempts(partial(stub, b""), failure) for failure in CODES}
            else:
                with integration.http("api") as client:
                    call = partial(client.request, method or "POST", "a.Service/Call")
                    counts = {failure: provider.count_attempts(call, failure) for failure in (*CODES, "hang-up")}
            sentence = list_timelines(record.contracts[0])[-1].sentence
            if "too many requests" in sentence:
                assert sentence.endswith(f"then up to {counts.pop('429')} attempts."), (record, sentence)
            assert sentence.startswith(f"Worst case: {max(counts.values())} attempt"), (record, sentence)


def test_reads_and_writes_get_a_line_each_where_they_differ():
    record = build_record("http://127.0.0.1", "rest", "POST", {}, None, {"retry_on_statuses": [429, 503]})
    reads, writes = list_timelines(record.contracts[0].model_copy(update={"operations": ()}))
    assert (reads.label, reads.sentence[:22]) == ("GET, PUT and DELETE", "Worst case: 3 attempts")
    assert (writes.label, writes.sentence[:28]) == ("POST and PATCH", "Worst case: 1 attempt in 5 s")


@pytest.mark.parametrize(
    ("policy", "sentence"),
    [
        (
            {"timeouts": {"read_ms": 1000, "total_ms": 5000}},
            "1 s without an answer. A slow answer can last until the total",
        ),
        ({"timeouts": {"read_ms": 1000}}, "1 s without an answer. A slow answer has no signed limit."),
        ({"timeouts": {"read_ms": 1000, "total_ms": 5000}, "retry": {"attempt_timeout_ms": 2000}}, "2 s."),
        ({"timeouts": {"total_ms": 5000}}, "5 s."),
    ],
)
def test_a_read_timeout_is_no_limit_for_an_answer_that_arrives_slowly(policy, sentence):
    [contract] = documents.parse({"contracts": [{"protocol": "rest", "policy": policy}]}).contracts
    picture = policy_picture.draw(contract)
    assert picture
    assert picture.timelines[0].sentence.startswith(f"Worst case: 1 attempt in {sentence}")


def test_idempotent_by_nature_without_operations_names_what_is_missing():
    retry = {"max_retries": 1, "retry_on_statuses": [503], "attempt_timeout_ms": 100}
    plain = {"protocol": "rest", "idempotent": True, "idempotent_by_nature": True, "policy": {"retry": retry}}
    picture = policy_picture.draw(documents.parse({"contracts": [plain]}).contracts[0])
    assert picture
    assert "and none is listed, so the SDKs don't retry it" in picture.timelines[-1].sentence


@pytest.mark.parametrize("total_ms", [None, 30_000, 60_000, 300_000])
def test_the_review_counts_the_attempts_that_fail_at_once(provider, total_ms):
    retry = {"max_retries": 3, "base_delay_ms": 1, "attempt_timeout_ms": 30_000, "retry_on_statuses": [503]}
    contract = {"name": "api", "protocol": "rest", "policy": {"retry": retry, "timeouts": {"total_ms": total_ms}}}
    record = documents.parse({"contracts": [contract]})
    integration = OfflineRegistry({"a": compile_settings(record, "production")}).integration("a")
    with integration.http("api") as client:
        count = provider.count_attempts(partial(client.get, provider.url), "503")
    assert policy_picture.describe_worst_case(record.contracts[0]).startswith(f"{count} attempts, ")


def test_attempts_that_fail_sooner_leave_time_for_a_retry_until_the_total_timeout():
    """An attempt that fails after 0.9 s is followed by one from 2.9 s until the end."""
    retry = {"max_retries": 2, "base_delay_ms": 2_000, "attempt_timeout_ms": 1_000, "retry_on_statuses": [503]}
    plain = {"protocol": "rest", "policy": {"retry": retry, "timeouts": {"total_ms": 3_000}}}
    [contract] = documents.parse({"contracts": [plain]}).contracts
    assert list_timelines(contract)[0].sentence.startswith("Worst case: 3 s, with time for 1 of 3 attempts.")
    assert policy_picture.describe_worst_case(contract) == "3 attempts, and 3 s in all"
