"""Lists can be filtered by the number of findings. They are counted at each save, and again after changes of the
catalog and after a day.
"""

from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.authoring import integrations, rechecks, revisions
from registry.catalog import entries as catalogs
from registry.design.record.findings import Severity
from registry.models import IndexedFinding, IndexedTopic, Integration, Person, Revision
from tests import sample_data
from tests.drafts import save_section


def list_indexed_findings(integration: Integration) -> list[tuple[str, str, int]]:
    return sorted(
        IndexedFinding.objects.filter(revision=integration.current_id).values_list("code", "severity", "count")
    )


def list_slugs(**filters: Any) -> list[str]:
    return [row.slug for row in Integration.objects.listing(**filters)]


def test_saving_counts_the_findings(draft: Revision, ann: Person) -> None:
    assert list_slugs(findings="error") == []
    parties = sample_data.build_document()["parties"][:1]
    draft = save_section(draft, "parties", parties, by=ann, if_match=draft.etag)
    findings = revisions.list_findings(draft)
    integration = Integration.objects.get()
    by_severity = {severity: [finding for finding in findings if finding.severity == severity] for severity in Severity}
    assert by_severity[Severity.ERROR]
    assert (integration.errors, integration.warnings) == (
        len(by_severity[Severity.ERROR]),
        len(by_severity[Severity.WARNING]),
    )
    assert sum(count for _, _, count in list_indexed_findings(integration)) == len(findings)
    assert list_slugs(findings="error") == list_slugs(finding=findings[0].code) == [integration.slug]
    assert list_slugs(findings="none") == list_slugs(finding="no-such-rule") == list_slugs(findings="bad") == []


def test_new_catalog_system_triggers_a_recheck(draft: Revision, ann: Person, ada: Person) -> None:
    parties = sample_data.build_document()["parties"]
    parties[0]["system"] = "basket"
    save_section(draft, "parties", parties, by=ann, if_match=draft.etag)
    before = list_indexed_findings(Integration.objects.get())
    assert rechecks.recheck() == 0
    catalogs.save_system(slug="basket", name="Basket", by=ada)
    assert rechecks.recheck() == 1
    after = list_indexed_findings(Integration.objects.get())
    assert len(after) < len(before)
    assert rechecks.recheck() == 0


def test_stale_integration_is_rechecked(approved: Integration, ann: Person) -> None:
    before = Integration.objects.get()
    revisions.start_draft(approved, by=ann)
    long_ago = timezone.now() - timedelta(days=2)
    Integration.objects.update(checked_at=long_ago, criticality_rank=0)
    IndexedTopic.objects.all().delete()
    assert rechecks.recheck(limit=5) == 1
    after = Integration.objects.get()
    assert after.checked_at > long_ago
    assert (after.criticality_rank, after.name) == (before.criticality_rank, before.name)
    assert set(IndexedFinding.objects.values_list("revision", flat=True)) <= {after.current_id, after.in_force_id}


@pytest.mark.long("authoring")
def test_recheck_is_limited_per_run(draft: Revision, ann: Person) -> None:
    for number in range(3):
        integrations.create(name=f"Feed {number}", slug=f"feed-{number}", by=ann)
    Integration.objects.update(checked_at=timezone.now() - timedelta(days=2))
    assert [rechecks.recheck(limit=3) for _ in range(3)] == [3, 1, 0]
