"""What becomes of an e-mail, for each answer of a mail server."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.background import back_off
from registry.models import OutboxMessage
from registry.notifications import outbox
from registry.operations import delivery_problems
from server.config.connection_urls import parse_mail_url
from tests.faults.neighbours.servers import Server, answer_smtp

pytestmark = [pytest.mark.django_db, pytest.mark.quick]


@pytest.fixture
def answers():
    return {}


@pytest.fixture(autouse=True)
def mail_server(settings, answers, empty_cache):
    server = Server(lambda server, stream: answer_smtp(answers)(server, stream))
    settings.MAILERS = {"default": parse_mail_url(f"smtp+plain://127.0.0.1:{server.port}")}
    yield server
    server.close()


def send(*addresses, subject="Hello"):
    outbox.put("mail", *({"to": address, "subject": subject, "text": "Text"} for address in addresses))
    with back_off.enforce():
        outbox.deliver(outbox.MAIL)
    return list(map(describe_state, OutboxMessage.objects.filter(kind="mail", payload__subject=subject)))


def describe_state(message):
    if message.delivered_at:
        return "delivered"
    if message.given_up_at:
        return "given up"
    return "tried" if message.attempts else "untried"


@pytest.mark.parametrize(
    ("line", "answer", "states"),
    [
        (b"<typo@", b"550 5.1.1 no such user", ["given up", "delivered"]),
        (b"<typo@", b"550 5.1.10 recipient not found", ["given up", "delivered"]),
        (b"<typo@", b"553 5.1.3 \xff\x00 odd", ["given up", "delivered"]),
        (b"<typo@", b"452 4.2.2 mailbox full", ["tried", "delivered"]),
        (b"<typo@", b"450 greylisted", ["tried", "delivered"]),
        (b"<typo@", b"421 shutting down", ["tried", "untried"]),
        (b"<typo@", b"530 log in first", ["tried", "untried"]),
        (b"<registry@", b"550 sender unknown", ["tried", "untried"]),
        (b"rcpt", b"554 5.7.1 Relay access denied", ["tried", "tried"]),
        (b"rcpt", b"550 relay not permitted", ["tried", "tried"]),
        (b"rcpt", b"550 5.1.0 Sender address rejected", ["tried", "tried"]),
        (b"data", b"550 5.4.5 Daily user sending limit exceeded", ["tried", "tried"]),
        (b"data", b"554 5.2.252 SendAsDenied", ["tried", "tried"]),
        (b"data", b"554 Message rejected: Sending paused for this account", ["tried", "tried"]),
        (b"data", b"552 5.3.4 Message too big", ["given up", "given up"]),
    ],
)
def test_a_refusal_is_final_only_if_it_is_permanent_and_about_the_message(answers, line, answer, states):
    answers[line] = answer
    assert send("typo@example.com", "ann@example.com") == states
    assert answer[:3].decode() in OutboxMessage.objects.earliest("id").last_error


@pytest.mark.parametrize("behaviour", ["refuse", "nonsense"])
def test_a_failing_server_is_paused_for_all_mail(mail_server, behaviour):
    mail_server.behave(behaviour)
    assert send("ann@example.com", "zoe@example.com") == ["tried", "untried"]
    mail_server.behave("work")
    assert send("ivy@example.com", subject="Later") == ["untried"]
    [problem] = delivery_problems.list_all()
    assert problem.text.startswith("3 e-mails are waiting. The mail server")


def test_any_error_is_an_attempt_and_the_next_message_goes_on():
    outbox.put("secret_mail", {"to": "ann@example.com", "subject": "Sealed", "sealed_text": "with another key"})
    assert send("no\naddress", "", "zoe@", "zoë@example.com", "zoe@münchen.example") == ["given up"] * 4 + ["delivered"]
    assert OutboxMessage.objects.earliest("id").last_error == "InvalidToken while sending. See the worker's log."


def test_a_title_of_several_lines_is_one_subject(mail_server):
    assert send("ann@example.com", subject="Two\nlines") == ["delivered"]
    assert b"Subject: Two lines\r\n" in mail_server.messages[0]


def test_mail_is_given_up_after_five_days(mail_server):
    mail_server.behave("refuse")
    send("ann@example.com")
    OutboxMessage.objects.update(created_at=timezone.now() - timedelta(days=6), next_attempt_at=timezone.now())
    outbox.deliver(outbox.MAIL)
    assert OutboxMessage.objects.given_up().count() == 1


def test_a_refused_address_is_a_problem_until_mail_arrives_there(ann, answers):
    answers[b"rcpt"] = b"550 5.2.1 mailbox closed"
    send(ann.email)
    [problem] = delivery_problems.list_all()
    assert (problem.path, "550 5.2.1 mailbox closed" in problem.text) == (f"/people/{ann.pk}/", True)
    answers.clear()
    send(ann.email, subject="Later")
    assert delivery_problems.list_all() == []


def test_a_password_that_smtp_cannot_send_is_named_but_not_shown(mail_server, settings):
    settings.MAILERS["default"]["OPTIONS"].update(username="registry", password="geheim-ä")
    assert send("ann@example.com") == ["tried"]
    assert OutboxMessage.objects.get().last_error.endswith("in EMAIL_URL may only have ASCII characters.")


def test_overdue_mail_that_was_never_tried_points_to_the_worker():
    outbox.put("mail", {"to": "ann@example.com", "subject": "Hello", "text": "Text"})
    assert delivery_problems.list_all() == []
    OutboxMessage.objects.update(next_attempt_at=timezone.now() - timedelta(minutes=3))
    [problem] = delivery_problems.list_all()
    assert (problem.text, problem.fix) == ("1 e-mail is waiting.", "Check the worker.")
