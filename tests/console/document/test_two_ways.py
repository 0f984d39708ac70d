"""Two opposite contracts, protocols with their own names, and the questions of the form for a new record."""

from typing import get_args

import pytest

from registry.authoring import revisions
from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.design.record.protocols import Protocol
from registry.design.rules import check
from registry.design.rules.base import Catalog
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import DESIGN, load_revision, start
from tests.overviews.transfers import build_contract, build_document

BROKER_CODES = {"topics-missing", "events-missing", "ordering-missing"}


def list_codes(*contracts):
    return {finding.code for finding in check(documents.parse(build_document(*contracts, kind="bidirectional")))}


@pytest.mark.parametrize("protocol", get_args(Protocol))
def test_opposite_contracts_need_no_topic(protocol):
    outward = build_contract("other", "lab", "analyzer")
    assert not list_codes(outward, build_contract(protocol, "analyzer", "lab")) & BROKER_CODES


def test_an_upload_and_a_download_are_opposite_but_two_uploads_are_not():
    upload = build_contract("file", "billing", "bank", written_by="consumer", name="payments")
    assert not list_codes(upload, build_contract("file", "billing", "bank", written_by="provider")) & BROKER_CODES
    assert list_codes(upload, upload | {"name": "refunds"}) >= BROKER_CODES


def test_opposite_contracts_of_another_type_are_offered_the_right_one():
    document = build_document(build_contract("other", "lab", "analyzer"), build_contract("other", "analyzer", "lab"))
    repairs = {
        finding.repair and finding.repair.values
        for finding in check(documents.parse(document))
        if finding.code == "contract-role-differs"
    }
    assert repairs == {(("overview.type", "bidirectional"),)}


@pytest.mark.parametrize(
    ("address", "is_secret"),
    [
        ("mllp://lab.example:6661", False),
        ("as2://edi@partner.example/in", False),
        ("mailto:edi@partner.example", False),
        ("jdbc:oracle:thin:@db.example:1521/lab", False),
        ("Server=db;Password=<password>", False),
        ("mllp://lab:walnut@lab.example", True),
        ("lab:walnut@lab.example", True),
        ("jdbc:oracle:thin:lab/walnut@db.example:1521/lab", True),
        ("Server=db;Password=walnut", True),
        ("mqtt://hub.example?token=walnut", True),
    ],
)
def test_an_address_is_checked_for_secrets(address, is_secret):
    assert ("secret-in-record" in list_codes(build_contract("other", "lab", "analyzer", address=address))) == is_secret


def test_middleware_must_be_in_the_catalog(catalog, ann):
    record = documents.parse(build_document(build_contract("other", "a", "b", through="hub")))
    findings = check(record, Catalog(systems=frozenset("ab")))
    assert [finding.path for finding in findings if finding.code == "system-unknown"] == ["contracts[a-b].through"]
    response = sign_in(ann).post("/integrations/new/", {"name": "Lab", "start": "two-way", "through": "Hub"})
    assert list(response.context["form"].errors) == ["through_team"]


@pytest.mark.parametrize("address", ["mllp://lab.example:6661", "https://lab.example/hl7"])
def test_one_form_starts_a_two_way_record_whose_address_is_only_text(catalog, ann, address):
    client = start(ann, "two-way", protocol_name="HL7 v2", through="Hub", through_team="Platform", address=address)
    revision, page = load_revision(), client.get(DESIGN)
    assert [finding.message for finding in revisions.list_findings(revision) if finding.severity == "error"] == []
    assert [contract.through for contract in revision.record.contracts] == ["hub", "hub"]
    assert "Payment Service connects to Order Service · HL7 v2" in text(page)
    assert address in text(page)
    assert f'href="{address}' not in page.text
    assert "lab.example" not in str(compile_settings(revision.record, "production"))


def test_the_form_asks_who_writes_the_file(catalog, ann):
    assert "Direction of the file" in text(sign_in(ann).get("/integrations/new/"))
    start(ann, "files", written_by="provider")
    assert load_revision().record.contracts[0].definition.written_by == "provider"
    assert load_revision().integration.name == "Payment Service to Order Service"
