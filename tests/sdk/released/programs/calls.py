"""calls.py SETTINGS: posts a GraphQL query with each client."""

import asyncio
import json
import sys

from integration_registry import OfflineRegistry
from integration_registry.for_aiohttp import open_session
from integration_registry.for_requests import LiveSession

QUERY = {"query": "{ total }"}


async def main():
    shop = OfflineRegistry({"shop": json.loads(sys.argv[1])}).integration("shop")
    with LiveSession(shop, "usual") as session:
        session.trust_env = False
        session.post("graphql", json=QUERY)
    with shop.http("usual") as client:
        client.post("graphql", json=QUERY)
    async with shop.async_http("usual") as async_client:
        await async_client.post("graphql", json=QUERY)
    async with open_session(shop, "usual") as async_session:
        await async_session.post("graphql", json=QUERY)


if __name__ == "__main__":
    asyncio.run(main())
