"""Which roles of a review a user may sign, and the reason for each that they may not."""

from dataclasses import dataclass

from django.db.models import Exists, Q, QuerySet
from django.utils import timezone

from registry import scoping
from registry.models import (
    SIDES,
    Delegation,
    Description,
    Membership,
    Person,
    Review,
    Role,
    SignOff,
    granted,
)

from .rights import contributions_since_approval, holds


@dataclass(frozen=True, slots=True)
class RoleOffer:
    """Whether a user may sign a role of a review, and if not, why."""

    role: Role
    allowed: bool
    reason: str = ""
    authority: Person | None = None
    """The user for whom the signature is given: the signer, or an absent user who delegated it."""
    delegation: Delegation | None = None
    carries: SignOff | None = None
    """The user's earlier signature that can be carried over, because the role's sections are unchanged."""
    teams: tuple[str, ...] = ()
    """In a lead's role, the teams for which the signature is given."""


def may_request_changes(person: Person, review: Review, offers: list[RoleOffer] | None = None) -> bool:
    """Whether the user may request changes: they can sign a role, or have already signed.

    `offers` is the result of `roles_for`, if the caller already has it.
    """
    if any(each.person_id == person.pk and each.voided_at is None for each in review.sign_offs.all()):
        return True
    offers = roles_for(person, review) if offers is None else offers
    return any(offer.allowed for offer in offers if offer.role != Role.AUTHOR)


def deputies_for(holder: Person) -> QuerySet[Person]:
    """Select the users who may sign at least one of this user's roles as a delegate, by the rules of `_Eligibility`."""
    memberships = Membership.objects.filter(person=holder)
    teams = memberships.filter(is_lead=True).values("team")
    leads_a_team = Exists(memberships.filter(is_lead=True))
    found = Q(pk__in=Membership.objects.filter(team__in=teams).values("person"))
    found |= leads_a_team & Q(pk__in=Membership.objects.filter(is_lead=True).values("person"))
    found |= Exists(memberships.filter(team__is_platform=True)) & Q(
        pk__in=Membership.objects.filter(team__is_platform=True).values("person")
    )
    if holds(holder, "approve_revision"):
        found |= Q(pk__in=Person.objects.filter(granted("approve_revision")).values("pk"))
    return scoping.people().filter(found, is_active=True).exclude(pk=holder.pk)


def roles_for(person: Person, review: Review) -> list[RoleOffer]:
    """Return the roles of a review, each with whether the user may sign it now."""
    standing = list(_standing(review).order_by("signed_at", "id"))
    eligible = _Eligibility(person, review, standing)
    return [eligible.offer(role, wanted) for role, wanted in review.minimums.items()]


def _standing(review: Review) -> QuerySet[SignOff]:
    return SignOff.objects.filter(review=review, voided_at__isnull=True)


class _Eligibility:
    """Determines which roles of one review a user may sign."""

    def __init__(self, person: Person, review: Review, standing: list[SignOff]) -> None:
        self.person = person
        self.review = review
        self.standing = standing
        held = Delegation.objects.in_force(timezone.now()).filter(delegate=person, holder__is_active=True)
        self.delegations = {each.holder_id: each for each in held.select_related("holder").order_by("starts_at", "id")}
        self.names = [person, *(each.holder for each in self.delegations.values())]
        mine = Membership.objects.filter(person__in=self.names).select_related("team")
        self.memberships = list(mine)

    def offer(self, role: Role, wanted: int) -> RoleOffer:
        reason = self._reason_against_signing(role, wanted)
        if reason:
            return RoleOffer(role, False, reason)
        refusals = []
        for name in self.names:
            reason = self._reason_against(role, name)
            if not reason:
                delegation, teams = self.delegations.get(name.pk), self._list_led_teams(role, name)
                return RoleOffer(role, True, "", name, delegation, self._carries(role, name), teams)
            refusals.append(reason)
        return RoleOffer(role, False, refusals[0])

    def _reason_against_signing(self, role: Role, wanted: int) -> str:
        """Return why nobody may sign the role, or why this user may not, even as a delegate. Return "" if they may."""
        given = [each for each in self.standing if each.role == role]
        own = next((each for each in self.standing if self.person.pk in (each.person_id, each.authority_id)), None)
        if not self.review.is_open:
            return "This review has ended."
        if not self.person.is_active:
            return "Your account is disabled."
        if len(given) >= wanted:
            return f"Signed by {', '.join(each.full_name for each in given)}."
        if own and own.person_id != self.person.pk:
            return f"{own.printed_name} signed as {own.get_role_display().lower()} on your behalf."
        if own:
            return f"You signed as {own.get_role_display().lower()}. No one can sign for two roles."
        return ""

    def _reason_against(self, role: Role, name: Person) -> str:
        """Return why the role can't be signed for this user, or "" if it can."""
        submitted = self.person.pk == self.review.submitted_by_id
        if role == Role.AUTHOR:
            return "" if submitted and name == self.person else "The submitter of the review signs as author."
        if submitted:
            return "You submitted this review, so you sign as author."
        if name.pk == self.review.submitted_by_id:
            return f"{name.name} submitted this review and signs as author."
        if any(name.pk in (each.person_id, each.authority_id) for each in self.standing):
            return f"{name.name} signed already. No one can sign for two roles."
        return self._against_role(role, name) or self._against_standing_in(role, name)

    def _against_role(self, role: Role, name: Person) -> str:
        if role in SIDES:
            return self._against_leading(role, name)
        if role == Role.PLATFORM:
            return "" if self._is_on_platform(name) else "Only members of a platform team can sign this."
        return self._against_approving(name)

    def _against_standing_in(self, role: Role, name: Person) -> str:
        """Return why the user may not sign this role as a delegate: delegates need the same right themselves."""
        if name == self.person:
            return ""
        if role in SIDES:
            led = {each.team_id for each in self._memberships(name) if each.is_lead}
            mine = self._memberships(self.person)
            if any(each.is_lead or each.team_id in led for each in mine):
                return ""
            return f"Only another lead or a team member can sign this for {name.name}."
        if role == Role.PLATFORM:
            return "" if self._is_on_platform(self.person) else "Only members of a platform team can sign this."
        return "" if holds(self.person, "approve_revision") else f"Only another approver can approve for {name.name}."

    def _is_on_platform(self, name: Person) -> bool:
        return any(each.team.is_platform for each in self._memberships(name))

    def _memberships(self, name: Person) -> list[Membership]:
        return [each for each in self.memberships if each.person_id == name.pk]

    def _list_led_teams(self, role: Role, name: Person) -> tuple[str, ...]:
        """Return the teams that this user leads, of those that can give the role's next signature."""
        if role not in SIDES:
            return ()
        led_teams = {membership.team.slug for membership in self._memberships(name) if membership.is_lead}
        return tuple(sorted(led_teams & self.review.find_teams_to_sign(role)))

    def _against_leading(self, role: Role, name: Person) -> str:
        if self._list_led_teams(role, name):
            return ""
        named = ", ".join(sorted(self.review.find_teams_to_sign(role))) or "no team is named"
        return f"Only a lead of the {SIDES[role]}'s team signs this ({named})."

    def _against_approving(self, name: Person) -> str:
        if not holds(name, "approve_revision"):
            return "Only approvers can sign this."
        wrote = contributions_since_approval(self.review.integration)
        if wrote.filter(person=self.person).exists():
            return "You edited this record since it was last approved, so someone else has to approve it."
        if name != self.person and wrote.filter(person=name).exists():
            return (
                f"{name.name} edited this record since it was last approved, so no one can approve it on their behalf."
            )
        return ""

    def _carries(self, role: Role, name: Person) -> SignOff | None:
        """Return the user's latest signature in this role in an earlier round, if neither the role's sections nor an
        API description changed since.
        """
        earlier = SignOff.objects.filter(review__revision=self.review.revision_id, role=role, person=self.person)
        found = earlier.exclude(review=self.review).filter(authority=name).order_by("-review__round", "-id").first()
        if found is None or not found.section_hashes:
            return None
        if Description.objects.filter(revision=self.review.revision_id, saved_at__gt=found.signed_at).exists():
            return None
        now = self.review.section_hashes
        return found if all(now.get(section) == was for section, was in found.section_hashes.items()) else None
