import socket

import pytest

from registry.dead_letters.connecting import connections


@pytest.fixture
def closed_port():
    """A port that refuses connections, and that no other test can take."""
    with socket.socket() as holder:
        holder.bind(("127.0.0.1", 0))
        yield holder.getsockname()[1]


@pytest.fixture
def save(catalog, ada, settings, tmp_path):
    """Saves a broker whose secrets are in `tmp_path`."""
    settings.BROKER_SECRETS = str(tmp_path)

    def save_broker(kind, url, **fields):
        fields = {name: str(value) for name, value in fields.items()}
        production = catalog.environments["production"]
        return connections.save(slug="main", environment=production, kind=kind, url=url, **fields, by=ada)

    return save_broker


@pytest.fixture
def explain_failure(ada):
    """Returns the words of a connection test that has to fail."""

    def explain(broker):
        result = connections.check_connection(broker, "orders", by=ada)
        assert not result.is_reached
        return result.words

    return explain
