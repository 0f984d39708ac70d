"""From an empty registry to served settings: the first link, the set-up page and list, and the first integration."""

import re

import pytest

from registry.authoring import revisions
from registry.design import skeletons
from registry.design.record.findings import Severity
from registry.models import (
    Environment,
    Event,
    Integration,
    Organisation,
    Person,
    Revision,
    RuleReading,
    System,
    Team,
    TelemetryServer,
    Token,
)
from registry.set_up import organisation
from server import prepare
from tests import database, letters, sample_data, telemetry
from tests.console.browsing import edit, sign_in, text
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

SET_UP = {"name": "Acme", "own_name": "Ada Adams", "environments": "Dev, QA, Prod", "review_mode": "alone"}
NEW = "/integrations/new/"
SIDES = {"consumer": "Web shop", "consumer_team": "Shop", "provider": "Stripe", "is_external": "on", "start": "rest"}
CONNECT = "/integrations/orders-to-payments/live/connect/"


@pytest.fixture
def founder(db):
    """The browser of the first administrator."""
    organisation.invite_first_administrator()
    return sign_in(Person.objects.get(username="admin"))


@pytest.fixture
def set_up(founder):
    founder.post("/set-up/", SET_UP)
    return founder


def test_the_first_link_is_offered_until_it_is_used(db, client):
    organisation.invite_first_administrator()
    link = organisation.invite_first_administrator()
    client.post(link[link.index("/sign-in/") :], {"new_password": "a long phrase", "repeated": "a long phrase"})
    assert Person.objects.get().has_usable_password()
    assert organisation.invite_first_administrator() == ""


def test_a_registry_with_people_gets_no_first_link(ann):
    assert organisation.invite_first_administrator() == ""
    assert not Person.objects.filter(username="admin").exists()


def test_a_registry_that_was_started_empty_never_gets_the_demo(db, settings, tmp_path, monkeypatch):
    settings.STATE_DIR = tmp_path
    monkeypatch.delenv("DEMO", raising=False)
    assert prepare.wants_demo()
    organisation.invite_first_administrator()
    assert not prepare.wants_demo()


@pytest.mark.slow
def test_the_set_up_page_prepares_the_registry_and_its_first_author(founder):
    assert founder.get("/").url == "/set-up/"
    with QueryLimit(10):
        assert "Alone, for trying it out" in text(founder.get("/set-up/"))
    founder.post("/set-up/", SET_UP)
    environments = Environment.objects.values_list("slug", "is_production")
    assert list(environments) == [("dev", False), ("qa", False), ("prod", True)]
    assert Person.objects.get().name == "Ada Adams"
    assert Event.objects.filter(kind="organisation.set_up").count() == 1
    assert founder.get(NEW).status_code == 200
    assert founder.post("/set-up/", SET_UP | {"name": "Other"}).url == "/organisation/"
    assert Organisation.objects.get().name == "Acme"


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"environments": "Prod, prod"}, "Names prod twice"),
        ({"environments": ", ,"}, "Needs 1 to 10 names"),
        ({"environments": "本番"}, "No slug can be made from 本番"),
        ({"review_mode": ""}, "This field is required"),
    ],
)
def test_the_set_up_page_names_what_is_wrong(founder, change, message):
    assert message in text(founder.post("/set-up/", SET_UP | change))
    assert not Organisation.objects.exists()


def test_an_existing_installation_is_not_asked_to_set_up(catalog, ada):
    browser = sign_in(ada)
    assert "Set up" not in text(browser.get("/"))
    assert browser.get("/set-up/")["Location"] == "/organisation/"


@pytest.mark.slow
def test_the_set_up_list_is_for_administrators_and_can_be_hidden(set_up):
    assert "Invite people Give them roles" in text(set_up.get("/"))
    colleague = sign_in(sample_data.create_person("bob", "Bob Brown"))
    assert "Done: Invite people" in text(set_up.get("/"))
    assert "Set up Acme" not in text(colleague.get("/"))
    assert colleague.post("/set-up/hide/").status_code == 403
    assert "Set up Acme" not in text(set_up.post("/set-up/hide/", follow=True))


@pytest.mark.slow
def test_the_set_up_list_goes_away_when_it_is_done(approved, catalog, ada, settings):
    Organisation.objects.create(pk=1, name="Acme", shows_set_up_list=True)
    browser = sign_in(ada)
    browser.post(CONNECT, {"system": "order-service", "environment": "staging", "days": "90"})
    letters.create_broker(catalog.environments["staging"])
    telemetry.connect("https://prometheus.example.com")
    browser.post("/alerts/set-up/", {"alertmanager": "https://alertmanager.example.com"})
    RuleReading.objects.update_or_create(server=TelemetryServer.objects.get(), defaults={"has_rules": True})
    assert "Set up Acme" in text(browser.get("/"))
    settings.OIDC_ISSUER = "https://id.example.com"
    assert "Set up Acme" not in text(browser.get("/"))


@pytest.mark.slow
def test_the_organisation_page_changes_the_mode(set_up):
    with QueryLimit(10):
        set_up.get("/organisation/")
    page = edit(set_up, "/approval-rules/mode/", {"review_mode": "one_approver"}, follow=True, page="/approval-rules/")
    assert "Who signs Author and one approver" in text(page)


@pytest.mark.slow
def test_the_name_and_the_review_mode_are_saved_apart(set_up):
    edit(set_up, "/approval-rules/mode/", {"review_mode": "five_roles"}, page="/approval-rules/")
    edit(set_up, "/organisation/", {"name": "Renamed"})
    assert Organisation.objects.values_list("name", "review_mode").get() == ("Renamed", "five_roles")
    edit(set_up, "/approval-rules/mode/", {"review_mode": "one_approver"}, page="/approval-rules/")
    assert set_up.post("/approval-rules/mode/", {"review_mode": "nobody"}).status_code == 400
    assert Organisation.objects.values_list("name", "review_mode").get() == ("Renamed", "one_approver")


def test_review_dates_are_set_among_the_review_settings(set_up):
    refused = set_up.post("/organisation/review-dates/", {"critical": "0", "low": "24"})
    assert refused.status_code == 400
    assert "greater than or equal to 1" in text(refused) and 'value="24"' in refused.text
    page = edit(set_up, "/organisation/review-dates/", {"critical": "6"}, follow=True, page="/approval-rules/")
    assert Organisation.objects.get().review_months == {"critical": 6}
    assert 'name="critical" value="6"' in page.text


# --- the first integration --------------------------------------------------------------------------------------------


@pytest.mark.long("authoring")
def test_a_new_integration_adds_its_systems_and_teams(set_up):
    page = set_up.post(NEW, SIDES, follow=True)
    assert "Added to the catalog: team Shop, system Web shop and external system Stripe." in text(page)
    integration = Integration.objects.get()
    assert (integration.name, integration.slug) == ("Web shop to Stripe", "web-shop-to-stripe")
    assert Revision.objects.get().document["parties"] == [
        {"role": "consumer", "system": "web-shop", "team": "shop"},
        {"role": "provider", "system": "stripe"},
    ]


@pytest.mark.slow
@pytest.mark.parametrize("template", [template.name for template in skeletons.TEMPLATES if template.name != "complete"])
def test_a_template_leaves_only_purpose_criticality_and_topics_to_the_author(set_up, template):
    set_up.post(NEW, SIDES | {"start": template})
    draft = Revision.objects.get()
    errors = {finding.path for finding in revisions.list_findings(draft) if finding.severity == Severity.ERROR}
    open_type = ["overview.type"] if template in ("saga", "other") else []
    assert errors <= {"overview.purpose", "overview.criticality", "topics", *open_type}


@pytest.mark.parametrize("teams", [{"consumer_team": "Shop"}, {"provider_team": "Shop"}])
def test_one_team_is_enough_when_working_alone(set_up, teams):
    set_up.post(NEW, {"consumer": "Web shop", "provider": "Stock", "start": "rest"} | teams)
    assert list(System.objects.values_list("team__name", flat=True)) == ["Shop", "Shop"]


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["rest", "grpc", "websocket", "complete"])
def test_the_address_is_that_of_production(set_up, kind):
    set_up.post(NEW, SIDES | {"start": kind, "address": "https://api.example.com"})
    base_urls = Revision.objects.get().document["contracts"][0]["base_urls"]
    assert base_urls == [{"environment": "prod", "url": "https://api.example.com"}]


def test_the_address_of_files_is_their_location(set_up):
    set_up.post(NEW, SIDES | {"start": "files", "address": "sftp://files.example.com/out"})
    assert Revision.objects.get().record.contracts[0].definition.location == "sftp://files.example.com/out"


@pytest.mark.slow
def test_events_are_named_from_publisher_to_reader(set_up):
    set_up.post(NEW, {"consumer": "Loyalty", "provider": "Web shop", "provider_team": "Shop", "start": "events"})
    assert Integration.objects.values_list("name", "slug").get() == ("Web shop to Loyalty", "web-shop-to-loyalty")


def test_a_name_that_two_systems_have_is_not_guessed(catalog, ann):
    System.objects.update(name="Core")
    assert "Type its slug" in text(sign_in(ann).post(NEW, {"consumer": "core", "start": "rest"}))


def test_known_systems_are_found_by_name_and_bring_their_team(catalog, ann):
    sign_in(ann).post(NEW, {"consumer": "order service", "provider": "payment-service", "start": "rest"})
    parties = Revision.objects.get().record.parties
    assert [(party.system, party.team) for party in parties] == [
        ("order-service", "checkout"),
        ("payment-service", "payments"),
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "field", "message"),
    [
        ({"provider": "Ledger"}, "provider_team", "Ledger is new to the catalog. Name its team"),
        ({"provider": "Ledger", "provider_team": "Treasury"}, "provider_team", "Is not in the catalog"),
        ({"provider_team": "checkout"}, "provider_team", "in which Payments has Payment Service"),
        ({"is_external": "on"}, "provider", "Is in the catalog as one of your own systems"),
        ({"provider": "cart"}, "provider", "Is the same system as the consumer"),
        ({"provider": "?!", "is_external": "on"}, "provider", "Gives no slug"),
        ({"provider": "a\x00b"}, "provider", "Null characters are not allowed"),
        ({"provider": "", "provider_team": "payments"}, "provider", "Is missing"),
        ({"slug": "new"}, "slug", "Is reserved"),
        ({"address": "payments.example.com"}, "address", "Is not a URL"),
        ({"address": "https://example.com", "start": "events"}, "address", "Doesn't apply to this kind"),
        ({"project": "x" * 1_000}, "project", "long"),
        ({"purpose": "x" * 100_000}, "purpose", "long"),
        ({"criticality": "huge"}, "criticality", "Select a valid choice"),
    ],
)
def test_a_refusal_marks_one_field_and_adds_nothing_to_the_catalog(catalog, ann, change, field, message):
    sides = {"consumer": "Cart", "consumer_team": "checkout", "provider": "payment-service", "start": "rest"}
    page = sign_in(ann).post(NEW, sides | change)
    assert (page.status_code, message in text(page)) == (400, True), text(page)
    assert re.findall(r'has-error">\s*<label for="(\w+)"', page.text) == [field]
    assert (System.objects.count(), Team.objects.count(), Integration.objects.count()) == (2, 3, 0)


def test_an_external_user_cannot_take_over_a_system_that_they_cannot_see(catalog):
    contractor = sample_data.create_person("erik", "Erik Ek", group="architects")
    Person.objects.filter(pk=contractor.pk).update(is_external=True)
    contractor.memberships.create(team=catalog.teams["checkout"])
    sides = {"consumer": "order-service", "provider": "payment-service", "is_external": "on", "start": "rest"}
    assert "Belongs to other teams" in text(sign_in(contractor).post(NEW, sides))
    assert not System.objects.filter(is_external=True).exists()


# --- connecting a service ---------------------------------------------------------------------------------------------


def test_the_connect_page_issues_a_token_that_reads_the_settings(approved, ada, client):
    browser = sign_in(ada)
    with QueryLimit(15):
        browser.get(CONNECT)
    page = browser.post(CONNECT, {"system": "order-service", "environment": "production", "days": "90"})
    secret = text(page).split("REGISTRY_TOKEN=")[1].split()[0]
    assert 'client = integration.http("payments-api", base_url=os.environ["PROVIDER_URL"])' in text(page)
    assert "no-store" in page["Cache-Control"]
    settings = client.get("/api/v1/settings/orders-to-payments", headers={"Authorization": f"Bearer {secret}"})
    assert settings.json()["environment"] == "production"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("url", "action", "prefix"), [(CONNECT, CONNECT, ""), ("/account/", "/account/tokens/service/", "service-")]
)
def test_reloading_issues_no_second_token(approved, ada, url, action, prefix):
    browser = sign_in(ada)
    environment = "staging" if url == CONNECT else Environment.objects.get(slug="staging").pk

    def fill_in():
        csrf_field = re.findall(r'name="csrfmiddlewaretoken" value="(\w+)"', browser.get(url).text)[0]
        token = {"name": "A", "system": "order-service", "environment": environment, "days": "90"}
        return {prefix + name: token[name] for name in token} | {"csrfmiddlewaretoken": csrf_field}

    fields = fill_in()
    browser.post(action, fields)
    assert "The token was already issued" in text(browser.post(action, fields, follow=True))
    assert Token.objects.count() == 1
    browser.post(action, fill_in())
    assert Token.objects.count() == 2


@pytest.mark.parametrize(
    ("requested", "chosen"), [("", "production"), ("staging", "staging"), ("unknown", "production")]
)
def test_the_connect_page_keeps_the_environment(approved, ada, requested, chosen):
    page = sign_in(ada).get(CONNECT, {"environment": requested})
    assert f'<option value="{chosen}" selected>' in page.text
    assert "PROVIDER_URL=https://" in text(page)


def test_the_connect_page_says_where_the_provider_has_no_address(approved, ada):
    Environment.objects.filter(slug="staging").update(slug="qa", name="QA")
    browser = sign_in(ada)
    issued = browser.post(CONNECT, {"system": "order-service", "environment": "qa", "days": "90"})
    for page in (browser.get(CONNECT, {"environment": "qa"}), issued):
        assert "PROVIDER_URL='paste the URL of the provider here'" in text(page)


def test_the_connect_page_prefers_an_environment_with_an_address(approved, ada):
    revision = approved.revisions.get()
    [contract] = revision.document["contracts"]
    contract["base_urls"] = [{"environment": "production"}, {"environment": "staging", "url": "https://pay.example"}]
    with database.without_triggers():
        approved.revisions.update(document=revision.document)
    assert '<option value="staging" selected>' in sign_in(ada).get(CONNECT).text


def test_only_administrators_get_a_token_on_the_connect_page(approved, ann):
    browser = sign_in(ann)
    assert "Ask an administrator for a service token" in text(browser.get(CONNECT))
    assert browser.post(CONNECT, {"system": "order-service", "environment": "staging", "days": "90"}).status_code == 403
    assert not Token.objects.exists()


def test_calls_are_only_counted_before_the_first_approval(integration, ada):
    assert "Nothing is signed yet, so the calls are only counted" in text(sign_in(ada).get(CONNECT))
