"""What users do to sign in."""

import base64
import re
import time
from typing import Any

from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.totp import TOTP
from django.core import mail
from django.test import Client

from registry.models import Event
from registry.notifications import outbox
from tests.console.browsing import form

NEW_PASSWORD = "plum-harbour-41"
NEW_PASSWORD_FORM = {"new_password": NEW_PASSWORD, "repeated": NEW_PASSWORD}


def submit_password(client: Client, username: str, password: str = "", **extra: Any) -> Any:
    return client.post("/sign-in/", {"username": username, "password": password or username}, **extra)


def is_signed_in(client: Client) -> bool:
    return client.get("/notices/count/").status_code == 200


def get_mailed_link() -> str:
    """Deliver all e-mails, and return the path and query of the last link to a sign-in page."""
    outbox.deliver()
    return str(re.findall(r"/sign-in/\S+", " ".join(str(message.body) for message in mail.outbox))[-1])


def generate_app_code(secret: str, *, steps_ahead: int = 0) -> str:
    generator = TOTP(base64.b32decode(secret.replace(" ", "")), 6, SHA1(), 30)
    return generator.generate(time.time() + 30 * steps_ahead).decode()


def add_app(client: Client, password: str) -> tuple[str, list[str]]:
    """Add an authenticator app, and return its secret and the recovery codes."""
    secret = client.get("/account/security/app/").context["secret"]
    response = client.post("/account/security/app/", {"code": generate_app_code(secret), "password": password})
    return secret, response.context["codes"]


def list_person_events() -> list[str]:
    """Return the kinds of all events about users, without their common prefix."""
    kinds = Event.objects.filter(kind__startswith="person.").order_by("id").values_list("kind", flat=True)
    return [kind.removeprefix("person.") for kind in kinds]


def invite(client: Client, addresses: str, *rows: dict[str, str], **shared: str) -> Any:
    """Paste the addresses, change these fields of the first rows, and send the invitations."""
    page = client.post("/people/invite/", {"addresses": addresses})
    fields = form(page) | shared
    for row, changes in zip(page.context["form"].rows, rows, strict=False):
        fields |= {row.add_prefix(name): text for name, text in changes.items()}
    return client.post("/people/invite/", fields, follow=True)
