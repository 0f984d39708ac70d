"""The lifecycle of a design record, tested with random actions and compared with a simple model."""

from collections import Counter
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, ClassVar

import pytest
from django.core.cache import cache
from django.db import connection, transaction
from django.utils import timezone
from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)

from registry.accounts import delegations
from registry.audit import integrity
from registry.authoring import integrations, revisions
from registry.models import (
    FIVE_ROLES,
    Delegation,
    Environment,
    Integration,
    Membership,
    Person,
    Release,
    Review,
    Revision,
    SignOff,
    Thread,
)
from registry.review import reviews, submitting, threads
from registry.support.errors import DomainError
from tests import sample_data
from tests.drafts import save_section

ARCHITECTS = ("ann", "ben")
HOLDERS = {"consumer_lead": "cora", "provider_lead": "paul", "platform": "ivy", "approver": "zoe"}
EVERYBODY = (*ARCHITECTS, *HOLDERS.values(), "mia", "mallory")
"""mia is a member of cora's team, and mallory of no team. ben is also an approver, and ivy leads the platform team."""
MODELS = ("strong", "eventual", "causal")


@dataclass
class Signature:
    """A valid signature: who signed, and on whose behalf."""

    by: str
    name: str


@dataclass
class Model:
    """The expected state, which is computed without the registry's code."""

    state: str = "draft"
    writers: set[str] = field(default_factory=set)
    submitter: str = ""
    signed: dict[str, Signature] = field(default_factory=dict)
    deputies: dict[str, str] = field(default_factory=dict)
    open_threads: int = 0
    approvals: int = 0

    def names(self, person: str) -> list[str]:
        """Return the users on whose behalf this user may act, including the user."""
        return [person, *(holder for holder, deputy in self.deputies.items() if deputy == person)]

    def may_sign(self, person: str, role: str) -> str:
        """Return on whose behalf this user may sign for the role at present, or "" if not at all."""
        used = {signature.by for signature in self.signed.values()} | {
            signature.name for signature in self.signed.values()
        }
        if self.state != "in_review" or role in self.signed or person in used:
            return ""
        if role == "author":
            return person if person == self.submitter else ""
        if person == self.submitter:
            return ""
        for name in self.names(person):
            free = name not in used and name != self.submitter
            entitled = name == HOLDERS[role] or (role == "approver" and name == "ben")
            wrote = role == "approver" and self.writers & {person, name}
            if free and entitled and not wrote and (name == person or may_stand_in(person, role, name)):
                return name
        return ""


def may_stand_in(deputy: str, role: str, holder: str) -> bool:
    """Return whether the deputy's own rights are sufficient to sign for the holder."""
    if role == "approver":
        return deputy in ("zoe", "ben")
    leads = ("cora", "paul", "ivy")
    return role.endswith("_lead") and (deputy in leads or (deputy, holder) == ("mia", "cora"))


def list_roles(person: str) -> list[str]:
    extra_roles = {"ben": ["approver"], "ivy": ["platform_lead"]}
    return [role for role, holder in HOLDERS.items() if holder == person] + extra_roles.get(person, [])


class LifeCycle(RuleBasedStateMachine):
    """Random actions by random users."""

    people: dict[str, Person]
    reached: ClassVar[Counter[str]] = Counter()
    """Counts the results of all runs, to detect runs that never reach an approval."""

    @initialize()
    def begin(self) -> None:
        self.savepoint = transaction.atomic()
        self.savepoint.__enter__()
        self.integration = integrations.create(
            name="Orders to payments", slug="life", document=sample_data.build_document(), by=self.people["ann"]
        )
        self.model = Model(writers={"ann"})

    def teardown(self) -> None:
        if hasattr(self, "savepoint"):
            connection.check_constraints()
            assert integrity.verify(chain="life").is_intact
            transaction.set_rollback(True)
            self.savepoint.__exit__(None, None, None)

    # --- what is there -------------------------------------------------------------------------------------------

    @property
    def revision(self) -> Revision:
        return Revision.objects.select_related("integration").filter(integration=self.integration).latest("number")

    @property
    def open_review(self) -> Review | None:
        return Review.objects.open().filter(integration=self.integration).first()

    def is_refused(self, action: Any, *arguments: Any, **options: Any) -> bool:
        """Return whether the action was refused. Any other exception is a bug."""
        try:
            with transaction.atomic():
                action(*arguments, **options)
        except DomainError:
            return True
        return False

    # --- acts ------------------------------------------------------------------------------------------------------

    @rule(by=st.sampled_from(EVERYBODY), model=st.sampled_from(MODELS), lag=st.integers(0, 600))
    def write(self, by: str, model: str, lag: int) -> None:
        draft = self.revision
        value = {"model": model, "max_lag_seconds": lag}
        changes = draft.document.get("consistency") != value
        was_refused = self.is_refused(
            save_section, draft, "consistency", value, by=self.people[by], if_match=draft.etag
        )
        assert was_refused == (by not in ARCHITECTS or self.model.state != "draft")
        if not was_refused and changes:
            self.model.writers.add(by)

    @rule(by=st.sampled_from(EVERYBODY))
    def write_over_a_stale_page(self, by: str) -> None:
        assert self.is_refused(
            save_section, self.revision, "sla", {"rto": "PT9H"}, by=self.people[by], if_match='"0-stale"'
        )

    @rule(by=st.sampled_from(EVERYBODY))
    def submit(self, by: str) -> None:
        draft = self.revision
        findings = revisions.list_findings(draft)
        justified = {finding.key: "As agreed." for finding in findings}
        blocked = any(str(finding.severity) == "error" for finding in findings)
        was_refused = self.is_refused(
            submitting.submit,
            draft,
            by=self.people[by],
            if_match=draft.etag,
            change_note="Changed",
            justifications=justified,
        )
        assert was_refused == (blocked or by not in ARCHITECTS or self.model.state != "draft")
        if not was_refused:
            self.model.state, self.model.submitter, self.model.signed = "in_review", by, {}

    @precondition(lambda self: self.open_review is not None)
    @rule(by=st.sampled_from(EVERYBODY), role=st.sampled_from(FIVE_ROLES), fresh=st.booleans())
    def sign(self, by: str, role: str, fresh: bool) -> None:
        review = self.open_review
        assert review is not None
        self._sign(review, by, role, review.content_hash if fresh else "0" * 64)

    @rule(away=st.sampled_from((("cora", "mia"), ("zoe", "ben"), ("ben", "zoe"))))
    def drive_to_approval(self, away: tuple[str, str]) -> None:
        """Create a delegation, resolve all threads, and sign with everyone who may. Random actions alone rarely reach
        an approval.
        """
        self.delegate(*away)
        self.start_draft("ann")
        self.submit("ann")
        self.resolve_threads()
        for role in FIVE_ROLES:
            review = self.open_review
            able = [person for person in EVERYBODY if self.model.may_sign(person, role)]
            if review is not None and able:
                self._sign(review, able[-1], role, review.content_hash)

    def _sign(self, review: Review, by: str, role: str, seen: str) -> None:
        name = self.model.may_sign(by, role)
        is_last = len(self.model.signed) == len(FIVE_ROLES) - 1
        expected = bool(name) and seen == review.content_hash and not (is_last and self.model.open_threads)
        was_refused = self.is_refused(reviews.sign, review, role=role, by=self.people[by], password=by, seen_hash=seen)
        assert was_refused != expected, f"{by} as {role}: {self.model}"
        if expected:
            self.model.signed[role] = Signature(by, name)
            self.reached["in another's name"] += by != name
            if is_last:
                self.reached["approved"] += 1
                self.reached["approved again"] += self.model.approvals > 0
                self.model.state = "approved"
                self.model.approvals += 1
                self.model.writers = set()

    @precondition(lambda self: self.open_review is not None)
    @rule(by=st.sampled_from(EVERYBODY))
    def withdraw(self, by: str) -> None:
        was_refused = self.is_refused(reviews.withdraw, self.open_review, by=self.people[by], reason="Better")
        assert was_refused == (by not in ARCHITECTS)
        if not was_refused:
            self.model.state, self.model.signed = "draft", {}

    @precondition(lambda self: self.open_review is not None)
    @rule(by=st.sampled_from(EVERYBODY))
    def request_changes(self, by: str) -> None:
        may_sign = any(self.model.may_sign(by, role) for role in HOLDERS)
        signed = any(signature.by == by for signature in self.model.signed.values())
        was_refused = self.is_refused(reviews.request_changes, self.open_review, by=self.people[by], comment="Not yet")
        assert was_refused != (may_sign or signed)
        if not was_refused:
            self.model.state, self.model.signed = "draft", {}

    @rule(by=st.sampled_from(EVERYBODY))
    def start_draft(self, by: str) -> None:
        integration = Integration.objects.get(pk=self.integration.pk)
        was_refused = self.is_refused(revisions.start_draft, integration, by=self.people[by])
        assert was_refused == (by not in ARCHITECTS or self.model.state != "approved")
        if not was_refused:
            self.model.state, self.model.signed, self.model.open_threads = "draft", {}, 0

    @rule(by=st.sampled_from(EVERYBODY))
    def open_thread(self, by: str) -> None:
        was_refused = self.is_refused(threads.open_thread, self.revision, path="sla", text="Why?", by=self.people[by])
        assert was_refused == (by == "mallory" or self.model.state == "approved")
        self.model.open_threads += not was_refused

    @rule()
    def resolve_threads(self) -> None:
        for thread in Thread.objects.filter(revision=self.revision, resolved_at=None).select_related("opened_by"):
            threads.resolve(thread, by=thread.opened_by)
        self.model.open_threads = 0

    @rule(holder=st.sampled_from(EVERYBODY), deputy=st.sampled_from(EVERYBODY))
    def delegate(self, holder: str, deputy: str) -> None:
        now = timezone.now()
        was_refused = self.is_refused(
            delegations.delegate,
            to=self.people[deputy],
            by=self.people[holder],
            starts_at=now,
            ends_at=now + timedelta(days=1),
            reason="Leave",
        )
        able = holder != deputy and any(may_stand_in(deputy, role, holder) for role in list_roles(holder))
        assert was_refused == (not able or holder in self.model.deputies)
        if not was_refused:
            self.model.deputies[holder] = deputy

    @rule(holder=st.sampled_from(EVERYBODY))
    def end_delegation(self, holder: str) -> None:
        delegation = Delegation.objects.filter(holder=self.people[holder], revoked_at=None).first()
        assert (delegation is not None) == (holder in self.model.deputies)
        if delegation:
            delegations.end_delegation(delegation, by=self.people[holder])
            del self.model.deputies[holder]

    # --- what always holds -------------------------------------------------------------------------------------------

    @invariant()
    def revision_state_matches_the_model(self) -> None:
        if hasattr(self, "model"):
            assert self.revision.state == self.model.state
            assert (self.open_review is not None) == (self.model.state == "in_review")

    @invariant()
    def version_in_force_has_five_signatures_on_its_content(self) -> None:
        if not hasattr(self, "model"):
            return
        integration = Integration.objects.select_related("in_force").get(pk=self.integration.pk)
        assert (integration.in_force is None) == (self.model.approvals == 0)
        if integration.in_force is None:
            return
        review = integration.in_force.reviews.get(state="approved")
        sign_offs = list(review.sign_offs.filter(voided_at=None))
        assert {sign_off.role for sign_off in sign_offs} == set(FIVE_ROLES)
        assert len(
            {sign_off.person_id for sign_off in sign_offs} | {sign_off.authority_id for sign_off in sign_offs}
        ) >= len(FIVE_ROLES)
        assert (
            {sign_off.content_hash for sign_off in sign_offs}
            == {review.content_hash}
            == {integration.in_force.content_hash}
        )

    @invariant()
    def void_signatures_belong_to_ended_rounds(self) -> None:
        if hasattr(self, "model"):
            sign_offs = SignOff.objects.filter(review__integration=self.integration, voided_at=None)
            assert not sign_offs.filter(review__state__in=("withdrawn", "changes_requested")).exists()

    @invariant()
    def every_approval_released_everywhere_in_order(self) -> None:
        if hasattr(self, "model"):
            counted = Counter(Release.objects.values_list("environment__slug", flat=True))
            everywhere = Environment.objects.values_list("slug", flat=True)
            assert counted == {slug: self.model.approvals for slug in everywhere if self.model.approvals}


@pytest.mark.long("sweeps")
def test_random_lifecycles_keep_all_invariants(
    catalog: sample_data.Catalog, ann: Person, cora: Person, paul: Person, ivy: Person, zoe: Person, mallory: Person
) -> None:
    cache.clear()
    ben = sample_data.create_person("ben", "Ben Brook", group="lead-architects")
    ben.groups.add(sample_data.get_group("approvers"))
    mia = sample_data.create_person("mia", "Mia Marsh")
    Membership.objects.create(team=catalog.teams["checkout"], person=mia)
    LifeCycle.people = {person.username: person for person in (ann, ben, cora, paul, ivy, zoe, mia, mallory)}
    run_state_machine_as_test(
        LifeCycle,
        settings=settings(
            max_examples=10,
            stateful_step_count=25,
            deadline=None,
            suppress_health_check=list(HealthCheck),
            derandomize=True,
        ),
    )
    assert min(LifeCycle.reached[outcome] for outcome in ("approved", "approved again", "in another's name")) > 0


@pytest.fixture(autouse=True)
def _no_tries_so_far() -> None:
    cache.clear()
