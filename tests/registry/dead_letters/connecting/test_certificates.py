"""A connection test says what is wrong with a certificate or its key."""

import socketserver
import ssl
import threading
from contextlib import suppress
from datetime import timedelta
from functools import partial

import pytest
from cryptography.hazmat.primitives import serialization
from django.utils import timezone

from tests.registry.releases.dialects.certificates import Authority


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path)


@pytest.fixture
def certificate(authority):
    return authority.issue_certificate("registry")


@pytest.fixture
def save_files(save, closed_port):
    return partial(save, "redis-streams", f"rediss://127.0.0.1:{closed_port}")


def test_a_missing_file_is_named(save_files, explain_failure, tmp_path):
    file = tmp_path / "missing.pem"
    assert explain_failure(save_files(authority=file)) == f"The file {file} cannot be read."


def test_a_file_is_not_read_after_the_folder_for_secrets_has_changed(save_files, explain_failure, authority, settings):
    broker = save_files(authority=authority.file)
    settings.BROKER_SECRETS += "/new"
    assert explain_failure(broker) == f"The file {authority.file} is not in {settings.BROKER_SECRETS}."


def test_a_key_store_has_to_be_converted(save_files, explain_failure, tmp_path):
    store = tmp_path / "store.p12"
    store.write_bytes(b"\x30\x82\x01")
    assert "has no certificate in PEM" in explain_failure(save_files(authority=store))


def test_an_expired_client_certificate_is_named(save_files, explain_failure, certificate, monkeypatch):
    broker, tomorrow = save_files(client_certificate=certificate), timezone.now() + timedelta(days=1)
    monkeypatch.setattr(timezone, "now", lambda: tomorrow)
    assert f"The client certificate in {certificate} expired on" in explain_failure(broker)


def test_a_client_certificate_needs_a_key(save_files, explain_failure, authority):
    assert "has no private key in PEM" in explain_failure(save_files(client_certificate=authority.file))


def test_the_key_has_to_belong_to_the_certificate(save_files, explain_failure, authority, certificate):
    broker = save_files(client_certificate=certificate, client_key=authority.issue_certificate("other"))
    assert "KEY_VALUES_MISMATCH" in explain_failure(broker)


def test_the_key_has_no_passphrase(save_files, explain_failure, certificate, tmp_path):
    key, file = serialization.load_pem_private_key(certificate.read_bytes(), None), tmp_path / "key.pem"
    encryption = serialization.BestAvailableEncryption(b"word")
    file.write_bytes(key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, encryption))
    assert "is encrypted" in explain_failure(save_files(client_certificate=certificate, client_key=file))


@pytest.fixture
def strict_url(authority):
    """A server that asks for a client certificate, and trusts none."""
    context = authority.build_server_context("127.0.0.1")
    context.verify_mode = ssl.CERT_REQUIRED

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with suppress(OSError):
                context.wrap_socket(self.request, server_side=True).close()

    with socketserver.TCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"rediss://127.0.0.1:{server.server_address[1]}"
        server.shutdown()


def test_the_broker_requires_a_client_certificate(save, explain_failure, strict_url, authority):
    broker = save("redis-streams", strict_url, authority=authority.file)
    assert "It probably requires a client certificate." in explain_failure(broker)


def test_the_broker_does_not_trust_the_client_certificate(save, explain_failure, strict_url, authority, certificate):
    broker = save("redis-streams", strict_url, authority=authority.file, client_certificate=certificate)
    assert "Check that it trusts the client certificate's CA." in explain_failure(broker)
