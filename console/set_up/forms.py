"""The forms of the organisation."""

import re
from typing import Any, get_args

from django import forms
from django.db.models import TextChoices

from console.accounts.sign_in_forms import NewPasswordForm
from registry.design.record.overview import Criticality
from registry.models import Organisation, ReviewMode
from registry.set_up.organisation import MAX_REVIEW_MONTHS

MODE_DESCRIPTIONS = {
    ReviewMode.ALONE: "An approver approves their own records. Each such version is marked as approved alone.",
    ReviewMode.ONE_APPROVER: "Two people sign: the author, and an approver who hasn't edited the record.",
    ReviewMode.FIVE_ROLES: "The author, a lead of each side's team, a member of a platform team and an approver sign.",
}


class NameForm(forms.Form):
    name = forms.CharField(max_length=200, required=False)


class ReviewModeForm(forms.Form):
    review_mode = forms.ChoiceField(choices=ReviewMode.choices, label="Who signs a design record")

    def list_modes(self) -> list[tuple[ReviewMode, str]]:
        return list(MODE_DESCRIPTIONS.items())


class ShortReview(TextChoices):
    """Which changes take the short review. The organisation stores the choice as two flags."""

    NEVER = "never", "Never"
    WORDING = "wording", "For wording, such as the purpose"
    DESCRIPTIVE = "descriptive", "For wording and descriptive fields, such as a contact"

    @classmethod
    def of(cls, organisation: Organisation) -> ShortReview:
        if organisation.has_descriptive_rule:
            return cls.DESCRIPTIVE
        return cls.WORDING if organisation.has_wording_rule else cls.NEVER

    @property
    def flags(self) -> dict[str, bool]:
        return {"has_wording_rule": self != ShortReview.NEVER, "has_descriptive_rule": self == ShortReview.DESCRIPTIVE}


class RulesForm(forms.Form):
    """How much a small change, a first record and a new value of an enum need."""

    short_review = forms.ChoiceField(
        choices=ShortReview.choices, widget=forms.RadioSelect, label="Short review, by the author and one approver"
    )
    requires_completeness = forms.BooleanField(
        required=False,
        label="Records must be complete",
        help_text="A blank is then an error or a warning, depending on criticality. Warnings need a justification, "
        "even if you work alone.",
    )
    requires_details = forms.BooleanField(
        required=False,
        label="A complete record also has details beyond the template",
        help_text="Such as availability, support hours and the expected load.",
    )
    allows_open_details = forms.BooleanField(
        required=False,
        label="Details that an author doesn't know may stay blank",
        help_text="Such as how an error is handled. Not if records must be complete.",
    )
    requires_second_person = forms.BooleanField(
        required=False,
        label="Overrides and retiring need a second person, even if you work alone",
        help_text="They review each ended override, and approve retiring a critical integration.",
    )
    has_open_enums = forms.BooleanField(
        required=False,
        label="Adding a possible value to a response is harmless",
        help_text="Such as a new order status. Consumers then have to accept values that they don't know.",
    )


class ReviewPeriodsForm(forms.Form):
    """The months between two checks of an approved design, by criticality."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        for criticality in get_args(Criticality):
            self.fields[criticality] = forms.IntegerField(min_value=1, max_value=MAX_REVIEW_MONTHS, required=False)


class SetUpForm(ReviewModeForm):
    """What an empty registry needs to know."""

    name = forms.CharField(max_length=200, label="Organisation", required=False)
    own_name = forms.CharField(max_length=150, label="Your full name", help_text="Shown on your signatures.")
    email = forms.EmailField(label="Your e-mail address", required=False, help_text="For mail about reviews.")
    environments = forms.CharField(
        max_length=1_000,
        initial="Staging, Production",
        help_text="Where your services run, with commas. Put production last.",
    )

    def clean_environments(self) -> list[str]:
        return [name for name in re.split(r"[,;]", self.cleaned_data["environments"]) if name.strip()]


class FirstAccountForm(SetUpForm):
    """The first account's password comes with the set-up. It is typed once, and can be shown."""

    new_password = NewPasswordForm.base_fields["new_password"]
