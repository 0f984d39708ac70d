"""A stored version as one user sees it. What costs a query is read on first use."""

from functools import cached_property
from typing import Any

from django.middleware.csrf import get_token
from django.urls import reverse

from console.current_user import get_user
from console.document import live_values
from console.document.sheet import ByBlock, Sheet
from console.integration import discussion
from console.requests import PageRequest
from registry.access import permissions
from registry.design.diff import Verdict
from registry.design.record import DesignRecord
from registry.design.record.findings import Finding
from registry.formats.exporters.pact import build_pacts
from registry.models import Integration, Revision, Version, Visit
from registry.services.authoring import revisions
from registry.services.monitoring import scenario_results
from registry.services.observations.estimates import load_estimates
from registry.telemetry.estimates import Estimate

OPEN_STATES = (Revision.State.DRAFT, Revision.State.IN_REVIEW)


class DiscussedSheet(Sheet):
    """A version with its comments, as in a review."""

    page = "review"
    is_for_review = True
    visit: Visit | None = None
    """Comments after it are marked as new."""

    def __init__(
        self,
        request: PageRequest,
        integration: Integration,
        version: Version,
        before: DesignRecord | None = None,
        verdict: Verdict | None = None,
    ) -> None:
        super().__init__(version.record, before, verdict)
        self.request = request
        self.user = get_user(request)
        self.integration = integration
        self.version = version
        self.url = reverse("design", args=[integration.slug])
        self.own_url = f"{self.url}?revision={version}"
        self.unfolded = request.GET.getlist("show") + request.GET.getlist("edit")

    @cached_property
    def may_edit(self) -> bool:
        return permissions.may_edit(self.user, self.integration)

    @cached_property
    def may_comment(self) -> bool:
        return self.version.revision.state in OPEN_STATES and permissions.may_comment(self.user)

    @cached_property
    def page_context(self) -> dict[str, Any]:
        return {
            "integration": self.integration,
            "csrf_token": get_token(self.request),
            "may_add_team": lambda: permissions.may_manage_catalog(self.user),
        }

    @cached_property
    def threads(self) -> list[discussion.ThreadDisplay]:
        return discussion.list_threads(self.version.revision, self, by=self.user, since=self.visit)

    @property
    def open_threads(self) -> list[discussion.ThreadDisplay]:
        return [display for display in self.threads if not display.thread.is_resolved]

    @property
    def own_settled_threads(self) -> list[discussion.ThreadDisplay]:
        return [display for display in self.threads if display.thread.is_resolved and display.is_own]

    @cached_property
    def pending(self) -> list[discussion.PendingDisplay]:
        return discussion.list_pending(self.version.revision, self, by=self.user) if self.may_comment else []

    @cached_property
    def threads_by_block(self) -> ByBlock[discussion.ThreadDisplay]:
        return self.group_by_block(self.threads, lambda display: display.thread.path)

    @cached_property
    def pending_by_block(self) -> ByBlock[discussion.PendingDisplay]:
        return self.group_by_block(self.pending, lambda display: display.comment.path)


class VersionSheet(DiscussedSheet):
    """A version in *Design*, with its findings and live values."""

    page = "design"
    is_for_review = False

    def __init__(self, request: PageRequest, integration: Integration, version: Version) -> None:
        super().__init__(request, integration, version)
        self.is_draft = version.state == Revision.State.DRAFT
        self.defaults = frozenset(version.revision.defaults if self.is_draft else ())
        is_newest = version.revision.pk == integration.current_id and version.review is None
        is_locked = version.state == Revision.State.IN_REVIEW or integration.state == Integration.State.RETIRED
        self.is_editable = is_newest and not is_locked and self.may_edit

    @cached_property
    def threads(self) -> list[discussion.ThreadDisplay]:
        if self.version.revision.state not in OPEN_STATES:
            return []
        return discussion.list_threads(self.version.revision, self, by=self.user)

    @cached_property
    def findings(self) -> list[Finding]:
        if self.version.state not in OPEN_STATES:
            return []
        findings = revisions.check_record_cached(self.version.revision, self.record)
        # The checklist consists of the blanks, which the document shows anyway.
        return [finding for finding in findings if not finding.is_checklist]

    @cached_property
    def findings_by_block(self) -> ByBlock[Finding]:
        return self.group_by_block(self.findings, lambda finding: finding.path)

    @cached_property
    def estimates_by_block(self) -> ByBlock[Estimate]:
        estimates: list[Estimate] = []
        for contract in load_estimates(self.record) if self.is_draft else ():
            estimates += contract.estimates
        return self.group_by_block(estimates, lambda estimate: estimate.pointer)

    @cached_property
    def live_values(self) -> dict[str, str]:
        return live_values.load_differences(self.integration, self.record, self.version.content_hash)

    @cached_property
    def scenario_results(self) -> dict[str, Any] | None:
        results = scenario_results.load_last_results(self.version)
        return None if self.is_draft and not results else results

    @property
    def pact_files(self) -> Any:
        return build_pacts(self.record)
