"""Both clients reach the registry's own Valkey with a company's CA, and keep the options of its URL."""

import pytest
import redis
from kombu.connection import Connection

from server.config.connection_urls import parse_redis_url
from server.launching.embedded import find_valkey_server
from server.launching.ports import find_free_port
from tests.registry.dead_letters.brokers.servers import make_port_check, run_server
from tests.registry.releases.dialects.certificates import Authority

pytestmark = pytest.mark.programs


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("valkey"))


@pytest.fixture(scope="module")
def url(authority):
    port, certificate = find_free_port(), authority.issue_certificate("127.0.0.1")
    options = f"--tls-port {port} --tls-cert-file {certificate} --tls-key-file {certificate} --tls-auth-clients no"
    command = [str(find_valkey_server()), *f"{options} --bind 127.0.0.1 --port 0 --dir {authority.home}".split()]
    with run_server(command, authority.home / "valkey.log", is_ready=make_port_check(port)):
        yield f"rediss://127.0.0.1:{port}/2"


def ping_as_cache(address):
    with redis.Redis.from_url(address.client) as client:
        return client.ping()


def ping_as_celery(address):
    with Connection(address.celery, ssl=address.celery_tls) as connection:
        return connection.transport.create_channel(connection.transport).client.ping()


@pytest.mark.parametrize("ping", [ping_as_cache, ping_as_celery])
def test_certificate_is_checked_as_the_url_says(url, authority, ping):
    assert ping(parse_redis_url(f"{url}?ssl_ca_certs={authority.file}"))
    assert ping(parse_redis_url(f"{url}?ssl_cert_reqs=none&ssl_check_hostname=false"))
    with pytest.raises(redis.ConnectionError, match="CERTIFICATE_VERIFY_FAILED"):
        ping(parse_redis_url(url))
