"""Parses the URLs of the database, Redis and the mail server."""

import re
import ssl
from dataclasses import dataclass
from typing import Any
from urllib.parse import SplitResult, parse_qsl, unquote, urlencode, urlsplit

lazy from kombu.utils.url import parse_url

from registry.support.tls import STRICT_CHECKS
from server.config.credentials import encode_credentials
from server.config.environment import BadEnvironment

POOL_TIMEOUT_S = 10


def parse_database_url(url: str) -> dict[str, Any]:
    """Return Django's settings for postgresql://user:password@host:port/name?option=value.

    For a Unix socket, the host is its folder.
    """
    parts = _split(encode_database_url(url), "DATABASE_URL")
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


def encode_database_url(url: str) -> str:
    """Encode the credentials, unless the last `@` belongs to the name of the database."""
    if re.fullmatch(r"\w+://[^/?#]*@[^/?#]*/[^/?#]*@[^/?#]*(\?\w+=.*)?", url):
        return url
    return encode_credentials(url)


def configure_pool(database: dict[str, Any], size: int) -> None:
    """Let the threads of a process share this many connections. With 0, each thread keeps its own."""
    if size:
        database["OPTIONS"]["pool"] = {"min_size": 1, "max_size": size, "timeout": POOL_TIMEOUT_S}
        # The pool would double its delay between attempts for five minutes. server/pool_watch.py tries every second.
        database["OPTIONS"]["pool"]["reconnect_timeout"] = 0
    database.update(CONN_MAX_AGE=0 if size else 60, CONN_HEALTH_CHECKS=not size)


@dataclass(frozen=True)
class RedisAddress:
    """The URL of one server in the formats of redis-py and Celery."""

    client: str
    celery: str
    celery_tls: dict[str, Any] | None = None


def parse_redis_url(url: str) -> RedisAddress:
    """Parse `redis://host:port/0`, `rediss://…` or `unix:///path/to/socket?db=0`."""
    url = encode_credentials(url)
    parts = _split(url, "REDIS_URL")
    if parts.scheme in {"redis", "rediss"} and parts.hostname:
        _parse_port(parts.netloc, "REDIS_URL")
        if parts.scheme == "rediss":
            return _parse_secured_redis_url(url)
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


def _parse_secured_redis_url(url: str) -> RedisAddress:
    """Neither client takes a context, so both are told which checks to leave out.

    Celery can't read that from a URL, and ignores its setting for TLS if the URL has any option for TLS.
    """
    address, _, query = url.partition("?")
    options = dict(parse_qsl(query))
    client_options = {"ssl_exclude_verify_flags": STRICT_CHECKS.name} | options
    other_options = {name: text for name, text in options.items() if not name.startswith("ssl_")}
    # By default, Celery would accept any certificate.
    celery_tls = {"ssl_cert_reqs": ssl.CERT_REQUIRED} | parse_url(url).get("ssl", {})
    return RedisAddress(
        client=f"{address}?{urlencode(client_options)}",
        celery=f"{address}?{urlencode(other_options)}".removesuffix("?"),
        celery_tls=celery_tls | {"ssl_exclude_verify_flags": [STRICT_CHECKS]},
    )


def parse_mail_url(url: str) -> dict[str, Any]:
    """Return an entry of Django's setting MAILERS.

    Supports smtp://user:password@host:587 (with STARTTLS), smtps://… and smtp+plain://…
    """
    parts = _split(encode_credentials(url), "EMAIL_URL")
    if parts.scheme not in {"smtp", "smtps", "smtp+plain"} or not parts.hostname:
        raise BadEnvironment("EMAIL_URL must look like smtp://user:password@host:587")
    options = {
        "host": parts.hostname,
        "port": _parse_port(parts.netloc, "EMAIL_URL") or {"smtp": 587, "smtps": 465, "smtp+plain": 25}[parts.scheme],
        "username": unquote(parts.username or ""),
        "password": unquote(parts.password or ""),
        "use_tls": parts.scheme == "smtp",
        "use_ssl": parts.scheme == "smtps",
        "timeout": 10,
    }
    return {"BACKEND": "registry.notifications.smtp.EmailBackend", "OPTIONS": options}


def _split(url: str, variable: str) -> SplitResult:
    try:
        return urlsplit(url)
    except ValueError:
        raise BadEnvironment(f"{variable} has an invalid host. Only an IPv6 address stands in brackets.") from None


def _parse_port(netloc: str, variable: str) -> int | None:
    try:
        return urlsplit(f"//{netloc}").port
    except ValueError:
        fix = "If it has a password, write user:password@host, and percent-encode the password."
        raise BadEnvironment(f"{variable} has a port that is not a number from 1 to 65535. {fix}") from None
