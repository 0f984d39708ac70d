"""What the catalog and its custom fields refuse."""

from typing import Any

import pytest

from registry.catalog import custom_fields, entries, removal
from registry.models import CustomField, Event
from registry.support.errors import Conflict, Invalid, NotAllowed

FIELD: dict[str, Any] = {"slug": "region", "name": "Region", "subject": "system", "kind": "text"}


def test_only_an_administrator_saves_a_field(ann):
    with pytest.raises(NotAllowed, match="Only administrators"):
        custom_fields.save(**FIELD, by=ann)


def test_only_an_administrator_deletes_a_field(ada, ann):
    field = custom_fields.save(**FIELD, by=ada)
    with pytest.raises(NotAllowed, match="Only administrators"):
        custom_fields.delete(field, by=ann)


@pytest.mark.parametrize(
    ("typed", "message"),
    [
        ({"slug": "a" * 31}, "slug: is longer than 30 characters"),
        ({"subject": "team"}, "subject: is not one of the choices"),
        ({"kind": "colour"}, "kind: is not one of the choices"),
        ({"choices": ["Asia"]}, "choices: only apply to the type Choice"),
        ({"kind": "choice"}, "choices: must be 1 to 200 different values"),
        ({"kind": "choice", "choices": ["Asia", "ASIA"]}, "choices: must be 1 to 200 different values"),
    ],
)
def test_an_invalid_field_is_refused(ada, typed, message):
    with pytest.raises(Invalid, match=message):
        custom_fields.save(**FIELD | typed, by=ada)


@pytest.mark.parametrize("change", [{"kind": "number"}, {"subject": "integration"}])
def test_a_field_keeps_its_type_and_subject(ada, change):
    custom_fields.save(**FIELD, by=ada)
    with pytest.raises(Conflict, match="exists with another type or subject"):
        custom_fields.save(**FIELD | change, by=ada)


def test_the_limit_of_fields_only_stops_new_ones(ada):
    CustomField.objects.bulk_create(
        CustomField(**FIELD | {"slug": f"field-{number}"}) for number in range(custom_fields.MAX_FIELDS)
    )
    custom_fields.save(**{**FIELD, "slug": "field-0", "name": "Area"}, by=ada)
    with pytest.raises(Conflict, match="40 custom fields already"):
        custom_fields.save(**FIELD, by=ada)


def test_a_system_cannot_have_a_field_of_integrations(ada):
    custom_fields.save(**{**FIELD, "subject": "integration"}, by=ada)
    with pytest.raises(Invalid, match="region: is not a custom field of systems"):
        entries.save_system(slug="shop", name="Shop", custom_fields={"region": "Asia"}, by=ada)


@pytest.mark.parametrize(
    ("typed", "message"),
    [
        ({"second_person": "sometimes"}, "second_person: is not a rule"),
        ({"second_person_above": -1}, "second_person_above: is out of range"),
        ({"second_person_above": 100_001}, "second_person_above: is out of range"),
    ],
)
def test_an_invalid_rule_for_a_second_person_is_refused(ada, typed, message):
    with pytest.raises(Invalid, match=message):
        entries.save_environment(slug="asia", name="Asia", by=ada, **typed)


@pytest.mark.parametrize(
    ("save", "delete"),
    [(entries.save_team, removal.delete_team), (entries.save_environment, removal.delete_environment)],
)
def test_only_an_administrator_deletes_an_entry(ada, ann, save, delete):
    entry = save(slug="asia", name="Asia", by=ada)
    with pytest.raises(NotAllowed, match="Only administrators"):
        delete(entry, by=ann)


def test_an_entry_is_deleted_only_once(ada):
    system = entries.save_system(slug="shop", name="Shop", by=ada)
    removal.delete_system(system, by=ada)
    with pytest.raises(Conflict, match="Shop is deleted already"):
        removal.delete_system(system, by=ada)
    assert Event.objects.filter(kind="system.deleted").count() == 1
