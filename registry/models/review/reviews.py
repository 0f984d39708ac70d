"""Reviews and signatures. Each round of a review applies to one exact content hash."""

import functools
import json
import operator
import re
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from django.db import models
from django.db.models import Case, CharField, Exists, F, OuterRef, Q, Value, When
from django.utils import timezone

from registry.design.phrases import join_words
from registry.design.record import FREE_SECTIONS, SECTIONS, DesignRecord, documents
from registry.design.record.upgrades import FORMAT, upgrade
from registry.migrations._defaults import build_default_requirement

from ..accounts.people import AUDIT, Person, filter_by_permission
from ..authoring.integrations import Integration
from ..authoring.revisions import Contribution, Revision
from ..checks import SHA256, both_or_neither, set_exactly_when
from ..set_up import ReviewMode
from ..sql import build_condition, select
from .approval import Delegation


class Role(models.TextChoices):
    """The role in which a user signs."""

    AUTHOR = "author", "Author"
    CONSUMER_LEAD = "consumer_lead", "Consumer team lead"
    PROVIDER_LEAD = "provider_lead", "Provider team lead"
    PLATFORM = "platform", "Platform/infra"
    PRIVACY = "privacy", "Privacy"
    SECURITY = "security", "Security"
    APPROVER = "approver", "Approver"


SIDES = {Role.CONSUMER_LEAD: "consumer", Role.PROVIDER_LEAD: "provider"}
TEAM_ROLES = {Role.PLATFORM: "is_platform", Role.PRIVACY: "is_privacy", Role.SECURITY: "is_security"}
"""Roles that any member of a team signs, with the column that marks such a team."""
FIVE_ROLES = (Role.AUTHOR, Role.CONSUMER_LEAD, Role.PROVIDER_LEAD, Role.PLATFORM, Role.APPROVER)
"""The roles in the document template. Only approval rules ask for the other roles."""

_ABSENCE_REASON = re.compile(r"(, who is away until [^:]+): .*", re.DOTALL)

TYPED_SECTIONS = tuple(section for section in SECTIONS if section not in FREE_SECTIONS)
ROLE_SECTIONS: dict[str, tuple[str, ...]] = {
    Role.AUTHOR: TYPED_SECTIONS,
    Role.CONSUMER_LEAD: ("overview", "parties", "contracts", "events", "deduplication", "testing"),
    Role.PROVIDER_LEAD: ("sla", "parties", "contracts", "events", "topics", "ordering", "consistency"),
    Role.PLATFORM: ("sla", "topology", "contracts", "topics", "monitoring"),
    Role.PRIVACY: ("overview", "parties", "contracts", "events", "topics"),
    Role.SECURITY: ("overview", "parties", "topology", "contracts", "events", "topics"),
    Role.APPROVER: TYPED_SECTIONS,
}
"""Every role also signs the notes and attachments."""

MEANINGS: dict[str, str] = {
    Role.AUTHOR: "I am responsible for this design, and it is complete and true as far as I know.",
    Role.CONSUMER_LEAD: "My team accepts the consumer's obligations in these areas: overview, parties, contracts, "
    "events, deduplication and testing.",
    Role.PROVIDER_LEAD: "My team accepts the provider's obligations in these areas: service levels, parties, "
    "contracts, events, topics, ordering and consistency.",
    Role.PLATFORM: "The platform can support the service levels, topology, contracts, topics and monitoring.",
    Role.PRIVACY: "The handling of personal data is acceptable in these areas: overview, parties, contracts, events "
    "and topics.",
    Role.SECURITY: "The protection of data and access is acceptable in these areas: overview, parties, topology, "
    "contracts, events and topics.",
    Role.APPROVER: "I approve this design record as a whole; its settings may go live in running services.",
}
EXTERNAL_LEAD_IN = "Another company runs the {side}. My team manages that relationship, and agrees with"
ALONE_MEANING = (
    "I wrote this design record and approve it alone; no second person has reviewed it. "
    "Its settings may go live in running services."
)

ALL_FIVE: dict[str, Any] = {
    "rule": "",
    "minimums": {role.value: 1 for role in FIVE_ROLES},
    "threads_block": True,
}
"""The signatures of the review mode with five roles."""

_SIGNED = "SELECT count(*) FROM registry_signoff given WHERE given.review_id = {} AND given.voided_at IS NULL"
_LACKS = "coalesce(({} -> 'minimums' ->> {})::integer, 0) > (" + _SIGNED + " AND given.role = {})"
_HAS_SIGNED = "(" + _SIGNED + " AND {} IN (given.person_id, given.authority_id)) > 0"
# The rule of `Review.find_teams_to_sign`, for lists.
_WAITS_FOR_TEAMS = """SELECT CASE WHEN asked.groups IS NULL THEN ARRAY(
        SELECT coalesce(named_team_slug, team_slug)::text FROM registry_indexedparty
        WHERE revision_id = asked.revision AND role = asked.side
    ) && asked.teams ELSE (
        SELECT bool_or(is_own AND NOT is_signed) OR bool_or(is_own) AND asked.minimum > count(*) FILTER (
            WHERE NOT is_signed
        ) + (
            SELECT count(*) FROM registry_signoff WHERE review_id = asked.id AND role = asked.role AND voided_at IS NULL
        )
        FROM (
            SELECT team_group -> 'teams' ?| asked.teams AS is_own, team_group -> 'teams' ?| ARRAY(
                SELECT jsonb_array_elements_text(saw -> 'teams') FROM registry_signoff
                WHERE review_id = asked.id AND role = asked.role AND voided_at IS NULL
            ) AS is_signed FROM jsonb_array_elements(asked.groups) team_group
        ) team_groups
    ) END
    FROM (
        SELECT *, requirement -> 'teams' -> role AS groups, (requirement -> 'minimums' ->> role)::integer AS minimum
        FROM (SELECT {}, {}, {}, {}::text, {}::text, {}::text[]) _ (id, revision, requirement, role, side, teams)
    ) asked"""
_CONCERNS = """{} = ANY(ARRAY(
    WITH asked(teams) AS NOT MATERIALIZED (SELECT {}::varchar[])
    SELECT revision_id FROM registry_indexedparty, asked WHERE team_slug = ANY(teams)
    UNION ALL SELECT (SELECT current_id FROM registry_integration moved WHERE moved.id = handover.integration_id)
        FROM registry_handover handover, asked WHERE named_team_slug = ANY(teams)
    UNION ALL SELECT revision_id FROM registry_review unusual WHERE state = 'open' AND requirement ? 'teams'
    UNION ALL SELECT revision_id FROM registry_review own WHERE state = 'open' AND submitted_by_id = {}))"""
_MEMBERSHIPS = """
SELECT person_id, slug, is_lead, is_platform, is_privacy, is_security, merged_teams::text
FROM registry_membership JOIN registry_team team ON team.id = team_id
WHERE person_id = ANY(%(people)s)
"""


class ReviewQuerySet(models.QuerySet["Review"]):
    def rounds_of(self, revision: Revision) -> ReviewQuerySet:
        """Select the rounds of a version, including those from before it was put aside."""
        is_same_work = Q(revision__number=revision.work_number) | Q(revision__first_number=revision.work_number)
        return self.filter(is_same_work, integration=revision.integration_id)

    def open(self) -> ReviewQuerySet:
        return self.filter(state=Review.State.OPEN)

    def waiting_for(self, person: Person) -> ReviewQuerySet:
        """Select open reviews the user can sign, the oldest first, each with the missing `role`.

        This includes signing for absent users who delegated it. It is the rule of `permissions.Eligibility` for lists.
        Comments can still hold the signature back: see `registry.signing.waits`.
        """
        granted = person.get_granted_codenames()
        if AUDIT in granted or person.is_machine or not person.is_active:
            return self.annotate(role=Value("")).none()
        identities = _load_identities(person, may_approve="approve_revision" in granted)
        role_cases = [When(self._lacks(Role.AUTHOR) & Q(submitted_by=person), then=Value(Role.AUTHOR.value))]
        for role, may_sign in (
            (
                Role.CONSUMER_LEAD,
                _combine_with_or(_leads(identity, Role.CONSUMER_LEAD) for identity in identities if identity.leads),
            ),
            (
                Role.PROVIDER_LEAD,
                _combine_with_or(_leads(identity, Role.PROVIDER_LEAD) for identity in identities if identity.leads),
            ),
            *(
                (role, _combine_with_or(_is_usable(identity) for identity in identities if role in identity.team_roles))
                for role in TEAM_ROLES
            ),
            (
                Role.APPROVER,
                _combine_with_or(_approves(identity, person) for identity in identities if identity.approves),
            ),
        ):
            if may_sign is not None:
                role_cases.append(When(self._lacks(role) & ~Q(submitted_by=person) & may_sign, then=Value(role.value)))
        return (
            self._open_to(identities)
            .exclude(_has_signed(person.pk))
            .annotate(role=Case(*role_cases, default=Value(""), output_field=CharField()))
            .exclude(role="")
            .select_related("integration", "revision", "submitted_by")
            .defer("document", "revision__document")
            .order_by("submitted_at", "id")
        )

    def _open_to(self, identities: list[_Identity]) -> ReviewQuerySet:
        """Select the open reviews that can concern these identities, so that the roles are only checked for those."""
        if any(identity.team_roles or identity.approves for identity in identities):
            return self.open()
        if not (
            teams := sorted({slug for identity in identities for slug in (*identity.leads, *identity.merged_teams)})
        ):
            return self.open().filter(submitted_by=identities[0].person)
        return self.open().filter(build_condition(_CONCERNS, "revision", teams, identities[0].person))

    def waiting_for_team(self, slug: str) -> ReviewQuerySet:
        """Select open reviews that need the signature of a lead of this team, the oldest first."""
        waits = [self._lacks(role) & _waits_for_teams(role, [slug]) for role in SIDES]
        # Starting from the team's versions avoids checking every open review.
        concerns_team = build_condition(_CONCERNS, "revision", [slug], 0)
        reviews = self.open().filter(concerns_team, operator.or_(*waits)).select_related("integration", "submitted_by")
        return reviews.defer("document", "integration__search_text").order_by("submitted_at", "id")

    @staticmethod
    def _lacks(role: Role) -> Q:
        """Return the condition that signatures are missing in this role."""
        name = Value(role.value)
        return build_condition(_LACKS, "requirement", name, "pk", name)


@dataclass(frozen=True, slots=True)
class _Identity:
    """An identity under which the user may sign: their own, or that of a user who delegated it."""

    person: int
    is_own: bool
    leads: frozenset[str]
    """The slugs of the teams this identity leads."""
    team_roles: frozenset[Role]
    approves: bool
    merged_teams: dict[str, int]
    """The teams that were merged into those in `leads`: see `Team.merged_teams`."""


def _find_approvers(person: Person, absent: list[int]) -> set[int]:
    """Return an approver, and those of the absent users who are approvers too."""
    others = (
        Person.objects.filter(filter_by_permission("approve_revision"), pk__in=absent).values_list("pk", flat=True)
        if absent
        else ()
    )
    return {person.pk, *others}


def _load_identities(person: Person, *, may_approve: bool) -> list[_Identity]:
    """Return the identities of the user. Evaluated first, so that the query for reviews only contains conditions that
    can be met.
    """
    holders = Delegation.objects.usable(timezone.now()).filter(delegate=person).values_list("holder", flat=True)
    people = [person.pk, *holders]
    memberships: defaultdict[int, list[tuple[str, bool]]] = defaultdict(list)
    team_roles: defaultdict[int, set[Role]] = defaultdict(set)
    merged_by_team = {}
    for row in select(_MEMBERSHIPS, people=people):
        merged_by_team[row.slug] = json.loads(row.merged_teams)
        memberships[row.person_id].append((row.slug, row.is_lead))
        team_roles[row.person_id].update(role for role, column in TEAM_ROLES.items() if getattr(row, column))
    approvers = _find_approvers(person, people[1:]) if may_approve else set()
    own_memberships = memberships[person.pk]
    leads_any = any(is_lead for _, is_lead in own_memberships)
    teams = {slug for slug, _ in own_memberships}
    identities = []
    for person_id in people:
        leads = frozenset(slug for slug, is_lead in memberships[person_id] if is_lead)
        # A delegate must also lead a team, or belong to a team of the absent lead.
        if not leads_any and leads.isdisjoint(teams):
            leads = frozenset()
        merged_teams: dict[str, int] = {}
        for slug in leads:
            merged_teams |= merged_by_team[slug]
        roles = frozenset(team_roles[person_id] & team_roles[person.pk])
        is_own = person_id == person.pk
        identities.append(_Identity(person_id, is_own, leads, roles, person_id in approvers, merged_teams))
    return identities


def _combine_with_or(conditions: Iterable[Q]) -> Q | None:
    """Combine conditions with "or". Return None if there are none."""
    alternatives = list(conditions)
    if not alternatives:
        return None
    # An empty condition is always true, but Django would drop it when combining with "or".
    return functools.reduce(operator.or_, alternatives) if all(alternatives) else Q()


def _is_usable(identity: _Identity) -> Q:
    """Return the condition that a delegated identity can still be used: its user isn't the author, and isn't named on
    the review yet.
    """
    return Q() if identity.is_own else ~Q(submitted_by=identity.person) & ~_has_signed(identity.person)


def _leads(identity: _Identity, role: Role) -> Q:
    waits = _waits_for_teams(role, sorted(identity.leads))
    for slug, last_review_id in identity.merged_teams.items():
        waits |= Q(pk__lte=last_review_id) & _waits_for_teams(role, [slug])
    return waits & _is_usable(identity)


def _waits_for_teams(role: Role, teams: list[str]) -> Q:
    """Return the condition that a lead of one of these teams can give the role's next signature."""
    return build_condition(
        _WAITS_FOR_TEAMS, "pk", "revision", "requirement", Value(role.value), Value(SIDES[role]), teams
    )


def _approves(identity: _Identity, person: Person) -> Q:
    """Return the condition that neither the user nor the absent user edited the record, because authors can't approve
    it.
    """
    unwritten = ~_has_edited(person.pk)
    return unwritten if identity.is_own else unwritten & ~_has_edited(identity.person) & _is_usable(identity)


def _has_signed(person: int) -> Q:
    """Return the condition that a user is named on the review, as the signer or as the one signed for."""
    return build_condition(_HAS_SIGNED, "pk", person)


def _has_edited(person: int) -> Q:
    """Return the condition that a user has edited the record since its last approval."""
    return Q(Exists(_select_contributions(OuterRef("integration")).filter(person=person)))


def _select_contributions(integration: Any) -> models.QuerySet[Contribution]:
    return Contribution.objects.filter(
        Q(revision__integration__in_force__isnull=True)
        | Q(revision__number__gt=F("revision__integration__in_force__number")),
        revision__integration=integration,
    )


class Review(models.Model):
    """A round of a review: the locked document, its findings, and the result."""

    class State(models.TextChoices):
        OPEN = "open", "Open"
        APPROVED = "approved", "Approved"
        WITHDRAWN = "withdrawn", "Withdrawn"
        CHANGES_REQUESTED = "changes_requested", "Changes requested"

    integration = models.ForeignKey(Integration, on_delete=models.PROTECT, related_name="reviews")
    revision = models.ForeignKey(Revision, on_delete=models.PROTECT, related_name="reviews")
    round = models.PositiveIntegerField()
    version = models.CharField(max_length=20)
    document = models.JSONField()
    format = models.PositiveSmallIntegerField(default=FORMAT)
    content_hash = models.CharField(max_length=64)
    section_hashes = models.JSONField(default=dict)
    change_note = models.TextField()
    findings = models.JSONField(default=list)
    justifications = models.JSONField(default=dict)
    # The number of changes since the version in force at submission; null for older rounds.
    changed_fields = models.PositiveIntegerField(null=True)
    is_breaking = models.BooleanField(null=True)
    is_fully_compared = models.BooleanField(null=True)
    has_open_enums = models.BooleanField(default=False, db_default=False)
    """Whether new values of an enum were harmless when the round was submitted."""
    accepts_extended_examples = models.BooleanField(null=True)
    """Whether a field added to a response's example was harmless. Only reviews of earlier releases have True."""
    documentation_keywords = models.JSONField(default=list, db_default=[])
    """The changed extensions and options that were marked as documentation when the round was submitted."""
    describes_observed_calls = models.BooleanField(default=False, db_default=False)
    """Whether the draft was made from observed calls and submitted with them, so that it can be signed with others."""
    dispute = models.TextField(blank=True, default="", db_default="")
    """Why the author thinks that the change breaks no consumer, against the verdict."""
    requirement = models.JSONField(default=build_default_requirement)
    """The `rule`, its `minimums` by role, and `threads_block`. If other teams sign than the record names, `teams` has a
    list of groups for each lead's role. Each group needs the signature of a lead of one of its `teams`.
    `mode` names a review mode other than five roles, and `restarted` who restarted the review, and why.
    `is_wording` says that the rule for changes of wording applied, `rewords_terms` that it spared signatures for text
    inside contracts, events or the saga, and `claims_same_meaning` that the author vouches for that text. Such a
    short review has `changes_descriptive` if descriptive fields change, and `changes_address` if a free address does.
    With `has_saga`, leads also sign the saga. Reviews that programs opened up to 0.11.0 can have `rewords_terms`
    without the claim, or `unasked_teams`, which are affected but needn't sign.
    """
    state = models.CharField(max_length=20, choices=State, default=State.OPEN)
    submitted_by = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    submitted_at = models.DateTimeField()
    due_at = models.DateTimeField()
    ended_at = models.DateTimeField(null=True)
    ended_by = models.ForeignKey(Person, on_delete=models.PROTECT, null=True, related_name="+")
    outcome_note = models.TextField(blank=True)

    objects = ReviewQuerySet.as_manager()

    class Meta:
        ordering = ("-submitted_at", "-id")
        constraints = (
            models.UniqueConstraint(fields=("revision", "round"), name="review_round_once"),
            models.UniqueConstraint(
                fields=("revision",), condition=Q(state="open"), name="review_one_open_per_revision"
            ),
            models.UniqueConstraint(
                fields=("integration",), condition=Q(state="open"), name="review_one_open_per_integration"
            ),
            models.CheckConstraint(
                condition=Q(state__in=["open", "approved", "withdrawn", "changes_requested"]), name="review_state_known"
            ),
            models.CheckConstraint(condition=Q(content_hash__regex=SHA256), name="review_content_hash_is_sha256"),
            models.CheckConstraint(condition=both_or_neither("ended_at", "ended_by"), name="review_ended_paired"),
            models.CheckConstraint(
                condition=both_or_neither("changed_fields", "is_breaking"), name="review_size_paired"
            ),
            models.CheckConstraint(
                condition=set_exactly_when("ended_at", ~Q(state="open")), name="review_ended_exactly_when_not_open"
            ),
        )
        indexes = (
            models.Index(fields=("submitted_at", "id"), condition=Q(state="open"), name="review_waiting"),
            models.Index(
                fields=("submitted_by", "submitted_at", "id"), condition=Q(state="open"), name="review_open_by_author"
            ),
            models.Index(fields=("ended_at", "id"), condition=Q(state="approved"), name="review_approved_lately"),
            models.Index(fields=("content_hash",), name="review_by_hash"),
            models.Index(
                fields=("revision",),
                condition=Q(state="open", requirement__has_key="teams"),
                name="review_open_with_other_teams",
            ),
        )

    def __str__(self) -> str:
        return f"{self.version}, round {self.round}"

    @property
    def is_open(self) -> bool:
        """Whether signatures are still requested."""
        return self.state == self.State.OPEN

    @property
    def minimums(self) -> dict[Role, int]:
        """The number of signatures each role must give, in the order of the roles. Other roles are omitted."""
        minimums = self.requirement["minimums"]
        return {role: minimums[role] for role in Role if minimums.get(role)}

    @property
    def required_signature_count(self) -> int:
        """The total number of signatures needed."""
        return sum(self.minimums.values())

    def count_missing_signatures(self) -> dict[Role, int]:
        """Return the number of missing signatures per role, in the order of the roles. Reads existing signatures."""
        counts = Counter(sign_off.role for sign_off in self.sign_offs.all() if sign_off.voided_at is None)
        missing = {role: minimum - counts[role.value] for role, minimum in self.minimums.items()}
        return {role: count for role, count in missing.items() if count > 0}

    @property
    def is_alone(self) -> bool:
        """Whether the author's signature approves the version, without a second person."""
        return bool(self.requirement.get("mode") == ReviewMode.ALONE)

    @property
    def leaves_out_signers(self) -> bool:
        return bool(self.requirement.get("rewords_terms") or self.requirement.get("unasked_teams"))

    @property
    def claims_same_meaning(self) -> bool:
        return bool(self.requirement.get("claims_same_meaning"))

    def get_meaning(self, role: Role) -> str:
        """Return what a signature in this role confirms."""
        if self.is_alone:
            return ALONE_MEANING
        meaning = MEANINGS[role]
        groups = self.requirement.get("teams", {}).get(role)
        if groups and all(group.get("is_external") for group in groups):
            meaning = meaning.replace("My team accepts", EXTERNAL_LEAD_IN.format(side=SIDES[role]))
        # Answers are stored apart, but readers see them as values of the areas that are already named.
        sections = self.section_hashes.keys() - {"answers"}
        names = [section for section in self._list_further_sections(role) if section in sections]
        if not names or ROLE_SECTIONS[role] == TYPED_SECTIONS:
            return meaning
        return f"{meaning} This includes the {join_words(names)}."

    def _list_further_sections(self, role: str) -> tuple[str, ...]:
        """With message retries, the consumer's lead also signs topics and ordering, which the consumer implements."""
        sections = []
        if role == Role.CONSUMER_LEAD and self.requirement.get("has_message_retries"):
            sections += ["topics", "ordering"]
        if role in SIDES and self.requirement.get("has_saga"):
            sections.append("saga")
        return (*sections, *FREE_SECTIONS)

    def get_hashes_to_sign(self, role: str) -> dict[str, str]:
        sections = (*ROLE_SECTIONS[role], *self._list_further_sections(role))
        return {section: self.section_hashes[section] for section in sections if section in self.section_hashes}

    def list_groups(self, role: Role) -> list[set[str]]:
        """Return the groups of teams in a lead's role. One lead signs for each group."""
        if "teams" in self.requirement:
            return [set(group["teams"]) for group in self.requirement["teams"][role]]
        parties = self.document.get("parties", ())
        return [{party["team"] for party in parties if party.get("role") == SIDES[role] and party.get("team")}]

    def list_unsigned_groups(self, role: Role) -> list[set[str]]:
        signed_teams = {team for sign_off in self._list_sign_offs(role) for team in sign_off.saw.get("teams", ())}
        return [group for group in self.list_groups(role) if group.isdisjoint(signed_teams)]

    def find_teams_to_sign(self, role: Role) -> set[str]:
        """Return the teams whose leads can give the next signature in a lead's role."""
        groups = self.list_groups(role)
        if "teams" not in self.requirement:
            return groups[0]
        unsigned_groups = self.list_unsigned_groups(role)
        has_spare_signature = self.minimums[role] > len(self._list_sign_offs(role)) + len(unsigned_groups)
        return set().union(*(groups if has_spare_signature else unsigned_groups))

    def find_teams_on_both_sides(self) -> set[str]:
        """Return the teams whose lead signs both sides at once. A team that shares a signature with other teams isn't
        among them, because its lead would take their turn.
        """
        if not SIDES.keys() <= self.minimums.keys():
            return set()
        consumer_groups, provider_groups = (self.list_groups(role) for role in SIDES)
        return set().union(*(group for group in consumer_groups if len(group) == 1 and group in provider_groups))

    def _list_sign_offs(self, role: Role) -> list[SignOff]:
        if not self.pk:
            return []
        return [sign_off for sign_off in self.sign_offs.all() if sign_off.role == role and not sign_off.is_withdrawn]

    @property
    def record(self) -> DesignRecord:
        """The document under review as a DesignRecord."""
        return documents.parse_stored(upgrade(self.document, stored_format=self.format))


def list_document_roles(review: Review | None) -> list[Role]:
    """Return the roles of a document's approval table: the template's five, and those that the review adds."""
    return [role for role in Role if role in FIVE_ROLES or (review and role in review.minimums)]


class SignOff(models.Model):
    """The signature of a role on the content of one review. Never changed, but can be voided once, with a reason."""

    review = models.ForeignKey(Review, on_delete=models.PROTECT, related_name="sign_offs")
    role = models.CharField(max_length=20, choices=Role)
    person = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="sign_offs")
    authority = models.ForeignKey(Person, on_delete=models.PROTECT, related_name="+")
    """The person whose right was used: the signer, or the absent person who delegated it."""
    on_behalf_of = models.CharField(max_length=400, blank=True)
    carried_from = models.ForeignKey("self", on_delete=models.PROTECT, null=True, related_name="carried_to")
    """The signature of an earlier round that the signer has carried over."""
    carried_signature = models.CharField(max_length=88, blank=True)
    username = models.CharField(max_length=150)
    printed_name = models.CharField(max_length=310)
    meaning = models.TextField()
    content_hash = models.CharField(max_length=64)
    section_hashes = models.JSONField()
    saw = models.JSONField()
    """What the page showed, such as the findings and the changes, and how the signer proved who they are."""
    signed_at = models.DateTimeField()
    key_id = models.CharField(max_length=16)
    signature = models.CharField(max_length=88)
    voided_at = models.DateTimeField(null=True)
    void_reason = models.TextField(null=True)
    is_withdrawn = models.BooleanField(default=False, db_default=False)
    """Whether its signer voided it, and not the end of its review."""

    class Meta:
        ordering = ("signed_at", "id")
        constraints = (
            # Each user appears once per review, and a user who was signed for counts as having signed. Each constraint
            # leaves out one lead's role, so the only pair that both allow is the consumer's and the provider's lead.
            *(
                models.UniqueConstraint(
                    fields=("review", field),
                    condition=Q(voided_at__isnull=True) & ~Q(role=role),
                    name=f"sign_off_{field}_once{suffix}",
                )
                for field in ("person", "authority")
                for role, suffix in (("provider_lead", ""), ("consumer_lead", "_as_provider"))
            ),
            models.CheckConstraint(condition=Q(role__in=Role.values), name="sign_off_role_known"),
            models.CheckConstraint(condition=Q(content_hash__regex=SHA256), name="sign_off_content_hash_is_sha256"),
            models.CheckConstraint(
                condition=both_or_neither("voided_at", "void_reason"), name="sign_off_voided_paired"
            ),
        )

    @property
    def is_alone(self) -> bool:
        """Whether this signature approved the version without a second person. The mark is part of what is signed."""
        return bool(self.saw.get("alone"))

    @property
    def represented(self) -> str:
        """For whom a delegate signed. Earlier releases also signed the reason for the absence, which may be private."""
        return _ABSENCE_REASON.sub(r"\1", self.on_behalf_of)

    @property
    def full_name(self) -> str:
        """The displayed name: the signer, and the user they signed for, or that they signed alone."""
        return self._format_name(self.represented)

    @property
    def signed_name(self) -> str:
        """The full name for exports, with all that was signed."""
        return self._format_name(self.on_behalf_of)

    def _format_name(self, represented: str) -> str:
        if self.is_alone:
            return f"{self.printed_name} (alone, without a second person)"
        return f"{self.printed_name}, for {represented}" if represented else self.printed_name

    @property
    def statement(self) -> dict[str, Any]:
        """The signed data, field by field."""
        statement = {
            "content_hash": self.content_hash,
            "section_hashes": self.section_hashes,
            "role": self.role,
            "printed_name": self.printed_name,
            "username": self.username,
            "meaning": self.meaning,
            "saw": self.saw,
            "signed_at": self.signed_at.isoformat(timespec="microseconds"),
        }
        # Fields that don't apply are omitted, so that older signatures remain valid.
        if self.on_behalf_of:
            statement["on_behalf_of"] = self.on_behalf_of
        if self.carried_signature:
            statement["carried_from"] = self.carried_signature
        return statement

    @property
    def signed_bytes(self) -> bytes:
        """Return the exact bytes that were signed."""
        return documents.to_canonical_bytes(self.statement)
