"""Whatever is in a person's inbox has reached their mailbox. The judge compares the links in both."""

import inspect
import re
from datetime import timedelta
from importlib import import_module
from urllib.parse import urlsplit

import pytest
from django.conf import settings
from django.db import connection
from django.utils import timezone

from registry import tasks
from registry.accounts import delegations, passwords
from registry.authoring import lifecycle
from registry.dead_letters import ledger
from registry.inbox import announcing
from registry.inbox.tasks import load_tasks
from registry.models import DeadLetter, DeadLetterSource, Notice, OutboxMessage, Person, Role
from registry.notifications.task_kinds import TaskKind
from registry.review import invitations, reminders
from registry.review.invitations import Position
from tests import letters, sample_data
from tests.awkward.visitor import parse_page
from tests.change_sets import steps
from tests.console.browsing import sign_in
from tests.registry.inbox import situations

pytestmark = pytest.mark.quick


@pytest.fixture
def olga(approved, ada, empty_cache):
    """An on-call engineer. The outbox is emptied, so that tests only see later mails."""
    OutboxMessage.objects.all().delete()
    return sample_data.create_person("olga", "Olga Ott", group="on-call")


def arrange(kind, request):
    situation = getattr(situations, kind)
    return situation(*map(request.getfixturevalue, inspect.signature(situation).parameters))


def receive_mails():
    """Let the worker run, and return the new mails by username."""
    tasks.recheck()
    tasks.announce_tasks()
    return {mail.to[0].partition("@")[0]: f"{mail.subject}\n\n{mail.body}" for mail in steps.deliver_mails()}


def list_links(mail):
    return re.findall(rf"^{re.escape(settings.PUBLIC_URL)}(/\S*)$", mail, re.MULTILINE)


def press(person, mail, label, **typed):
    """Open the mail's link, and send the form of the button with this label."""
    browser = sign_in(person)
    [link] = list_links(mail)
    [button] = parse_page(browser.get(link)).xpath(
        "//form//button[starts-with(normalize-space(), $label)]", label=label
    )
    form = next(button.iterancestors("form"))
    fields = {field.get("name"): field.get("value", "") for field in [*form.iter("input"), button] if field.get("name")}
    assert browser.post(form.get("action") or link, fields | typed).status_code == 302


def add_stand_in(person):
    """Return someone new with the same roles and teams, however they got them."""
    stand_in = sample_data.create_person(f"new-{person}", "Nina New")
    stand_in.groups.set(person.groups.all())
    for membership in person.memberships.all():
        stand_in.memberships.create(team=membership.team, is_lead=membership.is_lead)
    return stand_in


def check_mails(kind, people, mails):
    """Return the people for whom a task of this kind waits."""
    awaited_people = []
    for person in people:
        mail = mails.get(person.username, "")
        assert situations.PRIVATE not in mail
        for task in load_tasks(person):
            if task.kind == kind:
                assert urlsplit(task.url).path in [urlsplit(link).path for link in list_links(mail)], person
                awaited_people.append(person)
                if task.integration_slug or task.url.startswith("/integrations/"):
                    assert "Consumer: Order Service" in mail
    return awaited_people


@pytest.mark.long("authoring")
@pytest.mark.parametrize("kind", [kind for kind in TaskKind if kind != TaskKind.UNSIGNED])
def test_each_kind_of_task_is_mailed_once_also_to_people_who_come_later(kind, olga, request):
    arrange(kind, request)
    mails = receive_mails()
    awaited_people = check_mails(kind, Person.objects.filter(is_active=True), mails)
    assert awaited_people
    for mail in mails.values():
        assert mail.count("asks you to sign") <= 1
    reader = awaited_people[-1]
    assert sign_in(reader).get(list_links(mails[reader.username])[-1], follow=True).status_code == 200

    stand_in = add_stand_in(reader)
    later_mails = receive_mails()
    check_mails(kind, [stand_in], later_mails)
    assert later_mails.keys() <= {stand_in.username}


@pytest.mark.long("authoring")
def test_an_invited_newcomer_signs_by_following_the_mails(olga, request, ada):
    review = arrange("sign", request)
    invitations.invite(Position(Role.APPROVER), username="nina", name="Nina New", email="nina@example.com", by=ada)
    tasks.announce_tasks()
    invitation, to_sign = [mail for mail in steps.deliver_mails() if mail.to == ["nina@example.com"]]
    assert f"“{invitation.subject}”" in to_sign.body
    assert "Ada Adams" in to_sign.body
    assert "token=" not in to_sign.body

    password = "a long and unusual phrase"
    [invitation_link] = list_links(invitation.body)
    nina = passwords.accept_invitation(invitation_link.partition("token=")[2], password)
    reminders.remind_now(review, by=review.submitted_by)
    assert invitation.subject not in receive_mails()["nina"]
    press(nina, to_sign.body, "Sign as", password=password)
    assert review.sign_offs.filter(person=nina).exists()


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("button", "decision"), [("Approve and send", "approved"), ("Cancel", "cancelled")])
def test_a_redrive_is_decided_from_its_mail_and_its_requester_hears_it(button, decision, olga, request, zoe):
    arrange("approve_redrive", request)
    mails = receive_mails()
    assert "olga" not in mails
    assert mails["zoe"].count("Olga Ott wants to send 2 failed messages again.") == 1
    press(zoe, mails["zoe"], button, note="I have read the log.")
    answer = receive_mails()["olga"]
    assert f"Zoe Zimmer {decision} your redrive" in answer
    assert "I have read the log." not in answer


@pytest.mark.long("authoring")
def test_whoever_asked_for_a_retirement_hears_of_it(olga, approved, zoe):
    situations.retire(approved, olga)
    lifecycle.agree_to_retire(approved, by=zoe)
    assert "Zoe Zimmer retired" in receive_mails()["olga"]


@pytest.mark.long("authoring")
def test_a_deputy_is_asked_for_what_already_waits(olga, request, cora, mia):
    arrange("sign", request)
    assert "mia" not in receive_mails()
    now = timezone.now()
    delegations.delegate(to=mia, starts_at=now, ends_at=now + timedelta(days=9), reason="Leave", by=cora)
    assert "Your role: Consumer team lead" in receive_mails()["mia"]


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["approve_redrive", "review_override", "retire", "reorganise"])
def test_a_mail_is_dropped_if_its_reader_loses_the_right_while_it_waits(kind, olga, request, zoe):
    arrange(kind, request)
    tasks.announce_tasks()
    assert OutboxMessage.objects.filter(payload__to=zoe.email).exists()
    zoe.groups.clear()
    assert "zoe" not in receive_mails()


@pytest.mark.slow
@pytest.mark.parametrize("change", [{"wants_mail": False}, {"is_external": True}, {"is_active": False}], ids=str)
def test_no_mail_goes_to_someone_who_declined_mail_or_may_not_see_the_task(change, olga, request, zoe):
    stand_in = add_stand_in(olga)
    Person.objects.filter(pk=stand_in.pk).update(**change)
    arrange("approve_redrive", request)
    mails = receive_mails()
    assert "zoe" in mails
    assert stand_in.username not in mails


def test_an_upgrade_mails_only_what_comes_after_it(olga, request):
    arrange("review_override", request)
    OutboxMessage.objects.all().delete()
    with connection.cursor() as cursor:
        cursor.execute(import_module("registry.migrations.0147_inbox_watches").MARK_BACKLOG)
    assert receive_mails() == receive_mails() == {}
    arrange("retire", request)
    assert receive_mails()["zoe"].startswith("To approve: Retire")


@pytest.mark.long("authoring")
def test_owners_who_are_on_call_hear_of_an_outage_once(olga, request, cora):
    cora.groups.set(olga.groups.all())
    receive_mails()
    arrange("outage", request)
    mails = receive_mails()
    assert [len(list_links(mails[username])) for username in ("cora", "olga")] == [1, 1]


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("minutes", "is_mailed_again"), [(50, False), (70, True)])
def test_a_queue_that_fills_again_is_only_new_after_an_hour(minutes, is_mailed_again, olga, request, monkeypatch):
    arrange("dead_letters", request)
    assert "olga" in receive_mails()
    ledger.move_all(DeadLetter.objects.values_list("pk", flat=True), "open", "archived")
    later = timezone.now() + timedelta(minutes=minutes)
    monkeypatch.setattr(timezone, "now", lambda: later)
    receive_mails()
    letters.create_letter(DeadLetterSource.objects.get())
    assert ("olga" in receive_mails()) == is_mailed_again


@pytest.mark.long("authoring")
def test_tasks_beyond_the_limit_are_counted(olga, request):
    for _ in range(23):
        arrange("set_destination", request)
    assert "3 more tasks in your inbox" in receive_mails()["paul"]


@pytest.mark.long("authoring")
def test_a_question_does_not_wait_for_the_news(olga, request, ann):
    Person.objects.filter(pk=ann.pk).update(news_mail="never")
    arrange("reply", request)
    assert "Why a new URL?" in receive_mails()["ann"]


@pytest.mark.long("authoring")
def test_runs_without_time_still_reach_everyone_in_turn(olga, request, monkeypatch):
    arrange("review_override", request)
    monkeypatch.setattr(announcing, "BUDGET_S", 0)
    for _ in Person.objects.all():
        announcing.announce()
    assert Notice.objects.filter(kind="task.review_override").count() == 1
