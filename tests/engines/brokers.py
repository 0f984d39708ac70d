"""Lets a guest's worker collect a message from each kind of broker. All but Valkey run outside the guest."""

import re
import tempfile
from contextlib import ExitStack, closing
from pathlib import Path

from tests.registry.dead_letters.brokers import servers, worlds

ADD_SOURCES = """
from django.utils import timezone
from registry.support import sealing
from registry.models import Broker, Environment, Person, Team
now, production = timezone.now(), Environment.objects.get(slug="production")
for kind, url, credentials, place, mode in {sources!r}:
    broker = Broker.objects.create(
        environment=production, kind=kind, slug=kind, url=url, credentials=credentials, created_at=now
    )
    broker.sources.create(
        team=Team.objects.first(), place=place, mode=mode, sealed_key=sealing.generate_key(),
        consented_by=Person.objects.get(username="ada"), consented_at=now, created_at=now,
    )
"""


def check_broker_clients(guest):
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        home = Path(folder)
        urls = {
            worlds.NatsWorld: stack.enter_context(servers.run_nats(home)),
            worlds.KafkaWorld: stack.enter_context(servers.run_mock_kafka(home)),
            worlds.SqsWorld: stack.enter_context(servers.run_sqs(home)),
            worlds.QuorumWorld: stack.enter_context(servers.run_rabbitmq(home)),
        }
        guest.run("systemd-run valkey-server --bind 127.0.0.1 --port 6380 --save ''")
        guest.wait_until("valkey-cli -p 6380 xadd orders.dead '*' body {}")
        sources = [("redis-streams", "redis://127.0.0.1:6380/0", "", "orders.dead", "cursor")]
        for world_class, url in urls.items():
            with closing(world_class(url)) as world:
                place = world.place()
                world.put(place, (b"{}", (), None, "first"))
            address, credentials = move_login_to_settings(guest, world.broker, url)
            sources.append((world.broker, address, credentials, place.name, "cursor" if world.is_log else "consume"))

        ports = re.findall(r"127\.0\.0\.1:(\d+)", " ".join(urls.values()))
        networks = ",".join(f"127.0.0.1/32:{port}" for port in (*ports, 6380))
        with guest.share_ports(of_tests=ports):
            guest.run(f"echo BROKER_NETWORKS={networks} >>/etc/registry/registry.env")
            guest.run("systemctl restart registry@worker")
            guest.run(f"registry-admin shell <<'END'{ADD_SOURCES.format(sources=sources)}END")
            count = "psql -At registry -c 'SELECT count(DISTINCT source_id) FROM registry_deadletter'"
            guest.wait_until(f'su - postgres -c "{count}" | grep -x {len(sources)}')


def move_login_to_settings(guest, kind, url):
    """Return the URL without its login, and the broker's reference to that login."""
    login = re.search(r"//(.*)@", url)
    if not login:
        return url, ""
    guest.run(f"echo BROKER_{kind.upper()}={login[1]} >>/etc/registry/registry.env")
    return url.replace(login[0], "//"), f"env:BROKER_{kind.upper()}"
