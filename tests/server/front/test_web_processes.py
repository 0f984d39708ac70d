"""The front's list of web processes, while they start and stop."""

import asyncio
import threading

from server.front.web_processes import WebProcesses
from tests.server.front.conftest import EchoHandler, Web


def test_concurrent_requests_find_the_remaining_web_process(tmp_path):
    servers = [Web(str(tmp_path / f"web-{name}.sock"), EchoHandler) for name in "abc"]
    webs = WebProcesses(tmp_path / "web.sock")

    async def stop_two_and_select():
        for web in await webs.list_round_robin():
            await web.pool.request("GET", "http://web/")
        for name in "ab":
            (tmp_path / f"web-{name}.sock").unlink()
        try:
            return await asyncio.gather(webs.list_round_robin(), webs.list_round_robin())
        finally:
            await webs.aclose()

    for server in servers:
        threading.Thread(target=server.handle_request, daemon=True).start()
    with servers[0], servers[1], servers[2]:
        offered = asyncio.run(stop_two_and_select())
    assert offered == [[webs.known[tmp_path / "web-c.sock"]]] * 2
