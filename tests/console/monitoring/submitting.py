"""Submits a changed policy."""

from registry.models import Review
from tests.console.browsing import form
from tests.console.document.blocks import SLUG

ADDRESS = f"/integrations/{SLUG}"


def submit(client):
    url = f"{ADDRESS}/submit/"
    client.post(url, form(client.get(url), "submit") | {"change_note": "Measured.", "justification": "Agreed."})
    return Review.objects.latest("pk")
