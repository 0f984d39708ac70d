"""A record as the blocks need it in order to be drawn, alone or compared with an earlier one."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from datetime import datetime
from functools import cached_property
from typing import Any

from django.utils.safestring import SafeString

from registry.design.compatibility.effects import find_worst
from registry.design.diff import Consequence, Verdict, assess
from registry.design.record import DesignRecord
from registry.design.record.documents import end_answers
from registry.design.record.findings import Finding
from registry.design.writing.identities import Identities
from registry.document import alert_coverage
from registry.document.block_form import BlockForm
from registry.document.blocks.listing import build_tree
from registry.document.changes.alignment import Budget
from registry.document.compared_nodes import ComparedNode
from registry.document.nodes import Node
from registry.document.note_places import PlacedNotes, place_notes
from registry.document.offers import BlockOffer
from registry.document.pickers import Names
from registry.exporting import note_html
from registry.models import Environment
from registry.models.contacts import Contact
from registry.monitoring.promises.promise import Promise
from registry.review.real_calls import withhold_praise
from registry.telemetry.estimates import Estimate

type ByBlock[Remark] = dict[str, list[tuple[Node, Remark]]]
"""Remarks with their values, by the address of their block."""


class DocumentView:
    """This class draws any record for reading. The console's subclasses add links, remarks and comments."""

    form: BlockForm | None = None
    """The block that is open."""
    identities: Identities | None = None
    """None unless the record is the newest text of its version."""
    stray_texts: Sequence[tuple[str, str]] = ()
    """Why a posted text wasn't saved, and that text, where the page has no field for it."""
    own_url = ""
    """The page's address with its query, to which `&show=` can be added. Without it, nothing can be unfolded."""
    unfolded: Sequence[str] = ()
    """Names of unchanged chapters, pointers into long lists, or "all"."""
    changed_at: datetime | None = None
    """When the newer of two compared rounds was submitted."""
    is_for_review = False
    is_on_paper = False
    """Nothing is folded, and source texts and diagrams are left for `printing` to fill in."""
    is_editable = False
    is_draft = False

    def __init__(
        self,
        record: DesignRecord,
        before: DesignRecord | None = None,
        verdict: Verdict | None = None,
        *,
        slug: str = "",
    ) -> None:
        self.record = record
        self.slug = slug
        self.before = before
        self.verdict = verdict
        self.stored_files = record.attachments
        """The attachments that can be opened. Those of an import's preview aren't stored yet."""
        self.names = Names(record, before)
        self.comparing_budget = Budget()
        self.refused_line: dict[str, str] = {}
        """The place, text and message of a line from which no item could be added."""

    @cached_property
    def root(self) -> Node:
        if self.before is None:
            root = build_tree(self.record, self.identities)
        else:
            root = ComparedNode.from_records(self.before, self.record, self.identities)
        root.catalog_names = self.names
        return root

    @cached_property
    def placed_notes(self) -> PlacedNotes:
        return place_notes(self.root, is_compared=self.before is not None)

    @cached_property
    def folded_contracts(self) -> set[Node]:
        """The contracts that are one line each until someone opens them."""
        return set()

    @property
    def lists_answers(self) -> bool:
        """Whether answers get a list of their own. Usually each is shown in its blank, but a comparison lists them, and
        so does a record with an answer that has no blank.
        """
        if self.before is not None or "answers" in self.addresses_with_remarks:
            return True
        if self.form and self.form.node.pattern == "answers":
            return True
        for answer in end_answers(self.record).answers:
            node = self.root.find_nearest(answer.about or "")
            has_blank = node.is_value or (node.is_block and not node.block.prompt)
            # The editor shows an empty table of steps, where a reader sees the answer.
            has_blank = has_blank or (node.pattern == "saga.steps" and not self.is_editable)
            if node.answer is not answer or not answer.text or not has_blank:
                return True
        return False

    @cached_property
    def alert_rows(self) -> list[alert_coverage.AlertRow]:
        return alert_coverage.list_rows(self.record, self.slug)

    @cached_property
    def has_changed_alerts(self) -> bool:
        return self.before is not None and alert_coverage.list_rows(self.before, self.slug) != self.alert_rows

    @cached_property
    def consequences(self) -> list[Consequence]:
        return assess(self.before, self.record, slug=self.slug) if self.before else []

    @cached_property
    def other_consequences(self) -> list[tuple[str, list[Consequence]]]:
        """What doesn't get worse, by subject. The list of changes has the rest."""
        by_subject = defaultdict(list)
        for consequence in withhold_praise(self.consequences, self.before, self.record):
            if consequence.verdict != "worse":
                by_subject[consequence.about].append(consequence)
        return list(by_subject.items())

    @cached_property
    def verdicts_by_block(self) -> ByBlock[tuple[str, str]]:
        """The places that break, or weren't compared. The list of changes says how."""
        verdicts = []
        for (_, pointer), effects in self.verdict.by_change.items() if self.verdict else ():
            if (name := find_worst(effects)) != "harmless":
                verdicts.append((pointer, name))
        return self.group_by_block(verdicts, lambda pair: pair[0])

    @cached_property
    def addresses_with_remarks(self) -> set[str]:
        """The blocks that are drawn even if they are unchanged."""
        addresses = {*self.threads_by_block, *self.pending_by_block}
        if self.has_changed_alerts:
            addresses.add(alert_coverage.ROUTES)
        return addresses

    @cached_property
    def has_fields(self) -> bool:
        """Whether a value can become a field, to change it or to suggest another."""
        return False

    @cached_property
    def remark_checksums(self) -> dict[str, str]:
        """A checksum of each block's remarks, by its place, to find the margins that an edit elsewhere has changed."""
        return {}

    @cached_property
    def offers(self) -> dict[str, BlockOffer]:
        """What can be inserted into each block, keyed by the block's address."""
        return {}

    @cached_property
    def page_context(self) -> dict[str, Any]:
        return {}

    @cached_property
    def findings_by_block(self) -> ByBlock[Finding]:
        return {}

    @cached_property
    def needed_addresses(self) -> set[str]:
        """The places whose errors keep a draft from being submitted."""
        return set()

    @cached_property
    def threads_by_block(self) -> ByBlock[Any]:
        return {}

    @cached_property
    def pending_by_block(self) -> ByBlock[Any]:
        return {}

    @cached_property
    def estimates_by_block(self) -> ByBlock[Estimate]:
        return {}

    @cached_property
    def live_values(self) -> dict[str, str]:
        return {}

    @cached_property
    def promises_by_block(self) -> ByBlock[Promise]:
        """The promises of each block. Only the version that is live in production has any."""
        return {}

    @cached_property
    def environments_behind(self) -> dict[str, list[Environment]]:
        """The environments in which an older version is live, grouped by that version."""
        return {}

    @cached_property
    def changed_contacts(self) -> list[Contact]:
        """The parties whose team or address in the catalog is no longer the signed one."""
        return []

    @cached_property
    def scenario_results(self) -> dict[str, Any] | None:
        """The results of the test scenarios, or None if none are expected yet, as for a draft."""
        return None

    @cached_property
    def shared_test_time(self) -> datetime | None:
        """When the scenarios were tested, if several results are from one run. The margin then says it once."""
        if not self.record.testing.scenarios:
            return None
        results = self.scenario_results or {}
        titles = [scenario.title for scenario in self.record.testing.scenarios if scenario.title in results]
        times: list[datetime] = [results[title or ""].tested_at.replace(microsecond=0) for title in titles]
        return times[0] if len(times) > 1 and len(set(times)) == 1 else None

    def build_link(self, page: str, *arguments: str) -> str:
        """An exported file has no links to the console, which a partner can't open."""
        return ""

    def render_note(self, text: str | None) -> SafeString:
        return SafeString(note_html.render_note(text or "", {}, heading_level=4))

    def render_remarks(self, context: dict[str, Any]) -> SafeString:
        return SafeString()

    def render_threads(self, block: Node) -> SafeString:
        return SafeString()

    def render_durations(self, block: Node) -> SafeString:
        return SafeString()

    def render_test_result(self, title: str) -> SafeString:
        return SafeString()

    def group_by_block[Remark](
        self, remarks: Iterable[Remark], get_pointer: Callable[[Remark], str]
    ) -> ByBlock[Remark]:
        groups = defaultdict(list)
        for remark in remarks:
            node = self.root.find_nearest(get_pointer(remark))
            groups[node.find_block().address].append((node, remark))
        return dict(groups)
