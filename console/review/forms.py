"""The form of an approval rule."""

import re
from collections.abc import Callable, Iterable
from typing import Any, get_args

from django import forms

from registry.design.record import SECTIONS, labels
from registry.design.record.classification import FILTER_VALUES
from registry.design.record.overview import Criticality, IntegrationType
from registry.models import FIVE_ROLES, ApprovalRule, Role
from registry.review.approvals import MAX_SIGNATURES

RECORD_CONDITIONS = ("criticalities", "types", "systems", "teams", "tags", "classifications", "has_external_party")
SECTION_CONDITIONS = ("touches", "within")


class SlugListField(forms.CharField):
    """Slugs, separated by commas or spaces."""

    def __init__(self, *, label: str, help_text: str) -> None:
        super().__init__(label=label, help_text=help_text, required=False, max_length=5_000)

    def prepare_value(self, value: Any) -> Any:
        return ", ".join(value) if isinstance(value, list) else value

    def clean(self, value: Any) -> list[str]:
        return re.findall(r"[^,\s]+", super().clean(value).lower())


def _build_checkboxes(label: str, values: Iterable[str], describe: Callable[[str], str], help_text: str) -> forms.Field:
    choices = [(value, describe(value)) for value in values]
    return forms.MultipleChoiceField(
        choices=choices, required=False, widget=forms.CheckboxSelectMultiple, label=label, help_text=help_text
    )


class ApprovalRuleForm(forms.Form):
    """Conditions, and the number of signatures that a review needs from each role if they apply."""

    name = forms.CharField(max_length=200)
    weight = forms.IntegerField(
        min_value=1,
        max_value=10_000,
        initial=100,
        help_text="If several rules match, the one with the highest weight applies.",
    )
    criticalities = _build_checkboxes("Criticality", get_args(Criticality), labels.format_choice, "")
    types = _build_checkboxes("Type", get_args(IntegrationType), labels.format_choice, "")
    systems = SlugListField(label="Systems", help_text="Short names, with commas. One of them takes part.")
    teams = SlugListField(label="Teams", help_text="Short names, with commas. One of them signs for a side.")
    tags = SlugListField(label="Tags", help_text="The integration has one of them.")
    classifications = _build_checkboxes(
        "Data classification",
        FILTER_VALUES,
        labels.format_choice,
        "A contract or an event has one of them.",
    )
    has_external_party = forms.BooleanField(required=False, label="Only if a party is another company's system")
    touches = _build_checkboxes("The change affects one of", SECTIONS, labels.format_field, "")
    within = _build_checkboxes(
        "The change affects only",
        SECTIONS,
        labels.format_field,
        "To ask for fewer signatures on small changes.",
    )
    threads_block = forms.BooleanField(
        required=False,
        initial=True,
        label="All comments must be resolved before the last signature",
    )
    is_active = forms.BooleanField(required=False, initial=True, label="In use")

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        for role in Role:
            self.fields[role.value] = forms.IntegerField(
                min_value=0,
                max_value=MAX_SIGNATURES,
                required=role in FIVE_ROLES,
                initial=int(role in FIVE_ROLES),
                label=role.label,
                help_text="" if role in FIVE_ROLES else "Required even if a rule with a higher weight matches.",
            )

    @property
    def record_conditions(self) -> list[forms.BoundField]:
        return [self[name] for name in RECORD_CONDITIONS]

    @property
    def section_conditions(self) -> list[forms.BoundField]:
        return [self[name] for name in SECTION_CONDITIONS]

    @property
    def minimums(self) -> list[forms.BoundField]:
        return [self[role] for role in Role.values]

    @staticmethod
    def build_initial(rule: ApprovalRule) -> dict[str, Any]:
        names = ("name", "weight", *RECORD_CONDITIONS, *SECTION_CONDITIONS, "threads_block", "is_active")
        minimums = {role: rule.minimums.get(role, 0) for role in Role.values}
        return {name: getattr(rule, name) for name in names} | minimums
