import os
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace

import pytest
from sdk_contract.registry import Registry

from server.launching.embedded import Valkey, find_postgres_bin
from tests.postgres_servers import run_postgres
from tests.registry.dead_letters.brokers.servers import RESTARTS, RabbitMQ, run_real_kafka
from tests.sdk.pasted_consumers.brokers import Exchange, PartitionedTopic, Stream
from tests.sdk.pasted_consumers.programs import BUILDERS
from tests.sdk.pasted_consumers.services import Service

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
RABBITMQ_PREFIX = CACHE / "integration-registry/test-tools/rabbitmq-4.2"
KAFKA_RULES = "auto.create.topics.enable=false\ngroup.min.session.timeout.ms=1000\n"


@pytest.fixture(scope="module")
def postgres_url():
    with run_postgres(find_postgres_bin()) as url:
        yield url


@pytest.fixture(scope="module")
def rabbitmq(tmp_path_factory):
    if not RABBITMQ_PREFIX.exists():
        pytest.skip("RabbitMQ 4.2: .ci/long consumers")
    program = RABBITMQ_PREFIX / "lib/rabbitmq/sbin/rabbitmq-server"
    server = RabbitMQ(tmp_path_factory.mktemp("rabbitmq"), program=program)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", str(RABBITMQ_PREFIX / "lib/erlang/bin"), prepend=os.pathsep)
        try:
            server.start()
            yield server
        finally:
            server.stop()


@pytest.fixture(scope="module")
def kafka(tmp_path_factory):
    home = tmp_path_factory.mktemp("kafka")
    with run_real_kafka(home, KAFKA_RULES) as (url, _):
        yield SimpleNamespace(url=url, home=home, restart=RESTARTS[home / "kafka.log"])


@pytest.fixture
def stream(tmp_path):
    with TemporaryDirectory() as home:
        server = Valkey(Path(home), Path(home), tmp_path / "valkey.log")
        server.start()
        stream = Stream(server)
        yield stream
        stream.client.close()
        server.stop()


@pytest.fixture(params=BUILDERS)
def program(request):
    return request.param


@pytest.fixture
def broker(program, request):
    if program.endswith("-kafka"):
        return PartitionedTopic(request.getfixturevalue("kafka"))
    if program.endswith("-redis"):
        return request.getfixturevalue("stream")
    return Exchange(request.getfixturevalue("rabbitmq"))


@pytest.fixture
def registry():
    with Registry() as registry:
        registry.report_answer["report_every_seconds"] = 1
        yield registry


@pytest.fixture
def billing(program, broker, registry, postgres_url, tmp_path):
    service = Service("billing", BUILDERS[program], broker, registry, postgres_url, tmp_path)
    yield service
    service.kill()


@pytest.fixture
def mailer(program, broker, registry, postgres_url, tmp_path):
    """The second group, whose handler works."""
    service = Service("mailer", BUILDERS[program], broker, registry, postgres_url, tmp_path)
    service.repair()
    yield service
    service.kill()
