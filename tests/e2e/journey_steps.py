"""The signers of a design, and the service that fetches it."""

import http.client
from urllib.parse import urlsplit

from playwright.sync_api import Page

SIGNERS = (
    ("cora", "consumer team lead"),
    ("paul", "provider team lead"),
    ("ivy", "platform/infra"),
    ("ann", "author"),
    ("zoe", "approver"),
)


def fetch(url: str, token: str, **headers: str) -> tuple[int, dict[str, str], bytes]:
    """Send a service's request. Return the status, the headers by lower-case name, and the body."""
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=10)
    connection.request("GET", parts.path, headers={"Authorization": f"Bearer {token}", **headers})
    response = connection.getresponse()
    body = response.read()
    connection.close()
    return response.status, {name.lower(): value for name, value in response.getheaders()}, body


def issue_token(page: Page) -> str:
    """Ivy creates a token for the order service in production, which is shown once."""
    page.goto("/account/")
    page.locator("summary", has_text="New service token").click()
    form = page.locator("#service")
    form.get_by_label("Name").fill("Order service")
    form.get_by_label("System").select_option(label="Order service")
    form.get_by_label("Environment").select_option(label="Production")
    form.get_by_role("button", name="Issue service token").click()
    return page.locator("#secret").inner_text()
