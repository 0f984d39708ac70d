import psycopg
import pytest
from sdk_contract.registry import Registry

from server.launching.embedded import find_postgres_bin
from tests.postgres_servers import run_postgres
from tests.registry.dead_letters.brokers.servers import run_rabbitmq
from tests.sdk.consumers.ledger import Ledger


@pytest.fixture(scope="package")
def postgres_url():
    with run_postgres(find_postgres_bin()) as url:
        yield url


@pytest.fixture(scope="package")
def rabbitmq_url(tmp_path_factory):
    with run_rabbitmq(tmp_path_factory.mktemp("rabbitmq")) as url:
        yield url


@pytest.fixture
def ledger(postgres_url):
    with psycopg.connect(postgres_url, autocommit=True) as connection:
        yield Ledger(connection)


@pytest.fixture
def registry():
    with Registry() as registry:
        yield registry
