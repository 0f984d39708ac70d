"""A provider's API on its page, its deprecations, and the next consumer."""

import json

import pytest

from registry.authoring import providers, revisions
from registry.catalog import entries
from registry.models import Environment, Integration, Membership, Notice, Person, Review, System, Team
from tests import sample_data, states
from tests.change_sets import steps
from tests.change_sets.sample_changes import get_contract, move_url
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.slow
PAGE = "/systems/payment-service/"
API = "orders-to-payments/payments-api"
URL = "base_urls[production].url"
SCHEMA = '{"type": "object"}'


@pytest.fixture
def shop(approved, ann, ada, cora, sign):
    """Another team's record, in which every value of its own has the word `private`."""
    team = entries.save_team(
        slug="web", name="Web", leads=[cora], members=[sample_data.create_person("wes", "Wes")], by=ada
    )
    entries.save_system(slug="shop", name="Shop", team=team, by=ada)
    document = json.loads(
        json.dumps(sample_data.DOCUMENT).replace("order-service", "shop").replace('"checkout"', '"web"')
    )
    contract = get_contract(document)
    contract.update(name="private-name", fallback="private")
    contract["authentication"].update(scopes=["private"], header="Authorization: Bearer <private>")
    contract["errors"][0]["notes"] = "private"
    contract["policy"]["timeouts"]["total_ms"] = 12_345
    contract["policy"]["rate_limit"].update(provider_requests_per_minute=5_000, provider_limit_is_shared=True)
    response = {"status": 200, "body_schema": SCHEMA, "body_example": '{"private": 1}'}
    headers = [{"name": "X-Client", "value": "private"}]
    contract["operations"].append(
        {
            "name": "read",
            "method": "GET",
            "path": "/cards/{name}",
            "summary": "private",
            "headers": headers,
            "responses": [response],
        }
    )
    move_url(document)
    return steps.add_approved("shop", ann, sign, document)


def create(person, **typed):
    fields = {"consumer": "order-service", "provider": "payment-service", "slug": "next", "start": "rest"}
    return sign_in(person).post(
        "/integrations/new/", fields | {"criticality": "low", "purpose": "Pay."} | typed, follow=True
    )


@pytest.mark.slow
def test_the_team_sees_a_disagreement_and_proposes_a_set(shop, ann, cora, paul, ivy, zoe, mallory):
    page = text(sign_in(paul).get(PAGE))
    assert "in 2 live records" in page and "Production URL The records disagree" in page
    assert "240 requests a minute are expected. The limit is 5,000 for all together." in page
    assert "GET /cards/{name} 1 record shop" in page
    [api] = providers.load_apis("payment-service").apis
    assert set(api.all_names) == {use.contract.name for use in api.uses}
    assert ", ".join(api.all_names) in page
    [fact] = [fact for fact in api.facts if fact.is_disputed]
    fields = {"api": API, "path": URL, "variant": fact.variants[1].key}
    assert sign_in(cora).post(f"{PAGE}apis/change/", fields).status_code == 403
    sign_in(paul).post(f"{PAGE}apis/change/", fields)
    assert steps.send_preview(paul).status_code == 403
    steps.send_preview(paul, "hand-over/", architect="ann")
    assert "asks you to submit this change set" in text(sign_in(ann).get("/"))
    steps.send_preview(ann)
    assert f"Proposed by {paul.name}" in Review.objects.open().get().change_note
    assert "disagree" in text(sign_in(paul).get(PAGE))
    steps.sign_all(cora, paul, ivy, zoe)
    assert "disagree" not in text(sign_in(paul).get(PAGE))


def test_a_url_counts_only_where_it_is_served(approved, ann, sign, catalog):
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    sign(steps.submit_alone(steps.edit(approved.slug, move_url, ann), ann))
    page = text(sign_in(ann).get(PAGE))
    assert steps.NEW_URL not in page and "120 requests a minute" in page and "in 1 live record " in page


@pytest.mark.long("review")
def test_each_team_is_told_of_a_deprecation_once(three_records, shop, mia, ann, cora, paul, ivy, zoe, sign):
    draft = steps.edit("shop", lambda document: get_contract(document)["operations"].pop(0), ann)
    fields = {"api": API, "route": "POST /payments", "sunset": "2031-03-31", "successor": "POST /v2/payments"}
    sign_in(ann).post(f"{PAGE}apis/deprecate/", fields)
    steps.send_preview(ann)
    notices = Notice.objects.filter(kind="operation.deprecated")
    assert not notices.exists()
    steps.sign_all(cora, paul, ivy, zoe)
    assert "Orders to payments, refunds and vouchers" in notices.get(person=mia).text
    assert "refunds" not in notices.get(person__username="wes").text
    assert "POST /v2/payments" in text(sign_in(mia).get(notices.get(person=mia).url))
    assert "4 records left Orders to payments refunds vouchers shop not marked yet" in text(sign_in(paul).get(PAGE))
    sign(steps.submit_alone(draft, ann))
    assert "3 records left" in text(sign_in(paul).get(PAGE))


@pytest.mark.long("review")
def test_the_next_consumer_gets_only_what_is_the_providers(shop, ann):
    page = create(ann, operations=[f"{API} GET /cards/{{}}"])
    assert "disagree about: Production URL" in text(page)
    draft = Integration.objects.get(slug="next").revisions.get()
    [contract] = draft.record.contracts
    [operation] = contract.operations
    assert (operation.path, operation.responses[0].body_schema) == ("/cards/{name}", SCHEMA)
    assert [row.environment for row in contract.base_urls] == ["staging", "production"]
    assert contract.authentication.token_endpoint and contract.errors[0].code == "VALIDATION_ERROR"
    assert "private" not in str(draft.document) and "12345" not in str(draft.document)
    assert ({row.action for row in contract.errors}, contract.policy.retry.max_retries) == ({None}, None)


def test_an_external_person_is_offered_only_what_they_see(shop, catalog):
    erik = sample_data.create_person("erik", "Erik Ek", group="architects")
    Person.objects.filter(pk=erik.pk).update(is_external=True)
    Membership.objects.create(person=erik, team=catalog.teams["checkout"])
    for url in (PAGE, "/integrations/new/?provider=payment-service"):
        page = text(sign_in(erik).get(url))
        assert "POST /payments" in page and "/cards" not in page and steps.NEW_URL not in page
    assert create(erik, operations=[f"{API} GET /cards/{{}}"]).status_code == 400


@pytest.mark.long("sweeps")
def test_all_that_the_demo_offers_only_lacks_the_consumers_own_values(db):
    states.restore_demo()
    ann, team = Person.objects.get(username="ann"), Team.objects.first()
    System.objects.create(slug="newcomer", name="Newcomer", team=team)
    errors = {}
    for slug in System.objects.values_list("slug", flat=True):
        offers = [{"event_types": [name]} for name in providers.load_events(slug)]
        for api in providers.load_apis(slug).apis:
            offers.append({"operations": [f"{api.key} {used.route}" for used in api.operations] or [f"{api.key} "]})
        for number, ticks in enumerate(offers):
            assert create(ann, consumer="newcomer", provider=slug, slug=f"{slug}-{number}", **ticks).status_code == 200
            findings = revisions.list_findings(Integration.objects.get(slug=f"{slug}-{number}").revisions.get())
            errors[f"{slug}-{number}"] = [finding.code for finding in findings if finding.severity == "error"]
    assert len(errors) > 5
    # Each consumer of an exchange chooses its own routing key. An error's action may stay open in the demo.
    assert set().union(*errors.values()) == {"routing-unfit"}, str(errors)
