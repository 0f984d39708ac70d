"""Sessions, notices and e-mail files are deleted when their time is over, and not before."""

from datetime import timedelta

import pytest
from django.contrib.sessions.models import Session
from django.utils import timezone

from registry.models import Notice, SignIn
from registry.operations import clean_up

pytestmark = pytest.mark.quick


def test_sessions_mail_files_and_notices_expire_on_schedule(ann, settings, tmp_path):
    settings.STATE_DIR, now = tmp_path, timezone.now()
    mail = tmp_path / "mail" / "1.log"
    mail.parent.mkdir()
    mail.touch()
    Session.objects.create(session_key="one", expire_date=now + timedelta(hours=12))
    SignIn.objects.create(person=ann, session_key="one", method="password", created_at=now - timedelta(days=1))
    Notice.objects.create(person=ann, at=now)
    for days, remaining in {0: (1, 1, 1), 29: (0, 1, 1), 179: (0, 0, 1), 181: (0, 0, 0)}.items():
        clean_up.prune(at=now + timedelta(days=days))
        assert (Session.objects.count(), mail.exists(), Notice.objects.count()) == remaining
        assert SignIn.objects.count() == Session.objects.count()
