"""Every action on dead letters gets a reason that quotes a masked value. Then each role reads all that it can."""

import ast
import hashlib
import importlib
import io
import json
import re
import subprocess
import sys
import zipfile
from contextlib import contextmanager, nullcontext
from pathlib import Path
from unittest.mock import Mock

import pytest
from django.contrib.auth.models import Permission
from django.core import mail, serializers
from django.db import connection
from django.urls import reverse
from model_bakery import baker

from registry.audit import events, integrity, letter_reasons, webhook_queue
from registry.audit.letter_reasons import DOTS
from registry.dead_letters import actions, bulk_actions, deleting, edits, ledger, reasons, retention
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.content import contents, payloads
from registry.dead_letters.redrives import jobs, waves
from registry.models import (
    DeadLetter,
    Delivery,
    Environment,
    Event,
    LetterReason,
    Notice,
    OutboxMessage,
    Payload,
    Person,
    RedriveItem,
    RedriveJob,
    Webhook,
)
from registry.notifications import kinds, notices, redrive_notices
from registry.review import log_reading
from tests import letters, sample_data
from tests.access import company
from tests.console.browsing import sign_in, text
from tests.console.dead_letters.masks import set_masks
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.conftest import design_document as design_document
from tests.registry.dead_letters.redrives.conftest import stream as stream

NAME, CARD = "Quillfeather", "6759 6498 2643 8453"
HELPERS = {"move", "move_all", "halt", "halt_all", "recover_after_restore"}
"""Functions that take a reason from one of the actions, or from the registry itself."""
ALL_ROUTES = r"^(?!.*/(design|manual|docs|sdk|exports|libraries|schema|openapi)\b)"
"""Except those of the record and the manual, which are slow."""
State = DeadLetter.State


def quote(action):
    return f"Mrs {NAME} called about {CARD}, so {action}"


@pytest.fixture(autouse=True)
def _two_are_many(monkeypatch):
    monkeypatch.setattr(reasons, "FEW", 1)
    monkeypatch.setattr(reasons, "BATCH", 2)
    monkeypatch.setattr(bulk_actions, "BATCH", 2)


@pytest.fixture
def source(approved, stream, oncall):
    """The quoted messages aren't among the first."""
    source = redriving.create_source(approved, stream.name, by=oncall, masked=["name"])
    names = ("Bo Other", "Cy Third", f"Ada {NAME}", "Di Fourth", f"Ed {NAME}")
    bodies = [json.dumps({"name": name, "order": 1}).encode() for name in names]
    letters.collect(source, *(BrokerMessage(str(number), body, ()) for number, body in enumerate(bodies)))
    return source


@pytest.fixture
def auditor():
    person = sample_data.create_person("audra", "Audra Dite")
    person.groups.add(sample_data.get_group("auditors"))
    return person


@pytest.fixture
def webhooks(ada, settings):
    settings.PUBLIC_URL = "https://registry.example.com"
    for form in Webhook.Format.values:
        sealed_url = "" if form == Webhook.Format.CLOUDEVENTS else "sealed"
        baker.make(
            Webhook, kinds=list(webhook_queue.KINDS), format=form, team="", sealed_url=sealed_url, created_by=ada
        )


def list_keys(source):
    return list(source.letters.order_by("pk").values_list("pk", flat=True))


def do_everything(source, oncall, zoe):
    """Return the names of the actions. One redrive ends up paused, and another waits for approval."""
    done = ["create_from_plan"]

    def act(action, *args, field="reason", by=oncall, **more):
        done.append(action.__name__)
        return action(*args, **{field: quote(action.__name__)}, **more, by=by)

    def request(*chosen_keys):
        more = {"override_reason": quote("override"), "idempotency_key": f"key-{len(done)}"}
        return act(jobs.create_draft, source, {"letters": chosen_keys}, **more)

    def start(*chosen_keys):
        return redriving.drive(jobs.start(request(*chosen_keys), by=oncall))

    def make_uncertain(job, *chosen_keys):
        ledger.move_all(chosen_keys, State.QUEUED, State.UNCERTAIN)
        job.items.filter(letter__in=chosen_keys).update(state=RedriveItem.State.UNCERTAIN)

    *keys, last_key = list_keys(source)
    quoted = source.letters.get(pk=keys[2])
    act(actions.discard, source, [last_key])
    Environment.objects.update(second_person_above=0)
    source.refresh_from_db()
    act(contents.reveal, quoted, "body/name")
    act(contents.download, quoted)
    body = edits.start(quoted, by=oncall).payload.body.replace('"order": 1', '"order": 2')
    act(edits.edit, quoted, body=body, headers=[])
    preview = bulk_actions.build_preview(source, source.letters.all(), "archive", by=oncall)
    act(bulk_actions.apply, preview, preview.seen)
    act(actions.reopen, source, keys)
    act(actions.archive, source, keys)
    act(actions.reopen, source, keys)
    act(jobs.cancel, request(*keys))
    job = act(jobs.approve, start(*keys), field="note", by=zoe)
    act(jobs.pause, job)
    act(jobs.resume, job, field="note")
    RedriveJob.objects.filter(pk=job.pk).update(trouble="It waits.", is_trouble_skippable=True)
    act(waves.skip_wait, job)
    make_uncertain(job, quoted.pk)
    act(actions.settle_uncertain, quoted, arrived=False)
    make_uncertain(job, *keys)
    act(actions.settle_all_uncertain, job, arrived=True, seen=len(keys))
    ledger.mark_result_unknown(keys, reason="Nothing shows that it was taken.")
    act(actions.mark_done, source, [quoted.pk])
    act(actions.reopen, source, [quoted.pk])
    act(jobs.cancel, job, by=zoe)
    other_job = act(jobs.approve, start(quoted.pk), field="note", by=zoe)
    make_uncertain(other_job, quoted.pk)
    act(actions.settle_uncertain, quoted, arrived=True)
    ledger.mark_result_unknown([quoted.pk], reason="Nothing shows that it was taken.")
    act(actions.decide_unknown_results, other_job, is_done=False, seen=1)
    act(jobs.pause, other_job)
    start(quoted.pk)
    return done


def list_actions_with_a_reason():
    """Find the public functions that a person calls with a reason or a note."""
    names = set()
    for path in Path(reasons.__file__).parent.rglob("*.py"):
        for node in ast.parse(path.read_text(encoding="utf-8")).body:
            if isinstance(node, ast.FunctionDef) and not node.name.startswith("_"):
                parameters = {argument.arg for argument in (*node.args.args, *node.args.kwonlyargs)}
                if "by" in parameters and parameters & {"reason", "note", "why"}:
                    names.add(node.name)
    return names - HELPERS


def list_urls(source, routes):
    """Return the URLs of the routes that match this pattern, for the quoted message and for each redrive."""
    quoted = source.letters.get(pk=list_keys(source)[2])
    values = company.ANYWHERE | dict.fromkeys(("source", "dead-letters/key"), source.pk)
    values |= {"slug": source.integration.slug, "group": quoted.group_id, "letter": quoted.pk, "letters/key": quoted.pk}
    urls = {"/trail/?kind=letter", "/trail/?kind=redrive", "/api/v1/audit-events?size=1000", "/search/?q=called"}
    for job in source.redrives.all():
        side = company.Side(values | dict.fromkeys(("job", "redrives/key"), job.pk))
        urls.update(side.url(route) for route in company.iter_routes() if re.search(routes, route))
    urls.add(reverse("letters-export", args=[source.pk, "json"], query={"content": 1, "state": "all"}))
    urls.add(reverse("admin:registry_event_change", args=[Event.objects.filter(kind="letter.revealed").get().pk]))
    return sorted(urls)


def read_everything(person, urls):
    Person.objects.filter(pk=person.pk).update(is_staff=True)
    person.user_permissions.add(Permission.objects.get(codename="view_event"))
    client = sign_in(person)
    texts = {}
    for url in urls:
        content = client.get(url).getvalue()
        if zipfile.is_zipfile(io.BytesIO(content)):
            with zipfile.ZipFile(io.BytesIO(content)) as archive:
                content = b"".join(map(archive.read, archive.namelist()))
        texts[url] = content.decode(errors="replace")
    return texts


def list_pages_with(texts, word):
    return [url for url, content in texts.items() if word in content]


def read_messages_sent():
    rows = [row for model in (Delivery, Notice, OutboxMessage) for row in model.objects.all()]
    return serializers.serialize("json", rows) + str([sent.body for sent in mail.outbox])


@contextmanager
def earlier_release():
    """Log and send the texts themselves, and then migrate."""
    build_event, notify = events._build_event, notices.notify
    names = {"reason_sha256": "reason", "override_reason_sha256": "override_reason"}

    def build_earlier_event(kind, *, data, **more):
        return build_event(kind, data={names.get(key, key): value for key, value in data.items()}, **more)

    def notify_earlier(people, kind, title, text, path, **more):
        if kind == kinds.REDRIVE_NEEDS_APPROVAL:
            text = text.replace("Why it needs", f"Reason for sending: {quote('send')}\nWhy it needs")
        else:
            text += f"\n\nZoe wrote: {quote('decide')}"
        notify(people, kind, title, text, path, **more)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(reasons, "_create", lambda source, text, **_: text)
        patch.setattr(letter_reasons, "hide_card_numbers", str)
        patch.setattr(events, "_build_event", build_earlier_event)
        patch.setattr(redrive_notices, "notify", notify_earlier)
        yield
    for item in RedriveItem.objects.filter(note__startswith="Decided"):
        item.note = f"Olga: {item.letter.moves.filter(was=State.UNCERTAIN, by__isnull=False)[0].why}"
        item.save()
    assert NAME in read_messages_sent()
    migration = importlib.import_module("registry.migrations.0196_letter_reasons")
    with connection.cursor() as cursor:
        cursor.execute(migration.STORE_EARLIER_REASONS + migration.REMOVE_QUOTATIONS)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("release", "routes"),
    [(nullcontext, ALL_ROUTES), (earlier_release, "redrives|trail|evidence|letter>/$")],
    ids=["today", "earlier"],
)
@pytest.mark.usefixtures("webhooks")
def test_nobody_reads_more_of_a_reason_than_they_may(source, oncall, auditor, zoe, mia, ada, mallory, release, routes):
    with release():
        done = do_everything(source, oncall, zoe)
    assert set(done) == list_actions_with_a_reason()
    assert "called about" not in read_messages_sent()
    assert {"redrive.requested", "letter.revealed"} <= set(Delivery.objects.values_list("kind", flat=True))
    assert all(json.loads(delivery.body) for delivery in Delivery.objects.all())
    assert integrity.verify().is_intact

    # Whoever has all rights finds each page with a reason. The others only need to open those, and their own.
    oncall.groups.add(*map(sample_data.get_group, ("administrators", "approvers")))
    revealed = read_everything(oncall, list_urls(source, routes))
    urls = [*list_pages_with(revealed, "called about"), "/", "/api/v1/me", reverse("notices")]
    assert list_pages_with(read_everything(auditor, urls), NAME) == []
    reasons.compare_all()
    for person in (zoe, mia, ada, mallory):
        assert list_pages_with(read_everything(person, urls), "called about") == [], person
    audited = read_everything(auditor, urls)
    assert list_pages_with(audited, NAME) == []
    assert list_pages_with(audited, CARD) == list_pages_with(revealed, CARD) == []
    for action in {*done, "override"} - {"create_from_plan", "edit", "discard"}:
        assert f"Mrs {DOTS} called about {DOTS}, so {action}" in audited["/api/v1/audit-events?size=1000"]
        assert f"Mrs {NAME} called about {DOTS}, so {action}" in revealed["/api/v1/audit-events?size=1000"]
    for url in ("/trail/?kind=letter", "/trail/export.csv", reverse("redrives")):
        assert f"Mrs {DOTS} called" in audited[url] and f"Mrs {NAME} called" in revealed[url]
    assert f"Mrs {DOTS} called" in audited[reverse("letter", args=[list_keys(source)[2]])]


def read_log(reader, kind):
    return [event.reasons.get("reason") for event in log_reading.prepare(Event.objects.filter(kind=kind), reader)]


def test_the_log_has_the_salted_hash_and_notices_another_text(source, oncall, auditor, without_triggers):
    actions.archive(source, list_keys(source)[:1], reason="A test order", by=oncall)
    reasons.compare_all()
    reason = LetterReason.objects.get()
    expected_hash = hashlib.sha256(f"{reason.salt}A test order".encode()).hexdigest()
    assert Event.objects.get(kind="letter.archived").details["reason_sha256"] == expected_hash
    assert read_log(auditor, "letter.archived") == ["A test order"]
    without_triggers("UPDATE registry_letterreason SET text = 'Approved by the board'")
    assert read_log(auditor, "letter.archived") == [letter_reasons.DAMAGED]


def test_a_discard_in_batches_is_compared_with_all_messages_before_they_go(source, oncall, auditor):
    actions.archive(source, list_keys(source), reason=quote("archive"), by=oncall)
    preview = bulk_actions.build_preview(source, source.letters.all(), "discard", by=oncall)
    bulk_actions.apply(preview, preview.seen, reason=quote("discard"), by=oncall)
    assert not Payload.objects.exists()
    reasons.compare_all()
    assert read_log(auditor, "letter.archived") == [f"Mrs {DOTS} called about {DOTS}, so archive"]
    assert read_log(auditor, "letter.discarded") == [f"Mrs {DOTS} called about {DOTS}, so discard"] * 3


@pytest.mark.parametrize("is_discarded", [False, True])
def test_a_reason_hides_the_masked_values_of_other_messages(source, oncall, auditor, is_discarded):
    keys = list_keys(source)
    actions.archive(source, keys[:1], reason=f"Same as {NAME}", by=oncall)
    url = reverse("letter", args=[keys[0]])
    assert NAME not in text(sign_in(auditor).get(url))
    if is_discarded:
        actions.discard(source, keys[1:], reason="Erased", by=oncall)
    reasons.compare_all()
    assert f"Same as {DOTS}" in text(sign_in(auditor).get(url))
    assert read_log(auditor, "letter.archived") == [f"Same as {DOTS}"]


def test_waiting_reasons_share_one_reading_of_the_queue(source, oncall, auditor, monkeypatch):
    for key in list_keys(source):
        actions.archive(source, [key], reason=f"Same as {NAME}", by=oncall)
    decrypt = Mock(wraps=payloads.try_decrypt)
    monkeypatch.setattr(payloads, "try_decrypt", decrypt)
    reasons.compare_all()
    assert read_log(auditor, "letter.archived") == [f"Same as {DOTS}"] * 5
    assert decrypt.call_count <= 5


def test_an_unreadable_message_only_hides_its_own_reasons(source, oncall, auditor, without_triggers):
    keys = list_keys(source)
    without_triggers(f"UPDATE registry_payload SET body = 'damaged' WHERE letter_id = {keys[1]}")
    actions.archive(source, keys[:1], reason="A test order", by=oncall)
    reasons.compare_all()
    assert read_log(auditor, "letter.archived") == ["A test order"]


def test_a_reason_outlives_its_messages(source, oncall, auditor, as_owner):
    actions.archive(source, list_keys(source), reason=quote("archive"), by=oncall)
    assert read_log(auditor, "letter.archived") == [letter_reasons.HIDDEN]
    assert retention.expire(source, redriving.get_future_time(400), 100) == 5
    assert deleting.delete_closed(before=redriving.get_future_time(500)) == 5
    reasons.compare_all()
    assert read_log(auditor, "letter.archived") == [f"Mrs {DOTS} called about {DOTS}, so archive"]
    assert read_log(oncall, "letter.archived") == [f"Mrs {NAME} called about {DOTS}, so archive"]


def test_the_team_reads_reasons_until_the_source_has_masks(source, oncall, auditor, mia, paul, mallory):
    set_masks(source, [], by=paul)
    [letter] = letters.collect(source, BrokerMessage("9", b'{"name": "Ann Lovelace", "password": "hunter2x"}', ()))
    actions.archive(source, [letter.pk], reason="Lovelace sent hunter2x", by=oncall)
    url = reverse("letter", args=[letter.pk])
    assert f"Lovelace sent {DOTS}" in text(sign_in(mia).get(url))
    assert read_log(mallory, "letter.archived") == [None]
    set_masks(source, ["name"], by=paul)
    assert read_log(auditor, "letter.archived") == [letter_reasons.HIDDEN]
    reasons.compare_all()
    assert read_log(auditor, "letter.archived") == [f"{DOTS} sent {DOTS}"]
    assert letter_reasons.HIDDEN in text(sign_in(mia).get(url))


def test_a_reason_stays_hidden_if_a_message_can_not_be_read(source, oncall, auditor, without_triggers):
    without_triggers("UPDATE registry_payload SET body = 'damaged'")
    actions.discard(source, list_keys(source), reason=quote("discard"), by=oncall)
    reasons.compare_all()
    assert read_log(auditor, "letter.discarded") == [letter_reasons.HIDDEN]


def test_an_earlier_reason_stays_hidden_if_its_message_is_gone(source, oncall, auditor, zoe, webhooks):
    with earlier_release():
        actions.discard(source, list_keys(source), reason=quote("discard"), by=oncall)
    reasons.compare_all()
    assert read_log(auditor, "letter.discarded") == [letter_reasons.HIDDEN]
    assert read_log(oncall, "letter.discarded") == [f"Mrs {NAME} called about {DOTS}, so discard"]


@pytest.mark.long("dead_letters")
def test_evidence_verifies_without_an_earlier_reason(source, oncall, mallory, webhooks, tmp_path):
    with earlier_release():
        actions.archive(source, list_keys(source), reason=quote("archive"), by=oncall)
    bundle = sign_in(mallory).get(f"/integrations/{source.integration.slug}/evidence/").getvalue()
    with zipfile.ZipFile(io.BytesIO(bundle)) as archive:
        archive.extractall(tmp_path)
    [script] = tmp_path.glob("*/check.py")
    assert letter_reasons.HIDDEN in script.with_name("trail.jsonl").read_text()
    check = subprocess.run([sys.executable, script], cwd=script.parent, capture_output=True, text=True, check=False)
    assert check.returncode == 0, check.stdout


@pytest.mark.parametrize(
    "number",
    [
        "4111111111111111",
        "4111\u00a01111\u00a01111\u00a01111",
        "2200-0000-0000-0004",
        "3782 822463 10005",
        "card5018 0000 0009",
    ],
)
def test_no_card_number_is_stored(number):
    assert not any(map(str.isdigit, reasons.clean("why", f"Charged {number} twice")))


def test_other_numbers_stay():
    reason = "Orders 4111111111111112 and 1736499279004-0 of 2026-03-03 09:30"
    assert reasons.clean("why", reason) == reason
