"""Files that have missed their deadline. Each deadline is told once."""

from collections.abc import Collection, Iterator
from datetime import timedelta

from django.db.models import Exists, JSONField, OuterRef
from django.utils import timezone

from registry.models import DisruptionWatch, Environment, FileFeed, Integration, Release
from registry.models.sql import Sql
from registry.services.monitoring.disruptions.signs import Kind, Sign, State
from registry.services.monitoring.files.histories import load_histories
from registry.services.monitoring.files.punctuality import Terms
from registry.support.page_paths import build_path

MAX_AGE = timedelta(days=3)
_DEADLINES = """
    SELECT jsonb_agg(jsonb_build_array(contract -> 'name', definition -> 'schedule', definition -> 'deadline'))
    FROM jsonb_array_elements({} -> 'contracts') contract, jsonb_extract_path(contract, 'definition') definition
    WHERE contract ->> 'protocol' = 'file' AND definition ?& ARRAY['schedule', 'deadline']"""


def read_signs(keys: Collection[str], _: DisruptionWatch) -> Iterator[Sign]:
    now = timezone.now()
    misses = []
    for history in load_histories(_list_terms(), now):
        misses += [(history, due) for due in history.due_files if due.is_missed and due.due_at > now - MAX_AGE]
    integrations = Integration.objects.defer("search_text").in_bulk(
        {history.terms.integration_id for history, _ in misses}
    )
    environments = Environment.objects.in_bulk({history.terms.environment_id for history, _ in misses})
    for history, due in misses:
        terms = history.terms
        integration, environment = integrations[terms.integration_id], environments[terms.environment_id]
        group = f"files/{integration.pk}/{due.due_at.isoformat()}"
        key = f"{group}/{environment.pk}/{terms.contract}"
        yield Sign(
            key=key,
            state=State.IDLE if key in keys else State.FAILING,
            observed_at=now,
            environment=environment,
            group=group,
            group_name=integration.name,
            name=f"{integration.name}, {terms.contract}",
            problem=f"{history.describe(due)} ({terms.zone}).",
            page=f"{build_path('integration', integration.slug)}?environment={environment.slug}",
            integration=integration,
            event_subject=f"integration/{integration.slug}/{environment.slug}/contract/{terms.contract}",
            event_data={"contract": terms.contract, "due_at": due.due_at.isoformat()},
        )


def _list_terms() -> list[Terms]:
    feeds = FileFeed.objects.filter(environment__is_production=True).exclude(
        integration__state=Integration.State.RETIRED
    )
    has_feed = Exists(feeds.filter(integration=OuterRef("integration"), environment=OuterRef("environment")))
    deadlines = Sql(_DEADLINES, "revision__document", output_field=JSONField())
    rows = Release.objects.filter(has_feed).in_force().values_list("integration", "environment", deadlines)
    all_terms = []
    for integration_id, environment_id, contracts in rows:
        all_terms += [Terms(integration_id, environment_id, *contract) for contract in contracts or ()]
    return all_terms


KIND = Kind(name="files", read=read_signs, title="Late file", failure_kind="file.late", forgotten_after=MAX_AGE)
