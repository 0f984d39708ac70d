"""The web application."""

import os
from collections.abc import Callable, Iterable
from typing import Any

from django.core.wsgi import get_wsgi_application

from server import tracing

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")

PEER = "HTTP_X_REGISTRY_PEER"
Wsgi = Callable[[dict[str, Any], Any], Iterable[bytes]]


def with_peer_address(app: Wsgi) -> Wsgi:
    """Use the client address that the front sends. This is only trusted on the private Unix socket."""

    def application(environ: dict[str, Any], start_response: Any) -> Iterable[bytes]:
        peer = environ.pop(PEER, "")
        if not environ.get("REMOTE_ADDR"):
            environ["REMOTE_ADDR"] = peer
        return app(environ, start_response)

    return application


tracing.start("registry-web")
application = with_peer_address(get_wsgi_application())
