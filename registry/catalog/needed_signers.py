"""Blocks the deletion of a team whose members are needed to sign for platform, privacy or security."""

from dataclasses import replace

from registry.access.signers import filter_by_team_role, list_signers
from registry.catalog.deletion_plans import DeletionPlan
from registry.models import TEAM_ROLES, ApprovalRule, Membership, Organisation, Review, ReviewMode, Role, Team
from registry.signing import coverage
from registry.signing.requirements import build_mode_requirement


def list_roles(team: Team) -> list[Role]:
    return [role for role, mark in TEAM_ROLES.items() if getattr(team, mark)]


def block_if_needed(plan: DeletionPlan, team: Team) -> None:
    other_signer_ids = {}
    for role in list_roles(team):
        members = Membership.objects.filter(
            filter_by_team_role([role]), person__is_active=True, person__is_machine=False
        )
        other_signer_ids[role] = set(members.exclude(team=team).values_list("person", flat=True))
        rule_names = _list_rules_needing_more(role, len(other_signer_ids[role]))
        fix = f"Let another team with enough members sign for {role.value}, or change who has to sign."
        plan.block_if_used(f"rules that ask for {role.value}", rule_names, fix)
    if not other_signer_ids:
        return
    reviews = Review.objects.open().select_related("integration", "submitted_by").prefetch_related("sign_offs")
    names = [review.integration.name for review in reviews if _loses_signers(review, other_signer_ids)]
    plan.block_if_used("reviews that can't finish without its members", names, "Wait until they end.")


def _list_rules_needing_more(role: Role, signer_count: int) -> list[str]:
    rules = ApprovalRule.objects.filter(is_active=True)
    names = [rule.name for rule in rules if rule.minimums.get(role, 0) > signer_count]
    organisation = Organisation.objects.first() or Organisation()
    if build_mode_requirement(ReviewMode(organisation.review_mode))["minimums"].get(role, 0) > signer_count:
        names.append("the review mode")
    return names


def _loses_signers(review: Review, other_signer_ids: dict[Role, set[int]]) -> bool:
    """Whether fewer of the missing signatures can be given. Nobody signs twice, so counting members isn't enough."""
    missing = review.count_missing_signatures()
    if not any(missing.get(role) for role in other_signer_ids):
        return False
    signers = list_signers(review, review.minimums)
    remaining_signers = []
    for role_signers in signers:
        people = role_signers.people
        if role_signers.role in other_signer_ids:
            people = tuple(person for person in people if person.pk in other_signer_ids[role_signers.role])
        remaining_signers.append(replace(role_signers, people=people))
    possible_now = coverage.assess(review, signers).possible_minimums
    return coverage.assess(review, remaining_signers).possible_minimums != possible_now
