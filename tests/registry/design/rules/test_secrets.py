"""Secrets are found in every text of a record."""

import re

import pytest

from registry.authoring import revisions
from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.base import Part
from registry.design.rules import check
from registry.design.rules.texts import privacy
from tests import states
from tests.drafts import save_section

ADDRESS = "sftp://shop:Secr3tPass@sftp.example.com/out"
DRAFT_FIX = "Write a placeholder such as <token>. If it is real, change it too, because others can read drafts."


def list_secret_paths(record):
    return [finding.path for finding in check(record) if finding.code == "secret-in-record"]


@pytest.mark.parametrize(
    ("document", "path"),
    [
        (
            {"contracts": [{"name": "files", "definition": {"location": ADDRESS}}]},
            "contracts[files].definition.location",
        ),
        ({"overview": {"purpose": f"Uploads to {ADDRESS}."}}, "overview.purpose"),
        ({"overview": {"custom_fields": [{"name": "a", "value": ADDRESS}]}}, "overview.custom_fields[a].value"),
        ({"notes": [{"title": "Access", "text": ADDRESS}]}, "notes[Access].text"),
        ({"attachments": [{"name": "AKIAABCDEFGHIJKLMNOP.csv"}]}, "attachments[AKIAABCDEFGHIJKLMNOP.csv].name"),
    ],
)
def test_a_secret_is_reported_at_its_field(document, path):
    assert list_secret_paths(revisions.parse(document)) == [path]


def test_every_field_holds_texts_in_a_form_that_the_rule_reads():
    """A map, or a list of lists, would need its own branch in `pointers.iter_texts`."""
    for name, part_schema in DesignRecord.model_json_schema()["$defs"].items():
        for field, schema in part_schema.get("properties", {}).items():
            for option in schema.get("anyOf", [schema]):
                assert option.get("type") != "object", (name, field)
                assert option.get("items", {}).get("type") not in ("object", "array"), (name, field)


def test_a_secret_in_a_list_of_texts_is_found():
    class Hosts(Part):
        addresses: tuple[str, ...] = ()

    assert list(pointers.iter_texts(Hosts(addresses=("a", ADDRESS)))) == [("addresses", f"a\n{ADDRESS}")]


@pytest.mark.parametrize(
    ("text", "is_secret"),
    [
        ("redis://:Secr3tPass@cache:6379", True),
        ("amqp://shop:Secr3t:Pass@broker", True),
        ("jdbc:postgresql://db/x?user=app&password=Zx81kqpwT7mQ", True),
        ("Server=db;User Id=app;Pwd=correctHorse;", True),
        ("https://maps.example.com/x?apiKey=4f9c2b7e11", True),
        ("bob:Zx81kqpw@wiki.example.com/x", True),
        ("https://example.com/x?password=<password>&api_key=YOUR_API_KEY&secret=${SECRET_2}", False),
        ("https://example.com/orders?page_token=4f9c2b7e11", False),
        ("mailto:oncall2@example.com", False),
        ("sftp://shop@sftp.example.com:22/out", False),
        ("sftp://shop:<password>@sftp.example.com", False),
        ("sftp://shop:${PASSWORD}@sftp.example.com", False),
        ('{"url":"http://shop:8080","mail":"ann@example.com"}', False),
    ],
)
def test_a_password_in_an_address_is_told_from_a_placeholder(text, is_secret):
    assert bool(list_secret_paths(revisions.parse({"overview": {"purpose": text}}))) == is_secret


@pytest.mark.long("authoring")
def test_a_secret_that_was_signed_has_to_be_changed(draft, ann, sign, monkeypatch):
    def save_purpose(revision, purpose):
        overview = documents.dump(revision.record.overview) | {"purpose": purpose}
        return save_section(revision, "overview", overview, by=ann, if_match=revision.etag)

    def list_fixes(revision):
        return [finding.fix for finding in revisions.list_findings(revision) if finding.code == "secret-in-record"]

    draft = save_purpose(draft, ADDRESS)
    assert list_fixes(draft) == [DRAFT_FIX]
    with monkeypatch.context() as earlier_release:
        earlier_release.setattr(privacy, "SECRET", re.compile(r"(?!)"))
        sign(states.submit(draft, by=ann))
    draft.refresh_from_db()
    leaked_fix = (
        "Change that password, key or token now: version 1.0 has it, and is never deleted. "
        "Write a placeholder such as <token>."
    )
    assert list_fixes(draft) == [leaked_fix]
    next_draft = revisions.start_draft(draft.integration, by=ann)
    assert list_fixes(next_draft) == [leaked_fix]
    next_draft = save_purpose(next_draft, ADDRESS.replace("Secr3t", "Other"))
    assert list_fixes(next_draft) == [DRAFT_FIX]
