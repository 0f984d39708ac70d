"""Refuses what a user may not do. Each refusal says who may, and whom to ask."""

from registry.models import (
    DeadLetter,
    Integration,
    Override,
    Person,
    RedriveJob,
    Review,
    SourceDestination,
    System,
    Team,
    Thread,
    Token,
)
from registry.support.errors import NotAllowed

from . import rights, signing


def require_changer(by: Person) -> None:
    if not rights.may_change(by):
        raise NotAllowed("Auditors can read everything, but can't change anything.", "Ask the team that owns it.")


def require_writing_token(token: Token) -> None:
    if token.is_read_only:
        raise NotAllowed("This token can only read.", "Issue a token that can read and write on your account page.")


def require_access_editor(by: Person) -> None:
    if not rights.may_manage_catalog(by):
        raise NotAllowed("Only administrators can change the access mode.", "Ask an administrator.")


def require_organisation_editor(by: Person) -> None:
    if not rights.may_manage_catalog(by):
        raise NotAllowed("Only administrators can change the organisation.", "Ask an administrator.")


def require_log_reader(by: Person) -> None:
    if not rights.may_read_audit_log(by):
        raise NotAllowed("External users can't read the audit log.", "See the history of an integration instead.")


def require_broker_reader(by: Person) -> None:
    if not rights.may_read_brokers(by):
        raise NotAllowed("External users can't see brokers.", "Ask an administrator.")


def _refuse_other_architect(by: Person) -> None:
    if rights.may_edit(by):
        raise NotAllowed(
            "This integration belongs to other teams.",
            "Ask one of its architects, or ask an administrator to add you to one of its teams.",
        )


def require_writer(by: Person, integration: Integration) -> None:
    if not rights.may_edit(by, integration):
        _refuse_other_architect(by)
        raise NotAllowed(
            "Only architects can edit design records.", "Ask an architect, or ask an administrator to make you one."
        )


def require_creator(by: Person) -> None:
    if not rights.may_edit(by):
        raise NotAllowed(
            "Only architects can create integrations.", "Ask an architect, or ask an administrator to make you one."
        )


def require_people_reader(by: Person) -> None:
    if not rights.may_read_people(by):
        raise NotAllowed("Only administrators and auditors can list people.", "Ask an administrator.")


def require_people_manager(by: Person) -> None:
    if not rights.may_manage_catalog(by):
        raise NotAllowed("Only administrators can manage people.", "Ask an administrator.")


def require_importer(by: Person) -> None:
    if not rights.may_edit(by):
        raise NotAllowed(
            "Only architects can import files.", "Ask an architect, or ask an administrator to make you one."
        )


def require_landscape_importer(by: Person) -> None:
    if not rights.may_import_landscape(by):
        raise NotAllowed("Only internal architects and administrators can import a landscape.", "Ask one of them.")


def require_labeler(by: Person) -> None:
    if not rights.may_edit(by):
        raise NotAllowed(
            "Only architects can change tags and owners.", "Ask an architect, or ask an administrator to make you one."
        )


def require_state_changer(by: Person, integration: Integration) -> None:
    if not rights.may_edit(by, integration):
        _refuse_other_architect(by)
        raise NotAllowed("Only architects can change the state of an integration.", "Ask an architect.")


def require_proposal_answerer(by: Person, integration: Integration) -> None:
    if not rights.may_edit(by, integration):
        _refuse_other_architect(by)
        raise NotAllowed("Only architects can accept or decline a proposed value.", "Ask the author.")


def require_commenter(by: Person) -> None:
    if not rights.may_comment(by):
        raise NotAllowed("Only team members, architects and approvers can comment here.", "Ask one of them.")


def require_change_requester(by: Person, review: Review) -> None:
    if not signing.may_request_changes(by, review):
        raise NotAllowed("Only reviewers can request changes.", "Tell one of the reviewers.")


def require_withdrawer(by: Person, review: Review) -> None:
    if not rights.may_withdraw(by, review):
        raise NotAllowed("Only the submitter or an architect can withdraw a review.", "Request changes instead.")


def require_review_editor(by: Person, review: Review) -> None:
    if not rights.may_withdraw(by, review):
        raise NotAllowed("Only the submitter or an architect can change a version under review.", "Propose a value.")


def require_approval_rule_editor(by: Person) -> None:
    if not rights.may_manage_approval_rules(by):
        raise NotAllowed("Only administrators can change approval rules.", "Ask an administrator.")


def require_house_rule_editor(by: Person) -> None:
    if not rights.may_manage_catalog(by):
        raise NotAllowed("Only administrators can change house rules.", "Ask an administrator.")


def require_file_applier(by: Person) -> None:
    if not (rights.may_edit(by) or rights.may_manage_catalog(by)):
        raise NotAllowed("Only architects and administrators can apply files.", "Use a token of one of them.")


def require_review_restarter(by: Person) -> None:
    if not rights.may_manage_approval_rules(by):
        raise NotAllowed("Only administrators can restart a review.", "Ask an administrator.")


def require_retirement_approver(by: Person, integration: Integration) -> None:
    if not rights.may_agree_to_retire(by, integration):
        raise NotAllowed("Only an approver who did not request it can approve it.", "Ask another approver.")


def require_releaser(by: Person) -> None:
    if not rights.may_release(by):
        raise NotAllowed("Only approvers can publish releases.", "Ask an approver.")


def require_schedule_canceller(by: Person) -> None:
    if not rights.may_release(by):
        raise NotAllowed("Only approvers can cancel a scheduled release.", "Ask an approver.")


def require_overrider(by: Person) -> None:
    if not rights.may_override(by):
        raise NotAllowed("Only people on call can override live settings.", "Ask the person on call.")


def require_rollout_stopper(by: Person) -> None:
    if not rights.may_stop_rollout(by):
        raise NotAllowed("Only people on call and approvers can roll back a rollout.", "Ask the person on call.")


def require_override_ender(by: Person) -> None:
    if not rights.may_end_override(by):
        raise NotAllowed("Only people on call and approvers can end an override.", "Ask the person on call.")


def require_override_reviewer(by: Person, override: Override) -> None:
    if not rights.may_review_override(by, override):
        raise NotAllowed("Someone else on call or an approver has to review an override.", "Ask one of them.")


def require_message_reader(by: Person, letter: DeadLetter) -> None:
    if not rights.may_read(by):
        raise NotAllowed("Your account is disabled.", "Ask an administrator.")
    if getattr(letter, "checked_reader_id", None) == by.pk:
        return
    if not rights.may_read_messages(by, letter.source_id):
        raise NotAllowed("Only this integration's teams and people on call can read its messages.", "Ask one of them.")


def require_letter_editor(by: Person) -> None:
    if not rights.may_redrive(by):
        raise NotAllowed("Only people on call can change dead letters.", "Ask the person on call.")


def require_revealer(by: Person) -> None:
    if not rights.may_reveal(by):
        raise NotAllowed("You don't have permission to see hidden values.", "Ask the person on call.")


def require_redriver(by: Person) -> None:
    if not rights.may_redrive(by):
        raise NotAllowed("Only people on call can redrive dead letters.", "Ask the person on call.")


def require_redrive_controller(by: Person) -> None:
    if not rights.may_redrive(by):
        raise NotAllowed("Only people on call can pause and resume redrives.", "Ask the person on call.")


def require_redrive_approver(by: Person, job: RedriveJob) -> None:
    if not rights.may_approve_redrive(by, job):
        raise NotAllowed(
            "Someone else on call or an approver has to approve a redrive.", f"{job.requested_by.name} requested it."
        )


def require_restore_confirmer(by: Person) -> None:
    if not rights.may_release(by):
        raise NotAllowed("Only an approver can confirm that.", "Ask an approver.")


def require_broker_editor(by: Person) -> None:
    if not rights.may_manage_catalog(by):
        raise NotAllowed("Only administrators can add and change brokers.", "Ask an administrator.")


def require_telemetry_editor(by: Person) -> None:
    if not rights.may_manage_catalog(by):
        raise NotAllowed("Only administrators can connect telemetry.", "Ask an administrator.")


def require_observation_editor(by: Person) -> None:
    if not rights.may_edit_observations(by):
        raise NotAllowed(
            "Only internal architects and administrators can decide about observed calls.", "Ask one of them."
        )


def require_catalog_editor(by: Person) -> None:
    if not rights.may_manage_catalog(by):
        raise NotAllowed("Only administrators can change teams, systems and environments.", "Ask an administrator.")


def require_system_adder(by: Person) -> None:
    if not rights.may_add_system(by):
        raise NotAllowed("Only architects and administrators can add systems.", "Ask one of them.")


def require_webhook_editor(by: Person) -> None:
    if not rights.may_manage_catalog(by):
        raise NotAllowed("Only administrators can change webhooks.", "Ask an administrator.")


def require_token_issuer(by: Person) -> None:
    require_changer(by)
    if not rights.may_issue_tokens(by):
        raise NotAllowed("Only administrators can issue service tokens.", "Ask an administrator.")


def require_token_reader(by: Person) -> None:
    if not rights.may_issue_tokens(by):
        raise NotAllowed("Only administrators can list the tokens of services and machines.", "Ask an administrator.")


def require_token_revoker(by: Person, token: Token) -> None:
    if token.person_id != by.pk:
        require_changer(by)
    if not rights.may_revoke(by, token):
        raise NotAllowed("Only the owner or an administrator can revoke a token.", "Ask an administrator.")


def require_alert_reporter(by: Person) -> None:
    if not rights.may_report_alerts(by):
        raise NotAllowed("Only administrators and people on call can report alerts.", "Use a token of one of them.")


def require_redrive_canceller(by: Person, job: RedriveJob) -> None:
    if not (rights.may_redrive(by) or rights.may_approve_redrive(by, job)):
        raise NotAllowed("Only people on call and approvers can cancel a redrive.", "Ask the person on call.")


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
        raise NotAllowed("Only leads, administrators and people on call can look into a queue.", "Ask one of them.")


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


def require_result_reporter(by: Person | System, integration: Integration) -> None:
    if not rights.may_report_results(by, integration):
        raise NotAllowed(
            "Only team members, architects, approvers and the integration's systems can report test results.",
            "Ask one of them.",
        )
