"""Reads the configuration from environment variables and secret files."""

import contextlib
import ipaddress
import os
import re
import secrets
from pathlib import Path

TRUE = frozenset({"1", "true", "yes", "on"})
FALSE = frozenset({"0", "false", "no", "off", ""})
ENTRY = re.compile(r"""^[ \t]*(?:(\w+)=(?:'([^'\0]*)'|"([^"\0]*)"|(?!['"])([^\0\n]*?))|#.*|(\S.*))[ \t]*$""", re.M)
"""In a file of settings: a name with its value in one of three forms, a comment, or anything else."""
LIST_ENTRY = re.compile(r"""(?:\[(?:[0-9a-fA-F]*:){2}[0-9a-fA-F:.]*(?:/\d+)?\]|[^\s,'"\[\]])+""")
"""Commas, spaces, quotes and brackets separate entries. Only the brackets of an IPv6 address belong to an entry."""


class BadEnvironment(Exception):
    """A variable is missing or invalid. The message says which one, and what to write."""


def env(name: str, default: str | None = None) -> str:
    """Return the value of NAME, or the content of the file named by NAME_FILE."""
    if (value := os.environ.get(name)) is not None:
        return value
    if path := os.environ.get(f"{name}_FILE"):
        try:
            return Path(path).read_text(encoding="utf-8").strip()
        except OSError as error:
            raise BadEnvironment(f"{name}_FILE names {path}, which cannot be read: {error.strerror}") from None
        except UnicodeDecodeError:
            raise BadEnvironment(f"{name}_FILE names {path}, which is not text in UTF-8.") from None
    if default is None:
        raise BadEnvironment(f"Set {name}, or {name}_FILE to a file that holds it.")
    return default


def env_flag(name: str, *, default: bool) -> bool:
    value = env(name, "1" if default else "0").strip().lower()
    if value in TRUE:
        return True
    if value in FALSE:
        return False
    raise BadEnvironment(f"{name} is {value!r}; write 1 or 0.")


def env_int(name: str, *, default: int, minimum: int | None = None) -> int:
    value = env(name, str(default))
    try:
        number = int(value)
    except ValueError:
        raise BadEnvironment(f"{name} is {value!r}; write a whole number.") from None
    if minimum is not None and number < minimum:
        raise BadEnvironment(f"{name} is {number}; write {minimum} or more.")
    return number


def require_keys(name: str, *keys: str) -> None:
    if not all(re.fullmatch(r"\s*[0-9a-fA-F]{64}\s*", key) for key in keys):
        raise BadEnvironment(f"{name} must have 64 hexadecimal digits per key.")


def read_file(file: Path) -> dict[str, str]:
    """Read lines of NAME=value. A value in quotes may have several lines. Nothing in a value is replaced."""
    try:
        text = file.read_text(encoding="utf-8-sig")
    except (OSError, ValueError) as error:
        raise BadEnvironment(f"{file} cannot be read: {getattr(error, 'strerror', 'it is not UTF-8')}") from None
    values = {}
    for match in ENTRY.finditer(text):
        name, single, double, unquoted, invalid = match.groups("")
        if invalid:
            line_number = text.count("\n", 0, match.start()) + 1
            raise BadEnvironment(f"Line {line_number} of {file} is not NAME=value, or its quotes don't match.")
        if name:
            values[name] = single or double or unquoted
    return values


def env_list(name: str, *, default: str | None = "") -> list[str]:
    return LIST_ENTRY.findall(env(name, default))


def env_networks(name: str, default: str = "") -> list[ipaddress.IPv4Network | ipaddress.IPv6Network]:
    try:
        return [ipaddress.ip_network(word.strip("[]")) for word in _list_networks(name, default)]
    except ValueError as error:
        raise BadEnvironment(f"{name}: {error}. Write networks such as 10.1.0.0/16, with commas.") from None


def env_endpoints(
    name: str, default: str = ""
) -> list[tuple[ipaddress.IPv4Network | ipaddress.IPv6Network, int | None]]:
    """Parse networks with a port, such as 10.1.0.0/16:5672 or [fd00::/8]:5672. The port * matches any port."""
    endpoints = []
    for word in _list_networks(name, default):
        network, colon, port = word.rpartition(":")
        if not colon:
            raise BadEnvironment(f"{name}: {word} has no port. Write {word}:5672, or {word}:* for all ports.")
        try:
            endpoints.append((ipaddress.ip_network(network.strip("[]")), None if port == "*" else int(port)))
        except ValueError as error:
            raise BadEnvironment(
                f"{name}: {error}. Write networks with a port such as 10.1.0.0/16:5672, with commas."
            ) from None
    return endpoints


def _list_networks(name: str, default: str) -> list[str]:
    """Refuse URLs first, because other messages repeat the entry, and a URL can have a password."""
    entries = env_list(name, default=default)
    if any("://" in entry or "@" in entry for entry in entries):
        raise BadEnvironment(f"{name} contains a URL; write the host's network, such as 10.1.0.0/16, instead.")
    return entries


def load_or_create_secret(path: Path) -> str:
    """Return a secret for development, generated at first use and stored in a file that only its owner can read."""
    if not path.exists():
        draft = path.with_name(f"{path.name}.{os.getpid()}")
        with os.fdopen(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii") as file:
            file.write(secrets.token_hex(32))
        # Two processes may start at the same time. The first link is kept, so that no process reads an incomplete
        # secret.
        with contextlib.suppress(FileExistsError):
            os.link(draft, path)
        draft.unlink()
    return path.read_text(encoding="ascii").strip()
