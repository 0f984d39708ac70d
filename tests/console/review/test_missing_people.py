"""Inviting a reviewer who is missing, and working without one."""

import html
import re

import pytest

from registry.access import permissions
from registry.authoring import lifecycle
from registry.models import Environment, Event, Integration, Notice, Organisation, Person, Team
from registry.releases import overrides
from registry.set_up import organisation
from tests import sample_data
from tests.console.browsing import form, markup, sign_in, text
from tests.console.review.rounds import REVIEW
from tests.registry.review.signing_steps import submit

INVITE = f"{REVIEW}invite/"
NEWCOMER = {"name": "Nia North", "email": "nia@example.com"}


def invite_from(url, browser):
    [link] = re.findall(r'href="([^"]*/invite/\?[^"]*)"', markup(browser.get(url)))
    link = html.unescape(link)
    page = browser.post(link, form(browser.get(link)) | NEWCOMER, follow=True)
    assert page.redirect_chain == [(url, 302)]
    assert "can't finish" not in text(page)
    return Person.objects.get(email=NEWCOMER["email"])


@pytest.mark.parametrize(
    ("username", "role"),
    [("cora", "consumer_lead"), ("paul", "provider_lead"), ("ivy", "platform"), ("zoe", "approver")],
)
def test_the_invited_person_can_sign_the_missing_role(review, ada, zoe, username, role):
    Person.objects.filter(username=username).update(is_active=False)
    newcomer = invite_from(REVIEW, sign_in(ada))
    assert [offer.role for offer in permissions.list_role_offers(newcomer, review) if offer.allowed] == [role]
    assert Notice.objects.get(person=newcomer).kind == "review.opened"


def test_an_approver_is_invited_before_submitting(draft, ann, zoe):
    ann.groups.add(sample_data.get_group("administrators"))
    zoe.groups.clear()
    newcomer = invite_from("/integrations/orders-to-payments/submit/", sign_in(ann))
    assert newcomer.groups.get().name == "approvers"


@pytest.mark.long("review")
def test_a_missing_team_is_only_created_with_its_member(review, ada, zoe):
    Team.objects.update(is_platform=False)
    assert sign_in(ada).post(INVITE, NEWCOMER | {"position": "platform", "username": "ann"}).status_code == 400
    assert not Team.objects.filter(is_platform=True).exists()
    newcomer = invite_from(REVIEW, sign_in(ada))
    assert Person.objects.get(memberships__team__is_platform=True) == newcomer


def test_only_administrators_invite_and_only_for_this_review(review, ann, ada):
    assert sign_in(ann).post(INVITE, NEWCOMER | {"position": "approver"}).status_code == 403
    assert sign_in(ada).post(INVITE, NEWCOMER | {"position": "consumer_lead:payments"}).status_code == 400


@pytest.mark.long("review")
@pytest.mark.parametrize(
    ("mode", "group", "is_strict", "is_alone"),
    [
        ("alone", "approvers", False, True),
        ("alone", "approvers", True, False),
        ("alone", "on-call", False, False),
        ("one_approver", "approvers", False, False),
    ],
)
def test_only_someone_alone_reviews_their_override_and_retires_a_critical_integration(
    draft, sign, ann, ada, mode, group, is_strict, is_alone
):
    Organisation.objects.update_or_create(
        id=1, defaults={"requires_completeness": False, "requires_second_person": is_strict}
    )
    sign(submit(ann, overview=sample_data.DOCUMENT["overview"] | {"criticality": "critical"}))
    ann.groups.add(sample_data.get_group(group), sample_data.get_group("on-call"))
    organisation.change(name="", review_mode=mode, by=ada)
    integration, production = Integration.objects.get(), Environment.objects.get(slug="production")
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    override = overrides.begin(integration, production, patch=patch, reason="Outage", by=ann)
    overrides.end(override, by=ann)
    browser = sign_in(ann)
    url = f"/integrations/orders-to-payments/live/overrides/{override.pk}/"
    assert (url in markup(browser.get("/"))) == is_alone
    assert ("Mark as reviewed" in text(browser.get(url))) == is_alone
    browser.post(url, {"act": "review"})
    assert ("alone, without a second person" in text(browser.get(url))) == is_alone
    assert url not in markup(browser.get("/"))
    assert (lifecycle.retire(integration, by=ann, reason="Unused").state == "retired") == is_alone
    marks = [
        event.details["is_alone"]
        for event in Event.objects.filter(kind__in=("override.reviewed", "integration.retired"))
    ]
    assert marks == ([True, True] if is_alone else [])
