"""Every field gets a value of its own, and then words in its place. A page that showed the value shows the words."""

import re
from csv import DictReader
from typing import Any

import pytest
from pydantic import ValidationError

from registry.authoring import integrations
from registry.design.record import DesignRecord, addresses, documents
from registry.document.blocks.listing import build_tree
from registry.document.inputs.answers import takes_answer
from registry.models import Organisation, Team
from registry.review import submitting
from tests.awkward.visitor import Visitor, undone
from tests.console.browsing import sign_in, text
from tests.consumed_topic import TOPIC, build_consumer_document

pytestmark = pytest.mark.long("monitoring")
SLUG = "orders-to-payments"
STARTS = [
    f"/integrations/{SLUG}/",
    f"/integrations/{SLUG}/confirm/",
    "/systems/payment-service/",
    "/systems/order-service/",
    f"/topics/{TOPIC}/",
    "/topics/",
    "/events/",
]
NOT_ABOUT_THE_RECORD = re.compile(
    r"/(live|connect|edit|exports?|evidence|settings|account|manual|import|new)\b|[?&]edit="
)
"""Forms, and what services get: words are never served."""
NAMES = re.compile(
    r"/systems/\S* (saga\.orchestrator|topics\.\d\.consumer_groups)|"
    r"/integrations/(\?.*|[^/]+/(deprecate|retire)/)? saga\.orchestrator|"
    r".* (overview\.project|parties\.\d\.contact)|/topics/(\?.*)? .*\.(broker|consumer_groups)"
)
"""By page and field: names to filter by or to write to. Words such as "not published" can't stand for those."""


def walk(node):
    yield node
    for child in node:
        yield from walk(child)


def choose_value(node, number):
    """Return a valid value that no other field has, or None."""
    for candidate in (
        f"value{number}x",
        f"https://value{number}x.example",
        f"P{number}D",
        7_000 + number,
        f"12.{number}",
    ):
        value: Any = (candidate,) if node.spec.is_list else candidate
        try:
            node.parent.spec.inner.model_validate({node.spec.name: value})
        except ValidationError:
            continue
        return value
    return None


def approve(document, ann, sign):
    draft = integrations.create(name="Orders", slug=SLUG, document=document, by=ann).current
    assert draft
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First", justification="It is a test."))


def read_pages(record, ann, sign):
    with undone():
        approve(documents.dump(record), ann, sign)
        visitor = Visitor(ann)
        pages = visitor.open_pages(STARTS, follows=lambda url: not NOT_ABOUT_THE_RECORD.search(url))
        assert visitor.faults == {}
        return {url: " ".join(page.text_content().split()) for url, page in pages.items()}


def test_words_are_shown_wherever_the_value_would_be(catalog, ann, sign, monkeypatch):
    monkeypatch.setattr("registry.review.obstacles.refuse_obstacles", lambda record, findings: None)
    Team.objects.update(contact="")
    event = {"name": "paid", "type": "com.example.paid", "topic": TOPIC, "published_by": "payment-service"}
    with_values = with_words = documents.parse(build_consumer_document() | {"events": [event]})
    texts, answers = {}, []
    for number, node in enumerate(walk(build_tree(with_values)), 401):
        # These lead to the pages.
        is_link = node.spec.name in ("team", "type", "topic", "producer", "consumed_by", "through")
        if node.is_value and takes_answer(node) and not is_link and (value := choose_value(node, number)):
            with_values = addresses.replace(with_values, node.address, value)
            with_words = addresses.replace(with_words, node.address, () if node.spec.is_list else None)
            answers.append({"about": node.pointer, "words": f"words{number}x"})
            texts[node.address] = node.spec.format_value(value), f"words{number}x"
    with_words = DesignRecord.model_validate(documents.dump(with_words) | {"answers": answers})
    value_pages, word_pages = read_pages(with_values, ann, sign), read_pages(with_words, ann, sign)
    assert len(word_pages) > 20
    missing: dict[str, list[str]] = {}
    for url in value_pages.keys() & word_pages.keys():
        for address, (value, words) in texts.items():
            if value in value_pages[url] and words not in word_pages[url] and not NAMES.fullmatch(f"{url} {address}"):
                missing.setdefault(url, []).append(address)
    assert not missing, "\n".join(f"{url}: {' '.join(fields)}" for url, fields in sorted(missing.items()))


def test_the_common_rto_in_words_is_in_the_list_of_an_outage_and_its_export(catalog, ann, sign):
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False})
    document = build_consumer_document() | {"sla": {}, "answers": [{"about": "sla.rto", "words": "1 business day"}]}
    approve(document, ann, sign)
    client, url = sign_in(ann), "/systems/payment-service/down/"
    assert "RTO: “1 business day”" in text(client.get(url))
    [row] = DictReader(client.get(f"{url}export.csv").getvalue().decode().splitlines())
    assert (row["rto"], row["rto_in_words"]) == ("", "“1 business day”")
