"""Opens a gRPC channel with a generated configuration."""

import grpc

from . import flaky


def open_channel(provider: flaky.Provider, config: str) -> grpc.Channel:
    return grpc.insecure_channel(f"127.0.0.1:{provider.port}", options=[("grpc.service_config", config)])
