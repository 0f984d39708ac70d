"""A setting that an import leaves open has the document's words beside it."""

from registry.design.record import documents
from registry.design.rules import check


def build_draft(purpose="Book docks.", **sections):
    overview = {"type": "synchronous", "purpose": purpose}
    document = {"overview": overview, "contracts": [{"name": "docks", "protocol": "rest"}], **sections}
    return documents.parse(document)


def list_quotations(record):
    return [finding.message for finding in check(record) if finding.code == "note-beside-blank"]


def test_differing_statements_are_quoted_with_their_headings():
    apis = {"title": "APIs", "text": "### Gates\n\n#### Retries\n\nFour.\n\n### Docks\n\nNever retry."}
    assert list_quotations(build_draft(notes=[apis, {"title": "Pilot", "text": "Only on 502."}])) == [
        "The note “APIs › Gates › Retries” says: “Four.” The note “APIs › Docks” says: “Never retry.” "
        "The note “Pilot” says: “Only on 502.”"
    ]


def test_the_purpose_is_quoted_beside_each_setting_that_it_mentions():
    sentence = "Don't resend, use no breaker, and give up after a minute."
    assert list_quotations(build_draft(f"Book docks. {sentence}")) == [f"The purpose says: “{sentence}”"] * 3
