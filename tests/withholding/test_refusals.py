"""What can't be withheld or shown again, and the services that refuse a withheld text."""

from typing import Any

import pytest
from django.utils import timezone

from registry.accounts import machines, people
from registry.audit.webhook_queue import KINDS
from registry.authoring import corrections, house_rules, integrations, labels
from registry.catalog import custom_fields
from registry.importing import followed_sources, sheet_imports
from registry.importing.description_updates import Selection
from registry.models import System, Withholding
from registry.monitoring import synthetic_checks
from registry.monitoring.alerting import connections
from registry.monitoring.observations import name_rules, servers
from registry.monitoring.server_access import Access
from registry.notifications import webhooks
from registry.review import approvals
from registry.set_up import organisation
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.withholding import acts
from tests.change_sets.sample_changes import FEW_RETRIES
from tests.sheets import plan_sheet

NAME = "Northwind"
ACCOUNT: dict[str, Any] = {"username": "nora", "name": NAME, "access": people.Access()}


@pytest.fixture(autouse=True)
def withheld(ada):
    return Withholding.objects.create(text=NAME, reason="A customer", by=ada, at=timezone.now())


def refuses(field):
    return pytest.raises(Invalid, match=f"^{field}: contains text that was withheld")


@pytest.mark.parametrize(
    ("text", "error", "message"),
    [
        (NAME.upper(), Conflict, "already withheld"),
        ("Southwind", Conflict, "doesn't have this text"),
        ("A. B. C. D.", Invalid, "fewer than 5 letters or digits"),
    ],
)
def test_a_text_that_cannot_be_withheld_is_refused(ada, text, error, message):
    with pytest.raises(error, match=message):
        acts.withhold(text, reason="A customer", by=ada)
    assert Withholding.objects.count() == 1


def test_only_an_administrator_shows_a_text_again(withheld, audrey):
    with pytest.raises(NotAllowed, match="Only administrators"):
        acts.reverse(withheld, reason="Harmless", by=audrey)


def test_a_text_is_shown_again_only_once(withheld, ada):
    acts.reverse(withheld, reason="Harmless", by=ada)
    with pytest.raises(Conflict, match="already shown again"):
        acts.reverse(withheld, reason="Harmless", by=ada)


@pytest.mark.parametrize(
    ("service", "typed", "field"),
    [
        (approvals.save_rule, {"name": NAME, "weight": 7, "minimums": {"author": 1, "approver": 1}}, "name"),
        (custom_fields.save, {"slug": "account", "name": NAME, "subject": "system", "kind": "text"}, "name"),
        (house_rules.save, {"slug": "few-retries", "definition": FEW_RETRIES | {"message": NAME}}, "message"),
        (name_rules.ignore, {"name": "shop", "callee": NAME}, "callee"),
        (organisation.change, {"name": NAME}, "name"),
        (organisation.mark_keyword, {"keyword": f"x-{NAME}", "is_documentation": True}, "keyword"),
    ],
)
def test_a_setting_refuses_it(ada, service, typed, field):
    with refuses(field):
        service(**typed, by=ada)


def test_an_invitation_refuses_it(ada, settings):
    settings.PUBLIC_URL = "https://registry.example.com"
    with refuses("name"):
        people.invite(**ACCOUNT, email="nora@example.com", by=ada)


def test_an_account_from_an_operator_refuses_it(ada):
    with refuses("name"):
        people.create_without_mail(username="nora", name=NAME, email="nora@example.com")


def test_a_machine_account_refuses_it(ada):
    with refuses("name"):
        machines.create(**ACCOUNT, owner=ada, by=ada)


def test_a_profile_refuses_it(ada):
    person = people.create(username="nora", name="Nora", email="nora@example.com")
    with refuses("email"):
        people.change_profile(person, name="Nora", email=f"{NAME}@example.com", by=ada)


def test_a_new_integration_refuses_it(ann):
    with refuses("slug"):
        integrations.create(name="Invoices", slug=NAME.lower(), by=ann)


def test_a_new_name_refuses_it(integration, ann):
    with refuses("name"):
        corrections.rename(integration, NAME, by=ann)


def test_a_tag_refuses_it(integration, ann):
    with refuses("tags"):
        labels.tag([integration.pk], [NAME], by=ann)


def test_an_imported_landscape_refuses_it_and_adds_nothing(ada):
    plan = plan_sheet(f"Consumer,Provider\nShop,{NAME}\n", ada)
    with refuses("system northwind"):
        sheet_imports.apply_import(plan, by=ada)
    assert not System.objects.exists()


def test_a_row_of_a_sheet_refuses_it_and_is_named(ann):
    plan = plan_sheet(f"Consumer,Provider,Description\nShop,Bank,Pays {NAME}\n", ann)
    with pytest.raises(Invalid, match=r"line 2: .*contains text that was withheld"):
        sheet_imports.apply_import(plan, by=ann)
    assert not System.objects.filter(slug="shop").exists()


def test_a_followed_url_refuses_it(integration, file_host, ann):
    with refuses("url"):
        followed_sources.follow(integration, url=f"{file_host.url}/{NAME}.yaml", selection=Selection(), by=ann)


def test_a_webhook_refuses_it(ada, file_host, settings):
    settings.WEBHOOK_NETWORKS = settings.SOURCE_NETWORKS
    with refuses("name"):
        webhooks.save(name=NAME, url=file_host.url, kinds=KINDS, by=ada)


def test_a_telemetry_server_refuses_it(catalog, file_host, ada):
    with refuses("tenant"):
        servers.connect(catalog.environments["staging"], servers.Connection(file_host.url, tenant=NAME), by=ada)


def test_a_synthetic_check_refuses_it(approved, catalog, ada):
    with refuses("path"):
        synthetic_checks.start(approved, catalog.environments["staging"], "payments-api", path=f"/{NAME}", by=ada)


def test_an_alertmanager_refuses_the_text(catalog, ada):
    with refuses("tenant"):
        connections.connect(
            catalog.environments["production"], Access("https://alerts.example.com", tenant=NAME), by=ada
        )
