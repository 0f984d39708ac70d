"""Reads the configuration from environment variables, secret files and server URLs."""

import contextlib
import ipaddress
import os
import re
import secrets
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

TRUE = frozenset({"1", "true", "yes", "on"})
FALSE = frozenset({"0", "false", "no", "off", ""})
ENTRY = re.compile(r"""^[ \t]*(?:(\w+)=(?:'([^'\0]*)'|"([^"\0]*)"|(?!['"])([^\0\n]*?))|#.*|(\S.*))[ \t]*$""", re.M)
"""In a file of settings: a name with its value in one of three forms, a comment, or anything else."""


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
    return [word.strip() for word in env(name, default).split(",") if word.strip()]


def env_networks(name: str) -> list[ipaddress.IPv4Network | ipaddress.IPv6Network]:
    try:
        return [ipaddress.ip_network(word) for word in env_list(name)]
    except ValueError as error:
        raise BadEnvironment(f"{name}: {error}. Write networks such as 10.1.0.0/16, with commas.") from None


def env_endpoints(
    name: str, default: str = ""
) -> list[tuple[ipaddress.IPv4Network | ipaddress.IPv6Network, int | None]]:
    """Parse networks with a port, such as 10.1.0.0/16:5672 or [fd00::/8]:5672. The port * matches any port."""
    endpoints = []
    for word in env_list(name, default=default):
        network, _, port = word.rpartition(":")
        try:
            endpoints.append((ipaddress.ip_network(network.strip("[]")), None if port == "*" else int(port)))
        except ValueError as error:
            raise BadEnvironment(
                f"{name}: {error}. Write networks with a port such as 10.1.0.0/16:5672, with commas."
            ) from None
    return endpoints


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


def parse_database_url(url: str) -> dict[str, Any]:
    """Return Django's settings for postgresql://user:password@host:port/name?option=value.

    For a Unix socket, the host is its folder.
    """
    parts = urlsplit(url)
    if parts.scheme not in {"postgresql", "postgres"}:
        raise BadEnvironment(
            "DATABASE_URL must begin with postgresql://, as in postgresql://user:password@host:5432/name"
        )
    options = dict(parse_qsl(parts.query))
    name = unquote(parts.path.removeprefix("/"))
    if not name:
        raise BadEnvironment("DATABASE_URL names no database; end it with one, as in postgresql://host/registry")
    return {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": name,
        "USER": options.pop("user", unquote(parts.username or "")),
        "PASSWORD": options.pop("password", unquote(parts.password or "")),
        "HOST": options.pop("host", unquote(parts.hostname or "")),
        "PORT": options.pop("port", str(_parse_port(parts.netloc, "DATABASE_URL") or "")),
        "OPTIONS": options,
    }


@dataclass(frozen=True)
class RedisAddress:
    """The URL of one server in the formats of redis-py and Celery."""

    client: str
    celery: str


def parse_redis_url(url: str) -> RedisAddress:
    """Parse `redis://host:port/0`, `rediss://…` or `unix:///path/to/socket?db=0`."""
    parts = urlsplit(url)
    if parts.scheme in {"redis", "rediss"} and parts.hostname:
        _parse_port(parts.netloc, "REDIS_URL")
        if parts.scheme == "rediss" and "ssl_cert_reqs" not in dict(parse_qsl(parts.query)):
            # By default, Celery would accept any certificate.
            return RedisAddress(client=url, celery=f"{url}{'&' if parts.query else '?'}ssl_cert_reqs=required")
        return RedisAddress(client=url, celery=url)
    if parts.scheme in {"unix", "redis+socket"} and parts.path not in {"", "/"}:
        query = dict(parse_qsl(parts.query))
        db_number = query.get("db", query.get("virtual_host", "0"))
        socket_path = f"{parts.netloc}{parts.path}"
        return RedisAddress(
            client=f"unix://{socket_path}?db={db_number}",
            celery=f"redis+socket://{socket_path}?virtual_host={db_number}",
        )
    raise BadEnvironment("REDIS_URL must look like redis://host:6379/0 or unix:///path/to/socket")


def parse_mail_url(url: str) -> dict[str, Any]:
    """Return Django's EMAIL_* settings.

    Supports smtp://user:password@host:587 (with STARTTLS), smtps://… and smtp+plain://…
    """
    parts = urlsplit(url)
    if parts.scheme not in {"smtp", "smtps", "smtp+plain"} or not parts.hostname:
        raise BadEnvironment("EMAIL_URL must look like smtp://user:password@host:587")
    return {
        "EMAIL_BACKEND": "django.core.mail.backends.smtp.EmailBackend",
        "EMAIL_HOST": parts.hostname,
        "EMAIL_PORT": _parse_port(parts.netloc, "EMAIL_URL")
        or {"smtp": 587, "smtps": 465, "smtp+plain": 25}[parts.scheme],
        "EMAIL_HOST_USER": unquote(parts.username or ""),
        "EMAIL_HOST_PASSWORD": unquote(parts.password or ""),
        "EMAIL_USE_TLS": parts.scheme == "smtp",
        "EMAIL_USE_SSL": parts.scheme == "smtps",
    }


def _parse_port(netloc: str, variable: str) -> int | None:
    try:
        return urlsplit(f"//{netloc}").port
    except ValueError:
        raise BadEnvironment(f"{variable} has a port that is not a number from 1 to 65535.") from None
