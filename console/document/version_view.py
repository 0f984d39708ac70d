"""A stored version as one user sees it. What costs a query is read on first use.

Most properties fill in hooks of `DocumentView`, which the document's templates read. Those named `…_by_block` are keyed
by the block's address.
"""

import zlib
from collections import defaultdict
from functools import cached_property
from typing import Any

from django.middleware.csrf import get_token
from django.urls import reverse

from console.current_user import get_user
from console.document.links import build_field_url
from console.document.screen_view import ScreenView
from console.integration import discussion
from console.monitoring.charts import call_durations
from console.requests import PageRequest
from registry.access import permissions
from registry.authoring import revisions
from registry.design.diff import Verdict
from registry.design.record import DesignRecord
from registry.design.record.findings import Finding, Problem, Severity
from registry.document.document_view import ByBlock
from registry.document.nodes import Node
from registry.document.offers import BlockOffer, find_offer
from registry.document.reading.live_values import LiveDifferences, load_differences
from registry.exporting.pact import build_pacts
from registry.models import Environment, Integration, Revision, Version, Visit
from registry.models.contacts import Contact, list_contacts
from registry.monitoring.alerting.set_up import find_production
from registry.monitoring.promises.evidence import load_evidence
from registry.monitoring.promises.listing import fold, list_visible
from registry.monitoring.promises.promise import Promise
from registry.releases import effective_results
from registry.review.obstacles import list_obstacles
from registry.review.traffic import Traffic, load_traffic
from registry.telemetry.estimates import Estimate

OPEN_STATES = (Revision.State.DRAFT, Revision.State.IN_REVIEW)
MAX_OPEN_CONTRACTS = 10


class DiscussedView(ScreenView):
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
        super().__init__(version.record, before, verdict, slug=integration.slug)
        self.request = request
        self.user = get_user(request)
        self.integration = integration
        self.version = version
        self.url = reverse("design", args=[integration.slug])
        self.own_url = f"{self.url}?revision={version}"
        self.unfolded = request.GET.getlist("show") + request.GET.getlist("edit")
        if version.content_hash == version.revision.content_hash:
            self.identities = version.revision.identities

    @cached_property
    def has_fields(self) -> bool:
        return self.identities is not None and (self.is_editable or self.may_comment)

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
        return self.group_by_block(self.threads, lambda display: display.pointer)

    @cached_property
    def pending_by_block(self) -> ByBlock[discussion.PendingDisplay]:
        return self.group_by_block(self.pending, lambda display: display.pointer)


class VersionView(DiscussedView):
    """A version in *Design*, with its findings and live values."""

    page = "design"
    is_for_review = False

    def __init__(self, request: PageRequest, integration: Integration, version: Version) -> None:
        super().__init__(request, integration, version)
        self.is_draft = version.state == Revision.State.DRAFT
        self.is_newest = version.revision.pk == integration.current_id and version.review is None
        is_locked = version.state == Revision.State.IN_REVIEW or integration.state == Integration.State.RETIRED
        self.is_editable = self.is_newest and not is_locked and self.may_edit

    @cached_property
    def threads(self) -> list[discussion.ThreadDisplay]:
        if self.version.revision.state not in OPEN_STATES:
            return []
        return discussion.list_threads(self.version.revision, self, by=self.user)

    @cached_property
    def folded_contracts(self) -> set[Node]:
        """The contracts that are drawn closed. In a long record, those are the ones that nothing asks to open."""
        contracts = self.root["contracts"].children
        if len(contracts) <= MAX_OPEN_CONTRACTS or "all" in self.unfolded:
            return set()
        wishes = [*self.unfolded, *self.addresses_with_remarks, self.refused_line.get("place", "")]
        if self.form:
            wishes.append(self.form.node.id)
        for block, notes in self.placed_notes.by_block.items():
            if any(_is_wished(note, wishes) for note in notes):
                wishes.append(block.id)
        return {contract for contract in contracts if not _is_wished(contract, wishes)}

    def find_drawn_block(self, node: Node) -> Node:
        if node.contract and node.contract in self.folded_contracts:
            return node.contract
        return node.find_block()

    @cached_property
    def findings(self) -> list[Finding]:
        if self.version.state not in OPEN_STATES:
            return []
        findings = revisions.check_record_cached(self.version.revision, self.record)
        # The checklist consists of the blanks, which the document shows anyway.
        return [finding for finding in findings if not finding.is_checklist]

    @cached_property
    def obstacles(self) -> list[Problem]:
        return list_obstacles(self.record, self.findings) if self.is_draft else []

    @property
    def next_obstacle_url(self) -> str:
        """Open the first block with an error, or the one after the open block. The submit page explains the rest."""
        pointers = {}
        for address, findings in self.findings_by_block.items():
            if errors := [finding for _, finding in findings if finding.severity == Severity.ERROR]:
                pointers[address] = errors[0].path
        if not pointers:
            return reverse("submit", args=[self.integration.slug])
        addresses = list(pointers)
        open_address = self.form.node.address if self.form else ""
        index = addresses.index(open_address) + 1 if open_address in pointers else 0
        address = addresses[index % len(addresses)]
        return f"{build_field_url(self.integration, pointers[address] or address)}#block-{address}"

    @property
    def must_fix_count(self) -> int:
        """A warning counts too, although a justification can replace its fix."""
        return len(self.obstacles) + sum(finding.severity == Severity.WARNING for finding in self.findings)

    @cached_property
    def needed_addresses(self) -> set[str]:
        """The addresses of the values that errors are about."""
        addresses: set[str] = set()
        for finding in self.findings:
            if finding.severity == Severity.ERROR:
                pointers = (finding.path, *finding.further_paths)
                addresses.update(self.root.find_nearest(pointer).address for pointer in pointers)
        # An error of the whole record has no blank.
        return addresses - {""}

    @cached_property
    def offers(self) -> dict[str, BlockOffer]:
        """What each block of a draft offers to fill in, such as the usual values."""
        offers = {}
        for block in self.root.walk_blocks() if self.is_editable and self.is_draft else ():
            if offer := find_offer(block, self.integration.slug, self.names):
                offers[block.address] = offer
        return offers

    @cached_property
    def remark_checksums(self) -> dict[str, str]:
        """A checksum of all that stands beside each block, so that unchanged blocks aren't drawn again."""
        if not self.is_editable:
            return {}
        remarks: dict[str, list[object]] = defaultdict(list)
        for address, findings in self.findings_by_block.items():
            remarks[address] += [finding for _, finding in findings]
        for address in sorted(self.needed_addresses):
            remarks[self.root.descend(address).find_block().address].append(address)
        for address, estimates in self.estimates_by_block.items():
            remarks[address] += [estimate for _, estimate in estimates]
        for address, picture in self.duration_pictures.items():
            remarks[address] += [picture.bars, picture.lines, picture.proposals, [row.lost for row in picture.rows]]
        for address, threads in self.threads_by_block.items():
            remarks[address] += [(display.label, display.thread.updated_at) for _, display in threads]
        for address, sentence in self.live_values.items():
            remarks[self.root.descend(address).find_block().address].append(sentence)
        for address, promises in self.promises_by_block.items():
            remarks[address] += [promise.state for _, promise in promises]
        if self.environments_behind:
            remarks["overview"].append(self.environments_behind)
        for address, offer in self.offers.items():
            remarks[address].append(offer.offer)
        checksums: dict[str, str] = {}
        for address, block_remarks in remarks.items():
            place = self.find_drawn_block(self.root.descend(address)).id
            checksums[place] = f"{zlib.crc32(ascii([checksums.get(place), block_remarks]).encode()):x}"
        return checksums

    @cached_property
    def findings_by_block(self) -> ByBlock[Finding]:
        return self.group_by_block(self.findings, lambda finding: finding.path)

    @cached_property
    def traffic(self) -> Traffic:
        """The measured calls, if the version can be edited.

        They are shown even before the first edit, so that the layout doesn't shift.
        """
        if self.is_draft or self.is_editable:
            return load_traffic(self.integration, self.record)
        return Traffic([])

    @cached_property
    def duration_pictures(self) -> dict[str, call_durations.Picture]:
        if not self.traffic.parts:
            return {}
        signed = self.integration.in_force.record if self.integration.in_force else None
        blocks = {contract.stored.name: contract["policy"]["timeouts"] for contract in self.root["contracts"]}
        pictures = call_durations.draw_all(self.traffic, signed, self.record, proposes=self.is_editable)
        return {blocks[picture.contract].address: picture for picture in pictures}

    @cached_property
    def estimates_by_block(self) -> ByBlock[Estimate]:
        """The measurements for each block. Those beside a stated value only appear in a draft with telemetry."""
        estimates: list[Estimate] = []
        for contract in self.record.contracts if self.traffic.parts else ():
            shows_all = self.is_draft and contract.name in self.traffic.measurements
            estimates += [own for own in self.traffic.list_estimates(contract) if shows_all or not own.setting]
        return self.group_by_block(estimates, lambda estimate: estimate.pointer)

    @cached_property
    def live_values(self) -> dict[str, str]:
        return self._live_differences.sentences

    @cached_property
    def promises_by_block(self) -> ByBlock[Promise]:
        production = None if self.version.state in OPEN_STATES else find_production()
        evidence = load_evidence([self.integration], production).get(self.integration.pk) if production else None
        if evidence is None or evidence.release.content_hash != self.version.content_hash:
            return {}
        return self.group_by_block(fold(list_visible(evidence, self.user)), lambda promise: promise.pointer)

    @cached_property
    def environments_behind(self) -> dict[str, list[Environment]]:
        return self._live_differences.behind

    @cached_property
    def _live_differences(self) -> LiveDifferences:
        return load_differences(self.integration, self.record, self.version.content_hash)

    @cached_property
    def changed_contacts(self) -> list[Contact]:
        if self.is_draft:
            return []
        contacts = list_contacts([self.version.revision.pk])
        return [contact for contact in contacts if contact.former_team or contact.former_address]

    @cached_property
    def scenario_results(self) -> dict[str, Any] | None:
        results = effective_results.load_version_results(self.version)
        return None if self.is_draft and not results else results

    @property
    def pact_files(self) -> Any:
        return build_pacts(self.record)


def _is_wished(item: Node, wishes: list[str]) -> bool:
    """Whether one of `wishes` names this item or something inside it, as a place, a pointer or an address."""
    starts = (f"{item.id}.", f"{item.pointer}.", f"{item.address}.")
    return any(f"{wish}.".startswith(starts) for wish in wishes)
