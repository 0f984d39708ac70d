"""The same calls with each plain library and with the SDK's client: bytes on the wire, answers and errors."""

import asyncio
import copy
import gzip
import io
import pickle
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress

import aiohttp
import grpc
import httpx
import pytest
import requests
import responses
import urllib3
from conftest import wait_until
from integration_registry import OfflineRegistry, Registry, for_aiohttp, for_grpc
from integration_registry.for_requests import LiveSession
from requests.auth import HTTPDigestAuth
from sdk_contract.serving import Serving

pytestmark = pytest.mark.long("sdks")
BYTES = bytes(range(256)) * 100
SHORT_S = 0.5
LONG_S = 2
TIMEOUT_ERRORS = (TimeoutError, requests.Timeout, httpx.TimeoutException)
MULTIPART = {"Content-Type": "multipart/form-data; boundary=b"}


class Recorder(Serving):
    """Keeps the bytes of each request, and answers as the end of its path says."""

    def __init__(self):
        super().__init__()
        self.requests = []
        self.has_headers = threading.Event()

    def answer(self, request):
        self.has_headers.set()
        lines = [request.requestline, *request.headers.items()]
        body = request.rfile.read(int(request.headers.get("Content-Length", 0)))
        while request.headers.get("Transfer-Encoding") and not body.endswith(b"0\r\n\r\n"):
            body += request.rfile.readline()
        self.requests.append((lines, body))
        match request.path.rpartition("/")[2]:
            case "zipped":
                request.send(200, gzip.compress(BYTES), {"Content-Encoding": "gzip", "Set-Cookie": "a=b"})
            case "not-zipped":
                request.send(200, BYTES, {"Content-Encoding": "gzip"})
            case "moved":
                request.send(307, b"", {"Location": "/v1/zipped"})
            case "loop":
                request.send(302, b"", {"Location": "/v1/loop"})
            case "login":
                challenge = {"WWW-Authenticate": 'Digest realm="a", nonce="b"'}
                request.send(200 if "Authorization" in request.headers else 401, b"", challenge)
            case "busy":
                request.send(503, b"busy", {"Retry-After": "0"})
            case "cut":
                request.close_connection = True
            case "half" | "stalled" as name:
                request.send(200, b"a", {"Content-Length": "2"})
                time.sleep(LONG_S if name == "stalled" else 0)
                request.close_connection = True
            case "silent":
                time.sleep(LONG_S)
            case _:
                request.send(404, b"gone")


@pytest.fixture(scope="module")
def recorder():
    with Recorder() as recorder:
        yield recorder


@pytest.fixture(scope="module")
def closed_url():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{unused.getsockname()[1]}"


LONG_SITUATIONS = ("off", "signed, registry down", "signed, long timeouts")
UNCHANGED = ["signed", *(pytest.param(name, marks=pytest.mark.long("sdks")) for name in LONG_SITUATIONS)]
without_endpoint = pytest.mark.parametrize("situation", UNCHANGED)


@pytest.fixture(params=["signed, endpoint", *UNCHANGED])
def situation(request):
    return request.param


@pytest.fixture
def integration(situation, recorder, closed_url):
    contracts = {
        "signed, endpoint": {"endpoint": f"{recorder.url}/v1/"},
        "signed, retries": {"retry": {"max_retries": 1}},
        "signed": {},
        "signed, long timeouts": {"timeouts": {"connect_ms": 60_000, "read_ms": 60_000, "total_ms": 60_000}},
        "off": {"circuit_breaker": {"forced": "open"}},
    }
    registry: Registry
    if situation in contracts:
        settings = {"orders": {"contracts": {"api": contracts[situation]}}}
        registry = OfflineRegistry(settings, mode=situation.partition(",")[0])
    else:
        registry = Registry(closed_url, "token")
    with registry:
        yield registry.integration("orders")


def give_address(integration, url):
    return {} if integration.outlet("api").endpoint() else {"base_url": url}


def compare(recorder, call_plain, call_live):
    outcomes = []
    for call in (call_plain, call_live):
        recorder.requests = []
        try:
            outcome = call()
        except (OSError, ValueError, httpx.HTTPError, aiohttp.ClientError) as error:
            outcome = type(error)
            if isinstance(error, TIMEOUT_ERRORS):  # the recorder may not have read the request yet
                wait_until(lambda: recorder.requests)
        outcomes.append((outcome, recorder.requests))
    (plain_outcome, plain_requests), (live_outcome, live_requests) = outcomes
    assert live_requests == plain_requests
    assert live_outcome == plain_outcome


def generate_parts():
    yield from (b"ab", b"", b"cde")


async def generate_parts_async():
    for part in generate_parts():
        yield part


def read_from_middle():
    file = io.BytesIO(BYTES)
    file.seek(3)
    return file


def send_with_hook(session, url):
    statuses = []
    session.get(url + "moved", hooks={"response": lambda response, **_: statuses.append(response.status_code)})
    return statuses


def send_to_mock(session, url):
    with responses.RequestsMock() as mock:
        mock.post(url + "a", json={"id": 7})
        return session.post(url + "a", json=[1]).json(), mock.calls[0].request.body


def send_twice_with_cookies(session, url):
    session.get(url + "zipped")
    return session.get(url + "a")


REQUESTS_CALLS = {
    "no body": lambda session, url: session.post(url + "a?b[c]=d|e&f=%zz"),
    "an error status": lambda session, url: session.get(url + "busy"),
    "text": lambda session, url: session.post(url + "a", data="Zoë"),
    "a memoryview": lambda session, url: session.post(url + "a", data=memoryview(BYTES)),
    "a file": lambda session, url: session.put(url + "a", data=read_from_middle()),
    "a redirected file": lambda session, url: session.put(url + "moved", data=read_from_middle()),
    "odd headers": lambda session, url: session.get(
        url + "a", headers={"X-Name": b"caf\xe9", "User-Agent": urllib3.util.SKIP_HEADER, "Accept": None, b"x-b": ""}
    ),
    "a raw stream": lambda session, url: list(session.get(url + "zipped", stream=True).raw.stream(999, True)),
    "raw headers": lambda session, url: session.get(url + "zipped").raw.headers["content-encoding"],
    "cookies": send_twice_with_cookies,
    "a hook": send_with_hook,
    "digest authentication": lambda session, url: session.get(url + "login", auth=HTTPDigestAuth("a", "b")),
    "no redirects": lambda session, url: session.get(url + "moved", allow_redirects=False).next.url,
    "too many redirects": lambda session, url: session.get(url + "loop"),
    "a proxy": lambda session, url: session.get("http://a.invalid/b", proxies={"http": url[7:-4]}),
    "a cut connection": lambda session, url: session.post(url + "cut"),
    "half a body": lambda session, url: session.get(url + "half"),
    "a wrong encoding": lambda session, url: session.get(url + "not-zipped"),
    "a timeout": lambda session, url: session.get(url + "silent", timeout=SHORT_S),
    "two timeouts": lambda session, url: session.get(url + "silent", timeout=(None, SHORT_S)),
    "urllib3's timeout": lambda session, url: session.get(url + "silent", timeout=urllib3.Timeout(total=SHORT_S)),
    "a timeout in the body": lambda session, url: session.get(url + "stalled", timeout=SHORT_S),
    "an invalid timeout": lambda session, url: session.get(url + "a", timeout=(1, 2, 3)),
    "a pickled response": lambda session, url: pickle.loads(pickle.dumps(session.get(url + "zipped"))),
    "a copy of the session": lambda session, url: copy.copy(session).get(url + "a"),
    "its adapter": lambda session, url: type(session.get_adapter(url)),
    "responses": send_to_mock,
}


def describe_response(response):
    if not isinstance(response, requests.Response | httpx.Response):
        return response
    headers = [(name, value) for name, value in response.headers.items() if name.lower() != "date"]
    return type(response), response.status_code, headers, response.content, len(response.history), str(response.url)


@pytest.mark.parametrize("name", [*REQUESTS_CALLS, "a refused connection"])
def test_requests(recorder, integration, closed_url, name):
    url = f"{recorder.url}/v1/"
    call = REQUESTS_CALLS.get(name, lambda session, _: session.get(closed_url))
    with requests.Session() as plain, LiveSession(integration, "api") as live, ExitStack() as stack:
        plain.trust_env = live.trust_env = False
        if name == "a wrong encoding":  # requests leaves that connection open
            plain.hooks["response"].append(lambda response, **_: stack.enter_context(response))
        compare(
            recorder,
            lambda: describe_response(call(plain, url)),
            lambda: describe_response(call(live, url)),
        )


@pytest.mark.parametrize("situation", ["signed, retries"])
def test_requests_sends_a_generator_like_its_bytes(recorder, integration):
    with requests.Session() as plain, LiveSession(integration, "api") as live:
        plain.trust_env = live.trust_env = False
        compare(
            recorder,
            lambda: plain.put(recorder.url, data=b"abcde").content,
            lambda: live.put(recorder.url, data=generate_parts()).content,
        )


HTTPX_CALLS = {
    "no body": ("POST", "a?b[c]=d|e", lambda _: {}),
    "an error status": ("GET", "busy", lambda _: {}),
    "an unfollowed redirect": ("GET", "moved", lambda _: {}),
    "files": ("POST", "a", lambda _: {"files": {"a": io.BytesIO(BYTES)}, "headers": MULTIPART}),
    "a generator": ("PUT", "a", lambda is_async: {"content": generate_parts_async() if is_async else generate_parts()}),
    "odd headers": ("GET", "a", lambda _: {"headers": [(b"X-Name", b"caf\xe9"), ("x-a", "1"), ("X-A", "")]}),
    "a redirect": ("PUT", "moved", lambda _: {"content": BYTES, "follow_redirects": True}),
    "too many redirects": ("GET", "loop", lambda _: {"follow_redirects": True}),
    "digest authentication": ("GET", "login", lambda _: {"auth": httpx.DigestAuth("a", "b")}),
    "a cut connection": ("POST", "cut", lambda _: {}),
    "half a body": ("GET", "half", lambda _: {}),
    "a wrong encoding": ("GET", "not-zipped", lambda _: {}),
    "a timeout": ("GET", "silent", lambda _: {"timeout": SHORT_S}),
    "a timeout in the body": ("GET", "stalled", lambda _: {"timeout": httpx.Timeout(None, read=SHORT_S)}),
}


def call_httpx(open_client, name, is_streamed):
    method, path, build_options = HTTPX_CALLS[name]
    events, statuses = [], []
    with open_client(event_hooks={"response": [lambda response: statuses.append(response.status_code)]}) as client:
        options = build_options(False) | {"extensions": {"trace": lambda event, _: events.append(event)}}
        if not is_streamed:
            return describe_response(client.request(method, path, **options)), events, statuses
        with client.stream(method, path, **options) as response:
            return b"".join(response.iter_raw()), events, statuses


async def call_httpx_async(open_client, name, is_streamed):
    method, path, build_options = HTTPX_CALLS[name]
    async with open_client() as client:
        if not is_streamed:
            return describe_response(await client.request(method, path, **build_options(True)))
        async with client.stream(method, path, **build_options(True)) as response:
            return b"".join([part async for part in response.aiter_raw()])


@pytest.mark.parametrize("face", ["sync", "async"])
@pytest.mark.parametrize(
    ("name", "way"),
    [
        *((name, "read") for name in HTTPX_CALLS),
        *((name, "streamed") for name in ("files", "half a body", "a timeout in the body")),
        ("files", "proxy"),
        ("files", "mock"),
    ],
)
def test_httpx(recorder, integration, face, name, way):
    url = f"{recorder.url}/v1/"
    mock = httpx.MockTransport(lambda request: httpx.Response(200, content=request.content))
    options = {"verify": False} | {"proxy": {"proxy": recorder.url}}.get(way, {})
    options = {"transport": mock} if way == "mock" else options

    def call(open_client, *arguments, **defaults):
        def open_with(**hooks):
            return open_client(*arguments, **defaults, **options, **hooks)

        if face == "sync":
            return call_httpx(open_with, name, way == "streamed")
        return asyncio.run(call_httpx_async(open_with, name, way == "streamed"))

    plain, live = (httpx.Client, integration.http) if face == "sync" else (httpx.AsyncClient, integration.async_http)
    compare(
        recorder,
        lambda: call(plain, base_url=url, trust_env=False),
        lambda: call(live, "api", **give_address(integration, url)),
    )


def build_form():
    form = aiohttp.MultipartWriter("form-data", boundary="b")
    form.append(io.BytesIO(BYTES)).set_content_disposition("form-data", name="file", filename="a.bin")
    return form


AIOHTTP_CALLS = {
    "no body": lambda session, _: session.post("a", params={"b[c]": "d|e"}),
    "an error status": lambda session, _: session.get("busy"),
    "a form": lambda session, _: session.post("a", data=build_form()),
    "a file": lambda session, _: session.put("a", data=read_from_middle()),
    "a generator": lambda session, _: session.put("a", data=generate_parts_async()),
    "compression": lambda session, _: session.put("a", data=BYTES, compress="deflate"),
    "odd headers": lambda session, _: session.get(
        "a", headers=[("X-Name", "Zoë"), ("x-a", "1"), ("x-a", "")], skip_auto_headers=["User-Agent"]
    ),
    "a redirect": lambda session, _: session.put("moved", data=BYTES),
    "too many redirects": lambda session, _: session.get("loop"),
    "raise_for_status": lambda session, _: session.get("a", raise_for_status=True),
    "a proxy": lambda session, url: session.get("http://a.invalid/b", proxy=url),
    "a cut connection": lambda session, _: session.post("cut"),
    "half a body": lambda session, _: session.get("half"),
    "a total timeout": lambda session, _: session.get("silent", timeout=aiohttp.ClientTimeout(total=SHORT_S)),
    "a read timeout": lambda session, _: session.get("silent", timeout=aiohttp.ClientTimeout(sock_read=SHORT_S)),
    "a timeout in the body": lambda session, _: session.get("stalled", timeout=aiohttp.ClientTimeout(total=SHORT_S)),
}


@pytest.mark.parametrize("name", [*AIOHTTP_CALLS, "a refused connection"])
def test_aiohttp(recorder, integration, closed_url, name):
    async def call(open_session, *arguments, **options):
        async def note_event(session, context, details):
            events.append(type(details))

        events: list[type] = []
        hooks = aiohttp.TraceConfig()
        for signal in (hooks.on_request_start, hooks.on_connection_create_end, hooks.on_request_redirect):
            signal.append(note_event)
        send = AIOHTTP_CALLS.get(name, lambda session, _: session.get(closed_url))
        async with (
            open_session(*arguments, trace_configs=[hooks], **options) as session,
            send(session, recorder.url) as response,
        ):
            return type(response), response.status, await response.read(), len(response.history), events

    url = f"{recorder.url}/v1/"
    compare(
        recorder,
        lambda: asyncio.run(call(aiohttp.ClientSession, url)),
        lambda: asyncio.run(call(for_aiohttp.open_session, integration, "api", **give_address(integration, url))),
    )


@pytest.fixture(scope="module")
def grpc_address():
    def answer(request, context):
        context.send_initial_metadata([("first", "1")])
        context.set_trailing_metadata([("last-bin", b"\xff")])
        if request == b"fail":
            context.abort(grpc.StatusCode.NOT_FOUND, "gone")
        time.sleep(LONG_S if request == b"slow" else 0)
        return repr([request, *context.invocation_metadata()]).encode()

    server = grpc.server(ThreadPoolExecutor(20))
    handlers = {
        "Read": grpc.unary_unary_rpc_method_handler(answer),
        "Echo": grpc.stream_stream_rpc_method_handler(lambda messages, _: messages),
        "Metadata": grpc.unary_unary_rpc_method_handler(lambda _, call: repr(call.invocation_metadata()).encode()),
    }
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("a.B", handlers)])
    address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
    server.start()
    yield address
    server.stop(0).wait()


def describe_call(call):
    return call.code(), call.details(), tuple(call.initial_metadata()), tuple(call.trailing_metadata())


def call_with_call(method):
    reply, call = method.with_call(b"a", None, [("x-a", "1"), ("x-a", "2"), ("b-bin", b"\0")], wait_for_ready=True)
    return reply, describe_call(call)


def call_future(method, request):
    ended: list[object] = []
    future = method.future(request, compression=grpc.Compression.Gzip)
    error = future.exception()
    future.add_done_callback(ended.append)
    return type(error), error or future.result(), describe_call(future), ended == [future], future.cancel()


def cancel_future(method):
    future = method.future(b"slow")
    with suppress(grpc.FutureTimeoutError):
        future.result(0.01)
    states = [future.running(), future.cancel(), future.cancelled(), future.done(), future.code()]
    with pytest.raises(grpc.FutureCancelledError):
        future.result()
    return states


GRPC_CALLS = {
    "metadata": call_with_call,
    "an error": lambda method: method(b"fail"),
    "a deadline": lambda method: method(b"slow", timeout=SHORT_S),
    "a past deadline": lambda method: method(b"a", timeout=-1),
    "a future": lambda method: call_future(method, b"a"),
    "a failed future": lambda method: call_future(method, b"fail")[::2],
    "futures run together": lambda method: [future.done() for future in [method.future(b"slow") for _ in range(3)]],
    "a cancelled future": cancel_future,
}


@pytest.mark.parametrize("name", GRPC_CALLS)
def test_grpc(grpc_address, integration, name):
    def call(channel):
        try:
            return GRPC_CALLS[name](channel.unary_unary("/a.B/Read"))
        except grpc.RpcError as error:
            return type(error), error.code()

    with grpc.insecure_channel(grpc_address) as plain:
        assert call(for_grpc.intercept(plain, integration, "api")) == call(plain)


@pytest.mark.parametrize("request_body", [b"a", b"fail", b"slow"])
def test_grpc_aio(grpc_address, integration, request_body):
    async def call(interceptors):
        async with grpc.aio.insecure_channel(grpc_address, interceptors=interceptors) as channel:
            timeout = SHORT_S if request_body == b"slow" else None
            pending = channel.unary_unary("/a.B/Read")(request_body, timeout=timeout, metadata=[("b-bin", b"\0")])
            try:
                return await pending, await pending.trailing_metadata()
            except grpc.RpcError as error:
                return type(error), await pending.code()

    assert asyncio.run(call(for_grpc.async_interceptors(integration, "api"))) == asyncio.run(call(None))


@without_endpoint
def test_grpc_streams_pass_and_no_metadata_is_added(grpc_address, integration):
    def call(channel):
        echoes = channel.stream_stream("/a.B/Echo")(generate_parts())
        return list(echoes), channel.unary_unary("/a.B/Metadata")(b"")

    async def call_async(interceptors):
        async with grpc.aio.insecure_channel(grpc_address, interceptors=interceptors) as channel:
            echoes = channel.stream_stream("/a.B/Echo")(generate_parts())
            return [echo async for echo in echoes], await channel.unary_unary("/a.B/Metadata")(b"")

    with grpc.insecure_channel(grpc_address) as plain:
        assert call(for_grpc.intercept(plain, integration, "api")) == call(plain)
    assert asyncio.run(call_async(for_grpc.async_interceptors(integration, "api"))) == asyncio.run(call_async(None))


def generate_upload(recorder):
    """End only after the provider has the request, which it never has if the body is buffered."""
    recorder.has_headers.clear()

    def generate():
        yield b"a"
        assert recorder.has_headers.wait(10)
        yield b"b"

    return generate()


async def generate_async(parts):
    while part := await asyncio.to_thread(next, parts, None):
        yield part


class DefaultTimeoutAdapter(requests.adapters.HTTPAdapter):
    def send(self, request, *arguments, **options):
        return super().send(request, *arguments, **{**options, "timeout": options["timeout"] or SHORT_S})


def send_with_default_timeout(session, recorder):
    session.mount("http://", DefaultTimeoutAdapter())
    return session.get(f"{recorder.url}/silent")


def refuse_response(response, **_):
    response.close()
    raise ValueError("too large")


OWN_WAYS_OF_REQUESTS = {
    "an upload": lambda session, recorder: session.put(recorder.url, data=generate_upload(recorder)).content,
    "an adapter's timeout": send_with_default_timeout,
    "a broken stream": lambda session, recorder: session.get(f"{recorder.url}/half", stream=True).content,
    "a hook": lambda session, recorder: session.get(f"{recorder.url}/half", hooks={"response": refuse_response}),
    "no address": lambda session, _: session.get("/a"),
}


@without_endpoint
@pytest.mark.parametrize("name", OWN_WAYS_OF_REQUESTS)
def test_requests_keeps_its_own_ways(recorder, integration, name):
    call = OWN_WAYS_OF_REQUESTS[name]
    with requests.Session() as plain, LiveSession(integration, "api") as live:
        compare(recorder, lambda: call(plain, recorder), lambda: call(live, recorder))


def send_with_refusing_hook(client, recorder):
    client.event_hooks["response"].append(refuse_response)
    return client.get(f"{recorder.url}/half")


OWN_WAYS_OF_HTTPX = {
    "an upload": lambda client, recorder: client.put(recorder.url, content=generate_upload(recorder)).content,
    "the environment's proxy": lambda client, _: client.get("http://a.invalid/b").content,
    "its defaults": lambda client, _: (client.timeout, client.base_url),
    "a hook": send_with_refusing_hook,
    "no address": lambda client, _: client.get("/a"),
}


@without_endpoint
@pytest.mark.parametrize("name", OWN_WAYS_OF_HTTPX)
def test_httpx_keeps_its_own_ways(recorder, integration, name, monkeypatch):
    monkeypatch.setenv("http_proxy", recorder.url)
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    call = OWN_WAYS_OF_HTTPX[name]
    with httpx.Client() as plain, integration.http("api") as live:
        compare(recorder, lambda: call(plain, recorder), lambda: call(live, recorder))


@without_endpoint
def test_async_httpx_streams_an_upload(recorder, integration):
    async def upload(client):
        async with client:
            return (await client.put(recorder.url, content=generate_async(generate_upload(recorder)))).content

    plain, live = httpx.AsyncClient(), integration.async_http("api")
    compare(recorder, lambda: asyncio.run(upload(plain)), lambda: asyncio.run(upload(live)))


OWN_WAYS_OF_AIOHTTP = {
    "an upload": lambda session, recorder: session.put("a", data=generate_async(generate_upload(recorder))),
    "a second try": lambda session, _: session.get("cut"),
    "a leading slash": lambda session, _: session.get("/a"),
    "middlewares of a request": lambda session, _: session.get("a", middlewares=()),
}


@without_endpoint
@pytest.mark.parametrize("name", OWN_WAYS_OF_AIOHTTP)
def test_aiohttp_keeps_its_own_ways(recorder, integration, name):
    async def call(open_session, *arguments):
        async with open_session(*arguments, base_url=f"{recorder.url}/v1/") as session:
            await (await session.get("a")).read()  # opens a connection
            return await (await OWN_WAYS_OF_AIOHTTP[name](session, recorder)).read()

    compare(
        recorder,
        lambda: asyncio.run(call(aiohttp.ClientSession)),
        lambda: asyncio.run(call(for_aiohttp.open_session, integration, "api")),
    )
