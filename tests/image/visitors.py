"""What the first administrator and her service do with an installed registry, through its proxy."""

import re
import ssl
import time
from contextlib import contextmanager
from typing import Any

import httpx
from bs4 import BeautifulSoup

from tests.image.hosts import HOST_NAME

PUBLIC_URL = f"https://{HOST_NAME}"
PASSWORD = "plum orchard lantern 7"


def wait_for(condition, seconds=1_800):
    """Return the first true result. A server that is still starting may refuse connections."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            if outcome := condition():
                return outcome
        except httpx.TransportError:
            if time.monotonic() > deadline:
                raise
        assert time.monotonic() < deadline
        time.sleep(2)


def read_text(page):
    return BeautifulSoup(page.text, "lxml").get_text(" ", strip=True)


@contextmanager
def visit(host, certificate, url=PUBLIC_URL):
    context = ssl.create_default_context(cafile=certificate)
    client = httpx.Client(base_url=url, verify=context, follow_redirects=True, timeout=600, trust_env=False)
    with host.enter_network(), client:
        wait_for(lambda: client.get("/healthz/ready").status_code == 200)
        yield Visitor(client, url)


class Visitor:
    def __init__(self, client, url):
        self.client, self.url = client, url

    def wait_for_all_processes(self):
        def are_all_seen():
            response = self.client.get("/healthz/ready")
            return response.is_success and set(response.json()["checks"].values()) == {"ok"}

        wait_for(are_all_seen)

    def submit(self, page, selector, **entries):
        response = self.send(page, selector, **entries)
        assert response.is_success, read_text(response)
        return response

    def send(self, page, selector, **entries):
        """Send the form that has this element, with its preset values and these entries."""
        element = BeautifulSoup(page.text, "lxml").select_one(f"form[method=post i] {selector}")
        assert element, f"{page.url} has no {selector}: {read_text(page)}"
        form = element.find_parent("form")
        assert form
        fields: dict[Any, Any] = {}
        for control in form.select("input[name]:not([type=radio], [type=checkbox]), input[name][checked]"):
            fields.setdefault(control["name"], []).append(control.get("value", "on" * control.has_attr("checked")))
        for control in form.select("select[name]"):
            if option := control.select_one("option[selected]") or control.select_one("option"):
                fields[control["name"]] = option.get("value", option.text)
        fields |= {control["name"]: control.text.strip() for control in form.select("textarea[name]")}
        fields |= {control["name"]: PASSWORD for control in form.select("input[type=password]")}
        if element.name == "button" and element.has_attr("name"):
            fields[element["name"]] = element.get("value", "")
        url = page.url.join(str(form.get("action", "")))
        return self.client.post(url, data=fields | entries, headers={"Origin": self.url})

    def sign_first_integration(self, command_output):
        """Go from the link of `create_administrator` to a signed integration. Return its service's token."""
        [link] = re.findall(rf"{self.url}/\S+", command_output)
        organisation = {"own_name": "Ada Adams", "name": "Example", "review_mode": "alone"}
        page = self.submit(self.client.get(link), "[name=review_mode]", **organisation)
        parties = {"consumer": "Shop", "consumer_team": "Sales", "provider": "Payments"}
        design = {"address": "https://payments.example.com", "purpose": "Charge orders.", "criticality": "high"}
        self.submit(page, "[name=provider]", **parties, **design)
        page = self.client.get("/integrations/shop-to-payments/submit/")
        page = self.submit(page, "[type=password]")
        page = self.submit(page, "button:-soup-contains('Issue a token')")
        return re.findall(r"reg_[\w-]{20,}", page.text)[0]

    def can_sign_in(self):
        self.client.cookies.clear()
        page = self.submit(self.client.get("/sign-in/"), "[type=password]", username="ada")
        return "sign-in" not in page.url.path

    def request_setting(self, token):
        return self.client.get("/api/v1/settings/shop-to-payments", headers={"Authorization": f"Bearer {token}"})

    def read_setting(self, token, newer_than=None):
        """Wait for the integration's live settings, and return them."""

        def fetch():
            response = self.request_setting(token)
            if response.status_code == 200 and (not newer_than or response.json()["epoch"] > newer_than["epoch"]):
                return response.json()
            return None

        return wait_for(fetch)


def check_restored_registry(visitor, output, token, setting):
    """The old token gets the same settings in a higher epoch, the old password works, and the output has warned."""
    assert "may be back" in output and token[:10] in output and "\n  ada\n" in output
    assert visitor.read_setting(token, newer_than=setting)["contracts"] == setting["contracts"] != {}
    assert visitor.can_sign_in()
