"""The form of an approval rule."""

from typing import Any, get_args

from django import forms

from registry.models import ApprovalRule, Role
from registry.record import SECTIONS, labels
from registry.record.overview import Criticality, IntegrationType
from registry.services.review.approvals import MAX_SIGNATURES


class ApprovalRuleForm(forms.Form):
    """Conditions, and the number of signatures that a review needs from each role if they apply."""

    name = forms.CharField(max_length=200)
    weight = forms.IntegerField(
        min_value=1,
        max_value=10_000,
        initial=100,
        help_text="If several rules match, the one with the highest weight applies.",
    )
    criticalities = forms.MultipleChoiceField(
        choices=[(value, labels.format_choice(value)) for value in get_args(Criticality)],
        required=False,
        widget=forms.CheckboxSelectMultiple,
        label="Criticality",
        help_text="None selected: any.",
    )
    types = forms.MultipleChoiceField(
        choices=[(value, labels.format_choice(value)) for value in get_args(IntegrationType)],
        required=False,
        widget=forms.CheckboxSelectMultiple,
        label="Type",
        help_text="None selected: any.",
    )
    touches = forms.MultipleChoiceField(
        choices=[(section, labels.format_field(section)) for section in SECTIONS],
        required=False,
        widget=forms.CheckboxSelectMultiple,
        label="The change affects one of",
        help_text="None selected: any section.",
    )
    within = forms.MultipleChoiceField(
        choices=[(section, labels.format_field(section)) for section in SECTIONS],
        required=False,
        widget=forms.CheckboxSelectMultiple,
        label="The change affects only",
        help_text="None selected: no limit. For rules that ask less of small changes.",
    )
    threads_block = forms.BooleanField(
        required=False,
        initial=True,
        label="Unresolved comments",
        help_text="The last signature is only possible when all comments are resolved.",
    )
    is_active = forms.BooleanField(required=False, initial=True, label="In use")

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        for role in Role:
            self.fields[role.value] = forms.IntegerField(
                min_value=0, max_value=MAX_SIGNATURES, initial=1, label=f"Signatures: {role.label.lower()}"
            )
        self.order_fields(["name", "weight", "criticalities", "types", "touches", "within", *Role.values])

    def to_arguments(self) -> dict[str, Any]:
        """Return the values as the service expects them."""
        cleaned = dict(self.cleaned_data)
        return cleaned | {"minimums": {role: cleaned.pop(role) for role in Role.values}}

    @staticmethod
    def build_initial(rule: ApprovalRule) -> dict[str, Any]:
        names = ("name", "weight", "criticalities", "types", "touches", "within", "threads_block", "is_active")
        minimums = {role: rule.minimums.get(role, 0) for role in Role.values}
        return {name: getattr(rule, name) for name in names} | minimums
