"""Sends e-mail to a server whose certificate may come from the operator's own authority."""

import ssl
from functools import cached_property

from django.core.mail.backends import smtp

from registry.outgoing import outgoing_routes


class EmailBackend(smtp.EmailBackend):
    @cached_property
    def ssl_context(self) -> ssl.SSLContext:
        return outgoing_routes.current.create_tls_context()
