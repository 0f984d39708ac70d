"""Which roles of a review a user may sign, and the reason for each that they may not."""

from dataclasses import dataclass, replace
from datetime import datetime

from django.db.models import Exists, Q, QuerySet
from django.utils import timezone

from registry.access import scoping
from registry.models import (
    SIDES,
    TEAM_ROLES,
    Delegation,
    Description,
    Membership,
    Organisation,
    Person,
    Review,
    ReviewMode,
    Role,
    SignOff,
    Team,
    filter_acting,
    filter_by_permission,
)

from .rights import get_permissions, has_permission, may_change, select_contributions_since_approval

TEAM_NAMES = "{teams}"
"""Stands in a refusal for names that take a query. Most refusals are never shown."""


@dataclass(frozen=True, slots=True)
class RoleOffer:
    """Whether a user may sign a role of a review, and if not, why."""

    role: Role
    allowed: bool
    refusal: str = ""
    authority: Person | None = None
    """The user for whom the signature is given: the signer, or an absent user who delegated it."""
    delegation: Delegation | None = None
    carries: SignOff | None = None
    """The user's earlier signature that can be carried over, because the role's sections are unchanged."""
    teams: tuple[str, ...] = ()
    """In a lead's role, the teams for which the signature is given."""
    other_side: RoleOffer | None = None
    """The other lead's role, which is signed with this one because the same team is on both sides."""
    awaited_teams: tuple[str, ...] = ()
    """In a lead's role that is refused, the teams whose leads may sign."""

    @property
    def reason(self) -> str:
        before, mark, after = self.refusal.partition(TEAM_NAMES)
        if not mark:
            return self.refusal
        names = ", ".join(Team.load_names(self.awaited_teams)) or "no team is named"
        return before + names + after

    @property
    def label(self) -> str:
        return "consumer and provider team lead" if self.other_side else self.role.label.lower()

    @property
    def parts(self) -> tuple[RoleOffer, ...]:
        """One offer for each signature that the user gives."""
        return (self, self.other_side) if self.other_side else (self,)


@dataclass(frozen=True, slots=True)
class Signer:
    """All that decides what a user may sign in one review."""

    person: Person
    delegations: list[Delegation]
    """Those that the user can use now."""
    memberships: list[Membership]
    """At least those of the user, and of those for whom they sign."""
    is_auditor: bool
    is_approver: bool
    has_edited: bool
    """Only matters for an approver."""
    is_alone_allowed: bool
    """Only matters for a review that its author signs alone."""


def may_request_changes(person: Person, review: Review, offers: list[RoleOffer] | None = None) -> bool:
    """Whether the user may request changes: they can sign a role, or have already signed.

    `offers` is the result of `list_role_offers`, if the caller already has it.
    """
    if any(sign_off.person_id == person.pk and sign_off.voided_at is None for sign_off in review.sign_offs.all()):
        return may_change(person)
    offers = list_role_offers(person, review) if offers is None else offers
    return any(offer.allowed for offer in offers if offer.role != Role.AUTHOR)


def is_review_approver(person: Person, review: Review, offers: list[RoleOffer]) -> bool:
    """Whether the user can sign as approver, or has done so."""
    for sign_off in review.sign_offs.all():
        if (sign_off.person_id, sign_off.role, sign_off.voided_at) == (person.pk, Role.APPROVER, None):
            return may_change(person)
    return any(offer.allowed for offer in offers if offer.role == Role.APPROVER)


def select_deputies(holder: Person) -> QuerySet[Person]:
    return scoping.select_people().filter(_filter_deputies(holder))


def may_stand_in(delegate: Person, holder: Person) -> bool:
    with scoping.lift_limits():
        return Person.objects.filter(_filter_deputies(holder), pk=delegate.pk).exists()


def list_roles_not_passed_on(holder: Person, delegate: Person) -> list[str]:
    """Name the holder's roles in which this delegate can't sign for them."""
    delegates = Person.objects.filter(pk=delegate.pk)
    with scoping.lift_limits():
        return [
            name
            for name, (has_role, may_sign) in _filter_deputies_by_role(holder).items()
            if delegates.filter(has_role).exclude(may_sign).exists()
        ]


def _filter_deputies(holder: Person) -> Q:
    """Select the users who may sign at least one of this user's roles as a delegate."""
    condition = Q()
    for has_role, may_sign in _filter_deputies_by_role(holder).values():
        condition |= has_role & may_sign
    return condition & filter_acting() & Q(is_machine=False) & ~Q(pk=holder.pk)


def _filter_deputies_by_role(holder: Person) -> dict[str, tuple[Q, Q]]:
    """Return for each role whether the holder has it, and who may sign it for them, by the rules of `Eligibility`."""
    memberships = Membership.objects.filter(person=holder)
    led = memberships.filter(is_lead=True)
    stand_ins = Membership.objects.filter(Q(team__in=led.values("team")) | Q(is_lead=True))
    conditions = {"team lead": (Q(Exists(led)), Q(pk__in=stand_ins.values("person")))}
    for role, column in TEAM_ROLES.items():
        has_role = Q(**{f"team__{column}": True})
        members = Membership.objects.filter(has_role).values("person")
        conditions[role.label.lower()] = (Q(Exists(memberships.filter(has_role))), Q(pk__in=members))
    if has_permission(holder, "approve_revision"):
        conditions["approver"] = (Q(), filter_by_permission("approve_revision"))
    return conditions


def list_role_offers(person: Person, review: Review, *, at: datetime | None = None) -> list[RoleOffer]:
    """Return the roles of a review, each with whether the user may sign it now, or with the delegations `at` then."""
    sign_offs = list(review.sign_offs.filter(voided_at=None).order_by("signed_at", "id"))
    eligibility = Eligibility(_load_signer(person, review, at or timezone.now()), review, sign_offs)
    offers = {role: _add_carry(eligibility.offer(role), person, review) for role in review.minimums}
    if shared_teams := review.find_teams_on_both_sides():
        offers |= _join_sides(offers[Role.CONSUMER_LEAD], offers[Role.PROVIDER_LEAD], shared_teams)
    return list(offers.values())


def _join_sides(consumer: RoleOffer, provider: RoleOffer, shared_teams: set[str]) -> dict[Role, RoleOffer]:
    """Return both offers, each with the other, if the user can sign them as the lead of one team."""
    if consumer.authority != provider.authority or not shared_teams & set(consumer.teams) & set(provider.teams):
        return {}
    if not (consumer.carries and provider.carries):
        consumer, provider = replace(consumer, carries=None), replace(provider, carries=None)
    return {
        consumer.role: replace(consumer, other_side=provider),
        provider.role: replace(provider, other_side=consumer),
    }


def _load_signer(person: Person, review: Review, at: datetime) -> Signer:
    granted = get_permissions(person)
    is_approver = "approve_revision" in granted
    usable = Delegation.objects.usable(at).filter(delegate=person)
    delegations = list(usable.select_related("holder").order_by("starts_at", "id"))
    names = [person, *(delegation.holder for delegation in delegations)]
    return Signer(
        person,
        delegations,
        list(Membership.objects.filter(person__in=names).select_related("team")),
        is_auditor="audit" in granted,
        is_approver=is_approver,
        has_edited=is_approver
        and select_contributions_since_approval(review.integration).filter(person=person).exists(),
        is_alone_allowed=review.is_alone and Organisation.load_review_mode() == ReviewMode.ALONE,
    )


def _add_carry(offer: RoleOffer, person: Person, review: Review) -> RoleOffer:
    """Add the user's latest signature in this role in an earlier round, if the role's sections, the API descriptions
    and the author's dispute are the same. A withdrawal also rules out the signatures before it.
    """
    if not offer.allowed or review.round == 1:
        return offer
    earlier = SignOff.objects.filter(review__revision=review.revision_id, role=offer.role, person=person)
    sign_off = earlier.filter(authority=offer.authority).order_by("-review__round", "-id").first()
    if sign_off is None or sign_off.is_withdrawn or sign_off.review_id == review.pk:
        return offer
    if not sign_off.section_hashes or sign_off.saw.get("dispute", "") != review.dispute:
        return offer
    if Description.objects.filter(revision=review.revision_id, saved_at__gt=sign_off.signed_at).exists():
        return offer
    if sign_off.section_hashes != review.get_hashes_to_sign(offer.role):
        return offer
    return replace(offer, carries=sign_off)


class Eligibility:
    """Determines which roles of one review a user may sign. It needs no query if the signatures are prefetched."""

    def __init__(self, signer: Signer, review: Review, sign_offs: list[SignOff]) -> None:
        self.signer = signer
        self.person = signer.person
        self.review = review
        self.standing = sign_offs
        self.delegations = {delegation.holder_id: delegation for delegation in signer.delegations}
        self.names = [self.person, *(delegation.holder for delegation in self.delegations.values())]

    def offer(self, role: Role) -> RoleOffer:
        reason = self._check_signer(role, self.review.requirement["minimums"][role])
        if reason:
            return RoleOffer(role, False, reason)
        refusals = []
        for authority in self.names:
            reason = self._check_authority(role, authority)
            if not reason:
                delegation = self.delegations.get(authority.pk)
                teams = self._list_led_teams(role, authority)
                return RoleOffer(role, True, "", authority, delegation, teams=teams)
            refusals.append(reason)
        awaited_teams = self.review.find_teams_to_sign(role) if TEAM_NAMES in refusals[0] else ()
        return RoleOffer(role, False, refusals[0], awaited_teams=tuple(sorted(awaited_teams)))

    def _check_signer(self, role: Role, minimum: int) -> str:
        """Return why nobody may sign the role, or why this user may not, even as a delegate. Return "" if they may."""
        role_sign_offs = [sign_off for sign_off in self.standing if sign_off.role == role]
        own_sign_off = next(
            (sign_off for sign_off in self.standing if self.person.pk in (sign_off.person_id, sign_off.authority_id)),
            None,
        )
        if not self.review.is_open:
            return "This review has ended."
        if not self.person.is_active:
            return "Your account is disabled."
        if self.person.is_machine:
            return "Machine accounts can't sign."
        if self.signer.is_auditor:
            return "Auditors can't sign."
        if len(role_sign_offs) >= minimum:
            return f"Signed by {', '.join(sign_off.full_name for sign_off in role_sign_offs)}."
        if own_sign_off and own_sign_off.person_id != self.person.pk:
            return f"{own_sign_off.printed_name} signed as {own_sign_off.get_role_display().lower()} on your behalf."
        if own_sign_off:
            return f"You signed as {own_sign_off.get_role_display().lower()}. No one can sign for two roles."
        return ""

    def _check_authority(self, role: Role, authority: Person) -> str:
        """Return why the role can't be signed for this user, or "" if it can."""
        is_submitter = self.person.pk == self.review.submitted_by_id
        if role == Role.AUTHOR:
            if not is_submitter or authority != self.person:
                return "The submitter of the review signs as author."
            return self._check_alone() if self.review.is_alone else ""
        if is_submitter:
            return "You submitted this review, so you sign as author."
        if authority.pk == self.review.submitted_by_id:
            return f"{authority.name} submitted this review and signs as author."
        if any(authority.pk in (sign_off.person_id, sign_off.authority_id) for sign_off in self.standing):
            return f"{authority.name} signed already. No one can sign for two roles."
        return self._check_role(role, authority) or self._check_delegate(role, authority)

    def _check_alone(self) -> str:
        if not self.signer.is_alone_allowed:
            return "Working alone has been turned off. Withdraw this review and submit it again."
        if not self.signer.is_approver:
            return "Only approvers can approve alone. Withdraw this review and submit it again."
        return ""

    def _check_role(self, role: Role, authority: Person) -> str:
        if role in SIDES:
            return self._check_lead(role, authority)
        if role in TEAM_ROLES:
            return self._check_team_member(role, authority)
        return self._check_approver()

    def _check_delegate(self, role: Role, authority: Person) -> str:
        """Return why the user may not sign this role as a delegate: delegates need the same right themselves."""
        if authority == self.person:
            return ""
        if role in SIDES:
            led_team_ids = {
                membership.team_id for membership in self._list_memberships(authority) if membership.is_lead
            }
            own_memberships = self._list_memberships(self.person)
            if any(membership.is_lead or membership.team_id in led_team_ids for membership in own_memberships):
                return ""
            return f"Only another lead or a team member can sign this for {authority.name}."
        return self._check_role(role, self.person)

    def _check_team_member(self, role: Role, person: Person) -> str:
        if any(getattr(membership.team, TEAM_ROLES[role]) for membership in self._list_memberships(person)):
            return ""
        return f"Only members of a {role.value} team can sign this."

    def _list_memberships(self, person: Person) -> list[Membership]:
        return [membership for membership in self.signer.memberships if membership.person_id == person.pk]

    def _list_led_teams(self, role: Role, authority: Person) -> tuple[str, ...]:
        """Return the teams that this user leads, of those that can give the role's next signature."""
        if role not in SIDES:
            return ()
        led_teams = set()
        for membership in self._list_memberships(authority):
            if membership.is_lead:
                led_teams.update(membership.team.list_signed_slugs(self.review.pk))
        return tuple(sorted(led_teams & self.review.find_teams_to_sign(role)))

    def _check_lead(self, role: Role, authority: Person) -> str:
        if self._list_led_teams(role, authority):
            return ""
        return f"Only a lead of the {SIDES[role]}'s team signs this ({TEAM_NAMES})."

    def _check_approver(self) -> str:
        """An approver's delegate is an approver too, and signs in their own name."""
        if not self.signer.is_approver:
            return "Only approvers can sign this."
        if self.signer.has_edited:
            return "You edited this record since it was last approved, so someone else has to approve it."
        return ""
