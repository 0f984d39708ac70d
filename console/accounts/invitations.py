"""Invites several people. The page shows what it has read before anything is sent."""

from http import HTTPStatus

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.cache import never_cache

from console.accounts.invitation_forms import REACTIVATE, SKIP, InvitationForm, InviteeForm
from console.accounts.people import describe_invitation, find_mail_folder
from console.accounts.people_forms import parse_access
from console.current_user import get_user
from console.forms.common import add_form_errors
from console.requests import PageRequest
from registry.access import permissions
from registry.accounts import links, people
from registry.models import Person
from registry.models.reorganising import select_unmerged_teams
from registry.set_up import inviting

MAX_SUGGESTIONS = 500


@never_cache
def invite(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    permissions.require_people_manager(by)
    form = InvitationForm(request.POST if request.method == "POST" else None)
    # A row is only valid once the page has shown it, so the first POST only shows the rows.
    if form.is_valid() and form.rows and all(row.is_valid() for row in form.rows):
        rows = [row for row in form.rows if row.chosen_action != SKIP]
        if not rows:
            messages.info(request, "No one was invited.")
            return redirect("people")
        if any(row.has_unannounced_teams for row in rows):
            names = dict.fromkeys(name for row in rows for name in row.new_teams.values())
            messages.info(request, f"These new teams will be added when you send: {', '.join(names)}.")
        elif (new_accounts := _send(rows, parse_access(form.cleaned_data), by)) is not None:
            return confirm_invitations(request, [row.email for row in rows], new_accounts, reverse("people"))
    context = {
        "form": form,
        "has_mail_server": not find_mail_folder(),
        "has_shared_access": form.is_bound and set(form.changed_data) - {"addresses"},
        "team_names": select_unmerged_teams().values_list("name", flat=True)[:MAX_SUGGESTIONS],
    }
    has_errors = form.errors or any(row.errors for row in form.rows) or (form.question and form.question.is_error)
    status = HTTPStatus.BAD_REQUEST if has_errors else HTTPStatus.OK
    return render(request, "console/accounts/invite.html", context, status=status)


def confirm_invitations(
    request: PageRequest, emails: list[str], new_accounts: list[Person], next_url: str
) -> HttpResponse:
    """Say where the invitations went. Without a mail server, show the links of the accounts that this request created.

    Only this response has the links. That of any older account would let the inviter act in its name.
    """
    if not (new_accounts and find_mail_folder()):
        recipients = emails[0] if len(emails) == 1 else f"each of the {len(emails)} people"
        messages.success(request, describe_invitation(recipients))
        return redirect(next_url)
    new_emails = {person.email for person in new_accounts}
    context = {
        "links": [(person, links.INVITATION.build_url(person)) for person in new_accounts],
        "days": links.INVITATION.lifetime.days,
        "reactivated_emails": [email for email in emails if email not in new_emails],
        "folder": find_mail_folder(),
        "next_url": next_url,
    }
    return render(request, "console/accounts/invitation_links.html", context)


def _send(rows: list[InviteeForm], shared: people.Access, by: Person) -> list[Person] | None:
    """Return the new accounts, or None after a refusal, which is added to its row."""
    invitees = [
        inviting.Invitee(
            name=row.cleaned_data["name"],
            email=row.email,
            access=row.add_own_access(shared),
            new_teams=row.new_teams,
            platform_team=row.platform_team,
            holder=row.holder,
            reactivates_holder=row.chosen_action == REACTIVATE,
        )
        for row in rows
    ]
    try:
        return inviting.invite_all(invitees, by=by)
    except inviting.InviteeError as error:
        add_form_errors(rows[error.position], error.refusal)
        return None
