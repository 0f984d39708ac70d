"""A record is copied for other systems."""

import json

import pytest

from registry.authoring import revisions
from registry.models import Integration, System
from tests.console.browsing import sign_in, text

BANK = {"provider": "Bank", "is_external": "on"}


def copy(person, **fields):
    return sign_in(person).post("/integrations/new/", {"start": "copy", "copy": "orders-to-payments", **fields})


def test_new_systems_take_every_place_of_the_old_ones(draft, ann):
    copy(ann, consumer="Kiosk", consumer_team="checkout", address="https://bank.example.com", **BANK)

    copied = Integration.objects.get(slug="kiosk-and-bank").current
    assert copied
    assert [(party.system, party.team) for party in copied.record.parties] == [("kiosk", "checkout"), ("bank", None)]
    assert [party for party in draft.record.parties if f'"{party.system}"' in json.dumps(copied.document)] == []
    assert [row.url for row in copied.record.contracts[0].base_urls] == ["https://bank.example.com"]
    assert copied.record.contracts[0].policy == draft.record.contracts[0].policy


def test_another_consumer_keeps_the_providers_urls(draft, ann):
    copy(ann, name="Kiosk", consumer="Kiosk", consumer_team="checkout")

    copied = Integration.objects.get(slug="kiosk").current
    assert copied
    assert copied.record.contracts[0].base_urls == draft.record.contracts[0].base_urls


@pytest.mark.parametrize(
    ("fields", "refusal"),
    [
        ({"provider": "order-service"}, "Would be on both sides"),
        ({"consumer": "Kiosk", "consumer_team": "checkout"}, "Could replace several systems"),
        (BANK | {"address": "https://bank.example.com"}, "Only fits a copy with one contract"),
    ],
)
def test_an_unclear_copy_adds_nothing(draft, ann, fields, refusal):
    draft.document["parties"].append({"role": "consumer", "system": "till"})
    draft.document["contracts"].append({"name": "second"})
    revisions.save(draft, draft.document, by=ann, if_match=draft.etag)

    assert refusal in text(copy(ann, name="Again", **fields))
    assert not System.objects.filter(slug__in=["kiosk", "bank"]).exists()
