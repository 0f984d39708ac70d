"""Only described kinds are sent, and the notices of earlier releases get their subject."""

from importlib import import_module
from typing import Any

import pytest
from django.db import connection
from django.utils import timezone

from registry.models import ChangeSet, Environment, Integration, Notice, Override, RedriveJob, Reorganisation
from registry.notifications import kinds, outbox
from registry.notifications.notices import notify
from registry.support.page_paths import build_path
from tests import database
from tests.change_sets.steps import deliver_mails

FILL = import_module("registry.migrations.0200_notice_subjects").FILL


def insert_without_subject(person, kind, url):
    with connection.cursor() as cursor:
        cursor.execute(
            "INSERT INTO registry_notice (person_id, kind, title, text, url, at) "
            "VALUES (%s, %s, 'Title', '', %s, now()) RETURNING id",
            [person.pk, kind, url],
        )
        return Notice.objects.get(pk=cursor.fetchone()[0])


def queue_mail(notice):
    mail = {"to": notice.person.email, "subject": notice.title, "text": "", "kind": notice.kind, "batch": "burst"}
    outbox.put("mail", mail | {"notices": [notice.pk]})


def test_a_kind_without_a_row_is_not_sent(ann):
    with pytest.raises(ValueError, match="has no row"):
        notify([ann], kinds.get_stored("gone.kind"), "Title", "Text", "/")


def test_a_request_without_its_subject_is_not_sent(ann):
    with pytest.raises(ValueError, match="needs a subject"):
        notify([ann], kinds.OVERRIDE_ENDING, "Title", "Text", "/")


def test_no_two_rows_share_a_name():
    assert len(kinds.BY_NAME) == sum(isinstance(row, kinds.NoticeKind) for row in vars(kinds).values())


def test_the_waiting_mail_of_a_kind_that_nothing_sends_any_more_arrives(ann):
    queue_mail(insert_without_subject(ann, "gone.kind", "/"))
    assert [mail.subject for mail in deliver_mails() if mail.to == [ann.email]] == ["Title"]


def test_a_notice_of_the_last_release_gets_its_subject_from_its_link(approved, catalog, ann):
    staging = catalog.environments["staging"]
    subjects: dict[str, dict[Any, int]] = {
        build_path("review", approved.slug, version="1.0") + "#thread-3": {Integration: approved.pk},
        build_path("live", approved.slug, environment="staging"): {Integration: approved.pk, Environment: staging.pk},
        build_path("override", approved.slug, 7): {Integration: approved.pk, Override: 7},
        build_path("change-set", 7): {ChangeSet: 7},
        build_path("redrive", 7): {RedriveJob: 7},
        build_path("reorganisation", 7): {Reorganisation: 7},
        build_path("integration", "gone"): {},
    }
    for url, ids in subjects.items():
        notice = insert_without_subject(ann, "test", url)
        assert {model: notice.get_subject_id(model) for model in ids} == ids
        assert len(notice.subject) == len(ids)


def test_the_migration_fills_the_subjects_that_are_still_read(approved, ann):
    fields = {"person": ann, "url": build_path("review", approved.slug), "at": timezone.now()}
    stuck = Notice.objects.create(kind="review.stuck", **fields)
    waiting = Notice.objects.create(kind="review.opened", **fields)
    queue_mail(waiting)

    with database.as_owner() as cursor:
        cursor.execute(FILL)

    for notice in (stuck, waiting):
        notice.refresh_from_db()
        assert notice.select_subject(Integration).get() == approved
