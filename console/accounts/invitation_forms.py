"""The form that invites several people. It gets a row for each pasted address.

An addressee is what was pasted about one person. A holder is an existing account with the same address.
"""

import hashlib
import re
from collections import Counter
from collections.abc import Mapping
from functools import cached_property
from typing import Any

from django import forms
from django.core.validators import EmailValidator
from django.db.models import F, Q, Value
from django.db.models.functions import Lower

from console.accounts.people_forms import AccessForm, list_role_choices
from registry.accounts.people import Access
from registry.document.pasted import addresses
from registry.document.pasted.addresses import Addressee
from registry.document.pasted.tables import Question, UnclearTable
from registry.models import Person, Team
from registry.models.reorganising import select_unmerged_teams
from registry.set_up import organisation
from registry.support.names import derive_slug

MAX_PEOPLE = 100
CREATE, REACTIVATE, SKIP = "create", "reactivate", "skip"
_LEAD = re.compile("(?:team )?lead", re.IGNORECASE)


class InviteeForm(forms.Form):
    """The row of one address. It stays unbound until it was shown once, so nobody is invited unseen."""

    use_required_attribute = False
    action = forms.ChoiceField(widget=forms.RadioSelect)
    name = forms.CharField(label="Full name", max_length=150)
    teams = forms.CharField(required=False, max_length=2_000, widget=forms.TextInput({"list": "team-names"}))
    role = forms.ChoiceField(required=False)
    is_lead = forms.BooleanField(label="Leads these teams", required=False)
    is_platform = forms.BooleanField(
        label="This is the platform team", required=False, help_text="All its members sign for the platform."
    )

    def __init__(self, parent: InvitationForm, addressee: Addressee, holder: Person | None) -> None:
        # A row is shown anew if it is read differently, or its account has been created, deactivated or reactivated.
        state = f"{addressee} {holder and (holder.pk, holder.is_active)}"
        prefix = f"row-{hashlib.sha256(state.encode()).hexdigest()[:12]}"
        name = addressee.name or (holder.name if holder else _suggest_name(addressee.email))
        posted = parent.data if f"{prefix}-name" in parent.data else None
        super().__init__(posted, prefix=prefix, initial={"name": name, "teams": ", ".join(addressee.teams)})
        self.email, self.holder, self.team_slugs = addressee.email, holder, parent.team_slugs
        self.new_teams: dict[str, str] = {}
        self.fields["role"] = forms.ChoiceField(choices=[("", "None"), *parent.role_choices], required=False)
        self.initial["role"] = parent.find_role(addressee.role)
        self.initial["is_lead"] = bool(_LEAD.fullmatch(addressee.role))
        if addressee.role and not (self.initial["role"] or self.initial["is_lead"]):
            self.fields["role"].help_text = f"“{addressee.role[:60]}” is not a role here."
        if holder:
            self.fields["action"] = _build_action_field(holder)
            if holder.is_external:
                self.fields["is_external"] = forms.BooleanField(label="External", required=False, initial=True)
        else:
            del self.fields["action"]
        if not (parent.needs_platform_team or self["is_platform"].value()):
            del self.fields["is_platform"]
        self._announce_new_teams()

    @property
    def platform_team(self) -> str:
        if not self.cleaned_data.get("is_platform"):
            return ""
        [slug] = self._find_team_slugs()
        return slug

    @property
    def chosen_action(self) -> str:
        return str(self.cleaned_data.get("action", CREATE))

    @property
    def new_team_names(self) -> str:
        return ", ".join(self.new_teams.values())

    @property
    def has_unannounced_teams(self) -> bool:
        """Whether the row would add teams that the sent page didn't name as new.

        A name may be misspelt, so no team is added before the page has said so.
        """
        return self.new_team_names not in ("", self.data.get(self.add_prefix("announced_teams")))

    def clean(self) -> None:
        if self.chosen_action == SKIP:
            return
        if "" in self.new_teams or Team.objects.filter(slug__in=self.new_teams).exists():
            self.add_error("teams", "A new team can't have this name. Choose a team from the list.")
        if self.cleaned_data["is_lead"] and not self._list_team_names():
            self.add_error("teams", "Name the team that they lead.")
        if self.cleaned_data.get("is_platform") and len(self._find_team_slugs()) != 1:
            self.add_error("teams", "Name exactly one team to make it the platform team.")

    def add_own_access(self, shared: Access) -> Access:
        teams = self._find_team_slugs()
        leads = shared.leads | teams if self.cleaned_data["is_lead"] else shared.leads
        roles = shared.roles | ({self.cleaned_data["role"]} - {""})
        is_external = shared.is_external or self.cleaned_data.get("is_external", False)
        return Access(roles, shared.teams | teams, leads, is_external)

    def _find_team_slugs(self) -> frozenset[str]:
        return frozenset(self.team_slugs.get(name.lower()) or derive_slug(name) for name in self._list_team_names())

    def _list_team_names(self) -> list[str]:
        text = (self["teams"].value() or "").strip()
        names = [text] if text.lower() in self.team_slugs else re.split("[,;]", text)
        return [name.strip() for name in names if name.strip()]

    def _announce_new_teams(self) -> None:
        for name in self._list_team_names():
            if name.lower() not in self.team_slugs:
                self.new_teams[derive_slug(name)] = name
        if self.new_teams:
            self["teams"].help_text = f"Will be added as new: {self.new_team_names}."


class InvitationForm(AccessForm):
    """The roles and teams of this form apply to all invitees. Each row can add its own."""

    addresses = forms.CharField(
        label="E-mail addresses",
        max_length=30_000,
        strip=False,
        help_text="Type them, or paste them from an e-mail or a spreadsheet with names, teams and roles.",
        widget=forms.Textarea(
            {"rows": 4, "spellcheck": "false", "placeholder": "e.g. Ann Archer <ann@example.com>; bob@example.com"}
        ),
    )

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.rows: list[InviteeForm] = []
        self.question: Question | None = None

    @cached_property
    def team_names(self) -> Mapping[str, str]:
        """The teams that the form mentions, by slug."""
        typed = " ".join(self.data[name] for name in self.data if name.endswith(("addresses", "-teams")))
        teams = select_unmerged_teams().alias(typed=Value(typed.replace("\x00", "")))
        mentioned = teams.filter(Q(typed__icontains=F("name")) | Q(typed__icontains=F("slug")))
        return dict(mentioned.values_list("slug", "name"))

    @cached_property
    def team_slugs(self) -> Mapping[str, str]:
        """The slug of each team, keyed by its slug and by its lower-case name. Ambiguous names are left out."""
        counts = Counter(name.lower() for name in self.team_names.values())
        by_name = {name.lower(): slug for slug, name in self.team_names.items() if counts[name.lower()] == 1}
        return by_name | {slug: slug for slug in self.team_names}

    @cached_property
    def needs_platform_team(self) -> bool:
        return organisation.needs_platform_team()

    @cached_property
    def role_choices(self) -> list[tuple[str, str]]:
        return [(role, label.partition(":")[0]) for role, label in list_role_choices()]

    def find_role(self, pasted: str) -> str:
        """Return the role with this name or label, or ""."""
        return next((role for role, label in self.role_choices if pasted.lower() in (role.lower(), label.lower())), "")

    def clean(self) -> None:
        if "addresses" not in self.cleaned_data:
            return
        try:
            pasted = addresses.parse(self.cleaned_data["addresses"], self.data)
        except UnclearTable as unclear:
            self.question = unclear.question
            return
        self.question = pasted.question
        emails = list(filter(_is_address, pasted.by_email))
        if unread := [*pasted.stray_texts, *(email for email in pasted.by_email if email not in emails)]:
            self.add_error("addresses", f"Not an e-mail address: {'; '.join(unread)}. Correct or remove it.")
        elif not 0 < len(emails) <= MAX_PEOPLE:
            self.add_error("addresses", f"Enter 1 to {MAX_PEOPLE} addresses.")
        if len(emails) <= MAX_PEOPLE:
            accounts = Person.objects.alias(address=Lower("email")).filter(address__in=emails, is_machine=False)
            holders = {person.email.lower(): person for person in accounts.order_by("is_active", "-pk")}
            self.rows = [InviteeForm(self, pasted.by_email[email], holders.get(email)) for email in emails]


def _build_action_field(holder: Person) -> forms.Field:
    choices = [(SKIP, "Leave them out"), (CREATE, "Create a second account")]
    account = f"{holder.name} ({holder.username})"
    if holder.is_active:
        label = f"{account} already has this address."
        return forms.ChoiceField(label=label, choices=choices, initial=SKIP, widget=forms.RadioSelect)
    return forms.ChoiceField(
        label=f"{account} has this address, and is deactivated.",
        help_text="A reactivated account keeps its name and history. It gets only the roles and teams chosen here.",
        choices=[(REACTIVATE, "Reactivate and invite"), *choices],
        error_messages={"required": "Choose what happens to this account."},
        widget=forms.RadioSelect,
    )


def _is_address(text: str) -> bool:
    try:
        EmailValidator()(text)
    except forms.ValidationError:
        return False
    return True


def _suggest_name(email: str) -> str:
    return " ".join(re.split(r"[._]", email.rpartition("@")[0])).title()
