"""Lists a folder on an SFTP server whose host key the operator has stored."""

import asyncio
import logging
from datetime import UTC, datetime
from urllib.parse import unquote, urlsplit

import asyncssh

from registry.monitoring.synthetic_requests import SyntheticRequest
from registry.outgoing_http import RequestError
from registry.probes import folders
from registry.probes.access import Access

asyncssh.set_log_level(logging.WARNING)


def probe(request: SyntheticRequest, access: Access) -> None:
    try:
        listing = asyncio.run(asyncio.wait_for(_list_files(request.url, access), request.limit_s))
    except asyncssh.HostKeyNotVerifiable:
        raise RequestError(
            f"The server's host key is not in {access.folder.name}/known_hosts in CHECK_SECRETS."
        ) from None
    folders.require_recent(request, listing)


async def _list_files(url: str, access: Access) -> list[tuple[str, datetime]]:
    parts, known_hosts = urlsplit(url), access.folder / "known_hosts"
    user, secret = access.login()
    is_key = secret.startswith("-----BEGIN")
    connecting = asyncssh.connect(
        *access.resolve_address(url),
        host_key_alias=parts.hostname,
        known_hosts=asyncssh.import_known_hosts(known_hosts.read_text("utf-8") if known_hosts.exists() else ""),
        username=user,
        password=None if is_key else secret,
        client_keys=[asyncssh.import_private_key(secret)] if is_key else None,
        # Use nothing of the account that runs the worker.
        config=None,
        agent_path=None,
        gss_host=None,
        x509_trusted_certs=None,
    )
    listing = []
    async with connecting as connection, connection.start_sftp_client(path_errors="replace") as client:
        async for entry in client.scandir(unquote(parts.path) or "."):
            if entry.attrs.mtime is not None and entry.attrs.type != asyncssh.FILEXFER_TYPE_DIRECTORY:
                listing.append((str(entry.filename), datetime.fromtimestamp(entry.attrs.mtime, UTC)))
            if len(listing) >= folders.MAX_FILES:
                break
    return listing
