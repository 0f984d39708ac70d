"""A marked system or address goes into each field in turn, and no feature may forget it.

The fields are found by their examples, and the marks by searching text, so the declarations aren't their own judge.
"""

import json
import re

import pytest

from registry.accounts import tokens
from registry.catalog import entries, removal
from registry.change_sets import previews
from registry.design.record import documents
from registry.design.writing.copies import replace_parties
from registry.design.writing.deriving import derive
from registry.design.writing.places import RecordNode
from registry.models import IndexedParty, Integration, Review, System
from registry.support.errors import Conflict
from tests.api.conftest import make_token_client
from tests.change_sets import steps
from tests.console.browsing import sign_in, text
from tests.full_record import FULL
from tests.involved_systems.records import ZEBRA, build_document
from tests.record_fields import list_cases

CASES = {case.address: case for case in list_cases()}
SPECS = {address: RecordNode.from_record(FULL).descend(address).spec for address in CASES}
GROUPS = "topics.0.consumer_groups"


def find_fields(pattern):
    return [address for address, spec in SPECS.items() if re.search(pattern, str(spec.example))]


NAMES = [address for address in find_fields("-(service|gateway|workers)") if not address.startswith("parties")]
USES = [address for address in NAMES if not re.search(r"\.(consumer|provider)$", address)]
"""A contract's sides are always parties, and a name in the Pact broker is no use of a system."""
ADDRESSES = [
    address
    for address in find_fields(r"://|/webhooks|\d+\.\d+\.\d+\.\d+")
    if address.startswith(("contracts", "events")) and not address.endswith("source")
]
ADDRESSES += ["saga.steps.0.action", "saga.steps.0.compensation"]


def mark(address, name, document):
    return CASES[address].build_document([name] if SPECS[address].is_list else name, document)


def spell(address):
    return "zebra" if SPECS[address].is_slug else "Marked Kitchen"


def has_mark(document):
    return re.search("zebra|marked", json.dumps(document), re.IGNORECASE) is not None


def replace_system(old_slug, by):
    """Answer every question of the preview, and return the submitted document."""
    change_set = steps.start(by, system=old_slug, successor="yak")
    entry = change_set.entries.get()
    asked = [position for position, edit in enumerate(entry.edits) if edit["value"] == ""]
    answers = {(entry.pk, position): f"https://yak{position}.example.com/v1" for position in asked}
    previews.correct(change_set, answers, by=by)
    steps.work()
    assert change_set.entries.get().obstacle == ""
    steps.send_preview(by, chosen=steps.list_boxes(steps.open_page(by), only_ticked=False))
    steps.work()
    return change_set.entries.get().review.document


@pytest.fixture
def yak(catalog, ada):
    entries.save_system(slug="yak", name="Yak", team=catalog.teams["platform"], by=ada)


@pytest.mark.parametrize("address", NAMES)
def test_renaming_and_copying_follow_every_name(address):
    record = documents.parse(mark(address, "zebra", {"parties": [ZEBRA]}))
    renamed = derive(record, documents.replace_value(record, "parties[zebra].system", "yak"))
    assert has_mark(documents.dump(renamed)) == (address == GROUPS)
    record = documents.parse(mark(address, spell(address), {"parties": [ZEBRA]}))
    assert not has_mark(replace_parties(record, [ZEBRA | {"system": "yak"}], {"zebra": "Marked Kitchen"}))


@pytest.mark.parametrize("address", ADDRESSES)
def test_a_copy_drops_only_the_addresses_of_the_side_that_changes(address):
    record = documents.parse(mark(address, "https://marked.example.com", build_document()))
    sides = [
        side
        for side in ("consumer", "provider")
        if not has_mark(replace_parties(record, [{"role": side, "system": "yak"}], {}))
    ]
    assert sides == ["consumer" if address.endswith("webhook") else "provider"]


@pytest.mark.long("review")
def test_replacing_asks_for_every_address(yak, ann, sign):
    document = build_document()
    for address in set(ADDRESSES) - {"events.0.webhook"}:
        mark(address, "https://marked.example.com/v1", document)
    steps.add_approved("dinner", ann, sign, document)
    assert not has_mark(replace_system("payment-service", ann))


@pytest.mark.long("review")
def test_a_script_has_to_replace_every_address(yak, ann, sign):
    document = build_document()
    addresses = set(ADDRESSES) - {"events.0.webhook"}
    for address in addresses:
        mark(address, "https://marked.example.com/v1", document)
    steps.add_approved("dinner", ann, sign, document)
    client = make_token_client(tokens.issue_personal(name="script", person=ann, by=ann)[1])

    def send(path, **body):
        key = client.post(f"/api/v1/change-sets{path}", body, "application/json").json()["id"]
        steps.work()
        return client.get(f"/api/v1/change-sets/{key}").json()

    preview = send("", system="payment-service", successor="yak")
    [record] = preview["records"]
    assert record["state"] == "left_out"
    values = {path: "https://yak.example.com/v1" for path in record["values"] if "base_urls" in path}
    preview = send(f"/{preview['id']}/values", values={"dinner": values})
    assert preview["records"][0]["obstacle"] == "It needs a new value."
    values = dict.fromkeys(
        [path for path, text in record["values"].items() if text == ""], "https://yak.example.com/v1"
    )
    preview = send(f"/{preview['id']}/values", values={"dinner": values})
    justifications = dict.fromkeys(preview["warnings"], "Agreed")
    submission = {"title": "Move", "reason": "It moves.", "state": preview["state"], "justifications": justifications}
    send(f"/{preview['id']}/submit", **submission, integrations=["dinner"])
    assert "marked.example.com" not in json.dumps(Review.objects.open().get().document)


@pytest.mark.long("review")
@pytest.mark.parametrize("address", USES)
def test_every_page_knows_a_system_that_is_no_party(address, kim, yak, ann, ada, sign):
    steps.add_approved("dinner", ann, sign, mark(address, spell(address), build_document()))
    browser = sign_in(ada)
    for url in ("/systems/zebra/", "/search/?q=system:zebra", "/integrations/?system=zebra"):
        assert b'href="/integrations/dinner/' in browser.get(url).content, url
    assert b'"dinner"' in browser.get("/api/v1/search?q=system:zebra").content
    assert "stripes@example.com" in text(browser.get("/integrations/dinner/"))
    assert "Marked Kitchen" in browser.get("/landscape/").content.decode().partition('class="map')[2]
    is_reader = address.endswith(("consumed_by", "groups"))
    down, hit = ("payment-service", "Marked Kitchen") if is_reader else ("zebra", "Order Service")
    assert f"{hit} needs" in text(browser.get(f"/systems/{down}/down/"))
    with pytest.raises(Conflict, match="dinner"):
        removal.delete_system(System.objects.get(slug="zebra"), by=ada)

    assert not IndexedParty.objects.filter(system_slug="zebra").exists()
    assert not Integration.objects.listing(system="zebra").exists()
    assert not has_mark(replace_system("zebra", ann))
