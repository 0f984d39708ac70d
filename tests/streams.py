"""A gRPC definition with each kind of stream, and a real WebSocket server."""

from contextlib import contextmanager
from threading import Thread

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


@contextmanager
def serve_websocket(handler, **options):
    with serve(handler, "127.0.0.1", 0, **options) as server:
        thread = Thread(target=server.serve_forever, daemon=True)
        thread.start()
        yield f"ws://127.0.0.1:{server.socket.getsockname()[1]}"
    thread.join()
