"""Changes that need few signatures."""

from registry.authoring import revisions
from registry.design.skeletons import find_template
from tests.registry.review.signing_steps import CONSUMER, PROVIDER


def reword(integration):
    return {"overview": integration.in_force.document["overview"] | {"purpose": "Take the money once."}}


def save(draft, document, author):
    return revisions.save(draft, document, by=author, if_match=draft.etag)


def build_rest_record(criticality):
    template = find_template("rest")
    assert template is not None
    document = template.build_document("orders-to-payments", parties=[CONSUMER, PROVIDER])
    document["overview"] |= {"purpose": "Take the money.", "criticality": criticality}
    document["contracts"][0]["base_urls"] = [{"environment": "production", "url": "https://payments.example.com"}]
    return document


def build_record_with_warnings():
    document = build_rest_record("low")
    document["contracts"][0]["authentication"] = {"type": "none"}
    document["contracts"][0]["base_urls"][0]["url"] = "http://payments.example.com"
    return document
