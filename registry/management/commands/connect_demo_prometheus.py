"""Connects the Prometheus that the demo started, whose port is new at each start."""

from argparse import ArgumentParser
from dataclasses import fields
from typing import Any

from django.conf import settings
from django.core.management.base import CommandError

from registry.access import permissions
from registry.demo.switchboard import LABEL_FILTER
from registry.management.base import RegistryCommand
from registry.models import Environment, Person, TelemetryServer
from registry.monitoring.alerting import connections
from registry.monitoring.observations import servers
from registry.monitoring.server_access import Access


class Command(RegistryCommand):
    help = "Connect the demo's Prometheus to production. The demo runs this itself."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("url")
        parser.add_argument("--alertmanager", default="", metavar="URL")

    def handle(self, *args: Any, **options: Any) -> None:
        if not settings.IS_DEMO:
            raise CommandError("This registry isn't the demo.")
        production = Environment.objects.filter(slug="production").first()
        administrator = next(filter(permissions.may_manage_catalog, Person.objects.order_by("pk")), None)
        if production is None or administrator is None:
            raise CommandError("The demo has no environment production, or no administrator.")
        server = TelemetryServer.objects.filter(environment=production).first()
        stored: dict[str, Any] = {"silent_after_minutes": 60, "label_filter": LABEL_FILTER}
        if server and server.label_filter != stored["label_filter"]:
            return  # somebody has connected a server of their own
        if server:
            stored = {setting.name: getattr(server, setting.name) for setting in fields(servers.Connection)}
        servers.connect(production, servers.Connection(**stored | {"url": options["url"]}), secret="", by=administrator)
        if options["alertmanager"]:
            connections.connect(production, Access(options["alertmanager"]), secret="", by=administrator)
