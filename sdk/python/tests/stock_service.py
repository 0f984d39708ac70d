"""A gRPC provider."""

import time
from concurrent.futures import ThreadPoolExecutor

import grpc

Code = grpc.StatusCode


class Stock:
    """A gRPC server that answers with the next of `codes`, or waits for as many seconds."""

    def __init__(self):
        self.codes, self.received, self.trailers = [], [], ()
        self.server = grpc.server(ThreadPoolExecutor(4))
        handlers = {"Reserve": grpc.unary_unary_rpc_method_handler(self.reserve)}
        self.server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("stock.Stock", handlers)])
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"

    def reserve(self, request, context):
        self.received.append(dict(context.invocation_metadata()))
        code = self.codes.pop(0) if self.codes else 0
        if isinstance(code, Code):
            context.set_trailing_metadata(self.trailers)
            context.abort(code, "no")
        time.sleep(code)
        return b"reserved"
