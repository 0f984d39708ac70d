"""Finds out why a TLS connection to a broker fails. Most clients only report that it did."""

import socket
import ssl
from contextlib import suppress

from registry.dead_letters.brokers import Description
from registry.dead_letters.brokers.base import Tls
from registry.dead_letters.connecting import broker_networks
from registry.dead_letters.connecting.addresses import Address

TIMEOUT_S = 3
ALERT_WAIT_S = 0.5
"""With TLS 1.3, a server refuses a client certificate after the handshake."""
EXPIRED = 10
NAME_MISMATCHES = (62, 64)
UNKNOWN_AUTHORITIES = (2, 18, 19, 20, 21)
"""OpenSSL's codes for a certificate that fails verification."""


def diagnose(address: Address, description: Description, tls: Tls) -> str:
    """Return the cause, or "" if TLS isn't it. Tries the first host, and sends no password. Raises BrokerError."""
    if address.socket or (description.greets_before_tls and not address.is_tls):
        return ""
    host = address.endpoints[0].host
    endpoint = broker_networks.check_endpoint(address.endpoints[0])
    with suppress(OSError), socket.create_connection((endpoint.host, endpoint.port), TIMEOUT_S) as connection:
        if description.greets_before_tls:
            connection.recv(65_536)
        uses_tls, cause = _shake_hands(connection, host, tls)
        if address.is_tls:
            return cause
        if uses_tls:
            return f"The broker uses TLS on this port. Begin its URL with {description.address.tls_scheme}://."
    return ""


def _shake_hands(connection: socket.socket, host: str, tls: Tls) -> tuple[bool, str]:
    """Return whether the server uses TLS, and what is wrong."""
    try:
        secured = tls.create_context().wrap_socket(connection, server_hostname=host)
    except ssl.SSLCertVerificationError as error:
        return True, _explain_certificate(error, host)
    except OSError as error:
        if "ALERT" in str(error):
            return True, _explain_alert(error, tls)
        return False, "The broker doesn't answer with TLS on this port."
    with secured:
        secured.settimeout(ALERT_WAIT_S)
        try:
            is_closed = not secured.recv(1)
        except TimeoutError:
            return True, ""
        except OSError as error:
            return True, _explain_alert(error, tls)
    return True, _explain_client_refusal(tls) if is_closed else ""


def _explain_certificate(error: ssl.SSLCertVerificationError, host: str) -> str:
    if error.verify_code in NAME_MISMATCHES:
        return f"The broker's certificate is not for {host}. Use a name that it lists."
    if error.verify_code == EXPIRED:
        return "The broker's certificate has expired."
    if error.verify_code in UNKNOWN_AUTHORITIES:
        return "The broker's certificate is from a CA that is not trusted. Name the CA's file under CA certificate."
    return f"The broker's certificate is not valid: {error.verify_message}."


def _explain_alert(error: OSError, tls: Tls) -> str:
    if "PROTOCOL_VERSION" in str(error):
        return "The broker only offers versions of TLS before 1.2."
    return _explain_client_refusal(tls)


def _explain_client_refusal(tls: Tls) -> str:
    if tls.certificate_file:
        return "The broker ends the TLS connection. Check that it trusts the client certificate's CA."
    return "The broker ends the TLS connection. It probably requires a client certificate."
