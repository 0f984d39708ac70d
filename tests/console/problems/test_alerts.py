"""Alerts in the list of problems."""

from datetime import timedelta

from django.urls import reverse
from django.utils import timezone

from registry.models import Alert, Integration, Person
from tests.console.browsing import browse, text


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


def test_firing_alerts_are_problems_and_ended_ones_are_kept(approved: Integration, mallory: Person) -> None:
    create_alert(approved, "Ended", hours=1, ended=True)
    create_alert(approved, "Newer", hours=2)
    create_alert(approved, "Older", hours=5)
    create_alert(approved, "Forgotten", hours=60, seen_hours=30)
    page = browse(mallory).get("/alerts/", follow=True)
    assert [row.title for row in page.context["rows"]] == ["Older: Orders to payments", "Newer: Orders to payments"]
    assert "Older &lt;b&gt;now" in page.content.decode()
    ended = text(browse(mallory).get(reverse("problems"), {"source": "ended-alerts"}))
    assert ended.index("Ended <b>now") < ended.index("Forgotten <b>now")
    assert "Newer" not in ended
    assert f"{approved.name} Order Service uses Payment Service 2 alerts" in text(browse(mallory).get("/integrations/"))
