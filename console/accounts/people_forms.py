"""The forms with which administrators invite users and set their access."""

import re
from typing import Any

from django import forms
from django.contrib.auth.models import Group
from django.urls import reverse
from django.utils.html import format_html
from django.utils.text import capfirst

from registry.accounts.people import Access, get_access
from registry.models import Person, Team
from registry.models.reorganising import select_unmerged_teams

MAX_CHECKBOXES = 60
ROLES = {
    "administrators": "Administrator: manages people, the catalog and service tokens",
    "approvers": "Approver: approves, releases and rolls back",
    "architects": "Architect: writes the design records of their teams",
    "auditors": "Auditor: reads everything and changes nothing",
    "lead-architects": "Lead architect: writes all design records",
    "on-call": "On call: overrides settings and redrives dead letters",
}


class TeamNamesField(forms.CharField):
    """Teams by their slugs, if there are too many for checkboxes."""

    def prepare_value(self, value: Any) -> Any:
        return ", ".join(value) if isinstance(value, list) else value

    def clean(self, value: Any) -> list[str]:
        names = re.findall(r"[^,\s]+", super().clean(value).lower())
        if unknown := set(names) - set(Team.objects.filter(slug__in=names).values_list("slug", flat=True)):
            raise forms.ValidationError(f"Unknown teams: {', '.join(sorted(unknown))}.")
        return names


class AccessForm(forms.Form):
    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.fields["roles"] = _build_checkboxes("Roles", list_role_choices())
        teams = list(select_unmerged_teams().values_list("slug", "name")[: MAX_CHECKBOXES + 1])
        for name, label in (("teams", "Member of"), ("leads", "Lead of")):
            if len(teams) > MAX_CHECKBOXES:
                self.fields[name] = TeamNamesField(label=label, required=False, help_text="Short names, with commas.")
            elif teams:
                self.fields[name] = _build_checkboxes(label, teams)
        self.fields["is_external"] = forms.BooleanField(
            label="External", required=False, help_text="Sees only the integrations of their own teams."
        )


class ProfileForm(forms.Form):
    name = forms.CharField(label="Full name", max_length=150, help_text="Shown on signatures.")
    email = forms.EmailField(label="E-mail address", max_length=254)
    shares_email = forms.BooleanField(
        required=False,
        widget=forms.HiddenInput,
        label="Invite with this address anyway",
        help_text="Accounts that share an address can only sign in with their usernames.",
    )

    def clean(self) -> None:
        email = self.cleaned_data.get("email", "")
        holder = Person.objects.filter(email__iexact=email).order_by("-is_active", "pk").first() if email else None
        if holder is None or email.lower() == self.initial.get("email", "").lower():
            return
        self.fields["shares_email"].widget = forms.CheckboxInput()
        if not self.cleaned_data["shares_email"]:
            account = holder.username if holder.is_active else f"{holder.username}, deactivated"
            self.add_error("email", f"{holder.name} ({account}) already has this address.")
            if not holder.is_active:
                url = reverse("person", args=[holder.pk])
                self.add_error("email", format_html('<a href="{}">Reactivate that account</a> instead.', url))


class InvitedPersonForm(ProfileForm, AccessForm):
    pass


def list_role_choices() -> list[tuple[str, str]]:
    roles = Group.objects.order_by("name").values_list("name", flat=True)
    return [(role, ROLES.get(role) or str(capfirst(role))) for role in roles]


def parse_access(cleaned: dict[str, Any]) -> Access:
    roles, teams, leads = (frozenset(cleaned.get(name, ())) for name in ("roles", "teams", "leads"))
    return Access(roles, teams, leads, cleaned["is_external"])


def build_initial(person: Person) -> dict[str, Any]:
    access = get_access(person)
    return {"name": person.name, "email": person.email, "roles": sorted(access.roles), **access.to_event_data()}


def _build_checkboxes(label: str, choices: list[tuple[str, str]]) -> forms.Field:
    return forms.MultipleChoiceField(label=label, choices=choices, required=False, widget=forms.CheckboxSelectMultiple)
