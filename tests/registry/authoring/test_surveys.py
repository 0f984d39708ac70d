"""Checks of all integrations: after each change, by one worker at a time, with the fields of all
integrations involved.
"""

from datetime import timedelta
from typing import Any

import pytest
from django.db import connection
from django.utils import timezone

from registry.authoring import integrations, lifecycle, rechecks, surveys
from registry.models import Integration, Person, Survey, SurveyFinding
from registry.tasks import survey as task
from tests import sample_data
from tests.drafts import save_section


def list_survey_findings() -> list[tuple[str, str, str, list[str]]]:
    return [
        (finding.integration.slug, finding.code, finding.here.title, [other.title for other in finding.others])
        for finding in SurveyFinding.objects.select_related("integration")
    ]


@pytest.fixture
def feeds(catalog: sample_data.Catalog, ann: Person) -> list[Integration]:
    """Two integrations that describe the same topic differently."""
    return [
        integrations.create(
            name=f"Feed {partitions}",
            slug=f"feed-{partitions}",
            document={"topics": [{"name": "orders.events", "broker": "kafka", "partitions": partitions}]},
            by=ann,
        )
        for partitions in (12, 6)
    ]


def test_survey_stores_findings_with_both_sides(feeds: list[Integration]) -> None:
    survey = surveys.run()
    assert survey is not None
    assert (survey.integrations, survey.found) == (2, 1)
    assert list_survey_findings() == [("feed-12", "topic-differs", "draft 0.1 of feed-12", ["draft 0.1 of feed-6"])]
    finding = SurveyFinding.objects.get()
    assert (finding.severity, finding.path) == ("warning", "topics[orders.events].partitions")
    assert finding.message == "orders.events has 12 partitions here, 6 in feed-6."


@pytest.mark.long("authoring")
def test_an_integration_is_checked_again_when_another_one_changes_its_findings(
    feeds: list[Integration], django_capture_on_commit_callbacks: Any
) -> None:
    warnings_before = Integration.objects.get(slug="feed-12").warnings
    with django_capture_on_commit_callbacks(execute=True):
        surveys.run()
    assert rechecks.recheck() == 1
    assert Integration.objects.get(slug="feed-12").warnings == warnings_before + 1


@pytest.mark.long("authoring")
def test_survey_repeats_only_after_a_change_or_an_interval(feeds: list[Integration], ann: Person) -> None:
    first = surveys.run()
    assert surveys.run() is None
    draft = feeds[1].current
    assert draft is not None
    topics = [{"name": "orders.events", "broker": "kafka", "partitions": 12}]
    save_section(draft, "topics", topics, by=ann, if_match=draft.etag)
    second = surveys.run()
    assert first is not None
    assert second is not None
    assert (first.found, second.found) == (1, 0)
    assert list(Survey.objects.all()) == [second]
    Survey.objects.update(taken_at=timezone.now() - timedelta(hours=1))
    assert surveys.run() is not None


def test_survey_skips_retired_integrations(feeds: list[Integration], ann: Person) -> None:
    lifecycle.retire(feeds[0], by=ann, reason="Replaced")
    survey = surveys.run()
    assert survey is not None
    assert (survey.integrations, list_survey_findings()) == (1, [])


def test_surveys_do_not_run_concurrently(feeds: list[Integration]) -> None:
    other: Any = connection.copy()
    try:
        with other.cursor() as cursor:
            cursor.execute("SELECT pg_advisory_lock(%s)", [surveys._LOCK])
            assert surveys.run() is None
            cursor.execute("SELECT pg_advisory_unlock_all()")
        assert surveys.run() is not None
    finally:
        other.close()


@pytest.mark.long("authoring")
def test_only_the_worst_findings_are_stored(
    feeds: list[Integration], ann: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(surveys, "MAX_STORED_FINDINGS", 1)
    event = {"name": "a", "type": "com.example", "data_schema": "{}"}
    integrations.create(name="Third", slug="third", document={"events": [event]}, by=ann)
    integrations.create(name="Fourth", slug="fourth", document={"events": [event | {"data_schema": "true"}]}, by=ann)
    survey = surveys.run()
    assert survey is not None
    assert (survey.found, SurveyFinding.objects.count()) == (2, 1)


def test_task_runs_a_survey(feeds: list[Integration]) -> None:
    task()
    assert Survey.objects.get().found == 1
