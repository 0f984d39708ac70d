"""Providers that can be healthy, fail in part, hang or be gone."""

import itertools
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import grpc

from server.launching.ports import find_free_port

HANG_S = 1


class Provider:
    def __init__(self, protocol):
        self.protocol = protocol
        self.port = find_free_port()
        self.phase = "gone"
        self.numbers = itertools.count()
        self.running = ExitStack()

    @property
    def address(self):
        if self.protocol == "grpc":
            return f"127.0.0.1:{self.port}"
        return f"http://127.0.0.1:{self.port}/"

    def switch(self, phase):
        was_gone = self.phase == "gone"
        self.phase = phase
        if phase == "gone":
            self.running.close()
        elif was_gone and self.protocol == "grpc":
            self._start_grpc()
        elif was_gone:
            self._start_http()

    def work(self):
        """Return whether the call succeeds."""
        if self.phase == "hanging":
            time.sleep(HANG_S)
        return self.phase != "failing" or next(self.numbers) % 3 > 0

    def _start_http(self):
        work = self.work

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                with suppress(ConnectionError):
                    self.send_response(200 if work() else 500)
                    self.send_header("Content-Length", "0")
                    self.send_header("Connection", "close")
                    self.end_headers()

            def log_message(self, *_):
                pass

        server = self.running.enter_context(ThreadingHTTPServer(("127.0.0.1", self.port), Handler))
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.running.callback(server.shutdown)

    def _start_grpc(self):
        def answer(_, context):
            if not self.work():
                context.abort(grpc.StatusCode.UNIMPLEMENTED, "")
            return b""

        methods = {"Get": grpc.unary_unary_rpc_method_handler(answer)}
        service = grpc.method_handlers_generic_handler(f"shop.Port{self.port}", methods)
        server = grpc.server(ThreadPoolExecutor(30), [service])
        server.add_insecure_port(self.address)
        server.start()
        self.running.callback(server.stop, None)
