"""Environment variables: their meaning, and the messages about invalid values."""

from pathlib import Path

import pytest

from server.config.connection_urls import RedisAddress, parse_database_url, parse_mail_url, parse_redis_url
from server.config.environment import (
    BadEnvironment,
    env,
    env_endpoints,
    env_flag,
    env_int,
    env_list,
    load_or_create_secret,
)


def test_a_variable_wins_over_its_file(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("from the file\n")
    monkeypatch.setenv("THING_FILE", str(tmp_path / "secret"))

    assert env("THING") == "from the file"
    monkeypatch.setenv("THING", "from the variable")
    assert env("THING") == "from the variable"


def test_missing_variable_is_named_with_a_fix() -> None:
    with pytest.raises(BadEnvironment, match="Set NOT_THERE, or NOT_THERE_FILE"):
        env("NOT_THERE")


def test_a_file_that_cannot_be_read_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("THING_FILE", "/nowhere/secret")
    with pytest.raises(BadEnvironment, match="THING_FILE names /nowhere/secret, which cannot be read: No such file"):
        env("THING")


@pytest.mark.parametrize(("text", "meaning"), [("1", True), ("Yes", True), ("off", False), ("", False)])
def test_flags_are_read_in_plain_words(monkeypatch: pytest.MonkeyPatch, text: str, meaning: bool) -> None:
    monkeypatch.setenv("THING", text)
    assert env_flag("THING", default=not meaning) is meaning


def test_invalid_flag_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("THING", "maybe")
    with pytest.raises(BadEnvironment, match="THING is 'maybe'; write 1 or 0"):
        env_flag("THING", default=True)


def test_invalid_number_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PORT", "eighty")
    with pytest.raises(BadEnvironment, match="PORT is 'eighty'; write a whole number"):
        env_int("PORT", default=8000)


def test_words_are_split_at_commas(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("THING", "a.example, b.example,,")
    assert env_list("THING") == ["a.example", "b.example"]


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        (
            "postgresql://ann:p%40ss@db.example:5433/registry?sslmode=require",
            ("registry", "ann", "p@ss", "db.example", "5433", {"sslmode": "require"}),
        ),
        ("postgres://[::1]/registry", ("registry", "", "", "::1", "", {})),
        ("postgresql:///registry?host=/run/pg&user=ann", ("registry", "ann", "", "/run/pg", "", {})),
        ("postgresql://%2Frun%2Fpg/registry", ("registry", "", "", "/run/pg", "", {})),
    ],
)
def test_a_database_is_named_by_one_url(url: str, expected: tuple[object, ...]) -> None:
    read = parse_database_url(url)
    assert tuple(read[key] for key in ("NAME", "USER", "PASSWORD", "HOST", "PORT", "OPTIONS")) == expected


@pytest.mark.parametrize(
    "url",
    ["mysql://ann:hunter2@db/registry", "postgresql://ann:hunter2@db", "postgresql://ann:hunter2@db:port/registry"],
)
def test_invalid_database_url_is_refused_without_revealing_it(url: str) -> None:
    with pytest.raises(BadEnvironment, match="DATABASE_URL") as raised:
        parse_database_url(url)
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize(
    ("url", "client", "celery"),
    [
        ("redis://:word@cache.example:6379/2",) * 3,
        ("unix:///run/v.sock", "unix:///run/v.sock?db=0", "redis+socket:///run/v.sock?virtual_host=0"),
        ("unix:///run/v.sock?db=3", "unix:///run/v.sock?db=3", "redis+socket:///run/v.sock?virtual_host=3"),
        ("redis+socket:///v.sock?virtual_host=1", "unix:///v.sock?db=1", "redis+socket:///v.sock?virtual_host=1"),
    ],
)
def test_redis_url_is_converted_for_each_client(url: str, client: str, celery: str) -> None:
    assert parse_redis_url(url) == RedisAddress(client=client, celery=celery)


@pytest.mark.parametrize("url", ["", "valkey", "unix://", "redis://", "redis://host:no/0"])
def test_invalid_redis_url_is_refused(url: str) -> None:
    with pytest.raises(BadEnvironment, match="REDIS_URL"):
        parse_redis_url(url)


def test_email_settings_come_from_a_url() -> None:
    assert parse_mail_url("smtp://ann:hunter2@mail.example")["OPTIONS"]["port"] == 587
    assert parse_mail_url("smtps://mail.example")["OPTIONS"]["use_ssl"] is True
    with pytest.raises(BadEnvironment, match="EMAIL_URL must look like"):
        parse_mail_url("mail.example")


def test_stored_secret_is_created_once_with_private_permissions(tmp_path: Path) -> None:
    secret = load_or_create_secret(tmp_path / "key")

    assert (len(bytes.fromhex(secret)), load_or_create_secret(tmp_path / "key")) == (32, secret)
    assert [(path.name, path.stat().st_mode & 0o777) for path in tmp_path.iterdir()] == [("key", 0o600)]


def test_a_brokers_network_without_a_port_is_named(monkeypatch):
    monkeypatch.setenv("BROKER_NETWORKS", "10.1.0.0/16:5672, 10.2.0.0/16")
    with pytest.raises(BadEnvironment, match=r"10\.2\.0\.0/16 has no port"):
        env_endpoints("BROKER_NETWORKS")
