"""Decides which signatures a review needs: by the approval rules, or else by the organisation's review mode."""

import json
from collections import Counter
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from django.db.models import QuerySet

from registry.access import permissions, signing_teams
from registry.design.diff import compare
from registry.design.diff.affected_systems import find_affected_systems
from registry.design.diff.wording import has_changed, name_binding_change, rewords_general_notes, rewords_terms
from registry.design.record import DesignRecord
from registry.design.record.base import Trait
from registry.design.record.classification import UNCLASSIFIED
from registry.design.record.message_retries import list_retried_topics
from registry.design.record.saga import Saga
from registry.importers import updates
from registry.models import (
    ALL_FIVE,
    FIVE_ROLES,
    ApprovalRule,
    Description,
    Event,
    Organisation,
    Person,
    ReviewMode,
    Revision,
    Role,
    ScenarioResult,
    Tag,
)
from registry.releases.forecasts import forecast_approval
from registry.search import system_index

SHORT_MINIMUMS = {Role.AUTHOR.value: 1, Role.APPROVER.value: 1}
TAG_EVENTS = ("integration.tagged", "integration.untagged")


@dataclass(frozen=True, slots=True)
class Decision:
    requirement: dict[str, Any]
    full_reason: str = ""
    """Why the review isn't short, if the organisation has short reviews and one would spare signatures."""


def decide_requirement(
    base: Revision | None,
    draft: Revision,
    author: Person,
    record: DesignRecord | None = None,
    *,
    same_meaning: bool = False,
) -> dict[str, Any]:
    """Return the signatures that a draft, or `record` in its place, needs after `base`, the version in force."""
    return decide(base, draft, author, record, same_meaning=same_meaning).requirement


def decide(
    base: Revision | None,
    draft: Revision,
    author: Person,
    record: DesignRecord | None = None,
    *,
    same_meaning: bool,
) -> Decision:
    """Return the requirement, and why the review isn't short.

    Rules are matched for both versions and each role gets the higher number, so a change can't choose its rule.

    `same_meaning` is the author's claim about new words.
    """
    before = base.record if base else None
    after = record or draft.record
    organisation = Organisation.objects.first() or Organisation()
    rules = list(ApprovalRule.objects.filter(is_active=True).order_by("-weight"))
    ownership = signing_teams.load_ownership(before, after, draft.integration_id)
    described = _list_described_sections(base, draft)
    sections = described | {change.section for change in compare(before, after)}
    matcher = _Matcher(rules, sections, ownership, _choose_mode(organisation, author))
    tags, *earlier_tags = _load_tag_history(base, draft) if any(rule.tags for rule in rules) else [frozenset[str]()]
    requirement = matcher.match(after, tags)
    if before is not None:
        for old_tags in earlier_tags or [tags]:
            requirement = _combine(matcher.match(before, old_tags), requirement)
    full_reason = ""
    if base and organisation.has_wording_rule and requirement.get("mode") != ReviewMode.ALONE:
        full_reason = (
            name_binding_change(base.record, after, frees_descriptive=organisation.has_descriptive_rule)
            or _name_strict_rule(matcher, after, tags, earlier_tags)
            or _name_side_effect(base, draft, after)
        )
        if not full_reason:
            may_bind = rewords_terms(base.record, after) or rewords_general_notes(base.record, after)
            needs_claim = may_bind and requirement["minimums"] != SHORT_MINIMUMS
            if same_meaning or not needs_claim:
                short_requirement = _shorten(requirement, has_claim=needs_claim)
                return Decision(short_requirement | _mark_descriptive(base.record, after))
    if list_retried_topics(after) or (base and list_retried_topics(base.record)):
        requirement["has_message_retries"] = True
    roles = requirement["minimums"]
    affected = set()
    if signing_teams.has_shared_side(after, roles):
        catalog = system_index.load_names(before or after, after)
        affected = find_affected_systems(before, after, catalog, described)
    if after.saga != Saga() or "saga" in sections:
        requirement["has_saga"] = True
    requirement |= signing_teams.choose_teams(before, after, roles, author, ownership, affected)
    for role, groups in requirement.get("teams", {}).items():
        requirement["minimums"][role] = max(requirement["minimums"][role], len(groups))
    return Decision(requirement, "" if requirement["minimums"] == SHORT_MINIMUMS else full_reason)


def _shorten(full_requirement: dict[str, Any], *, has_claim: bool) -> dict[str, Any]:
    requirement = {"rule": "", "is_wording": True, "minimums": dict(SHORT_MINIMUMS)}
    if "threads_block" in full_requirement:
        requirement["threads_block"] = full_requirement["threads_block"]
    if has_claim:
        requirement |= {"rewords_terms": True, "claims_same_meaning": True}
    return requirement


def _mark_descriptive(before: DesignRecord, after: DesignRecord) -> dict[str, bool]:
    marks = {"changes_descriptive": Trait.DESCRIPTIVE, "changes_address": Trait.FREE_ADDRESS}
    return {name: True for name, trait in marks.items() if has_changed(trait, before, after)}


def needs_justifications(requirement: dict[str, Any]) -> bool:
    """Whether warnings need a justification. Someone who works alone has no one to convince."""
    is_alone = requirement.get("mode") == ReviewMode.ALONE
    return not (is_alone and Organisation.objects.filter(requires_completeness=False).exists())


def _name_strict_rule(
    matcher: _Matcher, record: DesignRecord, tags: frozenset[str], earlier_tags: list[frozenset[str]]
) -> str:
    """Say why the approval rules allow no short review, or return ""."""
    # An approval ends the history of tags, so a short one would free later changes from the rule of a removed tag.
    if any(old_tags != tags for old_tags in earlier_tags):
        return "the tags have changed since the last approval"
    if matcher.is_section_watched(record, tags):
        return "an approval rule names the changed section"
    return ""


def _name_side_effect(base: Revision, draft: Revision, record: DesignRecord) -> str:
    """Say what the approval changes besides the record's texts, or return ""."""
    if _select_new_descriptions(base, draft).exists():
        return "an API description has changed"
    if title := _find_tested_scenario(base, record):
        return f"the scenario “{title}” has test results, and its expected result has changed"
    for plan in forecast_approval(draft.integration, record).plans:
        if plan.makes_release and ((plan.is_behind and plan.changes) or plan.endings):
            return f"approval changes what is live or planned in {plan.environment.name}"
    return ""


def _find_tested_scenario(base: Revision, record: DesignRecord) -> str | None:
    """Return a tested scenario whose expected result changes. Its pass would no longer count in release checks."""
    titles = []
    for old, new in zip(base.record.testing.scenarios, record.testing.scenarios, strict=True):
        if new.title and old.expected != new.expected:
            titles.append(new.title)
    results = ScenarioResult.objects.filter(revision__integration=base.integration_id, removed_in=None)
    return results.filter(scenario__in=titles).values_list("scenario", flat=True).first()


def build_mode_requirement(mode: ReviewMode) -> dict[str, Any]:
    """Return what a review needs if no rule matches."""
    requirement = deepcopy(ALL_FIVE)
    if mode == ReviewMode.FIVE_ROLES:
        return requirement
    roles = [Role.AUTHOR] if mode == ReviewMode.ALONE else [Role.AUTHOR, Role.APPROVER]
    return requirement | {"mode": mode.value, "minimums": {role.value: 1 for role in roles}}


@dataclass(frozen=True, slots=True)
class _Matcher:
    """Matches the versions of one change against the rules."""

    rules: list[ApprovalRule]
    sections: set[str]
    ownership: signing_teams.Ownership
    mode: ReviewMode

    def match(self, record: DesignRecord, tags: frozenset[str]) -> dict[str, Any]:
        """The first rule that matches decides. Privacy and security sign if any of them asks for it."""
        rules = [rule for rule in self.rules if self._applies(rule, record, tags)]
        if not rules:
            return build_mode_requirement(self.mode)
        minimums = dict(rules[0].minimums)
        for role in Role:
            if role not in FIVE_ROLES and (count := max(rule.minimums.get(role, 0) for rule in rules)):
                minimums[role.value] = count
        return {"rule": rules[0].name, "minimums": minimums, "threads_block": rules[0].threads_block}

    def is_section_watched(self, record: DesignRecord, tags: frozenset[str]) -> bool:
        """Whether a rule asks for signatures on every change of a changed section."""
        return any(rule.touches and self._applies(rule, record, tags) for rule in self.rules)

    def _applies(self, rule: ApprovalRule, record: DesignRecord, tags: frozenset[str]) -> bool:
        systems = [party.system for party in record.parties if party.system]
        classifications = [contract.classification for contract in record.contracts]
        classifications += [event.classification for event in record.events]
        return rule.applies(
            criticality=record.overview.criticality or "",
            type=record.overview.type or "",
            sections=self.sections,
            systems=systems,
            teams=self.ownership.find_responsible_teams(record.parties),
            tags=tags,
            classifications=[classification or UNCLASSIFIED for classification in classifications],
            has_external_party=not self.ownership.external_systems.isdisjoint(systems),
        )


def _choose_mode(organisation: Organisation, author: Person) -> ReviewMode:
    """Return the review mode for this author.

    Working alone removes the second person, but gives no one the right to approve.
    """
    mode = ReviewMode(organisation.review_mode)
    if mode == ReviewMode.ALONE and not permissions.has_permission(author, "approve_revision"):
        return ReviewMode.ONE_APPROVER
    return mode


def _load_tag_history(base: Revision | None, draft: Revision) -> list[frozenset[str]]:
    """Return the integration's tags, then those it has had since the last approval. Authors change tags unreviewed."""
    integration = draft.integration
    history = [
        frozenset(Tag.objects.filter(taggings__integration__slug=integration.slug).values_list("slug", flat=True))
    ]
    if base is not None:
        changes = Event.objects.filter(chain=integration.slug, kind__in=TAG_EVENTS, at__gte=base.approved_at)
        for event_data in changes.order_by("-sequence").values_list("data", flat=True):
            history.append(frozenset(json.loads(event_data)["before"]["tags"]))
    return history


def _combine(previous: dict[str, Any], new: dict[str, Any]) -> dict[str, Any]:
    """Return a requirement with the higher number of signatures for each role."""
    minimums = Counter(previous["minimums"]) | Counter(new["minimums"])
    if previous["rule"] == new["rule"]:
        return new | {"minimums": new["minimums"] | minimums}
    return {
        "rule": new["rule"],
        "previous_rule": previous["rule"],
        "minimums": {role: minimums[role] for role in Role.values if minimums[role]},
        "threads_block": previous["threads_block"] or new["threads_block"],
    }


def _select_new_descriptions(base: Revision, draft: Revision) -> QuerySet[Description]:
    return Description.objects.filter(
        integration=base.integration_id, revision__number__range=(base.number + 1, draft.number)
    )


def _list_described_sections(base: Revision | None, draft: Revision) -> set[str]:
    """Return the sections that were imported from a changed API description."""
    sections: set[str] = set()
    if base is None:
        return sections
    for document in _select_new_descriptions(base, draft).values_list("document", flat=True):
        sections.update(name for name in updates.SECTIONS if document.get(name))
    return sections
