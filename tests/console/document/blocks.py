"""Opens and saves blocks as the document's script does."""

import secrets
from typing import Any

from bs4 import BeautifulSoup

from console.authoring.presence import describe_state
from registry.authoring import revisions
from registry.document.blocks.listing import build_tree
from registry.document.pickers import Names
from registry.models import Integration, Organisation
from tests.console.browsing import read_fragment_form, sign_in
from tests.console.document.sheets import name_columns

SLUG = "orders-to-payments"
DESIGN = f"/integrations/{SLUG}/design/"
SCRIPT = {"HX-Request": "true"}


def load_revision(slug=SLUG):
    return Integration.objects.get(slug=slug).current


def store(document, by):
    draft = load_revision()
    revisions.save(draft, document, by=by, if_match=draft.etag)


def parse(html):
    return BeautifulSoup(html, "html.parser")


def read_text(element):
    return " ".join(element.get_text().split())


def load_root(slug=SLUG):
    revision = load_revision(slug)
    return build_tree(revision.record, revision.identities)


class Window:
    """A simulated browser tab with the editor. It keeps the state that it has loaded until `look` reloads it."""

    def __init__(self, client, slug=SLUG):
        self.client, self.slug, self.url = client, slug, f"/integrations/{slug}/design/"
        self.name = secrets.token_hex(4)
        self.look()

    def look(self):
        integration = Integration.objects.get(slug=self.slug)
        assert integration.current
        self.version = describe_state(integration)
        self.seen_edits = integration.current.edit_count
        self.root = build_tree(integration.current.record, integration.current.identities)

    def post(self, edits, **page):
        edits = [
            {"key": secrets.token_hex(4), "window": self.name, "seen_edits": self.seen_edits} | edit for edit in edits
        ]
        batch = {"edits": edits, "page": {"version": self.version} | page}
        return self.client.post(f"{self.url}edits/", batch, "application/json", headers=SCRIPT)

    def send(self, **edit):
        """Send one edit and return its outcome. The window isn't reloaded, so it can become stale."""
        return self.post([edit]).json()["outcomes"][0]

    def type(self, address, text, **edit):
        node = self.root.descend(address)
        return self.send(texts=[{"place": node.id, "text": text, "seen": Names(self.root.stored).write(node)}], **edit)

    def press(self, verb, address="", **edit):
        return self.send(verb=verb, place=address and self.root.descend(address).id, **edit)

    def press_and_keep_rows(self, verb, address, **edit):
        """If that is a paste that asks about the rows that it lacks, keep them."""
        outcome = self.press(verb, address, **edit)
        if "paste-lacking" not in outcome.get("dialog", ""):
            return outcome
        return self.press(verb, address, **edit | {"answers": answer_lacking(outcome, "keep")})


def answer_lacking(outcome, choice):
    """Return what the dialog of this outcome sends when the rows that a paste lacks are to be kept or removed."""
    return read_fragment_form(parse(outcome["dialog"]).form.decode_contents()) | {"paste-lacking": choice}


def run_command(client, verb, pointer="", text="", slug=SLUG):
    window = Window(client, slug)
    outcome = window.send(
        verb=verb, place=(window.root.find_by_id(pointer) or window.root.find_nearest(pointer)).id, text=text
    )
    return {
        "state": "refused" if outcome["refusal"] else "saved",
        "message": outcome["refusal"] or " ".join(outcome["remarks"]),
        "opens": load_root(slug).find_nearest_by_id(outcome["focus"]).pointer,
    }


OPEN_FINDINGS = {
    "files": {"file-writer-missing"},
    "two-way": {"protocol-unchecked"},
    "other": {"protocol-unchecked", "type-missing"},
    "saga": {"type-missing"},
}
"""What a new record of these kinds rightly reports, because `start` names no file's writer, protocol or type."""


def start(person, kind="complete", **answers):
    """Create an integration of this kind in an organisation that doesn't require completeness."""
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})
    client = sign_in(person)
    answers |= {"consumer": "order-service", "provider": "payment-service", "slug": SLUG, "criticality": "high"}
    assert client.post("/integrations/new/", answers | {"start": kind, "purpose": "Pay."})["Location"] == DESIGN
    return client


def find_offer(client, pointer, slug=SLUG):
    page = parse(client.get(f"/integrations/{slug}/design/").content)
    return page.find(attrs={"data-pointer": pointer}).select_one(".offer")


def insert_usual(client, pointer, slug=SLUG):
    outcome = run_command(client, "insert", pointer, find_offer(client, pointer, slug).button["value"], slug)
    assert outcome["state"] == "saved", outcome


class OpenBlock(Window):
    """A block with all its fields. Texts and buttons name their values by the addresses that it shows."""

    html: Any

    def __init__(self, person, pointer, slug=SLUG):
        super().__init__(sign_in(person), slug)
        self.place = self.root.find_nearest(pointer).id
        self.save()

    def save(self, texts=(), act="", pasted="", answers=()):
        typed_texts = []
        for address, text in dict(texts).items():
            slot = self.html.find(class_="slot", attrs={"data-address": address})
            place = slot["data-place"].replace("~new", f"~{self.name}-{self.seen_edits}")
            typed_texts.append({"place": place, "text": text, "seen": slot["data-text"], "is_new_row": True})
        verb, _, target = act.partition(":")
        if target and "~" not in target:
            target = self.root.descend(target).id
        edit = {"texts": typed_texts, "verb": verb, "place": target, "text": pasted, "answers": dict(answers)}
        self.act, self.pasted = act, pasted
        response = self.post([edit], form=self.place, blocks=[self.place])
        self.status, reply = response.status_code, response.json()
        [self.outcome] = reply["outcomes"]
        self.look()
        if block := parse(reply.get("page") or reply["blocks"][self.place]).select_one(".is-open"):
            self.element, self.html = block, block.select_one(".block-body")
            self.fields = read_fragment_form(self.html.form.decode_contents())
            self.margin = read_text(block.select_one(".block-remarks"))
        messages = [unsaved["message"] for unsaved in self.outcome["unsaved"]]
        self.text = " ".join([read_text(self.html), *messages, *self.outcome["remarks"], self.outcome["refusal"]])
        return self

    def assign(self, *roles, **choices):
        """Answer the question about the last paste. What isn't named stays as the dialog shows it."""
        answers = read_fragment_form(parse(self.outcome["dialog"]).form.decode_contents()) | name_columns(roles)
        answers |= {f"paste-{name}": choice for name, choice in choices.items()}
        return self.save(act=self.act, pasted=self.pasted, answers=answers)

    def keep_rows(self):
        """Keep the rows that the last paste lacks, if it has asked."""
        return self.assign(lacking="keep") if "paste-lacking" in self.outcome.get("dialog", "") else self


class PlainForm:
    """The same block in a browser without JavaScript."""

    def __init__(self, person, pointer, slug=SLUG):
        self.client, self.url = sign_in(person), f"/integrations/{slug}/design/"
        self.take(self.client.get(self.url, {"edit": pointer}))

    def take(self, response):
        self.response, self.status = response, response.status_code
        self.html = parse(response.content)
        self.text = read_text(self.html)
        if form := self.html.select_one(".block-form"):
            self.fields = read_fragment_form(form.decode_contents())
        return self

    def save(self, texts=(), **buttons):
        return self.take(self.client.post(f"{self.url}save/", self.fields | dict(texts) | buttons))

    def press(self, label, texts=()):
        return self.save(texts, act=self.html.find("button", attrs={"aria-label": label})["value"])
