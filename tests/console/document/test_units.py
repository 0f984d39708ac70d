"""The editor reads a number with a unit back as the document displays it."""

from types import SimpleNamespace
from typing import Any

import pytest
from pydantic import ValidationError, create_model

from registry.design.fields.specs import get_specs
from registry.design.record import DesignRecord
from registry.design.record.base import Decimal, Integer, Part, optional_field
from registry.document.fields import quantity_fields
from registry.document.wording import format_value

INTEGERS = (0, 1, 7, 100, 256, 1_000, 1_001, 1_500, 2_048, 12_345, 60_000, 86_400, 500_000, 1_234_567, 10**10)
DECIMALS = ("0", "0.001", "0.5", "1.125", "12.5", "49.90", "99.999", "100")
LISTS = ((1,), (1_500,), (100, 200), (1, 500), (500, 1_000, 2_048))


def list_fields_with_units(part):
    fields: dict[str, Any] = {}
    for spec in get_specs(part):
        if spec.part:
            fields |= list_fields_with_units(spec.part)
        elif spec.unit:
            fields[f"{part.__name__}.{spec.name}"] = (part, spec)
    return fields


def list_valid_values(part, name):
    values = []
    for candidate in (*INTEGERS, *DECIMALS, *LISTS):
        try:
            values.append(getattr(part.model_validate({name: candidate}), name))
        except ValidationError:
            continue
    assert values
    return values


def list_misread_texts(part, spec):
    misread = []
    names: Any = None
    for stored in list_valid_values(part, spec.name):
        node: Any = SimpleNamespace(spec=spec, stored=stored)
        displayed = format_value(node, names)
        parsed: object
        if spec.is_list:
            parsed = tuple(quantity_fields.parse_values(spec.quantity, displayed))
        else:
            parsed = quantity_fields.parse_value(spec.quantity, displayed)
        if parsed != stored:
            misread.append((displayed, parsed))
    return misread


def declare_field(kind, unit):
    part = create_model("Sample", __base__=Part, size=(kind | None, optional_field(1, unit=unit)))
    return part, *get_specs(part)


FIELDS = list_fields_with_units(DesignRecord)


@pytest.mark.parametrize("name", FIELDS)
def test_each_field_reads_what_it_displays(name):
    assert list_misread_texts(*FIELDS[name]) == []


@pytest.mark.parametrize("kind", [Integer, Decimal], ids=["whole", "decimal"])
@pytest.mark.parametrize("unit", ["KB", "MB/s", "M", "m²", "€", "per hour", "open connections", "s", "%", "per day"])
def test_a_field_with_a_new_unit_reads_what_it_displays(kind, unit):
    assert list_misread_texts(*declare_field(kind, unit)) == []


@pytest.mark.parametrize(
    ("typed", "expected"),
    [("256B", 256), ("at most 256 B", 256), ("2k B", 2_000), ("2 KB", None), ("2 b", None), ("B", None)],
)
def test_only_the_unit_of_the_field_is_read(typed, expected):
    _, spec = declare_field(Integer, "B")
    assert spec.quantity.read(typed) == expected


@pytest.mark.parametrize("typed", ["1.500", "1.500 KB"])
def test_a_unit_does_not_settle_an_ambiguous_decimal(typed):
    part, spec = declare_field(Decimal, "KB")
    with pytest.raises(ValidationError):
        part(size=quantity_fields.parse_value(spec.quantity, typed))
