"""The provider that `make run` starts follows the demo's panel."""

import threading

import httpx
import redis

from registry.demo import switchboard
from registry.demo.access_file import build_url
from registry.demo.services import Traffic
from server.demo import provider


def test_the_panel_breaks_only_payments_and_the_provider_has_no_page():
    names = ("orders-to-payments", "orders-to-stock")
    traffic = {name: Traffic(name, "api", per_minute=1, median_ms=1, failure_share=0) for name in names}
    with redis.Redis.from_url(build_url()) as streams, provider.create_server(streams, traffic) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        for mode, statuses in (("500", [500, 200]), ("well", [200, 200])):
            switchboard.set_mode(streams, "provider", mode)
            assert [httpx.get(f"{url}/v1/{name}").status_code for name in names] == statuses
        assert httpx.get(url).status_code == 404
        assert httpx.post(f"{url}/behave", data={"as": "500"}).status_code == 404
        server.shutdown()
