"""Signs in to an AMQP broker, and asks whether the contract's exchange exists."""

from typing import Any
from urllib.parse import unquote, urlsplit

import amqp

from registry.monitoring.synthetic_requests import SyntheticRequest
from registry.outgoing_http import RequestError
from registry.probes.access import Access, format_authority


def probe(request: SyntheticRequest, access: Access) -> None:
    parts = urlsplit(request.url)
    tls: dict[str, Any] = {"server_hostname": parts.hostname, "ca_certs": access.authorities}
    connection = amqp.Connection(
        host=format_authority(*access.resolve_address(request.url)),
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
