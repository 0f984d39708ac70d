"""Opens and saves blocks as the document's script does."""

from bs4 import BeautifulSoup

from registry.models import Integration
from tests.console.browsing import browse, read_fragment_form

SLUG = "orders-to-payments"
DESIGN = f"/integrations/{SLUG}/design/"
SCRIPT = {"HX-Request": "true"}


def load_revision(slug=SLUG):
    return Integration.objects.get(slug=slug).current


def parse(html):
    return BeautifulSoup(html, "html.parser")


def read_text(element):
    return " ".join(element.get_text().split())


def run_command(client, name, at="", text="", slug=SLUG):
    return client.post(f"/integrations/{slug}/design/{name}/", {"at": at, "text": text}, headers=SCRIPT).json()


class OpenBlock:
    def __init__(self, person, pointer, slug=SLUG):
        self.client = browse(person)
        self.url = f"/integrations/{slug}/design/"
        self.take(self.client.get(f"{self.url}open/", {"block": pointer}, headers=SCRIPT))

    def take(self, response):
        self.status, self.reply = response.status_code, response.json()
        if self.reply["state"] == "deleted":
            return self
        self.html = parse(self.reply["body"])
        self.fields = read_fragment_form(self.html.form.decode_contents())
        self.text = read_text(self.html)
        self.margin = read_text(parse(self.reply.get("margin", "")))
        return self

    def save(self, texts=(), **buttons):
        return self.take(self.client.post(f"{self.url}save/", self.fields | dict(texts) | buttons, headers=SCRIPT))
