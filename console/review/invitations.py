"""The form that invites a missing reviewer."""

import re
from functools import partial
from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import redirect
from django.urls import reverse

from console.accounts.invitations import confirm_invitations
from console.accounts.people_forms import ProfileForm
from console.current_user import get_user
from console.forms import form_pages
from console.forms.form_pages import FormData, Link
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.design.record.base import SLUG_PATTERN
from registry.models import Revision
from registry.review import invitations
from registry.review.invitations import Position

RETURN_PAGES: dict[str, str] = {Revision.State.IN_REVIEW: "review", Revision.State.DRAFT: "submit"}


class ReviewerForm(ProfileForm):
    username = forms.CharField(max_length=150, required=False, help_text="Defaults to the e-mail address.")

    def __init__(self, *args: Any, positions: list[Position], **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.fields["position"] = forms.ChoiceField(
            label="Signs as",
            choices=[("", "Choose a role"), *((position.key, position.label) for position in positions)],
            help_text="They keep this role, also for other integrations.",
        )


def invite(request: PageRequest, slug: str) -> HttpResponse:
    """`?role=` and `?team=` choose the position beforehand."""
    by, integration = get_user(request), subject.find(slug)
    permissions.require_people_manager(by)
    teams = [team for team in request.GET.getlist("team") if re.fullmatch(SLUG_PATTERN, team)]
    positions = invitations.list_positions(integration, other_teams=teams)
    return_url = reverse(RETURN_PAGES.get(subject.get_revision(integration, "").state, "live"), args=[slug])
    if not positions:
        messages.info(request, "An invitation can't provide any of the missing signatures.")
        return redirect(return_url)

    def submit(cleaned: FormData) -> HttpResponse:
        position = next(position for position in positions if position.key == cleaned["position"])
        email = cleaned["email"]
        username = cleaned["username"] or email
        person = invitations.invite(position, username=username, name=cleaned["name"], email=email, by=by)
        return confirm_invitations(request, [email], [person], return_url)

    initial = {"position": _choose_position(positions, request.GET.get("role", ""), teams)}
    context = {
        "title": "Invite a reviewer",
        "lead": "They get a link to set up their account, and find the review in their inbox.",
        "button": "Send invitation",
        "crumb": Link(integration.name, return_url),
        "links": [Link("They already have an account", reverse("people"))],
    }
    form = partial(ReviewerForm, positions=positions, initial=initial)
    return form_pages.handle(request, form_pages.TEMPLATE, form, submit, lambda: context)


def _choose_position(positions: list[Position], role: str, teams: list[str]) -> str:
    if len(positions) == 1:
        return positions[0].key
    for position in positions:
        if position.role == role and (not teams or (position.team and position.team.slug in teams)):
            return position.key
    return ""
