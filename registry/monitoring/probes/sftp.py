"""Lists a folder on an SFTP server whose host key the operator has stored."""

import asyncio
import logging
from datetime import UTC, datetime
from urllib.parse import unquote, urlsplit

import asyncssh

from registry.design.synthetic_requests import SyntheticRequest
from registry.file_deliveries import folders
from registry.monitoring.probes.access import Access
from registry.outgoing import outgoing_routes
from registry.outgoing.outgoing_http import RequestError

asyncssh.set_log_level(logging.WARNING)


def probe(request: SyntheticRequest, access: Access) -> folders.Files:
    try:
        return asyncio.run(asyncio.wait_for(_list_files(request, access), request.limit_s))
    except asyncssh.HostKeyNotVerifiable:
        raise RequestError(
            f"The server's host key is not in {access.folder.name}/known_hosts in CHECK_SECRETS."
        ) from None


async def _list_files(request: SyntheticRequest, access: Access) -> list[tuple[str, datetime]]:
    parts = urlsplit(request.url)
    known_hosts = access.folder / "known_hosts"
    user, secret = access.login()
    is_key = secret.startswith("-----BEGIN")
    address, port = access.resolve_address(request.url)
    stored_keys = asyncssh.import_known_hosts(known_hosts.read_text("utf-8") if known_hosts.exists() else "")
    # The library would look for the port of the socket's peer, which may be the proxy.
    host_keys = stored_keys.match(parts.hostname or "", address, None if port == 22 else port)
    connecting = asyncssh.connect(
        parts.hostname or "",
        port,
        host_key_alias=parts.hostname,
        known_hosts=host_keys,
        username=user,
        password=None if is_key else secret,
        client_keys=[asyncssh.import_private_key(secret)] if is_key else None,
        # Use nothing of the account that runs the worker.
        config=None,
        agent_path=None,
        gss_host=None,
        x509_trusted_certs=None,
        sock=outgoing_routes.current.open_socket(parts.hostname or "", address, port, request.limit_s),
    )
    listing = []
    async with connecting as connection, connection.start_sftp_client(path_errors="replace") as client:
        async for entry in client.scandir(unquote(parts.path) or "."):
            if entry.attrs.mtime is not None and entry.attrs.type != asyncssh.FILEXFER_TYPE_DIRECTORY:
                listing.append((str(entry.filename), datetime.fromtimestamp(entry.attrs.mtime, UTC)))
            if len(listing) >= folders.MAX_FILES:
                break
    return listing
