"""Reads API descriptions from Git hosts, schema registries and web servers. No Django."""

from collections.abc import Iterable

from registry.importers import Folder
from registry.outgoing.outgoing_http import Network

from . import git_hosts, schema_registries
from .client import Client


def open_folder(url: str, credential: str, allowed: Iterable[Network]) -> Folder:
    """Fetch the file at an address. Files that it refers to are fetched as they are needed. Raises InvalidRecord."""
    client = Client(credential, tuple(allowed))
    return schema_registries.open_folder(url, client) or git_hosts.open_folder(url, client)
