"""API descriptions that can't be read, applied or followed."""

import json

import pytest
from cryptography.fernet import Fernet

from registry.authoring import descriptions, lifecycle, revisions
from registry.importers import Folder
from registry.importing import description_updates, followed_sources, planned_descriptions
from registry.importing.description_updates import Selection
from registry.models import FollowedSource, Integration
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.registry.importers.samples import build_zip


def describe(name):
    paths = {f"/{name}": {"get": {"summary": "Lists them", "responses": {"200": {"description": "The list"}}}}}
    return json.dumps({"openapi": "3.1.0", "info": {"title": name, "version": "1"}, "paths": paths})


def read_folder(*names, contract=""):
    archive = build_zip({f"{name}.json": describe(name) for name in names})
    return description_updates.read(
        Integration.objects.get(), Folder.from_upload(archive, "api.zip"), Selection(contract)
    )


def follow(host, name, by, **typed):
    host.publish({f"{name}.json": describe(name)})
    fields = {"url": f"{host.url}/{name}.json"} | typed
    return followed_sources.follow(Integration.objects.get(), selection=Selection(name), by=by, **fields)


COLLECTION = {
    "info": {"name": "Cards", "schema": "https://schema.getpostman.com/json/collection/v2.1.0/collection.json"},
    "item": [{"name": "List", "request": {"method": "GET", "url": "https://cards.example.com/cards"}}],
    "variable": [{"key": "token", "value": "made-up"}],
}


@pytest.mark.parametrize(
    ("content", "message"), [(COLLECTION, "contains a credential"), (sample_data.DOCUMENT, "is not an API description")]
)
def test_a_file_that_cannot_be_kept_as_a_description_is_refused(integration, content, message):
    folder = Folder.from_upload(json.dumps(content).encode(), "cards.json")
    with pytest.raises(Invalid, match=message):
        description_updates.read(integration, folder, Selection())


def test_several_descriptions_do_not_go_into_one_contract(integration):
    with pytest.raises(Invalid, match="can't be given for several descriptions"):
        read_folder("cards", "loans", contract="payments-api")


def test_a_plan_takes_one_file_for_each_description(integration, draft):
    content = describe("cards").encode()
    files = [planned_descriptions.DescriptionFile(integration.slug, name, content) for name in ("a.json", "b.json")]
    with pytest.raises(Invalid, match=r"b\.json: describes \S+ again"):
        planned_descriptions.read_changed(draft, draft.record, files)


def test_only_an_architect_applies_a_description(integration, cora):
    with pytest.raises(NotAllowed, match="Only architects can edit"):
        description_updates.apply(integration, read_folder("cards"), by=cora)


def test_a_deleted_description_does_not_take_a_colleagues_edit_with_it(integration, ann):
    bob = sample_data.create_person("bob", "Bob Baker", group="lead-architects")
    draft = description_updates.apply(integration, read_folder("cards", "loans"), by=ann)
    assert draft
    draft.document["contracts"][-1]["operations"][0]["summary"] = "Lists the open loans"
    revisions.save(draft, draft.document, by=bob, if_match=draft.etag)
    with pytest.raises(Conflict, match=r"Bob Baker edited draft .* would replace contracts\[loans\]"):
        description_updates.apply(integration, read_folder("cards"), by=ann)
    assert descriptions.load_hashes(draft).keys() == {"cards", "loans"}


def test_only_an_architect_has_a_url_fetched(integration, file_host, cora):
    with pytest.raises(NotAllowed, match="Only architects can edit"):
        follow(file_host, "cards", cora)
    assert not file_host.credentials


@pytest.mark.parametrize(
    ("typed", "message"),
    [
        ({"url": "cards.json"}, "url: is not a URL"),
        ({"credential": "Bearer made-up"}, "credential: is not a token"),
        ({"schedule": "weekly"}, "schedule: is not one of the choices"),
    ],
)
def test_an_invalid_source_is_not_followed(integration, file_host, ann, typed, message):
    with pytest.raises(Invalid, match=message):
        follow(file_host, "cards", ann, **typed)


def test_a_retired_integration_follows_nothing(approved, file_host, ann):
    lifecycle.retire(approved, by=ann, reason="Replaced")
    with pytest.raises(Conflict, match="is retired"):
        follow(file_host, "cards", ann)
    assert not FollowedSource.objects.exists()


def test_the_number_of_followed_urls_is_limited(integration, file_host, ann, monkeypatch):
    monkeypatch.setattr(followed_sources, "MAX_SOURCES", 1)
    follow(file_host, "cards", ann)
    with pytest.raises(Conflict, match="An integration can follow 1 URL"):
        follow(file_host, "loans", ann)


def test_a_followed_description_cannot_be_removed(draft, file_host, ann):
    follow(file_host, "cards", ann)
    with pytest.raises(Conflict, match="cards is read from a URL"):
        descriptions.remove(draft, "cards", by=ann)


def test_a_token_from_another_secret_key_has_to_be_entered_again(integration, file_host, ann):
    follow(file_host, "cards", ann)
    FollowedSource.objects.update(sealed_credential=Fernet(Fernet.generate_key()).encrypt(b"made-up"))
    source = followed_sources.read_now(FollowedSource.objects.get(), by=ann)
    assert source.outcome == "failed"
    assert source.detail == "The token was encrypted with a different SECRET_KEY. Enter it again."
