"""Lists a folder on an FTP server. With ftps://, both connections use TLS (RFC 4217)."""

import ftplib
import socket
import ssl
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from datetime import UTC, datetime
from functools import partial
from itertools import islice
from urllib.parse import unquote, urlsplit

from registry.design.synthetic_requests import SyntheticRequest
from registry.file_deliveries import folders
from registry.monitoring.probes.access import Access
from registry.outgoing import outgoing_routes

UNKNOWN_COMMAND = ("500", "502")


def probe(request: SyntheticRequest, access: Access) -> folders.Files | None:
    parts = urlsplit(request.url)
    deadline = time.monotonic() + request.limit_s
    is_secure = parts.scheme == "ftps"
    with closing(ftplib.FTP_TLS(context=access.create_tls_context(), timeout=request.limit_s)) as client:  # noqa: S321
        address, port = access.resolve_address(request.url)
        client.host = parts.hostname or ""
        # Data connections go to this address too, whichever one the server names.
        connect = partial(outgoing_routes.current.open_socket, client.host, address, timeout_s=request.limit_s)
        client.sock = connect(port)
        client.af = socket.AF_INET6 if ":" in address else socket.AF_INET
        client.file = client.sock.makefile("r", encoding=client.encoding)
        client.getresp()
        user, password = access.login() if access.secret else ("", "")
        client.login(user, password, secure=is_secure)
        if is_secure:
            client.prot_p()
        client.cwd(unquote(parts.path) or ".")
        try:
            return list(islice(_list_files(client, connect, deadline), folders.MAX_FILES))
        except ftplib.error_perm as error:
            # Older servers can't list times. The folder exists, and nothing more is known.
            if not str(error).startswith(UNKNOWN_COMMAND):
                raise
            return None


def _list_files(
    client: ftplib.FTP_TLS, connect: Callable[[int], socket.socket], deadline: float
) -> Iterator[tuple[str, datetime]]:
    """Read the listing line by line. `FTP.mlsd` has no limit, and doesn't resume the TLS session as servers require."""
    data_socket = connect(client.makepasv()[1])
    try:
        # Some servers confirm the command before they announce the transfer.
        if client.sendcmd("MLSD").startswith("2"):
            client.getresp()
    except BaseException:
        data_socket.close()
        raise
    if isinstance(client.sock, ssl.SSLSocket):
        data_socket = client.context.wrap_socket(data_socket, server_hostname=client.host, session=client.sock.session)
    with data_socket, data_socket.makefile(encoding="utf-8", errors="replace") as listing:
        while entry := listing.readline(client.maxline).rstrip("\r\n"):
            if time.monotonic() > deadline:
                raise TimeoutError
            raw_facts, _, name = entry.partition(" ")
            facts = dict(fact.partition("=")[::2] for fact in raw_facts.lower().split(";"))
            if facts.get("type") == "file" and "modify" in facts:
                yield name, datetime.strptime(facts["modify"][:14], "%Y%m%d%H%M%S").replace(tzinfo=UTC)
