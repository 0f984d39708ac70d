"""The count of each tab of *Problems* is judged by its list, for colleagues and for external people."""

import pytest
from django.utils import timezone

from registry.models import Alert, Observation, Person
from registry.monitoring.promises import storing
from registry.releases import overrides
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.marks import read, select
from tests.console.monitoring.problems.firing import create_alert
from tests.reporting import report_minutes
from tests.telemetry import SLOW, Calls, observe

pytestmark = pytest.mark.slow


@pytest.fixture
def troubles(approved, catalog, oncall):
    for name in ("First", "Second"):
        create_alert(approved, name, hours=1)
    create_alert(approved, "Ended", hours=2, ended=True)
    create_alert(approved, "Forgotten", hours=50, seen_hours=49)
    observe(Calls(shares=SLOW), Calls("cron", "payments.example"), minutes_ago=(2, 1, 0))
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    override = overrides.begin(approved, catalog.environments["staging"], patch=patch, reason="Drill", by=oncall)
    overrides.end(override, by=oncall)
    storing.refresh()


def read_counts(person):
    page = sign_in(person).get("/problems/")
    return {name: int(read(page, f"#tab-{name} .meta")[0] or 0) for name in ("alerts", "differences", "tidy")}


def count_lists(person):
    browser = sign_in(person)

    def count(query):
        return len(browser.get(f"/problems/{query}").context["page"].rows)

    untidy = select(browser.get("/problems/?source=tidy"), "[aria-labelledby=untidy] li a")
    return {
        "alerts": count("?source=alerts"),
        "differences": count("?source=differences"),
        "tidy": sum(count(link["href"]) for link in untidy),
    }


@pytest.mark.long("monitoring")
def test_each_count_is_the_length_of_its_list(troubles, mallory):
    counts = read_counts(mallory)
    assert counts == count_lists(mallory) and counts["alerts"] == counts["tidy"] == 2 and counts["differences"]
    Alert.objects.filter(name="First").update(ended_at=timezone.now())
    Observation.objects.filter(state="different").update(ended_at=timezone.now())
    assert read_counts(mallory) == count_lists(mallory) == {"alerts": 1, "differences": 0, "tidy": 2}


def test_external_people_only_get_counts_of_what_they_can_list(troubles, approved, cora):
    report_minutes((100, 0, "open"), environment="staging")
    stranger = sample_data.create_person("sam", "Sam Stone")
    Person.objects.filter(pk__in=(cora.pk, stranger.pk)).update(is_external=True)
    assert read_counts(cora) == count_lists(cora) and read_counts(cora)["alerts"] == 2
    assert read_counts(stranger) == {"alerts": 0, "differences": 0, "tidy": 0}
    assert "1 more in other environments" in text(sign_in(cora).get("/problems/"))
    for query in ("", "?source=tidy", "?in=others"):
        [content] = read(sign_in(stranger).get(f"/problems/{query}"), "main")
        assert not any(character.isdigit() for character in content), content
