"""Deletes expired sessions, old notices and claims, the history of finished drafts, and e-mails in files."""

from datetime import datetime, timedelta
from pathlib import Path

from django.conf import settings
from django.contrib.sessions.models import Session
from django.utils import timezone

from registry.accounts import provider_answers
from registry.authoring import draft_history
from registry.models import Notice, ProviderAnswer, SignIn

MAIL_FILE_RETENTION = timedelta(days=30)
MAX_NOTICES_AT_ONCE = 100_000


def prune(*, at: datetime | None = None) -> None:
    now = at or timezone.now()
    Session.objects.filter(expire_date__lt=now).delete()
    ended = SignIn.objects.exclude(session_key__in=Session.objects.values("pk"))
    ended.filter(created_at__lt=now - timedelta(seconds=settings.SESSION_COOKIE_AGE)).delete()
    ProviderAnswer.objects.filter(at__lt=now - provider_answers.RETENTION).delete()
    draft_history.prune()
    oldest = Notice.objects.order_by("pk").values("pk")[:MAX_NOTICES_AT_ONCE]
    Notice.objects.filter(pk__in=oldest, at__lt=now - timedelta(days=settings.NOTICE_RETENTION_DAYS)).delete()
    for file in Path(settings.STATE_DIR, "mail").glob("*.log"):
        if file.stat().st_mtime < (now - MAIL_FILE_RETENTION).timestamp():
            file.unlink(missing_ok=True)
