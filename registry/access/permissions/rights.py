"""Whether a user may do something."""

from enum import Enum, auto

from django.db.models import Exists, Model, OuterRef, Q, QuerySet, Value

from registry.access import scoping
from registry.models import (
    AccessPolicy,
    Contribution,
    DeadLetter,
    DeadLetterSource,
    IndexedParty,
    Integration,
    Membership,
    Organisation,
    Override,
    Person,
    RedriveJob,
    Review,
    ReviewMode,
    ScheduledRelease,
    SourceDestination,
    System,
    Team,
    Thread,
    Token,
    filter_acting,
    filter_by_permission,
)
from registry.models.monitoring.owners import load_owners


def has_permission(person: Person, codename: str) -> bool:
    """Whether the user has the permission, directly or through a group."""
    return codename in get_permissions(person)


def get_permissions(person: Person) -> frozenset[str]:
    """Return all permissions of the registry that the user has, with one query."""
    if not (person.is_active and person.pk):
        return frozenset()
    return person.get_granted_codenames()


def may_read(person: Person) -> bool:
    """Whether the user may read design records and the catalog. `scoping` limits which ones external users see."""
    return person.is_active


def may_read_audit_log(person: Person) -> bool:
    """Whether the user may read the audit log and evidence, which contain the IP addresses of other users."""
    return person.is_active and not person.is_restricted


def may_read_people(person: Person) -> bool:
    """Whether the user may list everyone's roles and ways to sign in: administrators and auditors."""
    return bool(get_permissions(person) & {"manage_catalog", "audit"}) or is_superuser(person)


def may_manage_people(person: Person) -> bool:
    return may_manage_catalog(person) or is_superuser(person)


def is_superuser(person: Person) -> bool:
    """Whether the user may take over any account. The flag has no effect for external users and auditors."""
    if not (person.is_superuser and person.is_active) or person.is_external:
        return False
    return person.is_only_reading or may_change(person)


def may_open_admin(person: Person) -> bool:
    return person.is_active and person.is_staff and not person.is_external


def may_read_brokers(person: Person) -> bool:
    """Whether the user may see brokers with their addresses."""
    return person.is_active and not person.is_restricted


def select_readable_sources(person: Person) -> QuerySet[DeadLetterSource]:
    """Select the sources whose messages the user may read.

    In strict mode that is for the source's team or those of the approved version, people on call and auditors, and
    for approvers while a redrive waits for them.
    """
    teams = Membership.objects.filter(person=person).values("team__slug")
    party = IndexedParty.objects.filter(revision=OuterRef("integration__in_force"), team_slug__in=teams)
    waiting = RedriveJob.objects.filter(source=OuterRef("pk"), state=RedriveJob.State.AWAITING_APPROVAL)
    approves = Exists(waiting) & person.has_any("approve_revision")
    is_member = Exists(party) | Exists(teams.filter(team=OuterRef("team")))
    return DeadLetterSource.objects.filter(_reads_all_messages(person) | is_member | approves)


def select_readable_integrations(person: Person) -> QuerySet[Integration]:
    """Select the integrations whose dead letters the user may always read, whether or not they have a source yet."""
    teams = Membership.objects.filter(person=person).values("team__slug")
    party = IndexedParty.objects.filter(revision=OuterRef("in_force"), team_slug__in=teams)
    return Integration.objects.filter(_reads_all_messages(person) | Exists(party))


def _reads_all_messages(person: Person) -> Q:
    return _is_open_to(person) | person.has_any("redrive_letters", "reveal_letters", "audit")


def select_readable_letters(person: Person) -> QuerySet[DeadLetter]:
    """Select the dead letters that the user may read. `checked_reader_id` marks them, so they aren't checked again."""
    letters = DeadLetter.objects.filter(source__in=select_readable_sources(person))
    return letters.annotate(checked_reader_id=Value(person.pk))


def may_read_messages(person: Person, source: int) -> bool:
    """Whether the user may read the messages of this source. Others only see counts and the classes of errors."""
    return person.is_active and select_readable_sources(person).filter(pk=source).exists()


def may_change(person: Person) -> bool:
    """Whether the user may change anything but their own account. Auditors may not, whatever other roles they have."""
    return not has_permission(person, "audit")


def may_act_on(person: Person, row: Model) -> bool:
    """Whether the user sees the row, and may change anything at all."""
    return person.is_active and may_change(person) and scoping.is_visible(row, person)


def select_editable_integrations(person: Person) -> QuerySet[Integration]:
    """Select the integrations that the user may edit. In strict mode, architects edit those of their own teams."""
    is_own = Q(pk__in=scoping.select_own_integrations(person))
    reach = _is_open_to(person) | person.has_any("write_any_record") | is_own
    return Integration.objects.filter(person.has_any("write_record"), reach)


def may_edit(person: Person, integration: Integration | None = None) -> bool:
    """Whether the user may edit this design record, or without one, whether they are an architect."""
    codenames = get_permissions(person)
    if "write_record" not in codenames:
        return False
    return (
        integration is None
        or "write_any_record" in codenames
        or select_editable_integrations(person).filter(pk=integration.pk).exists()
    )


def _is_open_to(person: Person) -> Q:
    """Return the condition that strict mode is off. External users are always subject to strict mode."""
    return Q(pk__in=[]) if person.is_external else Q(Exists(AccessPolicy.objects.filter(is_strict=False)))


def _is_second_person(person: Person, first_person_id: int | None) -> bool:
    return person.pk != first_person_id and not person.is_machine


def works_alone(person: Person) -> bool:
    """Whether the user needs no second person: an approver of an organisation that has chosen to work alone."""
    organisations = Organisation.objects.filter(review_mode=ReviewMode.ALONE, requires_second_person=False)
    if person.is_machine or not organisations.exists():
        return False
    return has_permission(person, "approve_revision")


def may_agree_to_retire(person: Person, integration: Integration) -> bool:
    """Whether the user may confirm that a critical integration is retired: another approver, or one who works alone."""
    if _is_second_person(person, integration.retirement_requested_by_id):
        return has_permission(person, "approve_revision")
    return works_alone(person)


def may_release(person: Person) -> bool:
    """Whether the user may release an approved version again: promote it, schedule it, or roll back to it."""
    return has_permission(person, "approve_revision")


def may_release_integration(person: Person, integration: Integration) -> bool:
    """Like `may_release`, but also checks that the user sees the integration.

    A request only reads visible rows anyway. Background work has no such limit.
    """
    return may_release(person) and may_act_on(person, integration)


def may_cancel_schedule(person: Person, schedule: ScheduledRelease) -> bool:
    """Approvers may, and administrators once the person who scheduled it may no longer release it."""
    return may_release(person) or (
        may_manage_people(person) and not may_release_integration(schedule.scheduled_by, schedule.integration)
    )


def may_override(person: Person) -> bool:
    """Whether the user may temporarily override live settings."""
    return has_permission(person, "override_settings")


def may_stop_rollout(person: Person) -> bool:
    """Whether the user may roll back a running rollout."""
    return may_override(person) or may_release(person)


def may_end_override(person: Person) -> bool:
    """Whether the user may end an override early."""
    return has_permission(person, "override_settings") or has_permission(person, "approve_revision")


def may_review_override(person: Person, override: Override) -> bool:
    """Whether the user may review an override after it ended: anyone on call or an approver. Those who began or
    extended it may only if they work alone.
    """
    owner_keys = [override.begun_by_id]
    if override.original_id:
        owner_keys += Override.objects.in_chain_of(override).values_list("begun_by", flat=True)
    if all(_is_second_person(person, key) for key in owner_keys):
        return may_end_override(person)
    return works_alone(person)


def may_redrive(person: Person) -> bool:
    """Whether the user may redrive, edit, set aside and close dead letters."""
    return has_permission(person, "redrive_letters")


def may_approve_redrive(person: Person, job: RedriveJob) -> bool:
    """Whether the user may approve a redrive as the second user: on call or an approver, but not its creator."""
    return _is_second_person(person, job.requested_by_id) and (
        has_permission(person, "redrive_letters") or has_permission(person, "approve_revision")
    )


def may_control_redrive(person: Person, job: RedriveJob) -> bool:
    return may_redrive(person) and scoping.is_visible(job, person)


def may_cancel_redrive(person: Person, job: RedriveJob) -> bool:
    """Administrators may also cancel a redrive, but only once its requester may no longer control it."""
    if may_redrive(person) or may_approve_redrive(person, job):
        return True
    return may_manage_people(person) and not may_control_redrive(job.requested_by, job)


def may_reveal(person: Person) -> bool:
    """Whether the user may reveal hidden values of dead letters, with a reason."""
    return has_permission(person, "reveal_letters")


class ReasonAccess(Enum):
    """How much someone reads of the reasons about dead letters."""

    AS_WRITTEN = auto()
    COMPARED = auto()
    """Without the masked values that it quotes, once it has been compared with its source's messages."""
    IN_UNMASKED_SOURCES = auto()
    """The same, but only for readable sources that mask nothing."""


def get_reason_access(person: Person) -> ReasonAccess:
    granted = get_permissions(person)
    if "reveal_letters" in granted:
        return ReasonAccess.AS_WRITTEN
    return ReasonAccess.COMPARED if "audit" in granted else ReasonAccess.IN_UNMASKED_SOURCES


def may_manage_sources(person: Person, owner: Integration | Team) -> bool:
    """Whether the user may configure the dead letter sources of a team or an integration: catalog managers, and the
    teams' leads unless they are external.
    """
    if has_permission(person, "manage_catalog"):
        return True
    lead_memberships = _select_memberships(person).filter(is_lead=True)
    if isinstance(owner, Team):
        lead_memberships = lead_memberships.filter(team=owner)
    else:
        teams = IndexedParty.objects.filter(revision=owner.in_force_id).exclude(team_slug="")
        lead_memberships = lead_memberships.filter(team__slug__in=teams.values("team_slug"))
    return person.is_active and not person.is_external and lead_memberships.exists()


def _select_memberships(person: Person) -> QuerySet[Membership]:
    """Select the memberships that let the user change something. An auditor's don't."""
    memberships = Membership.objects.filter(person=person)
    if person.is_only_reading:
        return memberships
    return memberships.filter(~person.has_any("audit"))


def may_add_any_source(person: Person) -> bool:
    """Whether the user may add a source for others: administrators and people on call, unless they are external."""
    return not person.is_external and bool(get_permissions(person) & {"manage_catalog", "redrive_letters"})


def select_teams_for_sources(person: Person) -> QuerySet[Team]:
    """Select the teams for which the user may add a source: their leads may, and for any team administrators and people
    on call, unless they are external.
    """
    if not may_read_brokers(person) or person.is_external:
        return Team.objects.none()
    if may_add_any_source(person):
        return Team.objects.all()
    return Team.objects.filter(pk__in=_select_memberships(person).filter(is_lead=True).values("team"))


def may_add_sources(person: Person) -> bool:
    """Whether the user may add a source for some team, even if there is no team yet."""
    if not may_read_brokers(person) or person.is_external:
        return False
    is_lead = Exists(_select_memberships(person).filter(is_lead=True))
    return Person.objects.filter(is_lead | person.has_any("manage_catalog", "redrive_letters"), pk=person.pk).exists()


def may_look(person: Person, owner: Integration | Team) -> bool:
    """Whether the user may have a queue deliver its first messages, and put them back."""
    return may_redrive(person) or may_manage_sources(person, owner)


def may_confirm_destination(person: Person, destination: SourceDestination) -> bool:
    """Whether the user may confirm a destination that someone else set.

    Approvers, people on call and those who manage the source may, unless they are external.
    """
    if not _is_second_person(person, destination.proposed_by_id) or person.is_external:
        return False
    return has_permission(person, "approve_revision") or may_look(person, destination.source.owner)


def may_manage_checks(person: Person, integration: Integration) -> bool:
    """Whether the user may start and stop synthetic checks: whoever may configure its dead letter sources."""
    return may_manage_sources(person, integration)


def may_manage_catalog(person: Person) -> bool:
    return has_permission(person, "manage_catalog")


def may_decide_reorganisations(person: Person) -> bool:
    """Whether the user may be the second person of a reorganisation: administrators and approvers of the company."""
    if person.is_external or person.is_machine:
        return False
    return bool(get_permissions(person) & {"manage_catalog", "approve_revision"})


def may_add_system(person: Person) -> bool:
    """Whether the user may add a system to the catalog, which authors need for records that mention a new system."""
    return has_permission(person, "write_record")


def may_import_landscape(person: Person) -> bool:
    """Whether the user may create systems and integrations from a file. External users can't see which ones exist."""
    return not person.is_restricted and (may_edit(person) or may_manage_catalog(person))


def may_edit_observations(person: Person) -> bool:
    """Whether the user may match and ignore names in telemetry, which affects all teams."""
    return not person.is_restricted and (may_edit(person) or may_manage_catalog(person))


def may_comment(person: Person) -> bool:
    """Whether the user may comment in reviews: authors, approvers, and members of any team."""
    if has_permission(person, "write_record") or has_permission(person, "approve_revision"):
        return True
    return bool(person.is_active and _select_memberships(person).exists())


def list_possible_readers(integration: Integration, *, by: Person) -> list[Person]:
    """Return whom `by` can ask to read: the other people whom they see, and who may read the record and comment."""
    is_member = Q(filter_acting(), pk__in=Membership.objects.values("person"))
    comments = is_member | filter_by_permission("write_record") | filter_by_permission("approve_revision")
    with scoping.lift_limits():
        people = scoping.select_people_seen_by(by).filter(comments, is_machine=False).exclude(pk=by.pk)
        by_name = people.order_by("first_name", "last_name", "username")
        return [person for person in by_name if scoping.is_visible(integration, person)]


def may_report_results(by: Person | System, integration: Integration) -> bool:
    """Whether a user or system may report results of test scenarios: whoever may comment, and the integration's own
    systems.
    """
    if isinstance(by, Person):
        return may_comment(by)
    versions = (integration.in_force_id, integration.current_id)
    return IndexedParty.objects.filter(revision__in=versions, system_slug=by.slug).exists()


def is_owner(person: Person, integration: Integration) -> bool:
    """Whether the user answers for how it runs: its owner, a member of an owning team, or an administrator."""
    team_slugs: set[str] = set()
    for parties in load_owners([integration.pk]).values():
        team_slugs.update(party.team_slug for party in parties)
    is_member = _select_memberships(person).filter(team__slug__in=team_slugs).exists()
    is_responsible = is_member or integration.owner_id == person.pk or may_manage_catalog(person)
    return is_responsible and may_act_on(person, integration)


def may_report_alerts(person: Person) -> bool:
    """Whether the user's token may send alerts from Alertmanager."""
    return has_permission(person, "manage_catalog") or has_permission(person, "override_settings")


def may_resolve(person: Person, thread: Thread) -> bool:
    """Whether the user may resolve a thread: its creator, or an approver who isn't an author of the text."""
    if person.pk == thread.opened_by_id:
        return person.is_active and may_change(person)
    contributions = select_contributions_since_approval(thread.revision.integration).filter(person=person)
    return has_permission(person, "approve_revision") and not contributions.exists()


def may_manage_approval_rules(person: Person) -> bool:
    """Whether the user may manage approval rules. This doesn't include the right to sign."""
    return has_permission(person, "manage_catalog")


def may_issue_tokens(person: Person) -> bool:
    """Whether the user may issue service tokens. All users may issue personal tokens for themselves."""
    return has_permission(person, "manage_catalog")


def may_revoke(person: Person, token: Token) -> bool:
    """Whether the user owns the token or manages people. Having issued it gives no right over it."""
    return person.pk == token.person_id or may_manage_people(person)


def may_revise(person: Person, review: Review) -> bool:
    if person.pk == review.submitted_by_id:
        return may_change(person)
    return may_edit(person, review.integration)


def may_withdraw(person: Person, review: Review) -> bool:
    """Administrators may also withdraw a review, but only once its author has lost access."""
    if may_revise(person, review):
        return True
    return may_manage_people(person) and not may_act_on(review.submitted_by, review.integration)


def select_contributions_since_approval(integration: Integration) -> QuerySet[Contribution]:
    """Select all edits since the last approved version."""
    contributions = Contribution.objects.filter(revision__integration=integration)
    if integration.in_force is not None:
        contributions = contributions.filter(revision__number__gt=integration.in_force.number)
    return contributions


def may_read_originals(person: Person) -> bool:
    """Whether the user may read withheld text, and the earlier versions of comments."""
    return has_permission(person, "audit")
