"""Signs in to an AMQP broker, and asks whether the contract's exchange exists."""

from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

import amqp

from registry.design.synthetic_requests import SyntheticRequest
from registry.monitoring.probes.access import Access, get_port
from registry.outgoing import outgoing_routes
from registry.outgoing.outgoing_http import RequestError, choose_listening_address, list_allowed_addresses
from registry.outgoing.outgoing_routes import format_authority


def probe(request: SyntheticRequest, access: Access) -> None:
    with outgoing_routes.current.write_bundle() as bundle:
        _check_exchange(request, access, access.authorities or bundle)


def _check_exchange(request: SyntheticRequest, access: Access, authorities: Path | str | None) -> None:
    parts = urlsplit(request.url)
    tls: dict[str, Any] = {"server_hostname": parts.hostname, "ca_certs": authorities}
    # The library opens its own socket, so it can't use the proxy, and every name has to be checked here.
    port = get_port(request.url)
    address = choose_listening_address(list_allowed_addresses(parts.hostname or "", port, access.networks), port)
    connection = amqp.Connection(
        host=format_authority(address, port),
        authentication=amqp.sasl.EXTERNAL() if access.certificate else amqp.sasl.PLAIN(*access.login()),
        virtual_host=unquote(parts.path[1:]) or "/",
        ssl=parts.scheme == "amqps" and tls | {"certfile": access.certificate},
        connect_timeout=request.limit_s,
    )
    # The library waits for answers without a time limit, unless each wait is given one.
    wait = connection.drain_events
    connection.drain_events = lambda timeout=None: wait(request.limit_s)
    try:
        connection.connect()
        channel = connection.channel()
        if request.subject:
            channel.exchange_declare(request.subject, "direct", passive=True)
        connection.close()
    except amqp.NotFound:
        raise RequestError(f"The broker has no exchange {request.subject}.") from None
    finally:
        connection.collect()
