"""Forms for systems, teams and environments."""

from typing import Any, cast

from django import forms
from django.db.models import Case, Max, Q, When

from console.forms.common import SLUG_HELP, SlugChoiceField
from registry.design.custom_values import KINDS, Definition
from registry.models import CustomField, Environment, Membership, Person, System, Team

CUSTOM_PREFIX = "custom_fields."
BY_NAME = ("first_name", "last_name", "username")


class SystemForm(forms.Form):
    name = forms.CharField(max_length=200)
    slug = forms.CharField(max_length=100, label="Short name", help_text=SLUG_HELP)
    description = forms.CharField(required=False, max_length=5_000, widget=forms.Textarea(attrs={"rows": 3}))
    team = SlugChoiceField(
        Team.objects.all(),
        required=False,
        empty_label="None",
        help_text="It gets the system's rights. For an external system, name the team that deals with it.",
    )
    is_external = forms.BooleanField(
        required=False,
        label="Another company runs it",
        help_text="A team is then optional. Without one, the other party's team signs for this system.",
    )
    vendor = forms.CharField(required=False, max_length=200, help_text="The company that runs it.")
    contact = forms.CharField(required=False, max_length=300, help_text="Where to get support.")
    status_page_url = forms.CharField(required=False, max_length=500, label="Status page", widget=forms.URLInput)

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        for definition in CustomField.load(CustomField.Subject.SYSTEM):
            name = CUSTOM_PREFIX + definition.slug
            self.fields[name] = _build_custom_field(definition, self.initial.get(name, ""))

    def clean(self) -> dict[str, Any]:
        names = [name for name in self.cleaned_data if name.startswith(CUSTOM_PREFIX)]
        values = {name.removeprefix(CUSTOM_PREFIX): self.cleaned_data.pop(name) for name in names}
        return self.cleaned_data | {"custom_fields": values}

    @staticmethod
    def build_initial(system: System) -> dict[str, Any]:
        names = ("name", "slug", "description", "team", "is_external", "vendor", "contact", "status_page_url")
        custom_values = {CUSTOM_PREFIX + slug: value for slug, value in system.custom_fields.items()}
        return {name: getattr(system, name) for name in names} | custom_values


def _build_custom_field(definition: Definition, stored_value: str) -> forms.Field:
    """The service validates the value."""
    choices = [("", "Not stated"), *zip(definition.choices, definition.choices, strict=True)]
    if stored_value and stored_value not in definition.choices:
        choices.append((stored_value, f"{stored_value} (no longer a choice)"))
    widgets = {
        "choice": forms.Select(choices=choices),
        "date": forms.TextInput(attrs={"type": "date"}),
    }
    return forms.CharField(
        label=definition.name,
        help_text=definition.description,
        required=definition.is_required,
        widget=widgets.get(definition.kind, forms.TextInput()),
    )


class CustomFieldForm(forms.Form):
    """A field that the organisation defines."""

    name = forms.CharField(max_length=100)
    slug = forms.CharField(required=False, max_length=30, label="Short name", help_text=SLUG_HELP)
    subject = forms.ChoiceField(choices=CustomField.Subject.choices, label="For")
    kind = forms.ChoiceField(choices=list(KINDS.items()), label="Type", help_text="It can't be changed later.")
    choices = forms.CharField(
        required=False, widget=forms.Textarea(attrs={"rows": 4}), help_text="For the type Choice: one on each line."
    )
    description = forms.CharField(required=False, max_length=300, help_text="Shown below the field.")
    is_required = forms.BooleanField(
        required=False, label="Required", help_text="Without a value, a record can't be submitted or a system saved."
    )

    def clean_choices(self) -> list[str]:
        return str(self.cleaned_data["choices"]).splitlines()

    @staticmethod
    def build_initial(field: CustomField) -> dict[str, Any]:
        names = ("name", "slug", "subject", "kind", "description", "is_required")
        return {name: getattr(field, name) for name in names} | {"choices": "\n".join(field.choices)}


class PeopleField(forms.ModelMultipleChoiceField):  # type: ignore[type-arg]  # generic for the checker only
    """Users by name, as checkboxes."""

    widget = forms.CheckboxSelectMultiple

    def __init__(self, *, help_text: str) -> None:
        super().__init__(Person.objects.none(), required=False, help_text=help_text)

    def offer(self, *, first_ids: list[int], team_ids: list[int]) -> None:
        """Deactivated people stay in their team, so that they can be reactivated or hand their work over."""
        people = Person.objects.filter(Q(is_active=True) | Q(pk__in=team_ids))
        self.queryset = people.order_by(Case(When(pk__in=first_ids, then=0), default=1), *BY_NAME)

    def label_from_instance(self, obj: Any) -> str:
        return f"{obj.name} ({obj.username})" if obj.is_active else f"{obj.name} ({obj.username}, deactivated)"


class TeamForm(forms.Form):
    """A team of the catalog and its members."""

    name = forms.CharField(max_length=200)
    slug = forms.CharField(max_length=100, label="Short name", help_text=SLUG_HELP)
    contact = forms.CharField(required=False, max_length=300, help_text="An e-mail address, a chat channel or a pager.")
    is_platform = forms.BooleanField(
        required=False, label="Platform team", help_text="Its members sign for the platform and infrastructure."
    )
    is_privacy = forms.BooleanField(
        required=False, label="Privacy team", help_text="Its members sign where an approval rule asks for privacy."
    )
    is_security = forms.BooleanField(
        required=False, label="Security team", help_text="Its members sign where an approval rule asks for security."
    )
    leads = PeopleField(help_text="Leads sign for the team.")
    members = PeopleField(help_text="Everyone in the team. A lead who is unticked above stays a member.")

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        team_ids = self.initial.get("members", [])
        for name in ("leads", "members"):
            cast(PeopleField, self.fields[name]).offer(first_ids=self.initial.get(name, []), team_ids=team_ids)

    @staticmethod
    def build_initial(team: Team) -> dict[str, Any]:
        memberships = list(Membership.objects.filter(team=team).order_by("person_id"))
        names = ("name", "slug", "contact", "is_platform", "is_privacy", "is_security")
        return {name: getattr(team, name) for name in names} | {
            "leads": [membership.person_id for membership in memberships if membership.is_lead],
            "members": [membership.person_id for membership in memberships],
        }


def _find_last_position() -> int:
    highest: int = Environment.objects.aggregate(highest=Max("position", default=-1))["highest"]
    return min(highest + 1, 1_000)


class EnvironmentForm(forms.Form):
    name = forms.CharField(max_length=200)
    slug = forms.CharField(max_length=100, label="Short name", help_text=SLUG_HELP)
    purpose = forms.CharField(required=False, max_length=300)
    position = forms.IntegerField(min_value=0, max_value=1_000, initial=_find_last_position, label="Position in lists")
    is_production = forms.BooleanField(
        required=False, label="Production", help_text="Real customers use this environment."
    )
    promoted_from = forms.ModelChoiceField(
        Environment.objects.all(),
        required=False,
        empty_label="None: approved versions are released here immediately",
        help_text="If set, versions are not released here on approval. An approver promotes them.",
    )
    second_person = forms.ChoiceField(
        choices=[("", "As usual here"), *Environment.SecondPerson.choices],
        required=False,
        label="A second person for dead letters",
        help_text="Approves redrives and discards. The number of messages doesn't apply while you work alone.",
    )
    second_person_above = forms.IntegerField(
        required=False,
        initial=100,
        label="Number of messages",
        help_text="How many one person may send in 24 hours without approval.",
    )

    @staticmethod
    def build_initial(environment: Environment) -> dict[str, Any]:
        names = ("name", "slug", "purpose", "position", "is_production", "promoted_from")
        return {name: getattr(environment, name) for name in (*names, "second_person", "second_person_above")}
