"""A scripted registry and provider, and fixtures that make calls through the SDK's synchronous and asynchronous
clients.
"""

import asyncio
import logging
import ssl
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any

import httpx
import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import NameOID
from integration_registry import Integration
from integration_registry import Registry as Sdk
from sdk_contract.provider import Provider
from sdk_contract.registry import INTEGRATION, TOKEN, Registry

Connect = Callable[..., Sdk]
Call = Callable[..., httpx.Response]


@pytest.fixture
def registry() -> Iterator[Registry]:
    with Registry() as registry:
        yield registry


@pytest.fixture
def provider() -> Iterator[Provider]:
    with Provider() as provider:
        yield provider


@pytest.fixture
def connect(registry: Registry, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Connect]:
    """`connect()` returns an SDK that uses the scripted registry and stores settings in the test's folder.

    It waits less than usual for further changes before it sends a request or a report.
    """
    monkeypatch.setattr("integration_registry.cadence.CLOSEST_S", 0.02)
    monkeypatch.setattr("integration_registry.registry.GATHER_S", 0.02)
    sdks: list[Sdk] = []

    def connect_sdk(token: Any = TOKEN, **options: Any) -> Sdk:
        sdks.append(Sdk(registry.url, token, **{"cache_dir": tmp_path / "kept", **options}))
        return sdks[-1]

    yield connect_sdk
    for sdk in sdks:
        sdk.close()


@pytest.fixture
def make_integration(registry: Registry, provider: Provider, connect: Connect) -> Callable[..., Integration]:
    """`make_integration(retry={...})` returns an integration that uses release 1 with these changes."""

    def integration(**changes: Any) -> Integration:
        registry.publish(1, **{"endpoint": provider.url, **changes})
        connected = connect().integration(INTEGRATION, wait_s=30)
        assert connected.settings.release == 1
        return connected

    return integration


@pytest.fixture(params=["sync", "async"])
def call(request: pytest.FixtureRequest) -> Call:
    """`call(integration, "POST", "/x")` makes a call with the synchronous or the asynchronous client."""

    def call_sync(
        integration: Integration,
        method: str,
        path: str = "/",
        credentials: Any = None,
        options: dict[str, Any] | None = None,
        **kwargs: Any,
    ) -> Any:
        with integration.http("payments-api", credentials=credentials, **(options or {})) as client:
            return client.request(method, path, **kwargs)

    def call_async(
        integration: Integration,
        method: str,
        path: str = "/",
        credentials: Any = None,
        options: dict[str, Any] | None = None,
        **kwargs: Any,
    ) -> Any:
        async def send() -> httpx.Response:
            async with integration.async_http("payments-api", credentials=credentials, **(options or {})) as client:
                return await client.request(method, path, **kwargs)

        return asyncio.run(send())

    caller = call_sync if request.param == "sync" else call_async
    caller.face = request.param  # type: ignore[attr-defined]
    return caller


def list_sdk_logs(caplog: pytest.LogCaptureFixture) -> list[logging.LogRecord]:
    """Return the SDK's log records, without those of httpx."""
    return [record for record in caplog.records if record.name == "integration_registry"]


def wait_until(condition: Callable[[], object], seconds: float = 15.0) -> float:
    """Wait until the condition is true. Return the seconds that took."""
    started = time.monotonic()
    while not condition():
        assert time.monotonic() - started < seconds, "it did not become true in time"
        time.sleep(0.005)
    return time.monotonic() - started


class Clock:
    """A clock that tests advance."""

    def __init__(self) -> None:
        self.now = 1_000.0

    def __call__(self) -> float:
        return self.now

    def wait(self, seconds: float) -> float:
        """Advance the clock. Return the seconds, as a real wait would."""
        self.now += seconds
        return seconds


class ShortestWait(Random):
    """A random generator that always selects the shortest wait."""

    def uniform(self, a: float, b: float) -> float:
        return a


def connect_without_threads(registry: Registry, connect: Connect, **options: Any) -> tuple[Sdk, Integration]:
    """Return an SDK that uses release 1 and whose threads have ended. The test then calls `turn` itself."""
    registry.has_stream = False
    sdk = connect(report=False, **options)
    integration = sdk.integration(INTEGRATION)
    assert integration.held and integration.held.source == "server"
    sdk._stop.set()
    sdk._wake.set()
    for thread in sdk._threads[:1]:
        thread.join(2)
    return sdk, integration


def poll_now(sdk: Sdk, registry: Registry) -> None:
    """Make the SDK send one more request immediately."""
    sdk._followers[INTEGRATION]._cadence.due_at = float("-inf")
    sdk.turn()


def create_certificate(folder: Path) -> tuple[Path, ssl.SSLContext]:
    """Create a self-signed certificate for localhost, with its key. Return the file, and a server context that requires
    client certificates.
    """
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "localhost")])
    now = datetime.now(UTC)
    certificate = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(days=1))
        .not_valid_after(now + timedelta(days=1))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        .sign(key, hashes.SHA256())
    )
    file = folder / "localhost.pem"
    private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    file.write_bytes(private + certificate.public_bytes(Encoding.PEM))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    context.load_verify_locations(file)
    context.verify_mode = ssl.CERT_REQUIRED
    return file, context
