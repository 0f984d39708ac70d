"""Polling, waiting and following work over HTTP/1.0, directly and through nginx."""

import json
from concurrent.futures import ThreadPoolExecutor

import httpx
import pytest

from registry.releases import releases
from tests.server.front.conftest import Reader, build_request, wait_until

pytestmark = pytest.mark.programs
SETTINGS = "/api/v1/settings/orders-to-payments"


@pytest.mark.long("authoring")
def test_a_service_polls_waits_and_follows(nginx_url, front, token, release, zoe, caplog):
    front.wait_for_sync()
    headers = {"Authorization": f"Bearer {token}"}
    with httpx.Client(base_url=nginx_url, headers=headers, trust_env=False, timeout=30) as client:
        # The front leaves the escaped spelling to Django, whose 304 has the length of the whole body.
        for path in (SETTINGS, SETTINGS.replace("/o", "/%6f"), f"{SETTINGS}/as/resilience4j"):
            etag = client.get(path).headers["ETag"]
            assert etag.startswith("W/")
            assert client.get(path, headers={"If-None-Match": etag}).status_code == 304
        with client.stream("GET", "/api/v1/settings/stream") as stream, ThreadPoolExecutor() as pool:
            long_poll = pool.submit(client.get, f"{SETTINGS}?after=1&wait=20")
            assert wait_until(lambda: front.state.waiting == 1)
            releases.publish(release.revision, release.environment, by=zoe)
            assert long_poll.result().json()["release"] == 2
            lines = iter(stream.iter_lines().__next__, "id: 2")
            assert {line.partition(":")[0] for line in lines} == {"", "retry", "event", "id", "data"}
    assert wait_until(lambda: front.state.followers == 0)
    assert [record.message for record in caplog.records if record.levelname == "ERROR"] == []

    for path in ("/api/v1/me/", "/api/v1/about", SETTINGS):
        with front.connect() as connection:
            connection.sendall(build_request(path, token).replace(b"HTTP/1.1", b"HTTP/1.0"))
            reader = Reader(connection)
            assert "transfer-encoding" not in reader.read_head()[1]
            assert json.loads(reader.file.read())
