"""No generated file ends a stream at a call's deadline without saying so."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import grpc
import pytest
import yaml
from websockets.sync.client import connect

from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.releases.dialects import DIALECTS
from tests.streams import PROTO, serve_websocket

from . import proxies
from .rendering import render

RETRY = {"max_retries": 1, "delays_ms": [10], "retry_on_statuses": [503], "attempt_timeout_ms": 1_000}
POLICY = {"retry": RETRY, "timeouts": {"total_ms": 1_000, "read_ms": 1_000}}
PAUSE_S = 2.5
STREAMS = {
    "grpc": {"proto": PROTO},
    "graphql": {"graphql": "type Query { price: Int } type Subscription { prices: Int }"},
    "websocket": {},
}
EXEMPTING = {("grpc", "grpc-service-config"), ("grpc", "envoy"), ("grpc", "istio"), ("websocket", "envoy")}


def compile_contract(protocol, url="https://feed.example.com", **fields):
    contract = {"name": "feed", "protocol": protocol, "idempotent": True, "policy": POLICY}
    contract |= {"definition": STREAMS[protocol], "base_urls": [{"environment": "production", "url": url}]}
    return compile_settings(documents.parse({"contracts": [contract | fields]}), "production")


def list_losses(rendering):
    return {loss.path.removeprefix("contracts[feed]"): loss for loss in rendering.losses}


def answer_slowly(request, context):
    time.sleep(PAUSE_S)
    return b"last"


def stream_slowly(request, context):
    yield b"first"
    yield answer_slowly(request, context)


@pytest.fixture
def grpc_port():
    methods = {
        "Get": grpc.unary_unary_rpc_method_handler(answer_slowly),
        "Watch": grpc.unary_stream_rpc_method_handler(stream_slowly),
        "Upload": grpc.stream_unary_rpc_method_handler(answer_slowly),
        "Chat": grpc.stream_stream_rpc_method_handler(stream_slowly),
    }
    with ThreadPoolExecutor(8) as pool:
        server = grpc.server(pool, [grpc.method_handlers_generic_handler("shop.v1.Prices", methods)])
        port = server.add_insecure_port("127.0.0.1:0")
        server.start()
        yield port
        server.stop(None).wait()


@pytest.mark.long("formats")
@pytest.mark.parametrize(
    "name",
    [
        pytest.param("grpc-service-config", marks=pytest.mark.slow),
        pytest.param("envoy", marks=pytest.mark.long("formats")),
    ],
)
def test_real_streams_outlast_the_deadline_of_a_call(name, grpc_port, tmp_path):
    own_policy = {"operation": "chat", "path": "/shop.v1.Prices/Chat", "timeouts": {"total_ms": 1_500}}
    settings = compile_contract("grpc", f"http://127.0.0.1:{grpc_port}", policy=POLICY | {"operations": [own_policy]})
    text = render(name, settings).text
    with ExitStack() as stack:
        port, option = grpc_port, ("grpc.service_config", text)
        if name == "envoy":
            with stack.enter_context(proxies.envoy(text, tmp_path)).connect() as connection:
                port, option = connection.getpeername()[1], ("grpc.default_authority", "feed")
        channel = stack.enter_context(
            grpc.insecure_channel(f"127.0.0.1:{port}", [option, ("grpc.enable_http_proxy", 0)])
        )
        call = channel.unary_unary("/shop.v1.Prices/Get").future(b"")
        upload = channel.stream_unary("/shop.v1.Prices/Upload").future(iter([b""]))
        watch = channel.unary_stream("/shop.v1.Prices/Watch")(b"")
        chat = channel.stream_stream("/shop.v1.Prices/Chat")(iter([b""]))
        assert list(watch) == list(chat) == [b"first", b"last"]
        assert upload.result() == b"last"
        assert call.code() in (grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.UNAVAILABLE)


@pytest.mark.long("formats")
def test_a_real_websocket_outlasts_every_timeout_in_envoy(tmp_path):
    with serve_websocket(lambda socket: socket.send(answer_slowly(None, None))) as url:
        text = render("envoy", compile_contract("websocket", url)).text
        with proxies.envoy(text, tmp_path) as proxy, connect("ws://feed/", sock=proxy.connect()) as socket:
            assert socket.recv(30) == b"last"


def test_istio_has_routes_without_timeouts_for_streams():
    objects = yaml.safe_load_all(render("istio", compile_contract("grpc")).text)
    routes = next(resource for resource in objects if resource["kind"] == "VirtualService")["spec"]["http"]
    *streams, calls = routes[:4]
    assert "timeout" not in str(streams).lower()
    assert calls["timeout"] == "1s"


@pytest.mark.parametrize("protocol", STREAMS)
@pytest.mark.parametrize("dialect", DIALECTS, ids=lambda dialect: dialect.name)
def test_every_other_file_lists_the_difference(dialect, protocol):
    losses = list_losses(render(dialect.name, compile_contract(protocol, provider="prices", consumer="shop")))
    is_left_out = "" in losses
    assert (".streams" in losses) == (not is_left_out and (protocol, dialect.name) not in EXEMPTING)


@pytest.mark.parametrize("path", ["/shop.v1.Prices/Chat", "/shop.v1.Prices/{method}"])
def test_a_stream_that_must_not_be_repeated_gets_no_retries(path):
    policy = POLICY | {"operations": [{"operation": "chat", "path": path, "idempotent": False}]}
    methods = yaml.safe_load(render("grpc-service-config", compile_contract("grpc", policy=policy)).text)
    assert {"name": [{"service": "shop.v1.Prices", "method": "Chat"}]} in methods["methodConfig"]


def test_an_excerpt_gets_its_package_from_the_operations():
    definition = {"proto": "service Prices { rpc Watch(Price) returns (stream Price); }"}
    settings = compile_contract("grpc", definition=definition, operations=[{"path": "/shop.v1.Prices/Watch"}])
    assert "/shop.v1.Prices/Watch" in settings["contracts"]["feed"]["streams"]


def test_a_file_admits_that_it_knows_no_streams_without_a_definition():
    losses = list_losses(render("grpc-service-config", compile_contract("grpc", definition={})))
    assert losses[".streams"].stated_value == "Streams: not known without a .proto"


def test_a_subscription_that_is_not_in_use_makes_no_difference():
    assert ".streams" not in list_losses(render("nginx", compile_contract("graphql", operations=[{"name": "price"}])))


@pytest.mark.parametrize("dialect", DIALECTS, ids=lambda dialect: dialect.name)
def test_retrying_only_queries_gives_the_file_of_an_unsafe_contract(dialect):
    policy = POLICY | {"operations": [{"operation": "price", "path": "/graphql", "idempotent": True}]}
    signed = compile_contract(
        "graphql", provider="prices", retries_only_queries=True, idempotency_header="Key", policy=policy
    )
    renderings = (
        render(dialect.name, signed),
        render(dialect.name, compile_contract("graphql", provider="prices", idempotent=False)),
    )
    assert renderings[0].text == renderings[1].text
    for rendering in renderings if dialect.name != "grpc-service-config" else ():
        assert any("Can't tell queries from mutations" in loss.instead for loss in rendering.losses)
