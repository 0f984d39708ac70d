"""A contract for each protocol of the template, and a real WebSocket server."""

from contextlib import contextmanager
from threading import Thread
from typing import Any

from websockets.sync.server import serve

PROTO = """syntax = "proto3";
package shop.v1;
message Price { int32 cents = 1; }
service Prices {
  rpc Get(Price) returns (Price);
  rpc Watch(Price) returns (stream Price);
  rpc Upload(stream Price) returns (Price);
  rpc Chat(stream Price) returns (stream Price);
}"""
FEED = {
    "frames": [{"name": "price-changed", "real_name": "PRICE_CHANGED", "sent_by": "provider"}],
    "heartbeat_interval_ms": 45_000,
    "heartbeat_timeout_ms": 10_000,
    "resumption": "replayed",
    "resume_from": "the last sequence number",
    "close_codes": [
        {"code": 4004, "meaning": "Wrong token", "action": "stop"},
        {"code": 4009, "action": "start_new_session"},
    ],
}
SCHEMA = "type Query { price: Int } type Mutation { chargeCard: Int } type Subscription { prices: Int }"
EXCHANGE = {"exchange": "prices", "exchange_type": "topic", "routing_key": "price.changed"}
QUEUE = {"name": "prices", "kind": "queue", "producer": "payment-service", "consumer_groups": ["order-service"]}
CONTRACTS: dict[str, tuple[str, dict[str, Any]]] = {
    "rest": ("https://prices.example.com/v1", {"operations": [{"name": "list", "method": "GET", "path": "/prices"}]}),
    "grpc": ("https://prices.example.com:8443", {"definition": {"proto": PROTO}}),
    "graphql": (
        "https://prices.example.com/graphql",
        {"definition": {"graphql": SCHEMA}, "retries_only_queries": True},
    ),
    "websocket": ("wss://prices.example.com/feed", {"definition": FEED}),
    "amqp": ("amqps://broker.example.com:5671/shop", {"definition": EXCHANGE}),
}


@contextmanager
def serve_websocket(handler, **options):
    with serve(handler, "127.0.0.1", 0, **options) as server:
        thread = Thread(target=server.serve_forever, daemon=True)
        thread.start()
        yield f"ws://127.0.0.1:{server.socket.getsockname()[1]}"
    thread.join()


def build_contract(protocol, url=None, **fields):
    """Return a contract with all that its protocol has."""
    usual_url, own_fields = CONTRACTS[protocol]
    retry = {"max_retries": 2, "strategy": "explicit", "delays_ms": [10, 20], "retry_on_network_errors": True}
    retry |= {"jitter": "full", "retry_on_statuses": [503]}
    contract = {"name": protocol, "protocol": protocol, "consumer": "order-service", "provider": "payment-service"}
    contract["base_urls"] = [{"environment": "production", "url": url or usual_url}]
    contract["policy"] = {"retry": retry, "timeouts": {"connect_ms": 5_000, "total_ms": 30_000}}
    return contract | {"idempotent": False} | own_fields | fields
