"""Approval rules, house rules and custom fields."""

from typing import Annotated, Any, get_args

from django.db.models import QuerySet
from pydantic import AfterValidator, Field

from registry.access import permissions
from registry.authoring import house_rules
from registry.catalog import custom_fields
from registry.configuration.base import Entry, Fields, IdFacts, Names, Resource, Saved, list_of, one_of
from registry.design.custom_values import KINDS
from registry.design.record import SECTIONS
from registry.design.record.classification import FILTER_VALUES
from registry.design.record.overview import Criticality, IntegrationType
from registry.models import ApprovalRule, CustomField, HouseRule, Person, Role
from registry.review import approvals

Minimums = Annotated[
    dict[str, int],
    AfterValidator(lambda counts: {role: count for role, count in counts.items() if count}),
    Field(json_schema_extra={"propertyNames": {"enum": [*Role.values]}}),
]


class ApprovalRuleEntry(Entry):
    """The signatures that a review needs if all conditions are met. An empty condition always is."""

    name: str
    """The display name."""
    weight: int
    """Of the rules that match, the one with the highest weight applies. Privacy and security sign if any asks."""
    minimums: Minimums
    """The number of signatures by role, such as {"author": 1, "approver": 1}."""
    criticalities: Annotated[Names, list_of(get_args(Criticality))] = []
    """The integration has one of these criticalities."""
    types: Annotated[Names, list_of(get_args(IntegrationType))] = []
    """The integration has one of these types."""
    touches: Annotated[Names, list_of(SECTIONS)] = []
    """The change affects one of these sections."""
    within: Annotated[Names, list_of(SECTIONS)] = []
    """The change affects only these sections."""
    systems: Names = []
    """One of these systems takes part."""
    teams: Names = []
    """One of these teams takes part."""
    tags: Names = []
    """The integration has one of these tags."""
    classifications: Annotated[Names, list_of(FILTER_VALUES)] = []
    """A contract or an event has one of these data classifications."""
    has_external_party: bool = False
    """If true, another company runs one of the systems."""
    threads_block: bool = True
    """Whether open comment threads prevent the approval."""
    is_active: bool = True
    """Whether the rule is used."""


class ApprovalRules(Resource[ApprovalRule]):
    name = "approval-rules"
    noun = "approval rule"
    entry = ApprovalRuleEntry
    facts = IdFacts
    key = ("name",)
    address = "id"
    fixed = ()
    require_writer = staticmethod(permissions.require_approval_rule_editor)
    delete = staticmethod(approvals.delete_rule)

    def select(self) -> QuerySet[ApprovalRule]:
        return ApprovalRule.objects.all()

    def save(self, arguments: Fields, row: ApprovalRule | None, *, by: Person) -> Saved[ApprovalRule]:
        return Saved(approvals.save_rule(**arguments, rule=row, by=by))


class HouseRuleEntry(Entry):
    """A check that every design record gets in addition to the built-in rules."""

    id: str
    """The name of the rule. Its findings have the code `house/<id>`."""
    severity: Annotated[str, one_of(("error", "warning", "suggestion"))] = "error"
    """An error prevents submission, and a warning needs a justification."""
    message: str = ""
    """Advice for authors."""
    each: str = ""
    """The parts to check, such as `contracts.operations`. Default: the record."""
    when: dict[str, Any] = {}
    """Conditions by path, under which the rule applies."""
    require: dict[str, Any]
    """Conditions by path, which all values must meet."""


class HouseRules(Resource[HouseRule]):
    name = "house-rules"
    noun = "house rule"
    entry = HouseRuleEntry
    key = fixed = ("id",)
    require_writer = staticmethod(permissions.require_house_rule_editor)
    delete = staticmethod(house_rules.delete)

    def select(self) -> QuerySet[HouseRule]:
        return HouseRule.objects.all()

    def read_special(self, row: HouseRule) -> Fields:
        return {**row.definition, "id": row.slug}

    def save(self, arguments: Fields, row: HouseRule | None, *, by: Person) -> Saved[HouseRule]:
        return Saved(house_rules.save(arguments.pop("id"), arguments, by=by))


class CustomFieldEntry(Entry):
    """A field that the organisation adds to its integrations or systems."""

    slug: str
    """The name used in design records, filters and house rules."""
    name: str
    """The display name."""
    subject: Annotated[str, one_of(CustomField.Subject.values)] = "integration"
    """What has the field."""
    kind: Annotated[str, one_of(KINDS)] = "text"
    """The type of its values."""
    choices: list[str] = []
    """The values of a choice, in the order in which they are offered."""
    is_required: bool = False
    """Whether a value is needed to submit a record or to save a system."""
    description: str = ""
    """Help for those who fill it in."""


class CustomFields(Resource[CustomField]):
    name = "custom-fields"
    noun = "custom field"
    entry = CustomFieldEntry
    fixed = ("slug", "subject", "kind")
    require_writer = staticmethod(permissions.require_catalog_editor)
    delete = staticmethod(custom_fields.delete)

    def select(self) -> QuerySet[CustomField]:
        return CustomField.objects.all()

    def read_special(self, row: CustomField) -> Fields:
        return {"choices": row.choices}

    def save(self, arguments: Fields, row: CustomField | None, *, by: Person) -> Saved[CustomField]:
        return Saved(custom_fields.save(**arguments, by=by))
