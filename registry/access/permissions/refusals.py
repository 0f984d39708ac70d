"""Refuses what a user may not do. Each refusal says who may, and whom to ask."""

from collections.abc import Callable

from registry.models import (
    DeadLetter,
    Integration,
    Override,
    Person,
    RedriveJob,
    Review,
    ScheduledRelease,
    SourceDestination,
    System,
    Team,
    Thread,
    Token,
)
from registry.support.errors import NotAllowed

from . import rights, signing

ASK_ADMINISTRATOR = "Ask an administrator."
ASK_ARCHITECT = "Ask an architect, or ask an administrator to make you one."
ASK_ON_CALL = "Ask the person on call."


def _require(has_right: Callable[[Person], bool], message: str, fix: str) -> Callable[..., None]:
    """Return a check for a right that only depends on the user."""

    def check(by: Person) -> None:
        if not has_right(by):
            raise NotAllowed(message, fix)

    return check


require_system_adder = _require(
    rights.may_add_system, "Only architects and administrators can add systems.", "Ask one of them."
)
require_changer = _require(
    rights.may_change, "Auditors can read everything, but can't change anything.", "Ask the team that owns it."
)
require_withholder = _require(rights.may_manage_catalog, "Only administrators can withhold text.", ASK_ADMINISTRATOR)
require_original_reader = _require(rights.may_read_originals, "Only auditors can read the original.", "Ask an auditor.")
require_commenter = _require(
    rights.may_comment, "Only team members, architects and approvers can comment here.", "Ask one of them."
)
require_creator = _require(rights.may_edit, "Only architects can create integrations.", ASK_ARCHITECT)
require_importer = _require(rights.may_edit, "Only architects can import files.", ASK_ARCHITECT)
require_labeler = _require(rights.may_edit, "Only architects can change tags, owners and what runs.", ASK_ARCHITECT)
require_observation_editor = _require(
    rights.may_edit_observations,
    "Only internal architects and administrators can decide about observed calls.",
    "Ask one of them.",
)
require_override_ender = _require(
    rights.may_end_override, "Only people on call and approvers can end an override.", ASK_ON_CALL
)
require_landscape_importer = _require(
    rights.may_import_landscape,
    "Only internal architects and administrators can import a landscape.",
    "Ask one of them.",
)
require_token_reader = _require(
    rights.may_read_people, "Only administrators and auditors can list tokens.", ASK_ADMINISTRATOR
)
require_approval_rule_editor = _require(
    rights.may_manage_approval_rules, "Only administrators can change approval rules.", ASK_ADMINISTRATOR
)
require_reorganisation_decider = _require(
    rights.may_decide_reorganisations, "Only administrators and approvers decide on reorganisations.", ASK_ADMINISTRATOR
)
require_review_restarter = _require(
    rights.may_manage_approval_rules, "Only administrators can restart a review.", ASK_ADMINISTRATOR
)
require_access_editor = _require(
    rights.may_manage_catalog, "Only administrators can change the access mode.", ASK_ADMINISTRATOR
)
require_organisation_editor = _require(
    rights.may_manage_catalog, "Only administrators can change the organisation.", ASK_ADMINISTRATOR
)
require_people_manager = _require(rights.may_manage_people, "Only administrators can manage people.", ASK_ADMINISTRATOR)
require_superuser = _require(rights.is_superuser, "Only a superuser can do this.", "Ask a superuser.")
require_house_rule_editor = _require(
    rights.may_manage_catalog, "Only administrators can change house rules.", ASK_ADMINISTRATOR
)
require_broker_editor = _require(
    rights.may_manage_catalog, "Only administrators can add and change brokers.", ASK_ADMINISTRATOR
)
require_telemetry_editor = _require(
    rights.may_manage_catalog, "Only administrators can connect telemetry.", ASK_ADMINISTRATOR
)
require_catalog_editor = _require(
    rights.may_manage_catalog, "Only administrators can change teams, systems and environments.", ASK_ADMINISTRATOR
)
require_webhook_editor = _require(
    rights.may_manage_catalog, "Only administrators can change webhooks.", ASK_ADMINISTRATOR
)
require_self_check_reader = _require(
    rights.may_manage_catalog, "Only administrators can see the self-check.", ASK_ADMINISTRATOR
)
require_overrider = _require(rights.may_override, "Only people on call can override live settings.", ASK_ON_CALL)
require_log_reader = _require(
    rights.may_read_audit_log, "External users can't read the audit log.", "See the history of an integration instead."
)
require_broker_reader = _require(rights.may_read_brokers, "External users can't see brokers.", ASK_ADMINISTRATOR)
require_people_reader = _require(
    rights.may_read_people, "Only administrators and auditors can list people.", ASK_ADMINISTRATOR
)
require_letter_editor = _require(rights.may_redrive, "Only people on call can change dead letters.", ASK_ON_CALL)
require_redriver = _require(rights.may_redrive, "Only people on call can redrive dead letters.", ASK_ON_CALL)
require_redrive_controller = _require(
    rights.may_redrive, "Only people on call can pause and resume redrives.", ASK_ON_CALL
)
require_releaser = _require(rights.may_release, "Only approvers can publish releases.", "Ask an approver.")
require_restore_confirmer = _require(rights.may_release, "Only an approver can confirm that.", "Ask an approver.")
require_alert_reporter = _require(
    rights.may_report_alerts, "Only administrators and people on call can report alerts.", "Use a token of one of them."
)
require_alert_handler = _require(rights.may_override, "Only people on call can test and close alerts.", ASK_ON_CALL)
require_revealer = _require(rights.may_reveal, "You don't have permission to see hidden values.", ASK_ON_CALL)
require_rollout_stopper = _require(
    rights.may_stop_rollout, "Only people on call and approvers can roll back a rollout.", ASK_ON_CALL
)


def require_writing_token(token: Token) -> None:
    if token.is_read_only:
        raise NotAllowed("This token can only read.", "Issue a token that can read and write on your account page.")


def _refuse_other_architect(by: Person) -> None:
    """Raise if the user is an architect, who then lacks the right only for this integration."""
    if rights.may_edit(by):
        raise NotAllowed(
            "This integration belongs to other teams.",
            "Ask one of its architects, or ask an administrator to add you to one of its teams.",
        )


def require_writer(by: Person, integration: Integration) -> None:
    if not rights.may_edit(by, integration):
        _refuse_other_architect(by)
        raise NotAllowed("Only architects can edit design records.", ASK_ARCHITECT)


def require_change_set_author(by: Person) -> None:
    if not rights.may_edit(by):
        raise NotAllowed("Only architects can start a change set.", ASK_ARCHITECT)


def require_state_changer(by: Person, integration: Integration) -> None:
    if not rights.may_edit(by, integration):
        _refuse_other_architect(by)
        raise NotAllowed("Only architects can change the state of an integration.", "Ask an architect.")


def require_proposal_answerer(by: Person, integration: Integration) -> None:
    if not rights.may_edit(by, integration):
        _refuse_other_architect(by)
        raise NotAllowed("Only architects can accept or decline a proposed value.", "Ask the author.")


def require_change_requester(by: Person, review: Review) -> None:
    if not signing.may_request_changes(by, review):
        raise NotAllowed("Only reviewers can request changes.", "Tell one of the reviewers.")


def require_review_approver(by: Person, review: Review) -> None:
    if not signing.is_review_approver(by, review, signing.list_role_offers(by, review)):
        raise NotAllowed("Only an approver of this review can ask for all signatures.", "Tell one in a comment.")


def require_withdrawer(by: Person, review: Review) -> None:
    if not rights.may_withdraw(by, review):
        raise NotAllowed("Only the submitter or an architect can withdraw a review.", "Request changes instead.")


def require_review_editor(by: Person, review: Review) -> None:
    if not rights.may_revise(by, review):
        raise NotAllowed("Only the submitter or an architect can change a version under review.", "Propose a value.")


def require_due_date_changer(by: Person, review: Review) -> None:
    if not rights.may_revise(by, review):
        raise NotAllowed("Only the submitter or an architect can change the due date.", "Ask the author.")


def require_file_applier(by: Person) -> None:
    if not (rights.may_edit(by) or rights.may_manage_catalog(by)):
        raise NotAllowed("Only architects and administrators can apply files.", "Use a token of one of them.")


def require_retirement_approver(by: Person, integration: Integration) -> None:
    if not rights.may_agree_to_retire(by, integration):
        raise NotAllowed("Only an approver who did not request it can approve it.", "Ask another approver.")


def require_override_reviewer(by: Person, override: Override) -> None:
    if not rights.may_review_override(by, override):
        raise NotAllowed("Someone else on call or an approver has to review an override.", "Ask one of them.")


def require_message_reader(by: Person, letter: DeadLetter) -> None:
    if not rights.may_read(by):
        raise NotAllowed("Your account is disabled.", ASK_ADMINISTRATOR)
    # `rights.select_readable_letters` sets this on the letters that it has already checked.
    if getattr(letter, "checked_reader_id", None) == by.pk:
        return
    if not rights.may_read_messages(by, letter.source_id):
        raise NotAllowed("Only this integration's teams and people on call can read its messages.", "Ask one of them.")


def require_redrive_approver(by: Person, job: RedriveJob) -> None:
    if not rights.may_approve_redrive(by, job):
        raise NotAllowed(
            "Someone else on call or an approver has to approve a redrive.", f"{job.requested_by.name} requested it."
        )


def require_token_issuer(by: Person) -> None:
    require_changer(by)
    if not rights.may_issue_tokens(by):
        raise NotAllowed("Only administrators can issue service tokens.", ASK_ADMINISTRATOR)


def require_token_revoker(by: Person, token: Token) -> None:
    if token.person_id != by.pk:
        require_changer(by)
    if not rights.may_revoke(by, token):
        raise NotAllowed("Only the owner or an administrator can revoke a token.", ASK_ADMINISTRATOR)


def require_redrive_canceller(by: Person, job: RedriveJob) -> None:
    if not rights.may_cancel_redrive(by, job):
        raise NotAllowed("Only people on call and approvers can cancel a redrive.", ASK_ON_CALL)


def require_schedule_canceller(by: Person, schedule: ScheduledRelease) -> None:
    if not rights.may_cancel_schedule(by, schedule):
        raise NotAllowed("Only approvers can cancel a scheduled release.", "Ask an approver.")


def require_thread_resolver(by: Person, thread: Thread) -> None:
    if not rights.may_resolve(by, thread):
        raise NotAllowed(
            f"Only {thread.opened_by.name}, who opened it, or an approver who is not the author can resolve this.",
            "Reply in the thread instead.",
        )


def require_source_keeper(by: Person, owner: Integration | Team) -> None:
    if not rights.may_manage_sources(by, owner):
        teams = owner.name if isinstance(owner, Team) else "this integration's teams"
        raise NotAllowed(
            f"Only administrators and leads of {teams} can change how its dead letters are read.", "Ask one of them."
        )


def require_source_adder(by: Person, team: Team | None = None) -> None:
    if not (rights.select_teams_for_sources(by).filter(pk=team.pk).exists() if team else rights.may_add_sources(by)):
        raise NotAllowed("Only a team's leads, administrators and people on call can add a queue.", "Ask one of them.")


def require_looker(by: Person, owner: Integration | Team) -> None:
    if not rights.may_look(by, owner):
        raise NotAllowed("Only leads, administrators and people on call can preview a queue.", "Ask one of them.")


def require_destination_confirmer(by: Person, destination: SourceDestination) -> None:
    if not rights.may_confirm_destination(by, destination):
        raise NotAllowed(
            "A second person has to confirm a destination.",
            "Ask another lead, an administrator, an approver or someone on call.",
        )


def require_any_source_keeper(by: Person) -> None:
    if not (rights.may_manage_catalog(by) or by.memberships.filter(is_lead=True).exists()):
        raise NotAllowed("Only administrators and team leads can change dead-letter sources.", "Ask one of them.")


def require_check_keeper(by: Person, integration: Integration) -> None:
    if not rights.may_manage_checks(by, integration):
        raise NotAllowed(
            "Only administrators and leads of this integration's teams can start and stop its checks.",
            "Ask one of them.",
        )


def require_test_dismisser(by: Person, integration: Integration) -> None:
    if not rights.is_owner(by, integration):
        raise NotAllowed(
            "Only this integration's teams, its owner and administrators can dismiss a failed test.", "Ask one of them."
        )


def require_file_excuser(by: Person, integration: Integration) -> None:
    if not rights.is_owner(by, integration):
        raise NotAllowed(
            "Only this integration's teams, its owner and administrators can excuse a run.", "Ask one of them."
        )


def require_result_reporter(by: Person | System, integration: Integration) -> None:
    if not rights.may_report_results(by, integration):
        raise NotAllowed(
            "Only team members, architects, approvers and the integration's systems can report test results.",
            "Ask one of them.",
        )
