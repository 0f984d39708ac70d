"""Notices about what happens to an integration in use."""

from datetime import date

from django.db.models import Q

from registry.design.record.findings import Finding
from registry.models import (
    Environment,
    FollowedSource,
    IndexedParty,
    Integration,
    Person,
    Release,
    Revision,
    Rollout,
    SignOff,
    filter_by_permission,
)
from registry.notifications import briefings, kinds
from registry.notifications.notices import notify
from registry.support.page_paths import build_path


def notify_rolled_back(release: Release, withdrawn: Revision, *, is_automatic: bool = False) -> None:
    """Notify all users responsible for the integration that an environment serves an older version again."""
    integration = release.integration
    environment = release.environment.name
    old_version, new_version = withdrawn.version, release.revision.version
    by = release.released_by
    actor_name, reason = by.name, release.reason or "No reason was given."
    people = find_responsible_people(integration) - {by}
    if is_automatic:
        actor_name = "The registry"
        people.add(by)
    notify(
        people,
        kinds.RELEASE_ROLLED_BACK,
        f"Rolled back: {integration.name} in {environment} to {new_version}",
        f"{actor_name} rolled {environment} back from {old_version} to {new_version}: {reason}",
        build_path("live", integration.slug, environment=release.environment.slug),
        about=[integration, release.environment],
    )


def notify_rollout_rolled_back(rollout: Rollout) -> None:
    """Notify the user who started a rollout, and those responsible for the integration."""
    integration = rollout.integration
    by = rollout.ended_by
    description = f"the rollout of {rollout.revision.version} in {rollout.environment.name}"
    notify(
        (find_responsible_people(integration) | {rollout.started_by}) - {by},
        kinds.RELEASE_ROLLED_BACK,
        f"Rolled back: {integration.name}, {description}",
        f"{by.name if by else 'The registry'} rolled back {description}. {rollout.end_note}".strip(),
        build_path("rollout", integration.slug, rollout.pk),
        about=[integration],
    )


def notify_state_changed(
    integration: Integration, state: str, reason: str, *, by: Person, requester: Person | None = None
) -> None:
    """Notify all users responsible for the integration that it was deprecated or retired."""
    text = f"{by.name} {state} {integration.name}."
    if reason:
        text = f"{by.name} {state} {integration.name}:\n\n{reason}"
    notify(
        (find_responsible_people(integration) | {requester or by}) - {by},
        kinds.INTEGRATION_RETIRED if state == "retired" else kinds.INTEGRATION_DEPRECATED,
        f"{state.capitalize()}: {integration.name}",
        text,
        build_path("integration", integration.slug),
    )


def notify_review_due(integration: Integration) -> None:
    """Ask the owner, or else the creator, to check the version in force."""
    notify(
        [integration.owner or integration.created_by],
        kinds.REVIEW_DUE,
        f"To check by {integration.review_due_on:%d %B}: {integration.name}",
        briefings.join_paragraphs(
            f"Is the design of {integration.name} still correct? Confirm it, or start a draft.",
            briefings.describe_integration(integration),
        ),
        build_path("confirm", integration.slug),
        about=[integration],
    )


def notify_keyless_writes(revision: Revision, findings: list[Finding]) -> None:
    """Warn the owner, or else the creator, and the leads of the consumers' teams."""
    integration = revision.integration
    teams = IndexedParty.objects.filter(revision=revision, role="consumer").values("team_slug")
    leads = Person.objects.filter(memberships__team__slug__in=teams, memberships__is_lead=True)
    lead_in = f"In {integration.name} {revision.version}, only some operations take an idempotency key."
    notify(
        [integration.owner or integration.created_by, *leads],
        kinds.KEYLESS_WRITES,
        f"Writes may be carried out twice: {integration.name}",
        "\n\n".join([lead_in, *(finding.message for finding in findings), findings[0].fix]),
        build_path("design", integration.slug),
    )


def notify_end_is_near(integration: Integration, today: date) -> None:
    """Remind all members of the consumers' teams, and the owner."""
    assert integration.ends_on is not None
    teams = (
        IndexedParty.objects.compared().filter(revision__integration=integration, role="consumer").values("team_slug")
    )
    verb = "ended" if integration.ends_on < today else "ends"
    notify(
        Person.objects.filter(Q(memberships__team__slug__in=teams) | Q(pk=integration.owner_id)),
        kinds.INTEGRATION_ENDING,
        f"{verb.capitalize()} on {integration.ends_on:%d %B}: {integration.name}",
        f"{integration.name} is deprecated, and {verb} on {integration.ends_on:%d %B %Y}. Stop using it. "
        "Its settings stay live until someone retires it.",
        build_path("integration", integration.slug),
    )


def notify_retirement_requested(integration: Integration) -> None:
    """Notify all users who can confirm the request, and those responsible for the integration."""
    by = integration.retirement_requested_by
    assert by is not None
    approvers = set(Person.objects.filter(filter_by_permission("approve_revision")))
    text = briefings.join_paragraphs(
        f"{by.name} wants to retire {integration.name}. An approver has to approve it.",
        integration.retirement_reason,
        briefings.describe_integration(integration),
    )
    notify(
        approvers - {by},
        kinds.RETIREMENT_REQUESTED,
        f"To approve: retire {integration.name}",
        text,
        build_path("retire", integration.slug),
        about=[integration],
    )
    notify(
        find_responsible_people(integration) - approvers - {by},
        kinds.RETIREMENT_ANNOUNCED,
        f"Retirement requested: {integration.name}",
        text,
        build_path("integration", integration.slug),
        about=[integration],
    )


def notify_retirement_declined(integration: Integration, requested_by: Person, *, by: Person) -> None:
    """Notify the users responsible for the integration, and the requester, that it isn't retired."""
    notify(
        (find_responsible_people(integration) | {requested_by}) - {by},
        kinds.RETIREMENT_DECLINED,
        f"Not retired: {integration.name}",
        f"{by.name} ended the request to retire {integration.name}. It stays in use.",
        build_path("integration", integration.slug),
    )


def notify_source_read(source: FollowedSource) -> None:
    """Notify the follower of a source and the integration's owner that it changed, or can't be read."""
    integration = source.integration
    notify(
        filter(None, (source.followed_by, integration.owner)),
        kinds.DESCRIPTION_FAILED if source.outcome == source.Outcome.FAILED else kinds.DESCRIPTION_CHANGED,
        f"API description {source.outcome}: {integration.name}",
        f"{source.url}\n\n{source.detail}",
        build_path("design", integration.slug) + "#descriptions",
    )


def notify_differences(integration: Integration, lines: list[str]) -> None:
    """Notify all users responsible for the integration that what runs contradicts its design."""
    notify(
        find_responsible_people(integration),
        kinds.OBSERVATION_STARTED,
        f"Differs from its design: {integration.name}",
        "\n\n".join(lines),
        build_path("integration", integration.slug) + "?show=observed#observed",
    )


def notify_outage(integration: Integration, environment: Environment, text: str) -> None:
    title = f"Outage in {environment.name}: {integration.name}"
    page = build_path("integration", integration.slug) + f"?environment={environment.slug}"
    notify(find_responsible_people(integration), kinds.OBSERVATION_STARTED, title, text, page)


def find_responsible_people(integration: Integration) -> set[Person]:
    """Return the users responsible for an integration: team leads, signers of the version in force, and its owner."""
    teams = IndexedParty.objects.concerned_with(integration)
    is_lead = Q(memberships__is_lead=True, memberships__team__slug__in=teams.exclude(team_slug="").values("team_slug"))
    sign_offs = SignOff.objects.filter(review__revision=integration.in_force_id, voided_at__isnull=True)
    return set(
        Person.objects.filter(is_lead | Q(pk__in=sign_offs.values("person")) | Q(pk=integration.owner_id)).distinct()
    )
