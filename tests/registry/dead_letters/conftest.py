"""The brokers, each started once per process, and their credentials."""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def urls(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[object, str]]:
    """The URLs of the servers that were started. Each server is started when it is first used."""
    urls_by_server: dict[object, str] = {None: os.environ["REDIS_URL"]}
    contexts = []

    def start_server(server: object) -> str:
        if server not in urls_by_server:
            home: Path = tmp_path_factory.mktemp("broker")
            context = server(home)  # type: ignore[operator]
            urls_by_server[server] = context.__enter__()
            contexts.append(context)
        return urls_by_server[server]

    class LazyUrls(dict[object, str]):
        def __missing__(self, server: object) -> str:
            return start_server(server)

    yield LazyUrls(urls_by_server)
    for context in reversed(contexts):
        context.__exit__(None, None, None)


@pytest.fixture
def aws_file(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    """The only file of the AWS credential chain. No other place has credentials, and no metadata service is asked."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    for name in ("AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE", "AWS_CREDENTIAL_FILE", "BOTO_CONFIG"):
        (tmp_path / name).touch()
        monkeypatch.setenv(name, str(tmp_path / name))
    return tmp_path / "AWS_SHARED_CREDENTIALS_FILE"
