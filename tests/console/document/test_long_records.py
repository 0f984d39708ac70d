"""A record with many contracts has one line for each."""

import pytest

from registry.authoring import revisions
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, Window, parse, read_text


@pytest.mark.long("document")
def test_a_folded_contract_counts_its_errors_and_opens_from_a_link(draft, ann):
    contracts = [draft.document["contracts"][0] | {"name": f"api-{number}"} for number in range(11)]
    revisions.save(draft, draft.document | {"contracts": contracts}, by=ann, if_match=draft.etag)
    window = Window(sign_in(ann))
    page = parse(window.client.get(DESIGN).content)
    assert len(page.select(".folded-line")) == 11
    remarks = {block["data-block"]: block["data-remarks"] for block in page.select("[data-remarks]")}
    contract = window.root.descend("contracts.7")
    window.type("contracts.7.errors.0.action", "")
    blocks = window.post([], remarks=remarks).json()["blocks"]
    assert read_text(parse(blocks[contract.id]).select_one(".is-error")) == "Must fix: 1"
    assert all(place.count(".") < 2 for place in blocks)
    opened = parse(window.client.get(page.find(id="contract-8").a["href"].partition("#")[0]).content)
    assert [part["id"] for part in opened.select(".contract")] == [f"all-of-{contract.id}"]
