"""The demo with a user who may do everything alone, in a process that reaches only the servers of its tests."""

import socket
from urllib.parse import urlsplit

import pytest
from django.conf import settings

from registry.models import Membership, Organisation, ReviewMode, Team
from tests import sample_data
from tests.access import company
from tests.awkward.texts import REPEATED, stretch
from tests.awkward.visitor import Visitor


@pytest.fixture
def server_url(file_host, monkeypatch):
    """The only server that the registry may call. Any other address fails before its name is looked up."""
    own_ports = {
        file_host.server_port,
        urlsplit(settings.REDIS_URL).port,
        int(settings.DATABASES["default"]["PORT"] or 0),
    }
    look_up, connect = socket.getaddrinfo, socket.socket.connect

    def require_own(host, port):
        assert host in ("127.0.0.1", "localhost") and (not port or int(port) in own_ports), f"calls {host}:{port}"

    def look_up_own(host, port, *arguments, **options):
        require_own(host, port)
        return look_up(host, port, *arguments, **options)

    def connect_to_own(connection, address):
        if connection.family != socket.AF_UNIX:
            require_own(*address[:2])
        return connect(connection, address)

    monkeypatch.setattr(socket, "getaddrinfo", look_up_own)
    monkeypatch.setattr(socket.socket, "connect", connect_to_own)
    return file_host.url


@pytest.fixture
def demo(db, server_url):
    """The user, and the values for the parameters of routes."""
    person, side, _ = company.set_up("operator")
    person.first_name, person.last_name = (stretch(sample, 150, 1) for sample in REPEATED[:2])
    person.save()
    person.groups.add(*map(sample_data.get_group, company.KINDS["external"]))
    for team in Team.objects.all():
        Membership.objects.create(person=person, team=team, is_lead=True)
    Organisation.objects.update_or_create(defaults={"review_mode": ReviewMode.ALONE, "requires_completeness": False})
    return person, side


@pytest.fixture
def visitor(demo):
    return Visitor(demo[0])


@pytest.fixture
def side(demo):
    return demo[1]
