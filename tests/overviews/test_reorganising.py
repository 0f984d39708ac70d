"""The form's preview is judged by what people can really do before and after."""

import json
import re

import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext
from model_bakery import baker

from registry.access import permissions
from registry.accounts import machines, people, tokens
from registry.authoring import rechecks, revisions
from registry.catalog import entries
from registry.models import (
    AccessPolicy,
    DeadLetterSource,
    Environment,
    Event,
    Integration,
    Membership,
    Notice,
    Person,
    Reorganisation,
    Review,
    SignOff,
    System,
    Team,
)
from registry.releases import releases
from registry.reorganising import rights as named_rights
from registry.review import reviews
from registry.signing import obstacles
from registry.support.errors import NotAllowed
from tests import letters, sample_data, states
from tests.api.conftest import make_token_client
from tests.change_sets import steps
from tests.change_sets.page_cells import list_cells
from tests.console.browsing import form, sign_in, text
from tests.queries import QueryLimit

pytestmark = pytest.mark.slow
MOVE = {"kind": "move", "subject": "payment-service", "target": "billing"}
MERGE = {"kind": "merge", "subject": "payments", "target": "billing"}
LEAVE = {"kind": "leave", "subject": "paul", "target": "bea"}


@pytest.fixture
def bea(catalog, ada, paul):
    AccessPolicy.objects.update(is_strict=True)
    paul.groups.add(sample_data.get_group("architects"))
    lead = sample_data.create_person("bea", "Bea Bell", group="architects")
    entries.save_team(slug="billing", name="Billing", contact="billing@example.com", leads=[lead], by=ada)
    return lead


def reorganise(by, change):
    browser = sign_in(by)
    preview = browser.get("/reorganise/", change).context["preview"]
    assert browser.post("/reorganise/start/", change | {"seen": preview.fingerprint}, follow=True).status_code == 200
    return preview


def read_rights(integration, source):
    rights = set()
    for person in Person.objects.all():
        answers = {
            named_rights.EDIT: permissions.may_edit(person, integration),
            named_rights.READ_MESSAGES: permissions.may_read_messages(person, source.pk),
            named_rights.MANAGE: permissions.may_manage_sources(person, integration),
        }
        rights |= {(person.username, right) for right, is_allowed in answers.items() if is_allowed}
    return rights


@pytest.mark.parametrize("change", [MOVE, MERGE, LEAVE], ids=lambda change: change["kind"])
def test_exactly_the_listed_rights_move(approved, catalog, ada, bea, change):
    source = letters.create_source(approved, letters.create_broker(catalog.environments["production"]), by=ada)
    browser = sign_in(ada)
    before, event_count = read_rights(approved, source), Event.objects.count()
    assert source.place in text(browser.get("/reorganise/", change))
    assert (read_rights(approved, source), Event.objects.count()) == (before, event_count)
    preview = reorganise(ada, change)
    rechecks.request([approved.pk])
    assert rechecks.recheck() == 1
    after = read_rights(approved, source)
    logged = json.loads(Event.objects.get(kind="reorganisation.done").data)["rights"]
    expected = {
        f"{name}: {'Gained' if (name, right) in after else 'Lost'}: {right.lower()} {approved.name}"
        for name, right in before ^ after
    }
    assert {line for line in logged if named_rights.SIGN.lower() not in line} == expected
    transfers = [transfer for transfer in preview.transfers if approved.name in transfer.integrations]
    listed = {(person.username, transfer.is_gain) for transfer in transfers for person in transfer.people}
    assert listed == {(right[0], right in after) for right in before ^ after}
    assert {("bea", named_rights.EDIT), ("bea", named_rights.READ_MESSAGES)} <= after - before
    assert "Payments" not in [transfer.who for transfer in preview.transfers if transfer.is_gain]
    assert (("paul", named_rights.EDIT) in after) == (change == MERGE)
    told = set(Notice.objects.filter(kind="reorganisation.done").values_list("person__username", flat=True))
    assert told == ({"bea"} if change == LEAVE else {"bea", "paul"})
    assert (approved.revisions.count(), SignOff.objects.count()) == (1, 5)


def test_the_catalog_moves_contacts_but_no_rights(approved, ada, bea):
    entries.save_system(slug="payment-service", name="Pay", team=Team.objects.get(slug="billing"), by=ada)
    browser = sign_in(ada)
    assert not permissions.may_edit(bea, approved)
    assert "billing@example.com The record says: payments payments@example.com" in text(
        browser.get(f"/integrations/{approved.slug}/")
    )
    assert "Move the rights" in text(browser.get("/systems/payment-service/"))
    assert approved.name in text(browser.get("/reorganise/differences/"))
    reorganise(ada, MOVE)
    assert approved.name not in text(browser.get("/reorganise/differences/"))
    assert approved.name not in text(browser.get("/teams/payments/"))
    assert (
        list(Integration.objects.listing(team="payments"))
        == list(Integration.objects.listing(team="billing"))
        == [approved]
    )
    reorganise(ada, MOVE | {"target": "payments"})
    assert not permissions.may_edit(bea, approved)


@pytest.mark.long("authoring")
@pytest.mark.parametrize("named_team", ["payments", "billing"])
def test_only_the_new_team_signs_the_next_change(approved, ada, ann, bea, paul, named_team):
    reorganise(ada, MOVE)
    draft = revisions.start_draft(approved, by=ann)
    document = sample_data.build_document()
    document["parties"][1]["team"] = named_team
    review = states.submit(revisions.save(draft, document, by=ann, if_match=draft.etag), by=ann)
    assert (list(Review.objects.waiting_for(bea)), list(Review.objects.waiting_for(paul))) == ([review], [])
    assert not permissions.may_edit(paul, approved)


@pytest.mark.long("authoring")
def test_an_open_review_keeps_its_signers(review, ada, bea, paul, sign):
    reorganise(ada, MOVE)
    assert (list(Review.objects.waiting_for(bea)), list(Review.objects.waiting_for(paul))) == ([], [review])
    sign(review, "provider_lead")


@pytest.mark.parametrize("change", [MOVE, MERGE, LEAVE], ids=lambda change: change["kind"])
def test_a_preview_only_reads_and_does_not_grow_with_people(review, catalog, ada, bea, change):
    browser, limit = sign_in(ada), QueryLimit(40)
    browser.get("/reorganise/")
    for _ in range(2):
        with limit, CaptureQueriesContext(connection) as queries:
            browser.get("/reorganise/", change)
        assert [query for query in queries if re.search(r"\b(INSERT|UPDATE|DELETE|SHARE)\b", query["sql"])] == []
        baker.make(Membership, team=catalog.teams["payments"], _quantity=10)


@pytest.mark.long("authoring")
def test_the_merged_teams_lead_finishes_an_open_review(review, ada, bea, zoe, sign):
    sign(review, "author", "consumer_lead", "platform", "approver")
    reorganise(ada, MERGE)
    assert "can't finish" not in text(sign_in(ada).get("/"))
    assert "merged into" in text(sign_in(ada).get("/teams/payments/"))
    assert list(Review.objects.waiting_for(bea)) == [review]
    reviews.sign(review, role="provider_lead", by=bea, password="bea", seen_hash=review.content_hash)
    assert Review.objects.get().state == "approved"
    assert Team.objects.get(slug="billing").list_signed_slugs(review.pk + 1) == ["billing"]


@pytest.mark.slow
def test_after_a_merger_of_both_sides_one_person_fills_one_role(review, ada, cora, paul, zoe):
    reorganise(ada, MERGE | {"target": "checkout"})
    reviews.sign(review, role="provider_lead", by=cora, password="cora", seen_hash=review.content_hash)
    with pytest.raises(NotAllowed, match="two roles"):
        reviews.sign(review, role="consumer_lead", by=cora, password="cora", seen_hash=review.content_hash)
    assert list(Review.objects.waiting_for(paul)) == [review]


def test_a_merger_moves_the_teams_own_sources(catalog, ada, bea, approved):
    source = letters.create_source(approved, letters.create_broker(catalog.environments["production"]), by=ada)
    DeadLetterSource.objects.update(integration=None, topic="", team=catalog.teams["payments"])
    reorganise(ada, MERGE)
    assert DeadLetterSource.objects.get(pk=source.pk).team == Team.objects.get(slug="billing")


def test_a_rollback_to_a_team_without_rights_is_the_owners_task(approved, ada, ann, bea, cora, paul, ivy, zoe):
    entries.save_system(slug="bank", name="Bank", team=Team.objects.get(slug="billing"), by=ada)
    steps.start(ann, system="payment-service", successor="bank")
    steps.send_preview(ann, "check/", **{name: steps.NEW_URL for name, typed in list_cells(ann).items() if not typed})
    steps.send_preview(ann)
    steps.sign_all(cora, paul, bea, ivy, zoe)
    task = f"A rollback brought back {System.objects.get(slug='payment-service').name}, whose team has no rights"
    assert task not in text(sign_in(ann).get("/"))
    first, second = approved.releases.filter(environment__slug="production").order_by("number")
    releases.roll_back(first, by=zoe, reason="The bank is down.")
    assert task in text(sign_in(ann).get("/"))
    assert not permissions.may_edit(paul, approved)
    releases.roll_back(second, by=zoe, reason="It works again.")
    assert task not in text(sign_in(ann).get("/"))


def test_a_deactivated_lead_is_marked_and_reported_once(review, ada, paul, zoe):
    people.set_active(paul, is_active=False, by=ada)
    obstacles.check_due()
    obstacles.check(review.pk)
    assert Notice.objects.filter(kind="review.stuck", person=ada).count() == 1
    assert "Reviews that can't finish 1" in text(sign_in(ada).get("/problems/?source=tidy"))
    assert "Its review can't finish" in text(sign_in(ada).get("/problems/?source=reviews"))
    assert "Deactivated" in text(sign_in(ada).get("/teams/payments/"))


@pytest.mark.long("authoring")
def test_a_leavers_draft_and_machine_go_to_the_successor(draft, ada, ann, bea):
    machine = machines.create(username="pipeline", name="Pipeline", owner=ann, access=people.Access(), by=ada)
    token, _ = tokens.issue_personal(name="Laptop", person=ann, by=ann)
    assert [str(token)] in reorganise(ada, LEAVE | {"subject": "ann"}).effects.values()
    machine.refresh_from_db()
    assert machines.choose_author(draft.integration, by=machine) == bea
    assert not Person.objects.get(username="ann").is_active


def test_gaining_the_right_to_read_messages_takes_a_second_person(approved, ada, bea, zoe):
    Membership.objects.create(person=ada, team=Team.objects.get(slug="billing"))
    seen = {"seen": reorganise(ada, MOVE).fingerprint}
    url = f"/reorganise/{Reorganisation.objects.get().pk}/"
    assert [sign_in(person).post(f"{url}agree/", seen).status_code for person in (ada, bea)] == [403, 403]
    assert sign_in(ada).post("/reorganise/start/", MOVE | seen).status_code == 409
    sign_in(zoe).post(f"{url}decline/")
    sign_in(zoe).post(f"{url}agree/", seen)
    reorganise(ada, MOVE)
    assert not permissions.may_edit(bea, approved)
    url = f"/reorganise/{Reorganisation.objects.latest('pk').pk}/"
    assert url in sign_in(zoe).get("/").text
    sign_in(zoe).post(f"{url}agree/", seen)
    assert permissions.may_edit(bea, approved)


def test_bad_or_outdated_input_changes_nothing(approved, ada, bea, cora):
    browser = sign_in(ada)
    seen = {"seen": browser.get("/reorganise/", MOVE).context["preview"].fingerprint}
    Membership.objects.create(person=cora, team=Team.objects.get(slug="billing"), is_lead=True)
    assert browser.post("/reorganise/start/", MOVE | seen).status_code == 409
    for change in (
        MOVE | {"target": "no\x00ne"},
        MOVE | {"subject": "none"},
        MERGE | {"target": "payments"},
        LEAVE | {"subject": "ada"},
    ):
        assert browser.post("/reorganise/start/", change | seen).status_code == 400
    assert sign_in(bea).post("/reorganise/start/", MOVE | seen).status_code == 403
    assert not Reorganisation.objects.exists()


def test_an_external_owner_needs_a_confirmation(approved, ann, bea):
    Person.objects.filter(pk=bea.pk).update(is_external=True)
    form = {"act": "owner", "keys": approved.pk, "owner": "bea"}
    assert "another company" in text(sign_in(ann).post("/lists/integrations/labels/", form))
    assert Integration.objects.get().owner is None
    sign_in(ann).post("/lists/integrations/labels/", form | {"confirmed_external": "bea"})
    assert Integration.objects.get().owner == bea


@pytest.mark.long("authoring")
def test_the_overviews_diagram_names_todays_team(approved, ada, bea):
    reorganise(ada, MERGE)
    diagram = sign_in(ada).get(f"/integrations/{approved.slug}/").context["topology"]
    assert "team Billing" in diagram and "team Payments" not in diagram


@pytest.mark.long("authoring")
def test_a_late_handover_says_that_the_successor_cannot_sign(review, ada, bea, paul, zoe, sign):
    sign(review, "consumer_lead")
    people.set_active(paul, is_active=False, by=ada)
    assert reorganise(ada, LEAVE | {"target": "cora"}).reviews == [review]
    assert "for payments" in Notice.objects.get(kind="reorganisation.done", person__username="cora").text


def test_a_handover_names_only_the_roles_that_the_successor_lacks(ada, bea, paul):
    paul.groups.add(sample_data.get_group("approvers"))
    effects = sign_in(ada).get("/reorganise/", LEAVE).context["preview"].effects
    assert effects["Roles that Bea Bell lacks and doesn't get here"] == ["approvers"]


@pytest.mark.long("authoring")
def test_a_review_is_not_the_status_of_the_live_version(approved, ann):
    draft = revisions.start_draft(approved, by=ann)
    document = sample_data.build_document()
    document["overview"]["purpose"] = "Takes the payments of all shops."
    states.submit(revisions.save(draft, document, by=ann, if_match=draft.etag), by=ann)
    page = text(sign_in(ann).get("/systems/payment-service/"))
    assert approved.name in page
    assert "In review" not in page


@pytest.mark.long("authoring")
def test_no_restart_is_advised_after_the_author_has_left(review, ada, ann, bea, paul, zoe, sign):
    sign(review, "author")
    people.set_active(paul, is_active=False, by=ada)
    reorganise(ada, LEAVE | {"subject": "ann"})
    obstacle = Review.objects.get().last_check.obstacle
    assert "has to add someone who can sign" in obstacle and "can restart" not in obstacle


@pytest.mark.long("authoring")
def test_the_last_signer_learns_where_the_version_waits(review, catalog, zoe, sign):
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    sign(review, "author", "consumer_lead", "provider_lead", "platform")
    form = {"review": review.pk, "seen": review.content_hash, "password": zoe.username}
    form["meaning"] = review.get_meaning("approver")
    page = sign_in(zoe).post(f"/integrations/{review.integration.slug}/review/sign/approver/", form, follow=True)
    assert "It is not yet live in Production." in text(page)


@pytest.mark.long("authoring")
def test_a_merged_team_receives_nothing_until_it_has_members_again(review, ada, bea):
    reorganise(ada, MERGE)
    browser = sign_in(ada)
    move_back = MOVE | {"target": "payments"}
    assert "(payments)" not in text(browser.get("/reorganise/"))
    assert "Payments" not in text(browser.get(f"/people/{bea.pk}/"))
    assert "was merged into billing" in text(browser.get("/reorganise/", move_back))
    assert "was merged into Billing" in text(browser.get("/integrations/?team=payments"))
    Team.objects.update(merged_teams={})  # as after a merger in release 0.6.0
    page = text(browser.get(f"/integrations/{review.integration.slug}/review/"))
    assert "was merged into another team" in page and "Name a lead" not in page
    entries.save_team(slug="payments", name="Payments", leads=[bea], by=ada)
    assert "preview" in browser.get("/reorganise/", move_back).context


@pytest.mark.long("authoring")
@pytest.mark.parametrize("cause", ["merger in 0.6.0", "no lead", "one lead for both sides", "signed in the other role"])
def test_the_task_and_its_advice_agree_with_the_review_page(review, ada, ann, bea, cora, paul, zoe, cause):
    browser = sign_in(ada)

    def is_stuck():
        return "This review can't finish" in text(browser.get(f"/integrations/{review.integration.slug}/review/"))

    obstacles.check_due()
    if cause == "merger in 0.6.0":
        reorganise(ada, MERGE)
        Team.objects.update(merged_teams={})
        obstacles.check(review.pk)
    elif cause == "no lead":
        people.set_active(paul, is_active=False, by=ada)
    elif cause == "one lead for both sides":
        reorganise(ada, LEAVE | {"target": "cora"})
    else:
        Membership.objects.create(person=paul, team=cora.memberships.get().team, is_lead=True)
        reviews.sign(review, role="consumer_lead", by=paul, password="paul", seen_hash=review.content_hash)
    obstacles.check_due()
    inbox = text(browser.get("/"))
    assert is_stuck() and "Its review can't finish" in inbox
    reviews.restart(review, by=ada, reason="To mend it.")
    is_still_stuck = is_stuck()
    assert ("A restart alone won't help" in inbox) == is_still_stuck
    for page in ("/", "/problems/?source=tidy"):
        assert ("can't finish" in text(browser.get(page)).lower()) == is_still_stuck


@pytest.mark.long("authoring")
def test_the_search_finds_what_a_team_has_taken_over(approved, ada, bea, django_capture_on_commit_callbacks):
    browser = sign_in(ada)
    assert approved.name not in text(browser.get("/search/?q=team:billing"))
    with django_capture_on_commit_callbacks(execute=True):
        reorganise(ada, MERGE)
    assert approved.name in text(browser.get("/search/?q=team:billing"))


@pytest.mark.long("authoring")
def test_a_new_lead_ends_the_task_at_once(review, ada, bea, paul, zoe, django_capture_on_commit_callbacks):
    people.set_active(paul, is_active=False, by=ada)
    obstacles.check_due()
    assert "Its review can't finish" in text(sign_in(ada).get("/"))
    with django_capture_on_commit_callbacks(execute=True):
        entries.save_team(slug="payments", name="Payments", leads=[bea], by=ada)
    assert "Its review can't finish" not in text(sign_in(ada).get("/"))


def state_team(route, by, team):
    """Give the payment service this team, and return the text of the answer."""
    if route == "edit":
        browser = sign_in(by)
        page = browser.get("/systems/payment-service/edit/")
        return browser.post(page.request["PATH_INFO"], form(page) | {"team": team}, follow=True).text
    client = make_token_client(tokens.issue_personal(name="ci", person=by, by=by)[1])
    if route == "patch":
        return client.patch("/api/v1/systems/payment-service", {"team": team}, "application/json").text
    system = {"slug": "payment-service", "name": "Payment service"} | ({"team": team} if team else {})
    body = {"configuration": {"systems.json": json.dumps({"systems": [system]})}}
    return client.post(f"/api/v1/{route}", body, "application/json").text


@pytest.mark.parametrize("route", ["edit", "patch", "apply"])
def test_stating_another_team_moves_the_same_rights_as_the_form(approved, catalog, ada, bea, route):
    source = letters.create_source(approved, letters.create_broker(catalog.environments["production"]), by=ada)
    before = read_rights(approved, source)
    state_team(route, ada, "billing")
    after = read_rights(approved, source)
    reorganise(ada, MOVE | {"target": "payments"})
    assert read_rights(approved, source) == before != after
    reorganise(ada, MOVE)
    assert read_rights(approved, source) == after


def test_a_plan_lists_the_rights_and_an_omitted_team_moves_none(approved, ada, bea, paul):
    [change] = json.loads(state_team("plan", ada, "billing"))["configuration"]["changes"]
    assert (
        change["note"] == f"Billing gains the rights in {approved.name}. Payments loses the rights in {approved.name}."
    )
    state_team("apply", ada, "")
    assert (permissions.may_edit(paul, approved), permissions.may_edit(bea, approved)) == (True, False)
    assert not Reorganisation.objects.exists()


@pytest.mark.parametrize("route", ["edit", "patch", "plan", "apply"])
def test_a_stated_team_is_refused_where_a_move_is(approved, ada, bea, route):
    Membership.objects.create(person=ada, team=Team.objects.get(slug="billing"))
    assert "a second person has to agree" in state_team(route, ada, "billing")
    assert System.objects.filter(slug="payment-service", team__slug="payments").exists()
    assert not Reorganisation.objects.exists()


def test_a_merged_team_cannot_be_stated(approved, ada, bea):
    reorganise(ada, MERGE)
    [error] = json.loads(state_team("patch", ada, "payments"))["errors"]
    assert (error["pointer"], error["detail"]) == ("team", "this team was merged into billing")
