"""Sends e-mail to a server whose certificate may come from the operator's own authority."""

import smtplib
import ssl
from functools import cached_property

from django.core.mail.backends import smtp

from registry.outgoing import outgoing_routes


class EmailBackend(smtp.EmailBackend):
    def open(self) -> bool | None:
        # smtplib's own error would show a letter of the password.
        if not f"{self.username}{self.password}".isascii():
            raise smtplib.SMTPException("The user name and the password in EMAIL_URL may only have ASCII characters.")
        return super().open()

    @cached_property
    def ssl_context(self) -> ssl.SSLContext:
        return outgoing_routes.current.create_tls_context()
