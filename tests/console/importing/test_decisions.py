"""The preview of a design document shows what a person needs to decide, and an open decision leaves no broken part."""

import pytest
from bs4 import BeautifulSoup

from registry.importers import ImportOptions, read
from registry.models import System, Team
from tests.console.browsing import form
from tests.console.importing.previews import resubmit, upload_file
from tests.registry.importers.documents.document_shapes import CONTRACT
from tests.sample_data import get_group

ENDPOINT = "#### Request Contract\n\nEndpoint: GET https://uat.example.com/v1/a\n\n"
PARTIES = """## 1. Integration Overview

| Party | System | Team |
|--|--|--|
| Consumer | Till | Shop Floor |
| Provider | Prices | Shop Floor |
"""


def read_ticked(text, lines=()):
    return read(CONTRACT + text, "a.md", options=ImportOptions(ticked_lines=lines))


def select_text(page, selector):
    return " ".join(BeautifulSoup(page.text, "lxml").select(selector)[0].text.split())


@pytest.mark.parametrize("heading", ["Export (retired in 2023, for reference only)", "~~Export~~"])
def test_a_contract_whose_heading_is_no_name_waits_for_a_tick(heading):
    text = f"### 3.2 Integration: {heading}\n\nProtocol: REST\n\n#### Retry Policy\n\nMax retries: 7\n\n"
    text += "### 3.3 Integration: Sales\n\nProtocol: gRPC"
    imported = read_ticked(text)
    others = [{"name": "refunds", "protocol": "rest"}, {"name": "sales", "protocol": "grpc"}]
    assert imported.document["contracts"] == others
    assert "Max retries: 7" in imported.document["notes"][0]["text"]
    [block] = imported.setting_blocks
    assert block.needs_ticks
    contract = read_ticked(text, [block.settings[0].line]).document["contracts"][1]
    assert contract["name"].startswith("export") and "policy" not in contract
    assert read_ticked(text, range(30)).document["contracts"][1]["policy"] == {"retry": {"max_retries": 7}}


@pytest.mark.parametrize(("remark", "needs_ticks"), [("sandbox", True), ("if applicable", False)])
def test_a_remark_in_a_contracts_heading_holds_its_values_back(remark, needs_ticks):
    imported = read_ticked(f"### 3.2 Integration: Export ({remark})\n\n#### Retry Policy\n\nMax retries: 7")
    assert ("policy" not in imported.document["contracts"][1]) == needs_ticks


@pytest.mark.parametrize(
    ("base_url", "path"), [("", "/v1/a"), ("https://uat.example.com/v1", "/a"), ("https://other.example.com", None)]
)
def test_an_unticked_endpoint_keeps_its_path_unless_it_has_another_server(base_url, path):
    table = f"#### Base URLs\n\n| Environment | URL |\n|--|--|\n| staging | {base_url} |\n\n" if base_url else ""
    [contract] = read_ticked(f"{table}{ENDPOINT}For now.").document["contracts"]
    assert contract["operations"][0].get("path") == path
    assert "".join(row["url"] for row in contract.get("base_urls", [])) == base_url


@pytest.mark.parametrize("kind", ["comment", "footnote"])
def test_a_comment_of_word_stands_with_the_text_that_it_is_about(kind):
    text = f"#### Retry Policy\n\nMax retries: 4\\[{kind} 1]\n\nTimeout per attempt: 2s\n\n"
    text += f"## Footnotes and comments\n\n\\[{kind} 1] Raj\n\nMust be zero.\n\n"
    imported = read_ticked(text)
    [note] = imported.document["notes"]
    assert note["about"] == "contracts[refunds].policy.retry"
    assert "Must be zero." in note["text"] and "Must be zero." in str(imported.setting_blocks)
    assert read_ticked(text + "\\[comment 2] Why?").document["notes"][1]["text"] == "\\[comment 2] Why?"


@pytest.mark.slow
def test_the_preview_asks_for_a_urls_environment_and_keeps_the_approvals_as_a_note(client, ann, catalog):
    client.force_login(ann)
    approval = "## Approval\n\n| Role | Name | Date | Signature |\n|--|--|--|--|\n| Approver | Zed | | After a test |"
    page = upload_file(client, CONTRACT + ENDPOINT.replace("uat.example.com", "127.0.0.1") + approval, "a.md")
    assert "each URL for? https://127.0.0.1" in select_text(page, "#decisions")
    [note] = page.context["preview"].record.notes
    assert (note.title, "After a test" in note.text) == ("Original document: Approval", True)


@pytest.mark.slow
@pytest.mark.parametrize("is_administrator", [True, False])
def test_only_an_administrator_adds_the_team_that_a_document_names(client, ann, is_administrator):
    if is_administrator:
        ann.groups.add(get_group("administrators"))
    client.force_login(ann)
    page = upload_file(client, f"{CONTRACT}{PARTIES}", "a.md")
    assert form(page)["team:till"] == ("Shop Floor" if is_administrator else "")
    assert ("Ask an administrator" in select_text(page, "#preview")) != is_administrator
    if not is_administrator:
        refused = resubmit(client, page, name="Prices", create="1", **{"team:till": "Shop Floor"})
        assert "The team of till is not in the catalog." in select_text(refused, "main")
    resubmit(client, page, name="Prices", create="1")
    assert Team.objects.filter(name="Shop Floor").exists() == is_administrator
    assert bool(System.objects.get(slug="till").team) == is_administrator


def test_unread_settings_keep_the_heading_above_them():
    imported = read_ticked("#### What the old gateway used\n\n##### Timeout Configuration\n\nRead timeout: 90s")
    [note] = [note for note in imported.document["notes"] if "90s" in note.get("text", "")]
    assert "What the old gateway used" in f"{note.get('title')} {note['text']}"
