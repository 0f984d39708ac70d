"""Creates many integrations with the same rows as `integrations.create`, but with one statement for each table."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from datetime import datetime

from django.db import IntegrityError, transaction
from django.db.models import F, OuterRef, Subquery
from django.utils import timezone

from registry.access import permissions, scoping
from registry.authoring import indexing, integrations, revisions
from registry.authoring.integrations import NewDraft
from registry.authoring.uploads import Source
from registry.catalog import entries
from registry.models import Contribution, IndexedFinding, IndexedSystem, Integration, Person, Revision
from registry.search import search_entries
from registry.support.errors import Conflict


@transaction.atomic
def create(new_drafts: Sequence[NewDraft], *, by: Person, source: Source) -> list[Revision]:
    """Return the drafts in the same order. Their integrations have to be read again before they are saved."""
    permissions.require_creator(by)
    now = timezone.now()
    drafts = _insert(new_drafts, by=by, at=now)
    rows_by_draft = indexing.add_rows(drafts)
    search_entries.add([(draft.integration, draft.record, rows_by_draft[draft][IndexedSystem]) for draft in drafts])
    _check(drafts, at=now)
    for draft in drafts:
        integrations.record_creation(draft, by=by, source=source)
    return drafts


def note_as_untouched(drafts: Iterable[Revision]) -> None:
    """Note that a sheet has written these drafts. They are in nobody's inbox until their content changes."""
    Revision.objects.filter(pk__in=[draft.pk for draft in drafts]).update(sheet_hash=F("content_hash"))


def _insert(new_drafts: Sequence[NewDraft], *, by: Person, at: datetime) -> list[Revision]:
    drafts = []
    for new in new_drafts:
        draft = integrations.build_draft(new, by=by, at=at)
        revisions.set_record(draft, new.record, at=at)
        indexing.copy_record_fields(draft.integration, draft.record)
        drafts.append(draft)
    try:
        Integration.objects.bulk_create(draft.integration for draft in drafts)
    except IntegrityError:
        raise Conflict("Someone has just created one of these integrations.", "Import the file again.") from None
    Revision.objects.bulk_create(drafts)
    Contribution.objects.bulk_create(
        Contribution(revision=draft, person=by, first_at=at) for draft in drafts if draft.document
    )
    only_draft = Revision.objects.filter(integration=OuterRef("pk")).values("pk")
    Integration.objects.filter(pk__in=[draft.integration_id for draft in drafts]).update(current=Subquery(only_draft))
    return drafts


def _check(drafts: Sequence[Revision], *, at: datetime) -> None:
    """Store the findings. Integrations with the same numbers of them are updated together."""
    with scoping.lift_limits():
        catalogs = entries.load_first_catalogs({draft.integration.slug: draft.record for draft in drafts})
    finding_rows = []
    keys_by_counts = defaultdict(list)
    for draft in drafts:
        integration = draft.integration
        findings = revisions.check_record_unredacted(draft, draft.record, catalog=catalogs[integration.slug])
        finding_rows += indexing.build_finding_rows(draft, findings)
        indexing.set_finding_counts(integration, findings, at=at)
        keys_by_counts[integration.errors, integration.warnings, integration.findings_rank].append(integration.pk)
    IndexedFinding.objects.bulk_create(finding_rows)
    for (errors, warnings, rank), keys in keys_by_counts.items():
        Integration.objects.filter(pk__in=keys).update(
            errors=errors, warnings=warnings, findings_rank=rank, checked_at=at
        )
