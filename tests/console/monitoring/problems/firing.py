"""Creates alerts."""

from datetime import timedelta

from django.utils import timezone

from registry.models import Alert, Integration


def create_alert(integration: Integration, name: str, *, hours: int, ended: bool = False, seen_hours: int = 0) -> Alert:
    now = timezone.now()
    return Alert.objects.create(
        integration=integration,
        fingerprint=name,
        name=name,
        severity="high",
        summary=f"{name} <b>now</b>",
        started_at=now - timedelta(hours=hours),
        ended_at=now if ended else None,
        seen_at=now - timedelta(hours=seen_hours),
    )
