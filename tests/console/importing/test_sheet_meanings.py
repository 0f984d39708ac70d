"""Each meaning that is offered for a column takes effect, or says why not beside the choice."""

from typing import Any

import pytest
from bs4 import BeautifulSoup
from django.core.files.uploadedfile import SimpleUploadedFile

from registry.models import Integration
from tests.console.importing.sheet_previews import assign, upload

FLOWS = """Name,Source,Target,Protocol,Owner
Postings,Core,Ledger,file,Finance
Balances,Mobile,Accounts,REST,Channels
Mystery,Cards,Vault,pigeon,Security
"""


@pytest.mark.parametrize(
    ("meaning", "teams"),
    [
        ("provider team", {"core": "finance", "accounts": "channels"}),
        ("consumer team", {"ledger": "finance", "mobile": "channels"}),
    ],
)
def test_a_team_follows_the_role_of_source_and_target(client, ann, meaning, teams):
    url = upload(client, ann, FLOWS)
    answers = assign(client.get(url), {"Owner": meaning, "REST": "source"})

    assert "its team is kept as a note" in client.post(url, answers | {"refresh": "1"}).text
    client.post(url, answers)

    integrations: Any = Integration.objects.all()
    records = {integration.slug: integration.current.record for integration in integrations}
    parties = [party for record in records.values() for party in record.parties]
    assert {party.system: party.team for party in parties if party.team} == teams
    assert "Security" in records["mystery"].notes[0].text


@pytest.mark.long("importing")
@pytest.mark.parametrize("sides", ["Source,Target", "Consumer,Provider"])
def test_no_offered_meaning_is_ignored_in_silence(client, ann, sides):
    url = upload(client, ann, f"{sides},Protocol,Extra\nShop,Ledger,REST,High\n")
    first_page = client.get(url)
    [name] = assign(first_page, {"Extra": ""})
    options = BeautifulSoup(first_page.text, "lxml").select(f'[name="{name}"] > option')
    ignored = []
    for meaning in {option["value"] for option in options} - {"note", "skip"}:
        response = client.post(url, {name: meaning, "refresh": "1"})
        [new] = response.context["plan"].contents.integrations.values()
        page: Any = BeautifulSoup(response.text, "lxml")
        beside = page.find(id=page.select_one(f'[name="{name}"]')["aria-describedby"]).text
        if ("Extra: High" in str(new.document)) != ("Kept as a note" in beside):
            ignored.append(meaning)

    assert len(options) > 15
    assert ignored == []


def test_new_integration_leads_a_spreadsheet_to_its_import(client, ann):
    client.force_login(ann)
    sheet = SimpleUploadedFile("Flows.CSV", FLOWS.encode())
    preview = client.post("/integrations/new/", {"file": sheet, "start": "rest", "name": "Typed"}, follow=True)

    assert "3 new integrations have no status" in preview.text
    assert "What you typed" in preview.text


def test_new_integration_refuses_a_broken_spreadsheet(client, ann):
    client.force_login(ann)
    response = client.post("/integrations/new/", {"file": SimpleUploadedFile("flows.csv", b"Source,Target\na,b,c\n")})

    assert response.status_code == 400
    assert "has more cells than the header" in response.text


def test_a_list_of_systems_creates_no_drafts(client, ann):
    assert "Create 2 systems" in client.get(upload(client, ann, "System,Description\nShop,Sells\nBank,Pays\n")).text


def test_teams_that_the_person_may_not_create_need_attention(client, ann):
    preview = client.get(upload(client, ann, "System,Team\nShop,Sales\n"))
    teams = BeautifulSoup(preview.text, "lxml").select_one("#teams[open]")
    assert teams and teams.select("summary .is-attention") and "Skipped" in teams.text
