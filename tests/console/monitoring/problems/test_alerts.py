"""Alerts in the list of problems."""

from django.urls import reverse

from registry.models import Integration, Person
from tests.console.browsing import sign_in, text
from tests.console.monitoring.problems.firing import create_alert


def test_firing_alerts_are_problems_and_ended_ones_are_kept(approved: Integration, mallory: Person) -> None:
    create_alert(approved, "Ended", hours=1, ended=True)
    create_alert(approved, "Newer", hours=2)
    create_alert(approved, "Older", hours=5)
    create_alert(approved, "Forgotten", hours=60, seen_hours=30)
    page = sign_in(mallory).get("/problems/?source=alerts")
    assert [row.title for row in page.context["rows"]] == ["Older: Orders to payments", "Newer: Orders to payments"]
    assert "Older &lt;b&gt;now" in page.content.decode()
    ended = text(sign_in(mallory).get(reverse("problems"), {"source": "ended-alerts"}))
    assert ended.index("Ended <b>now") < ended.index("Forgotten <b>now")
    assert "Newer" not in ended
    assert f"{approved.name} Order Service calls Payment Service REST Alert fires" in text(
        sign_in(mallory).get("/integrations/")
    )
