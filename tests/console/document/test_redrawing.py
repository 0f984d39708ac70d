"""After any edit, the blocks that the answer draws make the page equal to one that is loaded anew."""

import re

import pytest
from bs4 import BeautifulSoup

from registry.authoring import revisions
from registry.design.record import SECTIONS, documents
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, Window, load_revision, parse, read_text
from tests.record_fields import build_full_document, list_cases


def read_parts(page):
    parts = {block["data-block"]: read_block(block) for block in page.select("[data-block]")}
    for selector in (".page-head", ".rail nav", ".glance"):
        parts[selector] = read_text(page.select_one(selector))
    return parts


def read_block(block):
    return re.sub(r'"\w{64}"', "a token", str(block))


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("section", SECTIONS)
def test_no_edit_leaves_a_part_of_the_page_out_of_date(section, draft, ann):
    revisions.save(draft, build_full_document(), by=ann, if_match=draft.etag)
    window, stale_parts = Window(sign_in(ann)), {}
    page = BeautifulSoup(window.client.get(DESIGN).text, "lxml")
    fresh_parts = read_parts(page)
    cases = [case for case in list_cases() if case.address.startswith(f"{section}.")]
    for case in cases:
        window.look()
        revision = load_revision()
        document = case.build_document(case.new, documents.dump(revision.record))
        revisions.save(revision, document, by=ann, if_match=revision.etag)
        remarks = {block["data-block"]: block["data-remarks"] for block in page.select("[data-remarks]")}
        reply, parts = window.post([], remarks=remarks).json(), fresh_parts
        page = BeautifulSoup(reply.get("page") or window.client.get(DESIGN).text, "lxml")
        fresh_parts = read_parts(page)
        if "blocks" in reply:
            parts |= {
                place: read_block(BeautifulSoup(html, "lxml").div) for place, html in reply["blocks"].items() if html
            }
            if names := [name for name, html in fresh_parts.items() if parts.get(name) != html]:
                stale_parts[case.address] = names
    assert load_revision().edit_count > len(cases)
    assert stale_parts == {}


@pytest.mark.long("document")
def test_an_edit_draws_its_block_and_the_blocks_whose_findings_it_changes(draft, ann):
    window = Window(sign_in(ann))
    page = parse(window.client.get(DESIGN).content)
    remarks = {block["data-block"]: block["data-remarks"] for block in page.select("[data-remarks]")}
    window.type("contracts.0.policy.retry.attempt_timeout_ms", "9 s")
    blocks = window.post([], remarks=remarks).json()["blocks"]
    assert list(blocks) == ["contracts.~0.policy.retry", "contracts.~0.policy.timeouts"]
