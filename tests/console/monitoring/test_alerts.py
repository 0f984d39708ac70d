"""The page with the alerts of all integrations."""

from datetime import timedelta

from django.urls import reverse
from django.utils import timezone

from registry.models import Alert, Integration, Person
from tests.console.browsing import browse, text

PAGE = reverse("alerts")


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


def test_firing_alerts_come_before_ended_ones(approved: Integration, mallory: Person) -> None:
    create_alert(approved, "Ended", hours=1, ended=True)
    create_alert(approved, "Newer", hours=2)
    create_alert(approved, "Older", hours=5)
    create_alert(approved, "Forgotten", hours=60, seen_hours=30)
    page = browse(mallory).get(PAGE)
    page_text = text(page)
    assert [*sorted(("Older", "Newer", "Ended", "Forgotten"), key=page_text.index)] == [
        "Older",
        "Newer",
        "Ended",
        "Forgotten",
    ]
    assert "<b>now" not in page.content.decode()
    assert f"{reverse('live', args=[approved.slug])}" in page.content.decode()
