"""Seeded sequences give and take access. After each step, everybody tries what the model allows and forbids."""

from contextlib import contextmanager
from datetime import timedelta
from random import Random
from typing import Any

import pytest
from django.db import transaction
from django.utils import timezone

from registry import tasks
from registry.access import signers
from registry.accounts import tokens
from registry.audit import past_access
from registry.authoring import revisions
from registry.models import Event, Notice, Review
from registry.notifications import review_notices
from registry.releases import overrides
from registry.signing import waits
from tests import letters, sample_data, states
from tests.access.sequences.model import Account
from tests.access.sequences.steps import JSON, OIDC_GROUPS, Steps, load_person
from tests.api.conftest import make_token_client
from tests.change_sets.steps import deliver_mails
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.slow

PAGE = "/integrations/orders-to-payments"
OVERRIDE: dict[str, Any] = {
    "patch": {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}},
    "reason": "Outage",
    "minutes": 5,
}
FORMS = {
    "Decide": {"act": "cancel", "note": "Not needed"},
    "Review": {"note": "As it should be"},
}


@contextmanager
def roll_back():
    with transaction.atomic():
        yield
        transaction.set_rollback(True)


def list_accounts():
    return [
        Account("ann", {"lead-architects"}),
        Account("cora", teams={"checkout"}, leads={"checkout"}),
        Account("paul", teams={"payments"}, leads={"payments"}),
        Account("ivy", teams={"platform"}, leads={"platform"}),
        Account("zoe", {"approvers"}),
        Account("otto", {"on-call"}),
    ]


@pytest.fixture
def work(approved, catalog, ann, oncall, settings):
    """A review, a paused redrive and an override wait for people."""
    settings.OIDC_GROUPS = OIDC_GROUPS
    production = catalog.environments["production"]
    overrides.end(overrides.begin(approved, production, **OVERRIDE, by=oncall), by=oncall)
    draft = revisions.start_draft(approved, by=ann)
    draft.document["contracts"][0]["policy"]["timeouts"]["total_ms"] = 12_000
    states.submit(revisions.save(draft, draft.document, by=ann, if_match=draft.etag), by=ann)
    letters.create_paused_redrive(letters.create_source(approved, letters.create_broker(production)), by=oncall)
    service = {"system": catalog.systems["order-service"], "environment": production}
    oncall.groups.add(sample_data.get_group("administrators"))
    token, _ = tokens.issue_service(name="orders", **service, by=oncall)
    oncall.groups.remove(sample_data.get_group("administrators"))
    return token


def try_tokens(account):
    for secret, is_revoked in account.tokens.items():
        client = make_token_client(secret)
        expected = account.reads_people and not is_revoked
        yield "a token lists tokens", client.get("/api/v1/service-tokens").status_code == 200, expected
        with roll_back():
            response = client.post(f"/api/v1{PAGE}/overrides", OVERRIDE | {"environment": "production"}, JSON)
            is_named = secret.split("_")[1] in Event.objects.filter(kind="override.begun").latest("id").data
        expected = account.acts_as("on-call") and not is_revoked
        yield "a token overrides", response.status_code == 201, expected
        yield "the log names the token", is_named, expected


def has_effect(client, url, fields):
    with roll_back():
        count = Event.objects.count()
        client.post(url, fields)
        return Event.objects.count() > count


def can_sign(account, review):
    """A password stands in for every way to confirm a signature."""
    person = load_person(account)
    with roll_back():
        person.socialaccount_set.all().delete()
        person.set_password("known")
        person.save()
        client, fields = sign_in(person), {"password": "known", "seen": review.content_hash, "review": review.pk}
        return any(
            has_effect(client, f"{PAGE}/review/sign/{role}/", fields | {"meaning": review.get_meaning(role)})
            for role in review.minimums
        )


def try_session(account, service_token, review):
    client = sign_in(load_person(account))
    opens_admin = account.is_active and account.is_staff and not account.is_external
    yield "opens /admin/", client.get("/admin/").status_code == 200, opens_admin
    yield "revokes", has_effect(client, f"/account/tokens/{service_token.pk}/revoke/", {}), account.administers
    yield "signs", can_sign(account, review), account.signs()
    if not account.is_active:
        return
    inbox = client.get("/")
    buttons = {task.action: task.url for task in inbox.context["tasks"]}
    if "Mend" not in buttons:
        yield "is offered Sign", "Sign" in buttons, account.signs()
    for action in buttons.keys() & FORMS.keys():
        yield f"{action} works", has_effect(client, buttons[action], FORMS[action]), True
    if not account.sees_integration:
        yield "reads of a hidden record", "Orders to payments" in text(client.get("/?show=earlier")), False


def check_waiting_work(accounts, review):
    awaited = {person.username for wait in waits.find_waits(review) for person in wait.people}
    yield "the review waits for", awaited, {account.username for account in accounts if account.signs_in_own_name()}
    asked = {message.to[0].split("@")[0] for message in deliver_mails() if "your signature" in message.body}
    yield "is asked in vain", asked - {account.username for account in accounts if account.signs()}, set()
    on_call = [account.username for account in accounts if account.acts_as("on-call")]
    if "otto" not in on_call:
        told = Notice.objects.filter(kind__startswith="redrive.", person__username__in=[*on_call, "ada"])
        yield "someone is told of the redrive", told.exists(), True


def count_production_tokens(accounts):
    operators = [account for account in accounts if account.changes_production]
    return {account.username: list(account.tokens.values()).count(False) for account in operators} | {"ada": 1}


def read_logged_access(account):
    access: dict[str, Any] = {}
    for event in Event.objects.filter(subject=f"person/{account.username}").order_by("id"):
        access |= event.details.get("after", {})
    return access


def check_history(account, first):
    logged = read_logged_access(account)
    for name, attribute in {"groups": "roles", "teams": "teams", "leads": "leads"}.items():
        yield f"the history of {name}", set(logged.get(name, getattr(first, attribute))), getattr(account, attribute)
    yield "the history of the account", logged.get("is_active", True), account.is_active


@pytest.mark.parametrize(
    ("seed", "length"), [(1, 5), *(pytest.param(seed, 14, marks=pytest.mark.long("sweeps")) for seed in range(2, 8))]
)
def test_access_follows_the_model(work, ada, empty_cache, seed, length):
    accounts = list_accounts()
    api = make_token_client(tokens.issue_personal(name="Pipeline", person=ada, by=ada)[1])
    steps = Steps(accounts, sign_in(ada), api, Random(seed))
    for account in accounts:
        steps.issue_token(account)
    differences: dict[tuple[str, str], str] = {}
    operators = {}
    for number in range(length):
        review = Review.objects.open().get()
        review_notices.send_reminder(review, signers.find_first_roles(review))
        step, changed = steps.take_one()
        operators[timezone.now()] = count_production_tokens(accounts)
        tasks.recheck.run()
        results = [("all", *result) for result in check_waiting_work(accounts, Review.objects.open().get())]
        for account, first in zip(accounts, list_accounts(), strict=True):
            checks = (*try_tokens(account), *try_session(account, work, review), *check_history(account, first))
            results += [(account.username, *result) for result in checks]
        for username, check, actual, expected in results:
            if actual != expected:
                differences.setdefault((username, check), f"{actual} after step {number}, {step} of {changed}")
    assert not differences, "\n".join(f"{who}, {check}: {cause}" for (who, check), cause in differences.items())
    for moment, token_counts in operators.items():
        holders = past_access.load(moment, moment + timedelta(microseconds=1)).holders
        assert {holder.person.username: len(holder.tokens) for holder in holders} == token_counts
